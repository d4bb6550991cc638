/* What this page watches of the world, as it was pushed. A thing has a `head`, [kind, line, size,
 * type, since], and `items`, a Map of names to the same. Several may watch one thing. */

import { ask, on } from './link.js';

const OLD_MS = 2000;
const watched = new Map();
let skewMs = 0, ageTimer = 0; // this computer's clock less the world's
const keyOf = (path) => JSON.stringify(path);

/* Calls `listener(thing, message)` whenever the thing has changed, and at once if it is known.
 * Returns what ends that. */
export function watch(path, listener) {
  const key = keyOf(path);
  let thing = watched.get(key);
  if (!thing) {
    thing = { path, head: null, items: new Map(), rev: 0, known: false, listeners: new Set() };
    watched.set(key, thing);
    begin(thing);
  }
  thing.listeners.add(listener);
  if (thing.known) listener(thing, {});
  return () => {
    thing.listeners.delete(listener);
    if (thing.listeners.size || watched.get(key) !== thing) return;
    watched.delete(key);
    ask('unwatch', { path }).catch(() => {});
  };
}

function begin(thing) {
  ask('watch', { path: thing.path }).catch((refusal) => {
    if (refusal.lost || watched.get(keyOf(thing.path)) !== thing || thing.known) return;
    Object.assign(thing, { head: ['gone', refusal.message, 0, ''], known: true });
    for (const listener of [...thing.listeners]) listener(thing, {});
  });
}

function showAges() {
  const marked = document.querySelectorAll('[data-since]');
  for (const element of marked) {
    const ms = Date.now() - skewMs - element.dataset.since;
    element.dataset.age = ms < OLD_MS ? '' : `${Math.floor(ms / 1000)} s old`;
  }
  ageTimer = marked.length && setTimeout(showAges, 250);
}

/* `since`: from when the element's value is out of date, by the world's clock; or undefined. */
export function markAge(element, since) {
  if (since) element.dataset.since = since;
  else for (const name of ['since', 'age']) delete element.dataset[name];
  if (since) ageTimer ||= setTimeout(showAges);
  return element;
}

on('open', () => { for (const thing of watched.values()) begin(thing); });

on('push', (message) => {
  const thing = watched.get(keyOf(message.path));
  if (!thing) return;
  skewMs = Date.now() - message.now;
  if (message.all) thing.items = new Map();
  thing.head = message.head;
  thing.rev = message.rev;
  for (const [name, item] of message.items) {
    if (item === null) thing.items.delete(name);
    else thing.items.set(name, item);
  }
  if (message.more) return;
  thing.known = true;
  for (const listener of [...thing.listeners]) listener(thing, message);
});
