/* A user's graphical session, shown by noVNC.
 *
 * Its WebSocket outlives a failover. If it does end, it is opened again, unless the world has said
 * why that is useless. Of several viewers, the one that was used last sets the screen's size, and
 * the others scale it. */

import { openSocket } from './access.js';
import { command } from './command.js';
import { button, h } from './dom.js';
import { Pulse } from './pulse.js';
import { Clipboard } from './screen_clipboard.js';
import { Keyboard } from './screen_keyboard.js';

const RETRY_MS = [250, 500, 1000, 2000];
const RESIZE_MS = 300; // every resize redraws and replicates the whole screen
const USE_MS = 3000; // the answer to a click may come after the user has left the browser
const SIDE_LEAST = 200;
const CODE_ENDED = 1000, CODE_FULL = 1013, CODE_STRANGER = 4401, CODE_NO_SCREEN = 4404;

let loading = null, failures = 0;

/* Xvnc would send each change twice: as JPEG, and then exactly. noVNC has no setting for that. */
function withoutJpeg(library) {
  const { messages } = library.RFB, { clientEncodings } = messages;
  const isQualityLevel = (encoding) => encoding >= -32 && encoding <= -23;
  messages.clientEncodings = (socket, all) => (
    clientEncodings(socket, all.filter((encoding) => !isQualityLevel(encoding))));
  return library;
}

/* Browsers remember a failed import by its address. */
function loadLibrary() {
  const address = failures ? `/novnc.js?${failures}` : '/novnc.js';
  delete window.VideoDecoder; // Xvnc sends no video, and noVNC's test of it leaks a frame
  loading ??= import(address).then(withoutJpeg, (error) => {
    loading = null;
    failures++;
    throw error;
  });
  return loading;
}

/* What is sent in one task leaves as one message, so that no failover falls between the press and
 * the release of a key. */
function openScreen(user, pulse) {
  const socket = openSocket('/screen', { user });
  for (const event of ['open', 'message']) socket.addEventListener(event, () => pulse?.heard());
  const send = socket.send.bind(socket), pieces = [];
  const flush = () => {
    const message = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0));
    let at = 0;
    for (const piece of pieces.splice(0)) {
      message.set(piece, at);
      at += piece.length;
    }
    if (socket.readyState === WebSocket.OPEN) send(message);
    pulse?.expect();
  };
  socket.beat = () => { if (socket.readyState === WebSocket.OPEN) send(new Uint8Array()); };
  socket.send = (data) => { if (pieces.push(data.slice()) === 1) queueMicrotask(flush); };
  return socket;
}

export class Screen {
  /* `isAlone`: no desktop around it notices that the world does not answer. */
  constructor(user, body, tools, isAlone = false) {
    this.user = user;
    if (isAlone) this.pulse = new Pulse(() => this.socket?.beat());
    this.tries = 0;
    this.usedAt = -Infinity;
    this.view = h('div.view');
    this.message = h('div.message', { role: 'status' });
    this.hint = h('div.hint', { role: 'status', hidden: true });
    this.clipboard = new Clipboard((text) => this.showHint(text), () => this.isInUse());
    this.keyboard = new Keyboard(this.clipboard);
    this.element = h('div.vnc', {
      onpointerdown: (event) => {
        if (this.message.hidden) this.focus();
        this.keyboard.follow(event);
      },
      onpointerup: () => this.used(),
    }, this.view, this.keyboard.element, this.message, this.hint);
    this.keyboard.element.addEventListener('focus', () => this.fit());
    this.keyboard.element.addEventListener('keydown', () => this.used());
    // The margin around a scaled screen would take the focus away.
    this.view.addEventListener('mousedown', (event) => event.preventDefault());
    body.append(this.element);
    tools.append(
      this.tool('clipboard', 'Share the clipboard', () => this.clipboard.share()),
      this.tool('expand', 'Full screen', () => this.fill()));
    this.observer = new ResizeObserver(() => this.fit());
    this.observer.observe(this.element);
    this.show('connecting', 'Starting the screen\u2026');
    this.connect();
  }

  tool(icon, title, action) {
    return button('', icon, () => { this.focus(); action(); }, { title, ariaLabel: title });
  }

  used() {
    this.usedAt = performance.now();
    this.fit();
  }

  isInUse() {
    return document.activeElement === this.keyboard.element
      && (document.hasFocus() || performance.now() < this.usedAt + USE_MS);
  }

  show(state, title, ...more) {
    this.element.dataset.state = state;
    this.message.hidden = state === 'open';
    this.message.replaceChildren(h('div', {}, h('h1', {}, title), ...more));
  }

  showHint(text) {
    this.hint.textContent = text;
    this.hint.hidden = !text;
  }

  async connect() {
    if (this.element.dataset.state === 'connecting') this.pulse?.heard();
    const library = await loadLibrary().catch(() => null);
    if (this.closed) return;
    if (!library) {
      this.ended({});
      return;
    }
    const socket = this.socket = openScreen(this.user, this.pulse);
    socket.addEventListener('close', (event) => this.ended(event));
    this.rfb = new library.RFB(this.view, socket, { shared: true });
    Object.assign(this.rfb, {
      scaleViewport: true, focusOnClick: false, background: 'none', compressionLevel: 1,
    });
    this.rfb.resizeSession = this.hasRoom() && (this.tries === 0 || this.isInUse());
    this.rfb.addEventListener('connect', () => {
      this.tries = 0;
      this.keyboard.attach(this.rfb, library);
      this.clipboard.attach(this.rfb);
      this.show('open', '');
    });
  }

  ended({ code, reason }) {
    this.rfb = null;
    if (this.closed) return;
    const again = (label) => button(label, 'run', () => {
      this.show('connecting', 'Starting the screen\u2026');
      this.connect();
      this.focus();
    });
    if (code === CODE_STRANGER) {
      // Anybody can make a link with any name, and this line is meant for a shell.
      const name = /^\w[\w.-]*$/.test(this.user) ? this.user : 'NAME';
      this.show('stranger', 'This screen needs a new link.',
        h('p', {}, 'A link admits one browser, once. The cluster\u2019s owner gets another with:'),
        h('pre', {}, command('screen', '--user', name)));
    } else if (code === CODE_NO_SCREEN || code === CODE_FULL) {
      this.show('refused', 'There is no screen.', h('p', {}, reason), again('Try again'));
    } else if (code === CODE_ENDED && reason) {
      this.show('ended', 'The session has ended.', again('Start a new session'));
    } else {
      this.show('away', 'Reconnecting\u2026', h('p', {}, 'Your windows stay as you left them.'));
      const pause = RETRY_MS[Math.min(this.tries++, RETRY_MS.length - 1)];
      this.retryTimer = setTimeout(() => this.connect(), pause);
      return;
    }
    this.pulse?.pause();
  }

  /* A window that is hidden has no size, and must not give that to the screen. */
  hasRoom() {
    return Math.min(this.element.clientWidth, this.element.clientHeight) >= SIDE_LEAST;
  }

  /* Give the screen the size of this viewer, once that has settled. noVNC follows `view`. */
  fit() {
    clearTimeout(this.fitTimer);
    const apply = () => {
      if (!this.hasRoom()) return;
      this.view.style.width = `${this.element.clientWidth}px`;
      this.view.style.height = `${this.element.clientHeight}px`;
      if (this.rfb) this.rfb.resizeSession = true;
    };
    if (this.view.style.width) this.fitTimer = setTimeout(apply, RESIZE_MS);
    else apply();
  }

  /* Some browsers then pass on their own shortcuts, such as Ctrl+W. */
  fill() {
    this.element.requestFullscreen().then(() => navigator.keyboard?.lock())
      .catch((error) => this.showHint(error.message));
  }

  focus() {
    this.showHint('');
    this.keyboard.element.focus({ preventScroll: true });
  }

  close() {
    this.closed = true;
    clearTimeout(this.retryTimer);
    clearTimeout(this.fitTimer);
    this.observer.disconnect();
    this.rfb?.disconnect();
  }
}

export const screen = {
  size: [1000, 680],
  icon: 'desktop',
  title: ({ user }) => (user ? `Screen of ${user}` : 'Screen'),
  open: (window, body) => new Screen(String(window.value.user ?? ''), body, window.tools),
};
