/* Puts the page together. */

import { redeemLink } from './access.js';
import { bar, beginTheme } from './bar.js';
import { cluster } from './cluster.js';
import { beginCommand, command } from './command.js';
import { control } from './control.js';
import { corner } from './status.js';
import { h } from './dom.js';
import { editor } from './editor.js';
import { failures } from './failures.js';
import { folder } from './directory.js';
import { past } from './history.js';
import { Icons } from './icons.js';
import { inspector } from './inspector.js';
import { keys } from './keys.js';
import { ask, connect, on, state } from './link.js';
import { attempt } from './notice.js';
import { plot } from './plot.js';
import { screen } from './screen.js';
import { begin as beginSessions } from './sessions.js';
import { watch } from './store.js';
import { processes, system } from './system.js';
import { terminal } from './terminal.js';
import { welcome } from './welcome.js';
import { beginWindows, closeTop, nextWindow, openWindow, registerKind, showDesktop } from './windows.js';

beginTheme();
beginCommand();
const kinds = { folder, editor, terminal, inspector, plot, cluster, history: past, control, failures, keys, welcome };
for (const [name, kind] of Object.entries({ ...kinds, processes, system, screen })) {
  registerKind(name, kind);
}

const empty = h('div.empty', { hidden: true }, h('p', {}, 'Nothing is here yet.'),
  h('p.faint', {}, 'Click \u201cNew\u201d below, or drop a file here to upload it.'));

const PLACES_PIECE = 100; // fit into a frame
let places = new Map(), surface = null;
// Asked for first, so that no icon is shown elsewhere before.
watch('@places', (thing) => { places = thing.items; surface?.place(); });
surface = new Icons([], {
  empty,
  places: {
    read: () => places,
    write: (moved) => {
      places = new Map([...places, ...Object.entries(moved)]);
      surface.place();
      const all = Object.entries(moved);
      for (let i = 0; i < all.length; i += PLACES_PIECE) attempt(ask('place', { places: Object.fromEntries(all.slice(i, i + PLACES_PIECE)) }));
    },
  },
});
surface.element.append(empty);
surface.element.classList.add('surface');
beginSessions();

const desk = h('main', {}, surface.element), windows = h('div.windows');
desk.append(windows);
document.body.prepend(desk, bar(surface, corner()));
beginWindows(windows, () => surface.boxes());

/* An empty world opens with its first steps. */
const known = (path) => new Promise((resolve) => watch(path, resolve));
Promise.all([known('@windows'), known([])]).then(([open, things]) => {
  if (!open.items.size && !things.items.size) openWindow('welcome');
});

/* What a browser is shown that may not enter, or not any more. */
const door = h('div.door', { hidden: true }, h('div', {}, h('h1', {}, 'This page needs a new link.'),
  h('p', {}, 'A link works only once, and a key rotation ends it. Get another with:'),
  h('pre', {}, command('desktop')), h('p.faint', {}, 'Your windows and programs are as you left them.')));
document.body.append(door);
on('state', () => {
  document.body.dataset.state = state;
  door.hidden = state !== 'stranger';
});

addEventListener('keydown', (event) => {
  if (!event.altKey || event.ctrlKey || event.metaKey) return;
  const does = { KeyW: closeTop, KeyN: () => document.querySelector('.bar .new').click(), Backquote: () => nextWindow(event.shiftKey ? -1 : 1),
    KeyD: () => { showDesktop(); surface.element.focus(); } }[event.code];
  if (!does) return;
  event.preventDefault();
  does();
});
// A file that misses its place must not take the page away.
for (const name of ['dragover', 'drop']) addEventListener(name, (event) => event.preventDefault());

redeemLink().then(connect);
surface.element.focus({ preventScroll: true });
