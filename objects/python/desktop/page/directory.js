/* A window with the things of a folder. */

import { h } from './dom.js';
import { Icons } from './icons.js';

export const folder = {
  size: [440, 250],
  icon: 'folder',
  title: ({ path }) => (path.length ? path.join(' / ') : 'Desktop'),
  open(window, body) {
    const empty = h('div.empty', { hidden: true });
    const showEmpty = (isGone) => empty.replaceChildren(...(isGone ? [h('p', {}, 'This folder was moved or deleted.')]
      : [h('p', {}, 'This folder is empty.'), h('p.faint', {}, 'Drag items here, or drop files to upload them.')]));
    const icons = new Icons(window.value.path, { empty, showEmpty });
    icons.element.append(empty);
    body.append(icons.element);
    return { close: () => icons.close(), focus: () => icons.element.focus({ preventScroll: true }) };
  },
};
