/* Looks into any thing: what it is, what it has, and each value to be changed or called. */

import * as actions from './actions.js';
import { button, h } from './dom.js';
import { ask } from './link.js';
import { attempt, notice } from './notice.js';
import { describe } from './thumbnails.js';
import { markAge, watch } from './store.js';
import { argumentsJson, numberJson, valueJson } from './values.js';
import { openWindow } from './windows.js';

const KINDS_WITHIN = ['folder', 'list', 'dict', 'set', 'object', 'code'];
const LINES_MAX = 400; // more would only be scrolled past

const JSON_OF = { number: numberJson, text: JSON.stringify, program: JSON.stringify };

function field(path, item, className = 'field') {
  const [kind, line] = item;
  if (kind === 'truth') {
    const on = line === 'True';
    return h('button.switch' + (on ? '.on' : ''), {
      type: 'button', role: 'switch', ariaChecked: String(on), ariaLabel: String(path.at(-1)),
      onclick: () => attempt(ask('set', { path, value: !on })),
    });
  }
  const input = h('input.' + className, { value: line, spellcheck: false, ariaLabel: String(path.at(-1)), inputMode: kind === 'number' ? 'decimal' : 'text' });
  let shown = line, latest = line; // what stood here before anybody typed, and what the world has
  const isEdited = () => document.activeElement === input;
  input.show = (now) => {
    latest = now;
    if (!isEdited()) input.value = shown = now;
  };
  const keep = async () => {
    const text = input.value;
    if (text === shown) {
      input.show(latest);
      return;
    }
    shown = text;
    try {
      await ask('set', { path }, { value: (JSON_OF[kind] ?? valueJson)(text) });
    } catch (error) {
      notice(error.lost ? error.message : `${error.message.replace(/\.?$/, '.')} It is still ${latest}.`, { wrong: true });
      if (input.value === text) input.value = shown = latest;
    }
  };
  input.nudge = (by) => {
    const text = input.value.trim(), value = Number((Number(text) + by).toPrecision(15));
    if (/^-?\d+$/.test(text)) input.value = String(BigInt(text) + BigInt(by));
    else if (Number.isFinite(value)) input.value = String(value);
    keep();
  };
  input.onkeydown = (event) => {
    if (event.key === 'Enter') keep();
    if (event.key === 'Escape') { input.value = shown; input.blur(); }
    const step = kind === 'number' && { ArrowUp: 1, ArrowDown: -1 }[event.key];
    if (!step) return;
    event.preventDefault();
    input.nudge(event.shiftKey ? step * 10 : step);
  };
  // Not when only the browser is left: what is half typed waits.
  input.onblur = () => { if (!isEdited()) keep(); };
  return input;
}

class Inspector {
  constructor(window, body) {
    this.window = window;
    this.path = window.value.path;
    this.rows = new Map();
    this.head = h('div.head');
    this.list = h('div.rows');
    body.append(this.head, this.list);
    this.unwatch = watch(this.path, (thing) => this.update(thing));
  }

  update(thing) {
    const [kind, line] = thing.head;
    if (kind === 'number' && this.shownKind === kind) this.head.querySelector('input').show(line);
    else if (JSON.stringify(thing.head) !== this.shownHead && !this.head.contains(document.activeElement)) {
      this.shownHead = JSON.stringify(thing.head);
      this.shownKind = kind;
      this.head.replaceChildren(...this.headOf(thing.head));
    }
    markAge(this.head, thing.head[4]);
    this.showRows(thing.items);
    const hidden = KINDS_WITHIN.includes(kind) ? Math.max(thing.head[2], thing.items.size) - Math.min(thing.items.size, LINES_MAX) : 0;
    this.list.dataset.hidden = hidden > 0 ? `and ${hidden} more, not shown` : '';
  }

  headOf([kind, line, size, type]) {
    const { path } = this, item = [kind, line, size, type];
    if (kind === 'gone') return [h('p.empty', {}, 'This object was moved or deleted.')];
    if (kind === 'number') {
      const input = field(path, item, 'number');
      return [h('div.amount', {}, button('\u2212', null, () => input.nudge(-1), { ariaLabel: 'Less' }), input, button('+', null, () => input.nudge(1), { ariaLabel: 'More' })),
        button('Plot', 'plot', () => openWindow('plot', { path }))];
    }
    if (kind === 'truth') return [h('div.amount', {}, field(path, item))];
    const parts = [h('div.what', {}, describe(item))];
    if (kind === 'object' && line) parts.push(h('div.line', {}, line));
    if (kind === 'code') parts.push(this.caller(path, type));
    if (kind === 'text' || kind === 'program') parts.push(button('Open', 'note', () => actions.openThing(path, kind)));
    if (kind === 'bytes') parts.push(button('Download', 'save', () => actions.takeOut(path, kind)));
    return parts;
  }

  showRows(items) {
    const names = [...items.keys()].slice(0, LINES_MAX);
    for (const [name, row] of this.rows) {
      if (items.has(name)) continue;
      row.remove();
      this.rows.delete(name);
    }
    for (const name of names) {
      const item = items.get(name), old = this.rows.get(name);
      if (old?.item === item) continue;
      if (old?.contains(document.activeElement)) {
        markAge(old, item[4]).querySelector('input.field')?.show(item[1]);
        continue;
      }
      const row = markAge(this.row(name, item), item[4]);
      row.item = item;
      if (old) old.replaceWith(row);
      else this.list.append(row);
      this.rows.set(name, row);
    }
  }

  row(name, item) {
    const path = [...this.path, name], [kind, line] = item;
    const inside = KINDS_WITHIN.includes(kind);
    const open = () => (inside ? openWindow(kind === 'folder' ? 'folder' : 'inspector', { path }) : actions.openThing(path, kind));
    const value = kind === 'code' ? this.caller(path, item[3]) : inside || kind === 'bytes' || kind === 'program' || (kind === 'text' && line.includes('\n')) || line.endsWith('\u2026')
      ? h('button.within', { type: 'button', onclick: open }, h('span', {}, describe(item)), h('small', {}, line)) : field(path, item);
    return h('div.row.of-' + kind, {}, h('span.key', { title: String(name) }, String(name)), value,
      kind === 'number' ? button('', 'plot', () => openWindow('plot', { path }), { title: 'Plot', ariaLabel: `Plot ${name}` }) : null);
  }

  /* Arguments as JSON or plain words, between commas. `parameters` is empty if they are unknown. */
  caller(path, parameters) {
    const input = h('input.arguments', { placeholder: 'arguments', spellcheck: false, ariaLabel: 'Arguments, separated by commas', hidden: parameters === '()' });
    const answer = h('output');
    const call = async () => {
      answer.textContent = 'running\u2026';
      answer.className = '';
      try {
        answer.textContent = await ask('call', { path }, { arguments: argumentsJson(input.value) }) ?? 'done';
      } catch (refusal) {
        answer.textContent = refusal.message;
        answer.className = 'wrong';
      }
    };
    input.onkeydown = (event) => { if (event.key === 'Enter') call(); };
    return h('div.caller', {}, h('code.parameters', { hidden: input.hidden }, parameters), button('Call', 'run', call), input, answer);
  }

  focus() {
    this.window.body.querySelector('input, button')?.focus();
  }

  close() {
    this.unwatch();
  }
}

export const inspector = {
  size: [400, 320],
  icon: 'look',
  title: ({ path }) => path.join(' / '),
  open: (window, body) => new Inspector(window, body),
};
