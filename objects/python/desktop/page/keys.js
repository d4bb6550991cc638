/* All keys, for those who like them. */

import { h } from './dom.js';

const KEYS = [
  ['Everywhere', [['Alt N', 'main menu'], ['Alt W', 'close the window'], ['Alt `', 'next window'], ['Alt D', 'show the desktop']]],
  ['Icons', [['Arrows', 'select'], ['Enter', 'open'], ['F2', 'rename'], ['Del', 'delete'], ['Ctrl C, V', 'copy'], ['Ctrl Z', 'undo'], ['Letters', 'find by name'], ['Shift F10', 'menu']]],
  ['Programs', [['Ctrl Enter', 'run'], ['Ctrl /', 'comment'], ['Ctrl C', 'in a terminal: interrupt']]],
  ['Numbers', [['\u2191 \u2193', 'change by 1'], ['Shift \u2191 \u2193', 'change by 10']]],
];

export const keys = {
  size: [360, 440],
  icon: 'keys',
  title: () => 'Keyboard shortcuts',
  open(window, body) {
    body.append(...KEYS.map(([title, list]) => h('section', {}, h('h3', {}, title),
      h('dl', {}, list.flatMap(([key, what]) => [h('dt', {}, h('kbd', {}, key)), h('dd', {}, what)])))));
  },
};
