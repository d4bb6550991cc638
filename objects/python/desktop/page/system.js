/* What a world with a system has beside `root`: that system's folders, its shells and its programs. */

import { openTerminal } from './actions.js';
import { button, bytesText, h } from './dom.js';
import { Icons } from './icons.js';
import { ask, world } from './link.js';
import { attempt } from './notice.js';
import { screen } from './screen.js';
import { watch } from './store.js';
import { openWindow } from './windows.js';

async function openShell() {
  const session = await attempt(ask('shell'));
  if (session) openTerminal(session);
}

export const systemMenu = () => (world.system ? [
  ['Shell', 'terminal', openShell],
  // The Python of an earlier release names no users; '' is the default one.
  ...(world.screens ?? ['']).map((user) => (
    [screen.title({ user }), 'desktop', () => openWindow('screen', { user })])),
  ['Running programs', 'run', () => openWindow('processes')],
  ['System folders', 'folder', () => openWindow('system')],
] : []);

export const system = {
  size: [540, 370],
  icon: 'folder',
  title: () => 'System folders',
  open(window, body) {
    const icons = new Icons([], { topic: '@system' });
    body.append(icons.element);
    return { close: () => icons.close(), focus: () => icons.element.focus({ preventScroll: true }) };
  },
};

function timeText(ms) {
  const seconds = Math.floor(ms / 1000), two = (number) => String(number).padStart(2, '0');
  return seconds < 60 ? `${(ms / 1000).toFixed(1)} s` : `${Math.floor(seconds / 3600)}:${two(Math.floor(seconds / 60) % 60)}:${two(seconds % 60)}`;
}

/* A row stays while its figures change, so that a click finds its button. */
class Row {
  constructor(key, kind) {
    this.cells = ['td.who', 'td.runs', 'td.figure', 'td.figure'].map((what) => h(what));
    const isSession = typeof key === 'string';
    const end = button('End', null, async () => {
      const force = end.textContent === 'Kill';
      if (!isSession) end.replaceChildren('Kill'); // for one that does not heed it
      await attempt(ask('end', isSession ? { session: key } : { process: key, force }));
    }, { title: isSession ? 'Ends the session, whatever it runs' : 'Sends SIGTERM; a second click sends SIGKILL' });
    // These two are what shows all this: they stay.
    this.own = kind === 'python' ? 'The world\u2019s Python' : kind === 'prompt' && key === 'desktop' ? 'This desktop' : null;
    this.key = key;
    this.element = h(`tr.is-${kind}`, {}, ...this.cells,
      h('td.acts', {}, isSession ? button('Open', null, () => openTerminal(key)) : null, this.own ? null : end));
  }

  show([kind, who, runs, bytes, ms]) {
    const idle = { prompt: 'Python prompt', shell: 'Shell' }[kind];
    const what = this.own || runs || idle;
    const texts = [idle ? who : `${this.key} ${who}`, what, bytes ? bytesText(bytes) : '', kind === 'prompt' ? '' : timeText(ms)];
    texts.forEach((text, at) => { if (this.cells[at].textContent !== text) this.cells[at].textContent = text; });
    this.cells[1].title = runs;
    this.cells[1].classList.toggle('faint', !runs);
  }
}

const part = (title) => h('tbody', {}, h('tr', {}, h('th.who', {}, title), h('th', {}, 'runs'), h('th.figure', {}, 'memory'), h('th.figure', {}, 'processor'), h('th.acts')));

export const processes = {
  size: [640, 440],
  icon: 'run',
  title: () => 'Running programs',
  open(window, body) {
    const rows = new Map(), sessions = part('Sessions'), others = part('Programs');
    body.append(h('table', {}, sessions, others));
    const close = watch('@programs', (thing) => {
      for (const [key, row] of rows) {
        if (row.element.classList.contains(`is-${thing.items.get(key)?.[0]}`)) continue;
        row.element.remove();
        rows.delete(key);
      }
      for (const [key, item] of thing.items) {
        if (!rows.has(key)) {
          rows.set(key, new Row(key, item[0]));
          (typeof key === 'string' ? sessions : others).append(rows.get(key).element);
        }
        rows.get(key).show(item);
      }
    });
    return { close };
  },
};
