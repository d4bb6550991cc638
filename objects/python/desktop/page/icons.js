/* Things of a folder as icons: chosen, moved, renamed and opened by mouse, touch and keyboard. The
 * desktop is one, where icons lie where they were put; a folder's window lines them up. */

import * as actions from './actions.js';
import { h, isNarrow, isTouch } from './dom.js';
import { drag } from './drag.js';
import { showMenu } from './menu.js';
import { undo } from './notice.js';
import { describe, thumbnail } from './thumbnails.js';
import { programs } from './sessions.js';
import { watch } from './store.js';
import { openWindow } from './windows.js';

const CELL = { width: 96, height: 104 }, MARGIN = 12, LONG_PRESS_MS = 500;
const clipboard = { paths: [] };

export class Icons {
  /* `places`: {read(): Map of names to [column, row], write(places)}, or null: lined up.
   * `topic`: what tells of the things, if not their folder. */
  constructor(path, { places = null, empty = null, showEmpty = () => {}, topic = null } = {}) {
    Object.assign(this, { path, places, empty, showEmpty, items: new Map(), elements: new Map(), chosen: new Set(), current: null });
    this.element = h('div.icons', {
      tabIndex: 0, role: 'listbox', ariaLabel: path.length ? String(path.at(-1)) : 'Desktop', ariaMultiSelectable: 'true',
      onkeydown: (event) => this.keyed(event), onpointerdown: (event) => this.pressed(event),
      oncontextmenu: (event) => this.menu(event), ondblclick: (event) => this.doubled(event),
      ondragover: (event) => this.over(event), ondragleave: () => this.element.classList.remove('takes'),
      ondrop: (event) => this.dropped(event),
    });
    this.element.icons = this;
    this.field = h('div.field');
    this.element.append(this.field);
    this.unwatch = watch(topic ?? path, (thing) => this.update(thing));
    this.unwatchPrograms = programs.on(() => this.show());
    this.resized = new ResizeObserver(() => this.place());
    this.resized.observe(this.element);
  }

  close() {
    this.unwatch();
    this.unwatchPrograms();
    this.resized.disconnect();
  }

  // --- What is shown

  update(thing) {
    this.head = thing.head;
    this.items = thing.items;
    for (const name of [...this.chosen]) if (!this.items.has(name)) this.chosen.delete(name);
    this.show();
  }

  show() {
    for (const [name, element] of this.elements) {
      if (this.items.has(name)) continue;
      element.remove();
      this.elements.delete(name);
    }
    let added = false;
    for (const [name, item] of this.items) {
      const running = item[0] === 'program' && programs.sessionOf([...this.path, name]) !== null;
      let element = this.elements.get(name);
      if (!element) {
        element = h('div.thing', { role: 'option', ariaSelected: 'false' });
        element.name = name;
        this.elements.set(name, element);
        this.field.append(element);
        added = true;
      }
      if (element.item !== item || element.running !== running) {
        element.item = item;
        element.running = running;
        const what = describe(item) + (running ? ', running' : '');
        element.title = `${name}\n${what}`;
        element.setAttribute('aria-label', `${name}, ${what}`);
        if (!element.querySelector('input')) element.replaceChildren(thumbnail(item, running), h('div.name', {}, name));
      }
    }
    this.showEmpty(this.head?.[0] === 'gone');
    if (this.empty) this.empty.hidden = this.items.size > 0 || !this.head;
    const hidden = this.head ? this.head[2] - this.items.size - (this.path.length ? 0 : 1) : 0;
    this.element.classList.toggle('bare', !this.items.size);
    this.element.dataset.hidden = hidden > 0 ? `and ${hidden} more, not shown` : '';
    if (added || this.order?.length !== this.elements.size) this.place();
  }

  get free() {
    return this.places && !isNarrow();
  }

  /* Icons lie where they were put, the others where they were before or where there is room, row by
   * row. */
  place() {
    const width = this.element.clientWidth - 2 * MARGIN, columns = Math.max(1, Math.floor(width / CELL.width));
    if (width <= 0) return;
    const before = this.free && this.columns === columns ? this.placed : null;
    this.columns = columns;
    const stretch = isNarrow() || !this.places ? width / this.columns : CELL.width;
    const names = [...this.items.keys()];
    if (!this.free) names.sort();
    const taken = new Map(), places = this.free ? this.places.read() : new Map();
    for (const name of names) {
      const at = places.get(name);
      if (at && at[0] < this.columns && !taken.has(`${at}`)) taken.set(`${at}`, name);
    }
    for (const name of names) {
      const at = places.has(name) ? null : before?.get(name);
      if (at && !taken.has(`${at}`)) taken.set(`${at}`, name);
    }
    const placed = new Map([...taken].map(([at, name]) => [name, at.split(',').map(Number)]));
    let next = 0, rows = 0;
    for (const name of names) {
      if (!placed.has(name)) {
        let at;
        do at = [next % this.columns, Math.floor(next++ / this.columns)]; while (taken.has(`${at}`));
        placed.set(name, at);
      }
      const [column, row] = placed.get(name), element = this.elements.get(name);
      rows = Math.max(rows, row + 1);
      element.style.transform = `translate(${Math.round(MARGIN + column * stretch + (stretch - CELL.width) / 2)}px,${MARGIN + row * CELL.height}px)`;
    }
    this.placed = placed;
    this.order = names.sort((a, b) => placed.get(a)[1] - placed.get(b)[1] || placed.get(a)[0] - placed.get(b)[0]);
    this.field.style.height = rows ? rows * CELL.height + 2 * MARGIN + 'px' : '';
  }

  /* No icon moves when another one goes, and that one comes back to where it was: before something
   * goes, the places that icons had by themselves are kept like those that people chose. */
  settle() {
    if (!this.free) return;
    const known = this.places.read();
    this.places.write(Object.fromEntries([...this.placed].filter(([name]) => !known.has(name))));
  }

  remove() {
    this.settle();
    actions.remove(this.paths);
  }

  /* Where the icons are that can be seen without scrolling. */
  boxes() {
    const top = this.element.scrollTop, height = this.element.clientHeight;
    return [...(this.placed ?? new Map()).values()].map(([column, row]) => ({ x: MARGIN + column * CELL.width, y: MARGIN + row * CELL.height - top, w: CELL.width, h: CELL.height }))
      .filter((box) => box.y + box.h > 0 && box.y < height);
  }

  // --- Choosing

  choose(names, current = names.at(-1) ?? null) {
    const changed = [...this.chosen, this.current, ...names, current];
    this.chosen = new Set(names);
    this.current = current;
    for (const name of changed) {
      const element = this.elements.get(name);
      element?.classList.toggle('chosen', this.chosen.has(name));
      element?.classList.toggle('current', name === current);
      element?.setAttribute('aria-selected', String(this.chosen.has(name)));
    }
    const element = this.elements.get(current);
    if (!element) return;
    element.id ||= 'thing-' + Math.random().toString(36).slice(2);
    this.element.setAttribute('aria-activedescendant', element.id);
    const top = MARGIN + this.placed.get(current)[1] * CELL.height, view = this.element;
    if (top < view.scrollTop) view.scrollTop = top - MARGIN;
    else if (top + CELL.height > view.scrollTop + view.clientHeight) view.scrollTop = top + CELL.height - view.clientHeight;
  }

  get paths() {
    return [...this.chosen].map((name) => [...this.path, name]);
  }

  open(name = this.current) {
    if (name !== null && this.items.has(name)) actions.openThing([...this.path, name], this.items.get(name)[0]);
  }

  thingAt(event) {
    return event.target.closest?.('.thing')?.name ?? null;
  }

  pressed(event) {
    if (event.button !== 0 || event.target.closest('input, .empty')) return;
    const name = this.thingAt(event);
    if (isTouch(event)) {
      this.touched(event, name);
      return;
    }
    this.element.focus({ preventScroll: true });
    const more = event.ctrlKey || event.metaKey;
    if (name === null) {
      this.lasso(event, more ? [...this.chosen] : []);
      return;
    }
    if (more) {
      const chosen = new Set(this.chosen);
      if (!chosen.delete(name)) chosen.add(name);
      this.choose([...chosen], name);
    } else if (event.shiftKey && this.current !== null) {
      const [from, to] = [this.order.indexOf(this.current), this.order.indexOf(name)].sort((a, b) => a - b);
      this.choose(this.order.slice(from, to + 1), this.current);
    } else if (!this.chosen.has(name)) this.choose([name]);
    else this.choose([...this.chosen], name);
    if (!more) this.drag(event);
  }

  doubled(event) {
    const name = this.thingAt(event);
    if (name !== null && !event.target.closest('input')) this.open(name);
  }

  /* A finger opens by a tap, and has the menu by resting. */
  touched(event, name) {
    const start = [event.clientX, event.clientY];
    const rest = setTimeout(() => { end(); this.menu(event); }, LONG_PRESS_MS);
    const moved = (e) => { if (Math.hypot(e.clientX - start[0], e.clientY - start[1]) > 8) end(); };
    const lifted = () => {
      end();
      this.choose(name === null ? [] : [name]);
      this.open();
    };
    const end = () => {
      clearTimeout(rest);
      this.element.removeEventListener('pointermove', moved);
      this.element.removeEventListener('pointerup', lifted);
      this.element.removeEventListener('pointercancel', end);
    };
    this.element.addEventListener('pointermove', moved);
    this.element.addEventListener('pointerup', lifted);
    this.element.addEventListener('pointercancel', end);
  }

  lasso(event, kept) {
    this.choose(kept);
    const area = this.element.getBoundingClientRect(), view = this.element;
    const point = (e) => [e.clientX - area.left + view.scrollLeft, e.clientY - area.top + view.scrollTop];
    const [x, y] = point(event), frame = h('div.lasso');
    drag(event, {
      start: () => this.field.append(frame),
      move: (e) => {
        const [toX, toY] = point(e), left = Math.min(x, toX), top = Math.min(y, toY);
        const width = Math.abs(toX - x), height = Math.abs(toY - y);
        frame.style.cssText = `left:${left}px;top:${top}px;width:${width}px;height:${height}px`;
        const inside = [...this.elements].filter(([, element]) => {
          const box = element.getBoundingClientRect(), at = [box.left - area.left + view.scrollLeft, box.top - area.top + view.scrollTop];
          return at[0] < left + width && at[0] + box.width > left && at[1] < top + height && at[1] + box.height > top;
        });
        this.choose([...new Set([...kept, ...inside.map(([name]) => name)])]);
      },
      end: () => frame.remove(),
    });
  }

  // --- Moving

  drag(event) {
    const names = [...this.chosen], ghost = h('div.ghost');
    let target = null;
    const mark = (element) => {
      if (target === element) return;
      target?.classList.remove('takes');
      target = element;
      target?.classList.add('takes');
    };
    drag(event, {
      start: () => {
        ghost.append(...names.slice(0, 3).map((name) => thumbnail(this.items.get(name))));
        if (names.length > 1) ghost.append(h('b', {}, String(names.length)));
        document.body.append(ghost);
        names.forEach((name) => this.elements.get(name)?.classList.add('dragged'));
      },
      move: (e) => {
        ghost.style.transform = `translate(${e.clientX - 32}px,${e.clientY - 26}px)`;
        const below = document.elementFromPoint(e.clientX, e.clientY);
        const thing = below?.closest('.thing');
        const isFolder = thing && thing.item[0] === 'folder' && !thing.classList.contains('dragged');
        mark(isFolder ? thing : below?.closest('.icons') === this.element ? null : below?.closest('.icons'));
      },
      end: (e, dropped) => {
        ghost.remove();
        const to = target;
        mark(null);
        names.forEach((name) => this.elements.get(name)?.classList.remove('dragged'));
        if (!dropped) return;
        const paths = names.map((name) => [...this.path, name]);
        if (to) {
          this.settle();
          actions.move(paths, to.icons ? to.icons.path : [...to.closest('.icons').icons.path, to.name]);
        } else if (this.free && document.elementFromPoint(e.clientX, e.clientY)?.closest('.icons') === this.element) this.put(names, e);
      },
    });
  }

  /* Where the pointer is, or next to it: nothing is pushed aside. */
  put(names, event) {
    const area = this.element.getBoundingClientRect();
    let column = Math.floor((event.clientX - area.left - MARGIN) / CELL.width);
    let row = Math.floor((event.clientY - area.top - MARGIN + this.element.scrollTop) / CELL.height);
    column = Math.max(0, Math.min(column, this.columns - 1));
    row = Math.max(0, row);
    // What lies where it lies by itself stays there from now on.
    const places = Object.fromEntries(this.placed), taken = new Set();
    for (const [name, at] of this.placed) if (!names.includes(name)) taken.add(`${at}`);
    for (const name of names) {
      while (taken.has(`${[column, row]}`)) if (++column >= this.columns) { column = 0; row++; }
      places[name] = [column, row];
      taken.add(`${[column, row]}`);
    }
    this.places.write(places);
  }

  over(event) {
    if (!event.dataTransfer.types.includes('Files')) return;
    event.preventDefault();
    event.stopPropagation();
    this.element.classList.add('takes');
  }

  dropped(event) {
    event.preventDefault();
    event.stopPropagation();
    this.element.classList.remove('takes');
    const thing = event.target.closest('.thing');
    const files = [...event.dataTransfer.items].filter((item) => item.kind === 'file');
    actions.bring(files.map((item) => item.webkitGetAsEntry() ?? item.getAsFile()), thing?.item[0] === 'folder' ? [...this.path, thing.name] : this.path);
  }

  // --- By name, menu and keys

  rename(name = this.current) {
    const element = this.elements.get(name);
    if (!element) return;
    const input = h('input', { value: name, ariaLabel: 'New name', maxLength: 120, spellcheck: false });
    let ended = false; // taking the input away ends it again
    const end = (keep) => {
      if (ended) return;
      ended = true;
      const to = input.value.trim();
      element.item = null;
      input.remove();
      this.show();
      this.element.focus({ preventScroll: true });
      if (keep && to) this.settle();
      if (keep && to) Promise.resolve(actions.rename([...this.path, name], to)).then((renamed) => { if (renamed && this.items.has(renamed)) this.choose([renamed]); });
    };
    input.onkeydown = (event) => {
      event.stopPropagation();
      if (event.key === 'Enter') end(true);
      if (event.key === 'Escape') end(false);
    };
    input.onblur = () => end(true);
    element.querySelector('.name').replaceChildren(input);
    input.focus();
    input.setSelectionRange(0, name.includes('.') ? name.lastIndexOf('.') : name.length);
  }

  async make(kind) {
    const name = await actions.make(this.path, kind);
    if (name && this.items.has(name)) {
      this.choose([name]);
      if (kind === 'folder') this.rename(name);
    }
  }

  menu(event) {
    event.preventDefault();
    const name = this.thingAt(event);
    if (name !== null && !this.chosen.has(name)) this.choose([name]);
    showMenu(event.clientX, event.clientY, name === null ? this.ownMenu() : this.thingMenu(name));
  }

  ownMenu() {
    const paste = clipboard.paths.length ? [['Paste', null, () => actions.copy(clipboard.paths, this.path), 'Ctrl+V']] : [];
    return [
      ['New note', 'note', () => this.make('text')],
      ['New program', 'program', () => this.make('program')],
      ['New folder', 'folder', () => this.make('folder')],
      ['New number', null, () => this.make('number')],
      null, ...paste,
      ['Upload files', 'bring', () => actions.chooseFiles(this.path)],
      ['Python prompt', 'terminal', () => actions.openTerminal()],
    ];
  }

  thingMenu(name) {
    const path = [...this.path, name], kind = this.items.get(name)[0], session = programs.sessionOf(path);
    const one = this.chosen.size === 1, items = [['Open', null, () => this.open(name), 'Enter']];
    if (one && kind === 'program' && session === null) items.push(['Run', 'run', () => actions.run(path)]);
    if (one && programs.hasControlTasks(session)) items.push(['Run again', 'run', () => actions.run(path, false)]);
    if (one && session !== null) items.push(['Stop', 'stop', () => actions.stop(session)]);
    if (one && kind === 'number') items.push(['Plot', 'plot', () => openWindow('plot', { path })]);
    if (one && kind !== 'number') items.push(['Inspect', 'look', () => openWindow('inspector', { path })]);
    items.push(null);
    if (one) items.push(['Rename', null, () => this.rename(name), 'F2']);
    items.push(['Copy', null, () => { clipboard.paths = this.paths; }, 'Ctrl+C']);
    if (one && kind !== 'folder') items.push(['Download', 'save', () => actions.takeOut(path, kind)]);
    if (one) items.push(['Earlier versions', 'history', () => openWindow('history', { path })]);
    items.push(['Delete', null, () => this.remove(), 'Del']);
    return items;
  }

  keyed(event) {
    const { key } = event, command = event.ctrlKey || event.metaKey;
    const steps = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };
    if (event.altKey || event.target !== this.element) return;
    if (steps[key]) this.step(steps[key], event.shiftKey);
    else if (key === 'Enter') this.open();
    else if (key === 'F2') this.rename();
    else if (key === 'Delete' || key === 'Backspace') this.remove();
    else if (key === 'Home') this.choose(this.order.slice(0, 1));
    else if (key === 'End') this.choose(this.order.slice(-1));
    else if (key === 'Escape') this.choose([]);
    else if (command && key === 'a') this.choose([...this.order]);
    else if (command && key === 'c') clipboard.paths = this.paths;
    else if (command && key === 'v') actions.copy(clipboard.paths, this.path);
    else if (command && key === 'z') undo();
    else if (key === 'ContextMenu' || (event.shiftKey && key === 'F10')) this.menuByKey();
    else if (!command && key.length === 1) this.find(key, event.timeStamp);
    else return;
    event.preventDefault();
    event.stopPropagation();
  }

  menuByKey() {
    const box = (this.elements.get(this.current) ?? this.element).getBoundingClientRect();
    showMenu(box.left + 40, box.top + 40, this.current === null ? this.ownMenu() : this.thingMenu(this.current));
  }

  /* To the nearest icon in that direction. */
  step([right, down], keep) {
    if (!this.order?.length) return;
    const from = this.placed.get(this.current);
    let best = this.order[0], least = Infinity;
    if (from) {
      best = this.current;
      for (const [name, [column, row]] of this.placed) {
        const ahead = (column - from[0]) * right + (row - from[1]) * down;
        const aside = Math.abs(right ? row - from[1] : column - from[0]);
        if (ahead > 0 && ahead + aside * 3 < least) [best, least] = [name, ahead + aside * 3];
      }
    }
    this.choose(keep ? [...this.chosen, best] : [best], best);
  }

  /* What is typed quickly is the beginning of a name. */
  find(letter, now) {
    this.typed = (now - (this.typedAt ?? -Infinity) < 800 ? this.typed : '') + letter.toLowerCase();
    this.typedAt = now;
    const name = this.order.find((n) => String(n).toLowerCase().startsWith(this.typed));
    if (name !== undefined) this.choose([name]);
  }
}
