/* What the page tells in passing: done with a way back, or why something was refused. And that way
 * back, for as long as there is one. All this has its place in the bar, where it covers nothing. */

import { button, h } from './dom.js';
import { ask, on } from './link.js';
import { watch } from './store.js';
import { randomName } from './transfer.js';

const SHOWN_MS = 12000;
export const notices = h('div.notices', { role: 'status', ariaLive: 'polite' });

/* Returns its element. Only the user or the caller removes one that `stays`. `closed` is called
 * when it is closed or its action is taken. */
export function notice(text, { action = null, wrong = false, stays = false, closed = null } = {}) {
  const end = () => { element.remove(); closed?.(); };
  const element = h(`div.notice${wrong ? '.wrong' : ''}${stays ? '.stays' : ''}`, {},
    h('span', {}, text),
    action ? button(action[0], null, () => { end(); action[1](); }) : null,
    button('', 'close', end, { title: 'Close', ariaLabel: 'Close' }));
  // News takes the place of older news; what went wrong is left to be read.
  for (const older of notices.querySelectorAll('.notice:not(.wrong, .stays)')) older.remove();
  for (const older of [...notices.querySelectorAll('.notice:not(.stays)')].slice(0, -2)) older.remove();
  notices.append(element);
  if (!stays) setTimeout(end, wrong ? SHOWN_MS * 2 : SHOWN_MS);
  return element;
}

const unsaved = new Set();

/* While any `owner` has something unsaved, the browser asks before it leaves the page. */
export function guard(owner, isUnsaved) {
  if (isUnsaved) unsaved.add(owner);
  else unsaved.delete(owner);
}

addEventListener('beforeunload', (event) => { if (unsaved.size) event.preventDefault(); });

/* The answer of a request; undefined when it was refused, which is told. */
export async function attempt(promise) {
  try {
    return await promise;
  } catch (refusal) {
    notice(refusal.message, { wrong: true });
    return undefined;
  }
}

/* Each tab undoes only its own actions, also after a reload. */
let page = randomName();
try { page = sessionStorage.page ??= page; } catch { /* a browser that keeps nothing */ }
on('open', () => ask('page', { page }).catch(() => {}));

/* The action of that name, or else the last one. */
export async function undo(action) {
  const what = await attempt(ask('undo', { action }));
  if (what) notice(`Undid the ${what}.`);
}

/* A button that is there while there is something to take back. */
export function undoButton() {
  const element = button('Undo', 'undo', () => undo(), { className: 'button undo', hidden: true });
  watch('@undo', (thing) => {
    const what = thing.items.get(page);
    element.hidden = !what;
    element.title = `Undo the ${what}  (Ctrl+Z)`;
  });
  return element;
}

export const undoable = (text, action) => notice(text, { action: ['Undo', () => undo(action)] });
