/* What went wrong: the exceptions that ended programs and threads, the newest first. */

import { clockText, h } from './dom.js';
import { openTerminal } from './actions.js';
import { watch } from './store.js';

export const failures = {
  size: [560, 360],
  icon: 'wrong',
  title: () => 'Errors',
  open(window, body) {
    const close = watch('@failures', (thing) => {
      const all = [...thing.items.values()].reverse();
      body.replaceChildren(...all.map(([session, at, text]) => {
        const lines = text.trim().split('\n');
        return h('details.failure', {}, h('summary', {}, h('time', {}, clockText(at)), h('b', {}, lines.at(-1)), h('small', {}, session)),
          h('pre', {}, text.trim()), h('button.button', { type: 'button', onclick: () => openTerminal(session) }, `Open session ${session}`));
      }), all.length ? '' : h('div.empty', {}, h('p', {}, 'No errors.'),
        h('p.faint', {}, 'Uncaught exceptions of all programs and threads are listed here.')));
    });
    return { close };
  },
};
