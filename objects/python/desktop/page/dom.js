/* Elements. All text goes in as text, never as HTML: what users typed stays what they typed. */

const SVG = 'http://www.w3.org/2000/svg';

/* h('div.name', {title: '...', onclick}, child, 'text', ...) */
export function h(what, properties = {}, ...children) {
  const [tag, ...classes] = what.split('.');
  const element = document.createElement(tag || 'div');
  element.className = classes.join(' ');
  for (const [name, value] of Object.entries(properties)) {
    if (value === undefined || value === null || value === false) continue;
    if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
    else if (name in element && name !== 'list') element[name] = value;
    else element.setAttribute(name, value === true ? '' : value);
  }
  element.append(...children.flat().filter((child) => child !== null && child !== undefined));
  return element;
}

/* Drawn on a grid of 16 by 16, with lines of the text's colour. */
const SHAPES = {
  add: 'M8 3v10M3 8h10',
  close: 'M4 4l8 8M12 4l-8 8',
  small: 'M4 11.5h8',
  large: 'M3.5 3.5h9v9h-9z',
  more: 'M3.5 8h.01M8 8h.01M12.5 8h.01',
  run: 'M5 3.5l7.5 4.5L5 12.5z',
  stop: 'M4.5 4.5h7v7h-7z',
  note: 'M4 2.5h5.5L12 5v8.5H4zM9 2.5V5.5h3M6 8h4M6 10.5h4',
  program: 'M5.5 4.5L2 8l3.5 3.5M10.5 4.5L14 8l-3.5 3.5',
  folder: 'M2 12.5v-9h4.5l1.5 2h6v7z',
  terminal: 'M2.5 3.5h11v9h-11zM5 6.5l2 1.75L5 10M8.5 10.5H11',
  plot: 'M2.5 2.5v11h11M4.5 10.5l3-4 2.5 2 3.5-5',
  look: 'M7 11.5a4.5 4.5 0 1 0 0-9 4.5 4.5 0 0 0 0 9zM10.3 10.3l3.2 3.2',
  wrong: 'M8 2.5l6 10.5H2zM8 6.5v3M8 11.2v.01',
  save: 'M8 2.5v7M5 7l3 3 3-3M2.5 13h11',
  bring: 'M8 10V3M5 5.5l3-3 3 3M2.5 13h11',
  cluster: 'M8 5.6L4.4 11h7.2zM8 5.6a1.8 1.8 0 1 0 0-3.6 1.8 1.8 0 0 0 0 3.6zM3.8 13.4a1.3 1.3 0 1 0 0-2.6 1.3 1.3 0 0 0 0 2.6zM12.2 13.4a1.3 1.3 0 1 0 0-2.6 1.3 1.3 0 0 0 0 2.6z',
  control: 'M4 2.5v11M8 2.5v11M12 2.5v11M2.5 5.5h3M6.5 10.5h3M10.5 7h3',
  theme: 'M8 2.5a5.5 5.5 0 1 0 0 11zM8 2.5a5.5 5.5 0 0 1 0 11z',
  keys: 'M1.5 4.5h13v7h-13zM4 7h.01M6.7 7h.01M9.3 7h.01M12 7h.01M5 9.3h6',
  steps: 'M2.5 4l1.2 1.2L6 3M2.5 8.5l1.2 1.2L6 7.5M2.5 13l1.2 1.2L6 12M8.5 4.5h5M8.5 9h5M8.5 13.5h5',
  undo: 'M5.5 3L2.5 6l3 3M2.5 6h7a3.5 3.5 0 0 1 0 7H6',
  history: 'M2.7 6a5.5 5.5 0 1 1-.1 3.2M2.5 2.8V6h3.2M8 5v3.2l2.2 1.3',
  clipboard: 'M6 3.5H3.5v10h9v-10H10M6 2.5h4v2H6z',
  expand: 'M2.5 6V2.5H6M10 2.5h3.5V6M13.5 10v3.5H10M6 13.5H2.5V10',
  desktop: 'M2.5 3.5h11v7.5h-11zM5.5 13.5h5',
};

export function icon(name) {
  const svg = document.createElementNS(SVG, 'svg');
  svg.setAttribute('viewBox', '0 0 16 16');
  svg.setAttribute('class', 'icon icon-' + name);
  svg.setAttribute('aria-hidden', 'true');
  const path = document.createElementNS(SVG, 'path');
  path.setAttribute('d', SHAPES[name]);
  svg.append(path);
  return svg;
}

export function shape(tag, attributes, ...children) {
  const element = document.createElementNS(SVG, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

export function button(label, iconName, action, properties = {}) {
  return h('button.button', { type: 'button', onclick: action, ...properties },
    iconName ? icon(iconName) : null, label ? h('span', {}, label) : null);
}

export const isNarrow = () => matchMedia('(max-width: 640px)').matches;
export const isTouch = (event) => event.pointerType === 'touch';

export function bytesText(bytes) {
  if (bytes < 1000) return bytes + ' bytes';
  const units = ['KB', 'MB', 'GB'];
  let value = bytes / 1000, unit = 0;
  while (value >= 1000 && unit < 2) { value /= 1000; unit++; }
  return (value < 10 ? value.toFixed(1) : Math.round(value)) + ' ' + units[unit];
}

export function secondsText(ms) {
  return ms < 100 ? Math.round(ms) + ' ms' : (ms / 1000).toFixed(ms < 10000 ? 2 : 0) + ' s';
}

export const clockText = (at) =>
  new Date(at).toLocaleTimeString([], { hour: '2-digit', minute: '2-digit', second: '2-digit' });

export const dayText = (at) =>
  new Date(at).toLocaleDateString([], { weekday: 'short', day: 'numeric', month: 'short' }) + ', ' + clockText(at);
