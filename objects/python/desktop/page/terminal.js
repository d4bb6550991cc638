/* A terminal at a session of the world. The session goes on whether somebody watches or not. */

import { openSocket } from './access.js';
import { h } from './dom.js';
import { colour, library } from './library.js';
import { ask, on, state, world } from './link.js';

const encoder = new TextEncoder();
const RETRY_MS = 1000;
const KEYS_MAX = 1000; // pieces that were typed while the terminal was cut off

function theme() {
  const dark = document.documentElement.matches(':root[data-theme=dark]')
    || (!document.documentElement.dataset.theme && matchMedia('(prefers-color-scheme: dark)').matches);
  const colours = dark
    ? ['#3a4641', '#f08a62', '#5fd0a5', '#e0bd6a', '#7fb2e5', '#c79be0', '#6fcbd0', '#dfe6e1']
    : ['#26302c', '#b4451f', '#0c7a5b', '#8a6400', '#2a62a8', '#8343a3', '#13737a', '#79857f'];
  const names = ['black', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', 'white'];
  const all = { background: colour('sheet'), foreground: colour('ink'), cursor: colour('live'), cursorAccent: colour('sheet'), selectionBackground: colour('chosen') };
  names.forEach((name, i) => { all[name] = all['bright' + name[0].toUpperCase() + name.slice(1)] = colours[i]; });
  return all;
}

class SessionTerminal {
  constructor(session, body) {
    this.session = session;
    this.body = body;
    this.closed = false;
    this.waiting = [];
    this.retheme = () => { if (this.terminal) this.terminal.options.theme = theme(); };
    addEventListener('themechange', this.retheme);
    library('/xterm.js').then(() => this.begin(), (error) => body.append(h('p.empty', {}, error.message)));
    // With the page's own connection back this one need not wait longer.
    this.unlisten = on('open', () => { if (!this.closed && !this.socket && this.terminal) this.connect(); });
  }

  begin() {
    if (this.closed) return;
    this.terminal = new window.Terminal({
      fontFamily: colour('mono'), fontSize: 13, lineHeight: 1.2, theme: theme(), scrollback: 5000, cursorBlink: false, macOptionIsMeta: true,
    });
    this.fit = new window.FitAddon.FitAddon();
    this.terminal.loadAddon(this.fit);
    this.terminal.open(this.body);
    this.terminal.attachCustomKeyEventHandler((event) => this.ownKey(event));
    this.terminal.onData((text) => this.send(encoder.encode(text)));
    this.terminal.onBinary((text) => this.send(Uint8Array.from(text, (c) => c.charCodeAt(0))));
    this.terminal.onResize(({ cols, rows }) => this.send(`${cols}x${rows}`));
    this.resize();
    this.connect();
    if (this.wanted) this.terminal.focus();
  }

  /* Ctrl-C copies when something is chosen, and interrupts otherwise. */
  ownKey(event) {
    const command = event.ctrlKey || event.metaKey;
    if (event.altKey && ['w', 'n', '`', 'd'].includes(event.key)) return false; // the page's own
    if (command && event.key === 'v') return false; // the browser pastes
    if (!command || event.key !== 'c' || !this.terminal.hasSelection()) return true;
    if (event.type === 'keydown') {
      navigator.clipboard?.writeText(this.terminal.getSelection());
      this.terminal.clearSelection();
    }
    return false;
  }

  /* Keys that are typed while it is cut off are sent when it is back. */
  send(data) {
    if (this.socket?.readyState === WebSocket.OPEN) this.socket.send(data);
    else if (typeof data !== 'string' && this.waiting.length < KEYS_MAX) this.waiting.push(data);
  }

  /* Attaching to a session that has ended starts a Python prompt, so a shell is started first. */
  async connect() {
    clearTimeout(this.timer);
    if (this.isStarting) return;
    if (world.system && /^shell(-\d+)?$/.test(this.session)) {
      this.isStarting = true;
      const refusal = await ask('revive', { session: this.session }).catch((error) => error);
      this.isStarting = false;
      if (this.closed || refusal?.lost) return;
    }
    const { cols, rows } = this.terminal;
    const socket = openSocket('/terminal', { session: this.session, columns: cols, rows });
    this.socket = socket;
    socket.binaryType = 'arraybuffer';
    // Who comes is shown the screen as it is.
    socket.onopen = () => {
      this.terminal.reset();
      this.body.classList.remove('cut');
      for (const data of this.waiting.splice(0)) socket.send(data);
    };
    socket.onmessage = (event) => this.terminal.write(new Uint8Array(event.data));
    socket.onclose = (event) => {
      this.socket = null;
      if (this.closed) return;
      this.body.classList.add('cut');
      if (event.code === 1000) this.terminal.write('\r\n\x1b[2mThis session has ended. Press Enter to start a new one.\x1b[0m\r\n');
      if (event.code === 1000) this.again();
      else this.timer = setTimeout(() => { if (state === 'open') this.connect(); }, RETRY_MS);
    };
  }

  again() {
    const wait = this.terminal.onKey(({ domEvent }) => {
      if (domEvent.key !== 'Enter') return;
      wait.dispose();
      this.connect();
    });
  }

  resize() {
    if (this.terminal && this.body.clientWidth > 40) this.fit.fit();
  }

  focus() {
    this.wanted = true;
    this.terminal?.focus();
  }

  close() {
    this.closed = true;
    this.unlisten();
    clearTimeout(this.timer);
    removeEventListener('themechange', this.retheme);
    this.socket?.close();
    this.terminal?.dispose();
  }
}

export const terminal = {
  size: [580, 300],
  icon: 'terminal',
  title: ({ session }) => (session === 'main' ? 'Python prompt' : `Session ${session}`),
  open: (window, body) => new SessionTerminal(window.value.session, body),
};
