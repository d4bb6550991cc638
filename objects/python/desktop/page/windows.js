/* Windows are objects of the world, `root.desktop.windows`: {kind, path or session, x, y, w, h, z,
 * small, large}. This file shows what is there, and asks for what a user does. So all browsers have the
 * same windows, and a reload changes nothing. On a narrow page one window is shown at a time. */

import { button, h, isNarrow, isTouch } from './dom.js';
import { drag } from './drag.js';
import { ask } from './link.js';
import { showMenu } from './menu.js';
import { attempt } from './notice.js';
import { watch } from './store.js';

const LEAST = { w: 240, h: 96 }, EDGE = 12, GAP = 6, GRID = 12;
const TITLE = { w: 120, h: 36 }; // what must be seen of one
const kinds = {}, windows = new Map(), listeners = new Set();
let surface = null, shownNarrow = null;
let iconBoxes = () => []; // {x, y, w, h} of each icon on the desktop
let aside = false; // on this page no window is shown, so that the desktop can be reached

/* `kind.open(window, body)` fills the body and returns {close, resize, focus, moved}; without
 * `moved`, a window whose path changes is rebuilt. `kind.title(value)`; `kind.size`: [width, height] of
 * a new one; `kind.icon`. */
export function registerKind(name, kind) {
  kinds[name] = kind;
}

export function onWindows(listener) {
  listeners.add(listener);
}

const changed = () => { for (const listener of listeners) listener([...windows.values()]); };
const saveWindow = (window, value) => attempt(ask('window', { window, value }));
const highest = () => Math.max(0, ...[...windows.values()].map((w) => w.value.z || 0));
const number = (value, otherwise) => (Number.isFinite(value) ? value : otherwise);

/* The window that is on top and can be seen. */
export function topWindow() {
  if (isNarrow()) return windows.get(shownNarrow) ?? null;
  if (aside) return null;
  return [...windows.values()].filter((w) => !w.value.small).sort((a, b) => (a.value.z || 0) - (b.value.z || 0)).at(-1) ?? null;
}

/* Opens a window, or shows the one that has the same in it. `value`: {path}, {session} or {user}. */
export async function openWindow(kind, value = {}, size = kinds[kind].size) {
  const same = [...windows.values()].find((w) => w.value.kind === kind
    && JSON.stringify(w.value.path) === JSON.stringify(value.path) && w.value.session === value.session
    && w.value.user === value.user);
  if (same) {
    show(same.name);
    return same.name;
  }
  const [w, height] = size;
  const name = await attempt(ask('window', { window: null, value: { kind, ...value, ...room(w, height), z: highest() + 1 } }));
  if (name) show(name);
  return name;
}

const touch = (a, b, gap = 0) => a.x < b.x + b.w + gap && b.x < a.x + a.w + gap && a.y < b.y + b.h + gap && b.y < a.y + a.h + gap;

/* Where a window of that size lies beside all of `taken`, high and to the right; or null. */
function freePlace(w, h, right, low, taken) {
  let best = null;
  for (let y = EDGE; y <= low; y += GRID) {
    for (let x = right; x >= EDGE; x -= GRID) {
      const box = { x, y, w, h }, cost = y * 5 + right - x;
      if ((!best || cost < best.cost) && !taken.some((other) => touch(box, other, GAP))) best = { ...box, cost };
    }
  }
  return best;
}

/* Down and to the right of the window on top: titles stay in sight, and icons, if that can be. */
function cascade(w, h, right, low, others, icons) {
  const top = topWindow()?.box() ?? { x: EDGE, y: EDGE, w: 0 }, titleOf = (box) => ({ ...box, w: Math.min(box.w, TITLE.w), h: TITLE.h });
  const steps = Array.from({ length: 40 }, (_, i) => {
    const on = (i + 1) * TITLE.h - EDGE;
    return { x: EDGE + (top.x + on) % (right - EDGE + 1), y: EDGE + (top.y + on) % (low - EDGE + 1), w, h };
  });
  const beside = (taken) => steps.find((box) => !taken.some((other) => touch(box, other)));
  const titles = others.map(titleOf);
  return beside([...titles, ...icons]) ?? beside(titles) ?? beside([titleOf(top)]) ?? steps[0];
}

/* For a new window: where there is room, if need be for a smaller one; else over the others. */
function room(width, height) {
  const others = [...windows.values()].filter((o) => !o.value.small).map((o) => o.box()), icons = iconBoxes();
  const places = [1, 0.85, 0.7].map((part) => {
    const w = Math.min(Math.max(LEAST.w, Math.round(width * part)), surface.clientWidth - 2 * EDGE);
    const h = Math.min(Math.max(LEAST.h, Math.round(height * part)), surface.clientHeight - 2 * EDGE);
    return [w, h, surface.clientWidth - w - EDGE, surface.clientHeight - h - EDGE];
  });
  let place = null;
  for (const size of places) place ??= freePlace(...size, [...others, ...icons]);
  const { x, y, w, h } = place ?? cascade(...places[0], others, icons);
  return { x, y, w, h };
}

/* To the top, and out of the bar. */
export function show(name) {
  shownNarrow = name;
  aside = false;
  const window = windows.get(name);
  if (!window) return;
  const isTop = topWindow() === window && window.value.z === highest();
  if (!isNarrow() && (window.value.small || !isTop)) window.change({ small: false, z: highest() + 1 });
  layout();
  window.focus();
}

/* Puts the windows of this page out of sight; on a wide one the next call brings them back. */
export function showDesktop() {
  shownNarrow = null;
  aside = !aside && !isNarrow();
  layout();
}

export function nextWindow(step = 1) {
  const open = [...windows.keys()];
  if (open.length) show(open[(open.indexOf(topWindow()?.name) + step + open.length) % open.length]);
}

function layout() {
  const top = topWindow();
  for (const window of windows.values()) window.layout(window === top);
  document.body.classList.toggle('in-window', isNarrow() && !!top);
  document.body.classList.toggle('aside', aside);
  changed();
}

class Window {
  constructor(name, value) {
    this.name = name;
    this.value = value;
    this.kind = kinds[value.kind];
    this.label = h('span.title');
    this.tools = h('div.tools');
    this.body = h('div.body');
    this.bar = h('header', { onpointerdown: (e) => this.move(e), ondblclick: (e) => { if (!e.target.closest('button')) this.change({ large: !this.value.large }); } },
      this.label, this.tools,
      button('', 'small', () => this.change({ small: true }), { className: 'button small', title: 'Minimize', ariaLabel: 'Minimize' }),
      button('', 'large', () => this.change({ large: !this.value.large }), { className: 'button large', title: 'Maximize', ariaLabel: 'Maximize' }),
      button('', 'close', () => this.end(), { className: 'button', title: 'Close  (Alt+W)', ariaLabel: 'Close' }));
    this.element = h('section.window.' + value.kind, { onpointerdown: () => this.pressed() }, this.bar, this.body,
      ...['n', 'e', 's', 'w', 'ne', 'se', 'sw', 'nw'].map((side) => h('div.grip.' + side, { onpointerdown: (e) => this.resize(e, side) })));
    surface.append(this.element);
    this.content = this.kind.open(this, this.body) ?? {};
    this.observer = new ResizeObserver(() => this.content.resize?.());
    this.observer.observe(this.body);
  }

  get title() {
    return this.kind.title(this.value);
  }

  /* What others see at once is shown here before the world has said so. */
  change(value) {
    Object.assign(this.value, value);
    layout();
    return saveWindow(this.name, value);
  }

  end() {
    ask('window', { window: this.name, value: null }).catch(() => {});
    drop(this.name);
    layout();
  }

  reopen() {
    drop(this.name);
    windows.set(this.name, new Window(this.name, this.value));
    layout();
  }

  pressed() {
    if (topWindow() === this) return;
    shownNarrow = this.name;
    this.change({ z: highest() + 1 });
  }

  focus() {
    if (!this.element.contains(document.activeElement)) this.content.focus?.();
  }

  /* Its place on this page, which may be smaller than where it was put. */
  box() {
    const width = surface.clientWidth, height = surface.clientHeight, value = this.value;
    if (value.large) return { x: 0, y: 0, w: width, h: height };
    const w = Math.min(Math.max(number(value.w, 480), LEAST.w), width), tall = Math.min(Math.max(number(value.h, 320), LEAST.h), height);
    return { x: Math.max(0, Math.min(number(value.x, 40), width - w)), y: Math.max(0, Math.min(number(value.y, 40), height - tall)), w, h: tall };
  }

  layout(isTop) {
    const { element, value } = this, narrow = isNarrow();
    element.hidden = narrow ? !isTop : !!value.small || aside;
    element.classList.toggle('top', isTop);
    element.classList.toggle('is-large', !!value.large);
    element.ariaLabel = this.title;
    element.style.zIndex = number(value.z, 1);
    if (this.label.textContent !== this.title) {
      this.label.textContent = this.title;
      this.label.title = this.title;
    }
    if (narrow) element.style.cssText = 'z-index:1';
    else if (!this.held) {
      const box = this.box();
      element.style.transform = `translate(${box.x}px,${box.y}px)`;
      element.style.width = box.w + 'px';
      element.style.height = box.h + 'px';
    }
  }

  hold(event, update) {
    const from = this.box(), start = [event.clientX, event.clientY];
    let box = from;
    drag(event, {
      start: () => { this.held = true; this.element.classList.add('held'); },
      move: (e) => {
        box = update(from, e.clientX - start[0], e.clientY - start[1]);
        this.element.style.transform = `translate(${box.x}px,${box.y}px)`;
        this.element.style.width = box.w + 'px';
        this.element.style.height = box.h + 'px';
      },
      end: (e, dropped) => {
        this.held = false;
        this.element.classList.remove('held');
        if (dropped) this.change({ ...box, large: false });
        else layout();
      },
    });
  }

  move(event) {
    if (event.button !== 0 || event.target.closest('button, input') || isNarrow()) return;
    if (isTouch(event)) event.preventDefault();
    const width = surface.clientWidth, height = surface.clientHeight;
    this.hold(event, (from, right, down) => ({
      ...from,
      x: Math.round(Math.max(0, Math.min(from.x + right, width - from.w))),
      y: Math.round(Math.max(0, Math.min(from.y + down, height - from.h))),
    }));
  }

  resize(event, side) {
    event.stopPropagation();
    this.pressed();
    const width = surface.clientWidth, height = surface.clientHeight;
    this.hold(event, (from, right, down) => {
      const box = { ...from }, endX = from.x + from.w, endY = from.y + from.h;
      if (side.includes('e')) box.w = Math.max(LEAST.w, Math.min(from.w + right, width - from.x));
      if (side.includes('s')) box.h = Math.max(LEAST.h, Math.min(from.h + down, height - from.y));
      if (side.includes('w')) { box.x = Math.max(0, Math.min(from.x + right, endX - LEAST.w)); box.w = endX - box.x; }
      if (side.includes('n')) { box.y = Math.max(0, Math.min(from.y + down, endY - LEAST.h)); box.h = endY - box.y; }
      return Object.fromEntries(Object.entries(box).map(([key, value]) => [key, Math.round(value)]));
    });
  }
}

function drop(name) {
  const window = windows.get(name);
  if (!window) return;
  windows.delete(name);
  if (window.element.contains(document.activeElement)) document.activeElement.blur(); // keeps what is typed
  window.observer.disconnect();
  window.content.close?.();
  window.element.remove();
  if (shownNarrow === name) shownNarrow = null;
}

/* Is it a window that this page knows? Programs may have put anything there. */
const isWindow = (value) => value && typeof value === 'object' && value.kind in kinds
  && (value.path === undefined || Array.isArray(value.path)) && (value.session === undefined || typeof value.session === 'string');

export function beginWindows(element, boxes) {
  surface = element;
  iconBoxes = boxes;
  watch('@windows', (thing) => {
    for (const name of [...windows.keys()]) if (!isWindow(thing.items.get(name))) drop(name);
    for (const [name, value] of thing.items) {
      if (!isWindow(value)) continue;
      const known = windows.get(name);
      const isMoved = known && JSON.stringify(known.value.path) !== JSON.stringify(value.path);
      if (known && (known.value.kind !== value.kind || (isMoved && !known.content.moved))) drop(name);
      else if (isMoved) known.content.moved();
      if (windows.has(name)) windows.get(name).value = { ...value };
      else windows.set(name, new Window(name, { ...value }));
    }
    layout();
  });
  addEventListener('resize', layout);
}

export function closeTop() {
  topWindow()?.end();
}

/* All open windows, for who has many. */
export function windowMenu(x, y) {
  showMenu(x, y, [...windows.values()].map((w) => [w.title, kinds[w.value.kind].icon, () => show(w.name)]));
}

export const iconOf = (window) => kinds[window.value.kind].icon;
