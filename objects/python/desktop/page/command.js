/* The command `eidolon` as its user calls it for this cluster, for hints that work as they stand.
 *
 * The link that opened the page says it behind '#'. Only plain words count: it could be anybody's. */

import { button, h } from './dom.js';
import { notice } from './notice.js';

const KEY = 'call', WORDS = /^#((?:[\w./-]*\/)?eidolon)\+([\w./-]+)$/;
let call = ['eidolon', 'DIR'];

export function beginCommand() {
  let found = location.hash.match(WORDS);
  try {
    if (found) localStorage.setItem(KEY, found[0]);
    else found = localStorage.getItem(KEY)?.match(WORDS);
  } catch { /* a browser that keeps nothing */ }
  if (found) call = found.slice(1);
  if (location.hash) history.replaceState(null, '', location.pathname + location.search);
}

/* `eidolon VERB DIR MORE` */
export const command = (verb, ...more) => [call[0], verb, call[1], ...more].join(' ');

/* A command to be typed where the link came from. */
export function commandLine(text) {
  const copy = () => navigator.clipboard.writeText(text).then(() => notice('Copied. Paste it into the terminal that gave you the link.'),
    () => notice('This browser does not let the page copy. Select the text instead.', { wrong: true }));
  return h('div.command', {}, h('code', {}, text), button('Copy', null, copy));
}
