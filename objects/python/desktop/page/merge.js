/* One text that several change at once. A change is {at, remove, text}: `text` in place of `remove`
 * letters from `at` on. No input and no output here. */

const isTail = (text, at) => (text.charCodeAt(at) & 0xfc00) === 0xdc00; // of a letter of two units

/* What makes `to` of `from`; null: nothing. */
export function difference(from, to) {
  if (from === to) return null;
  const most = Math.min(from.length, to.length);
  let start = 0, end = 0;
  // Long equal parts are skipped in strides.
  for (let stride = 1 << 16; stride; stride >>= 4)
    while (start + stride <= most && from.slice(start, start + stride) === to.slice(start, start + stride))
      start += stride;
  if (isTail(from, start) || isTail(to, start)) start--;
  for (let stride = 1 << 16; stride; stride >>= 4)
    while (end + stride <= most - start && from.slice(from.length - end - stride, from.length - end)
      === to.slice(to.length - end - stride, to.length - end)) end += stride;
  if (end && isTail(from, from.length - end)) end--;
  return { at: start, remove: from.length - end - start, text: to.slice(start, to.length - end) };
}

export function apply(text, change) {
  return text.slice(0, change.at) + change.text + text.slice(change.at + change.remove);
}

/* `change` was made to the same text as `first`, which is applied already: what is to be done now.
 * What either typed stays. */
export function after(change, first) {
  const end = change.at + change.remove, firstEnd = first.at + first.remove;
  const bothInsert = change.at === first.at && !change.remove;
  if (end <= first.at && !bothInsert) return change;
  if (change.at >= firstEnd) return { ...change, at: change.at + first.text.length - first.remove };
  const behind = Math.max(0, end - firstEnd);
  if (change.at < first.at)
    return { at: change.at, remove: first.at - change.at + first.text.length + behind, text: change.text + first.text };
  return { at: first.at + first.text.length, remove: behind, text: change.text };
}

const NEAR = 1000; // letters between two changes that become one: many of them stay few

/* What an editor's text has that the world's text, `base`, does not have yet.
 *
 * It is kept as parts {at, remove, size}, in order and apart from each other: in the editor `size`
 * letters stand in place of `remove` letters of the base from `at` on. Everywhere else both are equal,
 * so nobody has to compare long texts. */
export class Unsent {
  parts = [];

  /* The parts that touch [from, to], a stretch of the editor (`own`) or of the base, and the stretch
   * itself: where all of it begins and ends in both texts. */
  find(from, to, own) {
    const near = own ? NEAR : 0;
    let first = 0, count = 0, before = 0, ahead = 0; // by so much is the editor ahead of the base
    for (const part of this.parts) {
      const start = part.at + (own ? ahead : 0), end = start + (own ? part.size : part.remove);
      if (start > to + near) break;
      ahead += part.size - part.remove;
      if (end < from - near) {
        before = ahead;
        first++;
      } else {
        from = Math.min(from, start);
        to = Math.max(to, end);
        count++;
      }
    }
    const start = own ? from - before : from, end = own ? to - ahead : to;
    return { first, count, before, start, end, ownStart: start + before, ownEnd: end + ahead };
  }

  /* Put `parts` in place of those that were found; the base behind them moved by `shift`. */
  put({ first, count }, parts, shift = 0) {
    const behind = this.parts.slice(first + count);
    if (shift) for (const part of behind) part.at += shift;
    this.parts.splice(first, Infinity, ...parts, ...behind);
  }

  /* The editor was changed. */
  add({ at, remove, text }) {
    const found = this.find(at, at + remove, true);
    const size = found.ownEnd - found.ownStart - remove + text.length;
    this.put(found, [{ at: found.start, remove: found.end - found.start, size }]);
  }

  /* Others changed the base. Returns what that is in the editor, whose letters `read(from, to)` gives. */
  merge(change, read) {
    const found = this.find(change.at, change.at + change.remove, false), shift = change.text.length - change.remove;
    if (!found.count) {
      this.put(found, [], shift);
      return { ...change, at: change.at + found.before };
    }
    const own = this.parts.slice(found.first, found.first + found.count), last = own.at(-1);
    const at = own[0].at, end = last.at + last.remove;
    const text = read(found.ownStart + at - found.start, found.ownEnd - (found.end - end));
    const same = after(change, { at, remove: end - at, text });
    const size = found.ownEnd - found.ownStart + same.text.length - same.remove;
    this.put(found, [{ at: found.start, remove: found.end - found.start + shift, size }], shift);
    return { ...same, at: same.at + found.before };
  }

  /* The base has now a change that the editor had before. */
  taken({ at, remove, text }) {
    const found = this.find(at, at + remove, false), shift = text.length - remove;
    this.put(found, [{ at: found.start, remove: found.end - found.start + shift, size: found.ownEnd - found.ownStart }], shift);
  }

  /* The first change that the base lacks; null: it has all. */
  next(base, read) {
    for (; this.parts.length; this.parts.shift()) {
      const { at, remove, size } = this.parts[0];
      const change = difference(base.slice(at, at + remove), read(at, at + size));
      if (change) return { ...change, at: at + change.at };
    }
    return null;
  }
}

/* The world counts bytes of UTF-8. Counting takes a tenth of the time that encoding a long text does.
 * Each half of a letter of two units counts as two bytes. */
const unitBytes = (unit) => (unit < 0x80 ? 1 : unit < 0x800 || (unit & 0xf800) === 0xd800 ? 2 : 3);

function bytesBetween(text, from, to) {
  let bytes = 0;
  for (let at = from; at < to; at++) bytes += unitBytes(text.charCodeAt(at));
  return bytes;
}

/* The place that is `bytes` behind `from`. */
function placeBehind(text, from, bytes) {
  let at = from;
  for (let left = bytes; left > 0; at++) left -= unitBytes(text.charCodeAt(at));
  return at;
}

export function toBytes(base, { at, remove, text }) {
  return { at: bytesBetween(base, 0, at), remove: bytesBetween(base, at, at + remove), text };
}

export function fromBytes(base, [at, remove, text]) {
  const start = placeBehind(base, 0, at);
  return { at: start, remove: placeBehind(base, start, remove) - start, text };
}
