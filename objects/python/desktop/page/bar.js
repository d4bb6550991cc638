/* The bar at the foot: what can be begun, the open windows, and the corner that says how the world is. */

import * as actions from './actions.js';
import { startTank } from './control.js';
import { button, h, icon, isNarrow } from './dom.js';
import { showMenu } from './menu.js';
import { notices, undoButton } from './notice.js';
import { programs } from './sessions.js';
import { systemMenu } from './system.js';
import { iconOf, onWindows, openWindow, show, showDesktop, topWindow, windowMenu } from './windows.js';

const THEMES = ['', 'light', 'dark'], THEME_NAMES = ['system', 'light', 'dark'];

function setTheme(theme) {
  document.documentElement.dataset.theme = theme;
  try { localStorage.setItem('theme', theme); } catch { /* a browser that keeps nothing */ }
  dispatchEvent(new Event('themechange'));
}

export function beginTheme() {
  let theme = '';
  try { theme = localStorage.getItem('theme') || ''; } catch { /* likewise */ }
  document.documentElement.dataset.theme = THEMES.includes(theme) ? theme : '';
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => dispatchEvent(new Event('themechange')));
}

function themeMenu() {
  const now = THEMES.indexOf(document.documentElement.dataset.theme);
  const next = (now + 1) % THEMES.length;
  return [`Theme: ${THEME_NAMES[now]}`, 'theme', () => setTheme(THEMES[next])];
}

/* All that run in the world, whoever began them; and a new one. */
function sessionMenu(x, y) {
  const names = [...programs.sessions.keys()];
  let number = 2;
  while (names.includes(`prompt-${number}`)) number++;
  showMenu(x, y, [
    ...names.map((name) => [name, programs.sessions.get(name)[0] ? 'run' : 'terminal', () => actions.openTerminal(name)]),
    null, ['New prompt', 'add', () => actions.openTerminal(`prompt-${number}`)],
  ]);
}

function mainMenu(event, surface) {
  const box = event.currentTarget.getBoundingClientRect();
  showMenu(box.left, box.top - 6, [
    ['New note', 'note', () => surface.make('text')],
    ['New program', 'program', () => surface.make('program')],
    ['New folder', 'folder', () => surface.make('folder')],
    ['Upload files', 'bring', () => actions.chooseFiles([])],
    null,
    ['Python prompt', 'terminal', () => actions.openTerminal()],
    ...systemMenu(),
    ['Sessions', 'terminal', () => sessionMenu(box.left, box.top - 6)],
    ['Cluster', 'cluster', () => openWindow('cluster')],
    ['History', 'history', () => openWindow('history')],
    ['Control', 'control', () => openWindow('control')],
    ['Errors', 'wrong', () => openWindow('failures')],
    null,
    ['First steps', 'steps', () => openWindow('welcome')],
    ['Example: lighthouse', 'run', actions.startExample],
    ['Example: tank level control', 'run', startTank],
    ['Keyboard shortcuts', 'keys', () => openWindow('keys')],
    themeMenu(),
  ]);
}

export function bar(surface, corner) {
  const tabs = h('div.tabs', { role: 'tablist', ariaLabel: 'Windows' });
  const home = button('', 'desktop', showDesktop, { className: 'button home', ariaLabel: 'Desktop', title: 'Show or hide the desktop  (Alt+D)' });
  const all = button('', 'more', () => {
    const box = all.getBoundingClientRect();
    windowMenu(box.left, box.top - 6);
  }, { className: 'button all', ariaLabel: 'All windows', title: 'All windows', hidden: true });
  const showAll = () => { all.hidden = tabs.scrollWidth <= tabs.clientWidth; };
  new ResizeObserver(showAll).observe(tabs);
  onWindows((windows) => {
    home.hidden = !windows.length;
    const top = topWindow();
    tabs.replaceChildren(...windows.map((w) => h(w === top ? 'button.tab.top' : w.value.small ? 'button.tab.small' : 'button.tab', {
      type: 'button', role: 'tab', ariaSelected: String(w === top), title: w.title,
      // What is on top goes into the bar, as people expect.
      onclick: () => {
        if (w !== topWindow()) show(w.name);
        else if (isNarrow()) showDesktop();
        else w.change({ small: true });
      },
      onauxclick: (event) => { if (event.button === 1) w.end(); },
    }, icon(iconOf(w)), h('span', {}, w.title))));
    showAll();
  });
  return h('nav.bar', {},
    button('New', 'add', (event) => mainMenu(event, surface), { className: 'button new', ariaHasPopup: 'menu', title: 'Main menu  (Alt+N)' }),
    home, undoButton(), tabs, all, notices, corner);
}
