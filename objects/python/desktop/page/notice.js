/* What the page tells in passing: done with a way back, or why something was refused. And that way
 * back, for as long as there is one. All this has its place in the bar, where it covers nothing. */

import { button, h } from './dom.js';
import { ask } from './link.js';
import { watch } from './store.js';

const SHOWN_MS = 12000;
export const notices = h('div.notices', { role: 'status', ariaLive: 'polite' });

export function notice(text, { action = null, wrong = false, stays = false } = {}) {
  const end = () => element.remove();
  const element = h(wrong ? 'div.notice.wrong' : 'div.notice', {},
    h('span', {}, text),
    action ? button(action[0], null, () => { end(); action[1](); }) : null,
    button('', 'close', end, { title: 'Close', ariaLabel: 'Close' }));
  // News takes the place of older news; what went wrong is left to be read.
  for (const older of notices.querySelectorAll('.notice:not(.wrong)')) older.remove();
  while (notices.childElementCount > 2) notices.firstChild.remove();
  notices.append(element);
  if (!stays) setTimeout(end, wrong ? SHOWN_MS * 2 : SHOWN_MS);
}

/* The answer of a request; undefined when it was refused, which is told. */
export async function attempt(promise) {
  try {
    return await promise;
  } catch (refusal) {
    notice(refusal.message, { wrong: true });
    return undefined;
  }
}

export async function undo() {
  const what = await attempt(ask('undo'));
  if (what) notice(`Undid the ${what}.`);
}

/* A button that is there while there is something to take back. */
export function undoButton() {
  const element = button('Undo', 'undo', undo, { className: 'button undo', hidden: true });
  watch('@undo', (thing) => {
    const what = thing.items.get('what');
    element.hidden = !what;
    element.title = `Undo the ${what}  (Ctrl+Z)`;
  });
  return element;
}

export const undoable = (text) => notice(text, { action: ['Undo', undo] });
