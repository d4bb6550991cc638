/* Tasks that steer a plant (the world's module `control`): how they do, their alarms, trends and values.
 * A value may be written as by a client, or forced: then it is marked until that ends.
 *
 * What is pushed are things of the sessions, [session, kind, name, ...], as control/panel.py has them.
 * Rows stay while their things change, so that a button does not go away below a finger. */

import { run } from './actions.js';
import { Chart } from './chart.js';
import { button, clockText, h, icon, shape } from './dom.js';
import { ask } from './link.js';
import { attempt, notice } from './notice.js';
import { markAge, watch } from './store.js';
import { numberJson } from './values.js';
import { openWindow } from './windows.js';

const STATES = { runs: 'running', former: 'running its previous version', safe: 'safe values', stopped: 'stopped' };
const ALARMS = { active: 'active', acknowledged: 'active, acknowledged', latched: 'cleared' };
const TABLES = ['coils', 'signals', 'registers', 'inputs', 'outputs'], BITS = ['coils', 'signals'];
const LISTED = ['session', 'task', 'error', 'image', 'value'];
const SPARK = { points: 60, step_ms: 1000, width: 90, height: 20 };
const DAY_MS = 86400000;

const act = (session, fields) => attempt(ask('control', { session, ...fields }).then(() => true));
const textOf = (value) => (typeof value === 'boolean' ? (value ? 'on' : 'off') : String(value));
const whenText = (at) => (Date.now() - at < DAY_MS ? clockText(at) : new Date(at).toLocaleString());

/* What a value was while this window watched it, once a second at most. */
class Spark {
  constructor() {
    this.values = [];
    this.at = 0;
    this.line = shape('polyline', {});
    this.element = shape('svg', { viewBox: `0 0 ${SPARK.width} ${SPARK.height}`, class: 'spark', 'aria-hidden': 'true' }, this.line);
  }

  add(value) {
    const now = Date.now();
    if (now - this.at < SPARK.step_ms) return;
    this.at = now;
    this.values = [...this.values, Number(value)].slice(-SPARK.points);
    const least = Math.min(...this.values), range = Math.max(...this.values) - least;
    const x = (i) => (i + SPARK.points - this.values.length) * (SPARK.width / (SPARK.points - 1));
    const y = (v) => SPARK.height - 2 - (range ? (v - least) / range : 0.5) * (SPARK.height - 4);
    this.line.setAttribute('points', this.values.map((v, i) => `${x(i).toFixed(1)},${y(v).toFixed(1)}`).join(' '));
  }
}

function bitOf(text) {
  const word = text.trim().toLowerCase();
  if (['on', 'true', '1'].includes(word)) return true;
  if (['off', 'false', '0'].includes(word)) return false;
  throw new Error(`\u201c${word}\u201d is neither on nor off.`);
}

/* Asks for a value, to be written or forced. A plant gets it by a button or Enter only: a form that is
 * left waits with what was typed. `place`: {session, image, table, at}; without table and place these
 * are asked for, too, of `tables`. */
function valueForm(place, tables, value, writable, end) {
  const select = tables && h('select', { ariaLabel: 'Table' }, ...tables.map((name) => h('option', {}, name)));
  const at = tables && h('input.place', { type: 'number', min: 0, value: 0, ariaLabel: 'Address' });
  const input = h('input.to', { value: textOf(value), ariaLabel: 'Value', spellcheck: false });
  const send = async (way) => {
    const where = tables ? { ...place, table: select.value, at: Number(at.value) } : place;
    let to;
    try {
      to = BITS.includes(where.table) ? bitOf(input.value) : Number(numberJson(input.value));
    } catch (error) {
      notice(error.message, { wrong: true });
      return;
    }
    if (await act(where.session, { ...where, do: way, value: to })) end();
  };
  const form = h('form.change', { onsubmit: (event) => { event.preventDefault(); send(writable ? 'write' : 'force'); } }, select, at, input,
    writable ? h('button.button', { type: 'submit', title: 'Write it as a Modbus client would  (Enter)' }, 'Write') : null,
    h('button.button.forces', { type: writable ? 'button' : 'submit', title: 'Hold this value, overriding all writes', onclick: writable ? () => send('force') : undefined }, 'Force'),
    button('', 'close', end, { ariaLabel: 'Close' }));
  form.onkeydown = (event) => { if (event.key === 'Escape') end(); };
  queueMicrotask(() => (tables ? at : input).select());
  return form;
}

/* What each kind of row is made of: {element, show(thing)}. */
const rows = {
  session() {
    const name = h('b'), stop = button('Stop', 'stop', () => act(name.textContent, { do: 'stop' }), { title: 'Stop its tasks and apply their safe values' });
    return { element: h('div.session', {}, name, stop), show: ([session, , runs]) => { name.textContent = session; stop.hidden = !runs; } };
  },

  task() {
    const name = h('b'), state = h('span.word'), counts = h('span.counts');
    const element = h('div.task', {}, h('i.dot'), name, state, counts);
    return { element, show([, , task, word, ms, runs, missed, failed, overdue]) {
      name.textContent = task;
      element.dataset.state = overdue ? 'overdue' : word;
      state.textContent = overdue ? `hung for ${overdue} s` : STATES[word] ?? word;
      counts.textContent = `every ${ms < 1000 ? `${ms} ms` : `${ms / 1000} s`}, ${runs} runs, ${missed} missed${failed ? `, ${failed} failed` : ''}`;
    } };
  },

  error() {
    const last = h('summary'), all = h('pre');
    return { element: h('details.error', {}, last, all), show([, , , text]) {
      last.textContent = `Last error: ${text.trim().split('\n').at(-1)}`;
      all.textContent = text.trim();
    } };
  },

  silent() {
    const element = h('p.told');
    return { element, show([session, , since]) { markAge(element, since).textContent = `${session} does not answer. Its values are`; } };
  },

  image() {
    const name = h('span'), quality = h('span.word'), element = h('div.image');
    let place = null, form = null;
    const end = () => { form?.remove(); form = null; };
    const other = button('', 'add', () => {
      if (form) end();
      else element.after(form = valueForm(place, place.tables, 0, false, end));
    }, { ariaLabel: 'Force another value', title: 'Force another value' });
    element.append(name, quality, other);
    return { element, end, show([session, , image, word, error, tables]) {
      place = { session, image, tables };
      name.textContent = image;
      quality.textContent = [word, error].filter(Boolean).join(': ');
      quality.classList.toggle('wrong', !!word && word !== 'good');
      other.hidden = !tables.length;
    } };
  },

  value() {
    const name = h('span.name'), amount = h('button.amount', { type: 'button' }), spark = new Spark();
    const mark = h('span.forced', {}, 'forced'), unforce = button('Unforce', null, () => act(thing[0], { ...place(), do: 'force', value: null }));
    const element = h('div.value', {}, name, amount, spark.element, mark, unforce);
    let thing = null, form = null;
    const place = () => ({ session: thing[0], image: thing[2], table: thing[3], at: thing[4] });
    const end = () => { form?.remove(); form = null; };
    amount.onclick = () => {
      if (form) end();
      else element.after(form = valueForm(place(), null, thing[5], thing[7], end));
    };
    return { element, end, show(now) {
      thing = now;
      const [, , , table, at, value, isForced, writable] = now;
      name.textContent = `${table} ${at}`;
      amount.textContent = textOf(value);
      amount.title = writable ? 'Write or force it' : 'Force it';
      element.classList.toggle('is-forced', isForced);
      mark.hidden = unforce.hidden = !isForced;
      spark.add(value);
    } };
  },

  alarm() {
    const name = h('b'), word = h('span.word'), when = h('time'), element = h('div.alarm');
    let thing = null;
    const see = button('Acknowledge', null, () => act(thing[0], { do: 'see', name: thing[2] }));
    element.append(icon('wrong'), h('div', {}, name, word, when), see);
    return { element, show(now) {
      thing = now;
      const [, , alarm, state, since, times] = now;
      name.textContent = alarm;
      element.dataset.state = state;
      word.textContent = ALARMS[state] ?? state;
      when.textContent = whenText(since) + (times > 1 ? `, ${times} times` : '');
      see.hidden = state === 'acknowledged';
    } };
  },

  trend() {
    const name = h('b'), now = h('span'), chart = new Chart();
    let end = null;
    return { element: h('div.trend', {}, h('div', {}, name, now), chart.element), draw: () => chart.draw(), end: () => { end?.(); chart.close(); },
      show([session, , trend]) {
        name.textContent = trend;
        end ??= watch(`@trend/${session}/${trend}`, (thing) => {
          const points = [...thing.items].map(([at, [least, mean, greatest]]) => [at, mean, least, greatest]).sort((a, b) => a[0] - b[0]);
          now.textContent = points.length ? String(Number(points.at(-1)[1].toPrecision(4))) : 'begins';
          chart.show(points, trend);
        });
      } };
  },
};

/* Things in their order, each in the row that it had. */
class List {
  constructor(name) {
    this.element = h('div.' + name);
    this.rows = new Map();
  }

  show(things) {
    for (const [key, row] of this.rows) {
      if (things.some((thing) => thing.key === key)) continue;
      row.end?.();
      row.element.remove();
      this.rows.delete(key);
    }
    let before = null;
    for (const { key, thing } of things) {
      const row = this.rows.get(key) ?? rows[thing[1]]();
      this.rows.set(key, row);
      row.show(thing);
      if (row.element.parentElement !== this.element || (before && !(before.compareDocumentPosition(row.element) & Node.DOCUMENT_POSITION_FOLLOWING))) {
        if (before) before.after(row.element);
        else this.element.prepend(row.element);
      }
      before = row.element;
    }
    this.element.hidden = !things.length;
  }

  close() {
    for (const row of this.rows.values()) row.end?.();
  }
}

/* Each session with its tasks as they were defined, an error behind its task; then its images. */
function inOrder(things) {
  const tasks = things.map(({ thing }) => (thing[1] === 'task' ? thing[2] : null));
  const rank = ([session, kind, name, table, at]) => (kind === 'image' || kind === 'value'
    ? [session, 1, name, LISTED.indexOf(kind), TABLES.indexOf(table), at] : [session, 0, kind === 'session' ? -1 : tasks.indexOf(name), LISTED.indexOf(kind)]);
  return things.map((entry) => ({ ...entry, rank: rank(entry.thing) })).sort((a, b) => {
    const i = a.rank.findIndex((part, place) => part !== b.rank[place]);
    return i < 0 ? 0 : a.rank[i] < b.rank[i] ? -1 : 1;
  });
}

/* An example to change, as it runs. */
export async function startTank() {
  const program = await attempt(ask('example', { name: 'tank' }));
  if (!program || !await run(program, false)) return;
  await openWindow('control');
  notice('The tank fills. \u201cregisters 0\u201d is its set point: click on the number. tank.py is its program.');
}

class Control {
  constructor(window, body) {
    this.forced = h('p.told', { role: 'status', hidden: true });
    this.empty = h('div.empty', { hidden: true }, h('p', {}, 'No control task is running.'),
      h('p.faint', {}, 'Programs that use the module control are shown with their tasks, values and alarms.'),
      button('Start the tank', 'run', startTank, { title: 'An example to change' }));
    this.lists = { alarm: new List('alarms'), trend: new List('trends'), rest: new List('plant') };
    body.append(this.forced, ...Object.values(this.lists).map((list) => list.element), this.empty);
    this.unwatch = watch('@control', (thing) => this.show(thing.items));
  }

  show(items) {
    const things = [...items].map(([key, thing]) => ({ key, thing })), of = (kind) => things.filter(({ thing }) => thing[1] === kind);
    const tasks = of('task'), sessions = [...new Set(tasks.map(({ thing }) => thing[0]))].map((name) => ({
      key: name, thing: [name, 'session', tasks.some(({ thing }) => thing[0] === name && thing[3] !== 'stopped')] }));
    const forced = of('value').filter(({ thing }) => thing[6]).map(({ thing }) => `${thing[3]} ${thing[4]}`);
    this.forced.textContent = `Forced: ${forced.slice(0, 5).join(', ')}${forced.length > 5 ? ` and ${forced.length - 5} more` : ''}`;
    this.forced.hidden = !forced.length;
    this.lists.alarm.show([...of('silent'), ...of('alarm').sort((a, b) => b.thing[4] - a.thing[4])]);
    this.lists.trend.show(of('trend'));
    this.lists.rest.show(inOrder([...sessions, ...things.filter(({ thing }) => LISTED.includes(thing[1]))]));
    this.empty.hidden = things.length > 0;
  }

  resize() {
    for (const row of this.lists.trend.rows.values()) row.draw();
  }

  close() {
    this.unwatch();
    for (const list of Object.values(this.lists)) list.close();
  }
}

export const control = {
  size: [560, 620], // all of the tank
  icon: 'control',
  title: () => 'Control',
  open: (window, body) => new Control(window, body),
};
