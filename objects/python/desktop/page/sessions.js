/* Which sessions there are, and which programs run in them. */

import { watch } from './store.js';

const listeners = new Set();
let items = new Map();

export const programs = {
  on(listener) {
    listeners.add(listener);
    return () => listeners.delete(listener);
  },
  /* The session in which the program at `path` runs; null: it does not. */
  sessionOf(path) {
    const key = JSON.stringify(path);
    for (const [name, [runs, program]] of items) if (runs && program && JSON.stringify(program) === key) return name;
    return null;
  },
  /* Can the program there be run again while it runs? New tasks take the places of the old ones. */
  hasControlTasks(session) {
    return !!items.get(session)?.[2];
  },
  get sessions() {
    return items;
  },
};

export function begin() {
  watch('@sessions', (thing) => {
    items = thing.items;
    for (const listener of [...listeners]) listener();
  });
}
