/* Thumbnails: an icon shows a preview of its object, not a symbol for its type. */

import { bytesText, h, icon } from './dom.js';
import { markAge } from './store.js';

const count = (size, one, many) => (size === 1 ? '1 ' + one : size + ' ' + many);

/* What a thing is, in words: for titles and screen readers. */
export function describe([kind, line, size, type]) {
  switch (kind) {
    case 'folder': return size ? 'folder, ' + count(size, 'item', 'items') : 'empty folder';
    case 'text': return 'text, ' + bytesText(size);
    case 'program': return 'program, ' + bytesText(size);
    case 'bytes': return 'bytes, ' + bytesText(size);
    case 'number': return 'number, ' + line;
    case 'truth': return line === 'True' ? 'yes' : 'no';
    case 'nothing': return 'nothing';
    case 'list': case 'set': return kind + ', ' + count(size, 'value', 'values');
    case 'dict': return 'dict, ' + count(size, 'entry', 'entries');
    case 'code': return 'code';
    default: return type || kind;
  }
}

/* Short enough for a plate: 3 or 4 digits that matter. */
function shortNumber(line) {
  if (line.length <= 6) return line;
  const value = Number(line);
  if (!Number.isFinite(value)) return line.slice(0, 6);
  const size = Math.abs(value);
  if (size >= 1e6 || (size < 1e-3 && size > 0)) return value.toExponential(1).replace('e+', 'e');
  return size >= 1000 ? String(Math.round(value)) : String(Number(value.toPrecision(4)));
}

function face([kind, line, size, type], running) {
  switch (kind) {
    case 'folder':
      return [h('div.tabs', {}, ...Array.from({ length: Math.min(size, 9) }, () => h('i')))];
    case 'text':
      return [h('div.words', {}, line || '')];
    case 'program':
      return [h('div.words', {}, line || ''), running ? h('div.corner', {}, icon('run')) : ''];
    case 'number': {
      const short = shortNumber(line);
      return [h('div.value', { style: `font-size:${short.length > 5 ? 15 : short.length > 3 ? 18 : 22}px` }, short)];
    }
    case 'truth':
      return [h(line === 'True' ? 'div.switch.on' : 'div.switch')];
    case 'nothing':
      return [h('div.value.faint', {}, '\u2013')];
    case 'list': return [h('div.value.faint', {}, `[${size}]`)];
    case 'dict': case 'set': return [h('div.value.faint', {}, `{${size}}`)];
    case 'bytes': return [h('div.kind', {}, bytesText(size))];
    case 'code': return [h('div.value.faint', {}, 'f()')];
    default: return [h('div.kind', {}, type || kind)];
  }
}

export function thumbnail(item, running = false) {
  return markAge(h(`div.plate.is-${item[0]}${running ? '.running' : ''}`, { ariaHidden: 'true' }, face(item, running)), item[4]);
}
