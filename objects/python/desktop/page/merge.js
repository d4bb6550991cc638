/* Converts between the world's texts and CodeMirror's `Text` and `ChangeSet`. No input or output.
 *
 * The world counts bytes of UTF-8. CodeMirror counts units of UTF-16, and one for a line break,
 * which in the world is `separator`. */

const STEP_BYTES = 20000; // of text as JSON: fits into a frame, also on its way to others
const TOKENS = [/[^\n]*\n|[^\n]+/g, /[\p{L}\p{N}]+|[^]/gu, /[^]/gu]; // lines, words, characters
const WORDS_LENGTH_MAX = 1000000; // a longer difference is not refined below lines
const BARE_LINE_FEED = /(?<!\r)\n/;

const isLowSurrogate = (text, at) => (text.charCodeAt(at) & 0xfc00) === 0xdc00;

/* CR LF only if all lines end so. Otherwise a CR is an ordinary character. */
export const separatorOf = (text) => (
  text.includes('\n') && !BARE_LINE_FEED.test(text) ? '\r\n' : '\n');

export const parse = (text, separator) => CodeMirror.Text.of(text.split(separator));

// --- Differences

/* Pairs of indexes of equal tokens, ascending in both lists, as in a patience diff. A token counts
 * only if it is not blank, and both lists have it equally often. */
function anchors(before, after) {
  const places = new Map();
  [before, after].forEach((tokens, side) => tokens.forEach((token, index) => {
    if (!places.has(token)) places.set(token, [[], []]);
    places.get(token)[side].push(index);
  }));
  const partners = [];
  for (const [token, [left, right]] of places)
    if (left.length === right.length && token.trim()) left.forEach((i, n) => (partners[i] = right[n]));
  const chains = []; // for each length, the ascending chain that ends lowest
  partners.forEach((j, i) => {
    let low = 0;
    for (let high = chains.length; low < high;) {
      const middle = (low + high) >> 1;
      if (chains[middle].j < j) low = middle + 1;
      else high = middle;
    }
    chains[low] = { i, j, previous: chains[low - 1] };
  });
  const pairs = [];
  for (let link = chains.at(-1); link; link = link.previous) pairs.push([link.i, link.j]);
  return pairs.reverse();
}

/* How many items of two lists are equal at the start, and then at the end. */
function equalEnds(a, b) {
  const most = Math.min(a.length, b.length);
  let start = 0, end = 0;
  while (start < most && a[start] === b[start]) start++;
  while (end < most - start && a[a.length - 1 - end] === b[b.length - 1 - end]) end++;
  return [start, end];
}

/* Yields the ranges [from, to, fromB, toB] in which the strings differ, for strings that begin at
 * `at` and `atB`. It recurses once for each kind of token. */
function* differences(before, after, at = 0, atB = 0, level = 0) {
  if (before === after) return;
  const isLong = level > 0 && before.length + after.length > WORDS_LENGTH_MAX;
  if (!before || !after || isLong || level === TOKENS.length) {
    let [start, end] = equalEnds(before, after);
    if (isLowSurrogate(before, start)) start--;
    if (isLowSurrogate(before, before.length - end)) end--;
    yield [at + start, at + before.length - end, atB + start, atB + after.length - end];
    return;
  }
  let a = before.match(TOKENS[level]), b = after.match(TOKENS[level]);
  const [start, end] = equalEnds(a, b);
  let skipped = a.slice(0, start).join('').length, i = 0, j = 0;
  [a, b] = [a, b].map((tokens) => tokens.slice(start, tokens.length - end));
  for (const [nextI, nextJ] of [...anchors(a, b), [a.length, b.length]]) {
    const gap = a.slice(i, nextI).join(''), gapB = b.slice(j, nextJ).join('');
    yield* differences(gap, gapB, at + skipped, atB + skipped, level + 1);
    [at, atB, i, j] = [at + gap.length, atB + gapB.length, nextI + 1, nextJ + 1];
    skipped += a[nextI]?.length;
  }
}

/* The ChangeSet that turns the Text `before` into `after`. */
export function difference(before, after) {
  const changes = Array.from(differences(before.toString(), after.toString()),
    ([from, to, fromB, toB]) => ({ from, to, insert: after.slice(fromB, toB) }));
  return CodeMirror.ChangeSet.of(changes, before.length);
}

// --- The world's edits

/* Each half of a surrogate pair counts as two. Counting is much faster than encoding. */
const unitBytes = (unit) => (unit < 0x80 ? 1 : unit < 0x800 || (unit & 0xf800) === 0xd800 ? 2 : 3);

function byteLength(text) {
  let bytes = 0;
  for (let at = 0; at < text.length; at++) bytes += unitBytes(text.charCodeAt(at));
  return bytes;
}

function indexAfter(text, from, bytes) {
  let at = from;
  for (let left = bytes; left > 0; at++) left -= unitBytes(text.charCodeAt(at));
  return at;
}

/* The ChangeSet of a pushed edit; null if it leaves line ends of two kinds. */
export function fromEdit(base, separator, [at, remove, inserted]) {
  const text = base.sliceString(0, base.length, separator), start = indexAfter(text, 0, at);
  let ends = [start, indexAfter(text, start, remove)];
  if (separator !== '\n') {
    if (BARE_LINE_FEED.test(inserted) || ends.some((end) => text[end] === '\n')) return null;
    ends = ends.map((end) => text.slice(0, end).replaceAll(separator, '\n').length);
  }
  const change = { from: ends[0], to: ends[1], insert: parse(inserted, separator) };
  return CodeMirror.ChangeSet.of(change, base.length);
}

/* As much of the beginning of a Text as fits into a step. */
function beginning(text, separator) {
  let most = Math.min(text.length, STEP_BYTES);
  const asJson = () => JSON.stringify(text.sliceString(0, most, separator))
    .replace(/[^\x20-\x7e]/g, '\\u0000');
  while (asJson().length > STEP_BYTES) most = Math.floor(most / 2);
  return text.slice(0, isLowSurrogate(text.sliceString(most, most + 1), 0) ? most - 1 : most);
}

/* Splits a ChangeSet into the `first` step, which for the world is `edit`, and the `rest`. A long
 * replacement removes old text only as new text arrives. */
export function firstStep(base, separator, changes) {
  const { ChangeSet } = CodeMirror, ranges = [];
  changes.iterChanges((from, to, fromB, toB, insert) => ranges.push({ from, to, insert }));
  const { from, to, insert } = ranges[0], head = beginning(insert, separator);
  const splits = (at) => Number(isLowSurrogate(base.sliceString(at, at + 1), 0));
  let end = head.length < insert.length ? Math.min(to, from + head.length) : to;
  if (end < to) end += splits(end);
  const first = ChangeSet.of({ from, to: end, insert: head }, base.length);
  const shift = first.newLength - base.length;
  ranges[0] = { from: end, to, insert: insert.slice(head.length) };
  const rest = ChangeSet.of(ranges.map((range) => (
    { ...range, from: range.from + shift, to: range.to + shift })), first.newLength);
  // An input method may replace half of a surrogate pair; the world takes whole characters.
  const left = from - splits(from), right = end + splits(end);
  const edit = {
    at: byteLength(base.sliceString(0, left, separator)),
    remove: byteLength(base.sliceString(left, right, separator)),
    text: first.apply(base).sliceString(left, right + shift, separator),
  };
  return { first, rest, edit };
}
