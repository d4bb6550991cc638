/* The page's code for shared texts under Node.js, without a browser (test_merge.py).
 *
 *     node merge_fuzz.js PAGE CODEMIRROR.GZ FIRST_SEED COUNT    three clients share a text
 *     node merge_fuzz.js PAGE CODEMIRROR.GZ                     merges [base, ours, theirs] of stdin
 *
 * For the world it prints a line [client, text], and reads a line of frames [[client, text], ...].
 * The seed decides what users do, and when each frame arrives and each timer fires. */

const assert = require('assert'), fs = require('fs'), zlib = require('zlib');

const [page, library, firstSeed, seeds] = process.argv.slice(2);
const CodeMirror = new Function(`${zlib.gunzipSync(fs.readFileSync(library))}; return CodeMirror`)();
const source = ['merge', 'store', 'transfer', 'text'].map((name) => fs.readFileSync(`${page}/${name}.js`, 'utf8'))
  .join('').replace(/^import .*$|^export /gm, '');
const load = new Function('CodeMirror', 'ask', 'on', 'setTimeout', 'clearTimeout',
  `${source}; return { SharedText, difference, parse };`);
const STEPS = 250, SETTLE_STEPS_MAX = 20000;
const buffer = Buffer.alloc(1 << 16);
const isKey = (character) => character > '~';
const keysOf = (text) => [...text].filter(isKey);

function world(...message) {
  fs.writeSync(1, JSON.stringify(message) + '\n');
  let line = '';
  while (!line.endsWith('\n')) line += buffer.toString('latin1', 0, fs.readSync(0, buffer));
  return JSON.parse(line);
}

class Client {
  constructor(run) {
    Object.assign(this, { run, listeners: { open: [], push: [] }, asked: new Map(), timers: new Set(), own: new Set(), id: 0 });
    this.ask = (op, fields) => new Promise((resolve, reject) => {
      if (!this.link) reject({ lost: true });
      this.asked.set(++this.id, { resolve, reject });
      this.link?.up.push(JSON.stringify({ id: this.id, op, ...fields }));
    });
    const { SharedText } = load(CodeMirror, this.ask, (event, listener) => this.listeners[event].push(listener),
      (timer) => this.timers.add(timer) && timer, (timer) => this.timers.delete(timer));
    this.state = CodeMirror.EditorState.create({ extensions: CodeMirror.history({ newGroupDelay: 5 }) });
    this.connect();
    this.text = new SharedText(['note'], this);
  }

  connect() {
    this.link = { client: this, number: this.run.links.length + 1, up: [''], down: [] };
    this.run.links.push(this.link);
    for (const listener of this.listeners.open) listener();
  }

  /* Some of its requests still arrive, perhaps after those of the next connection. */
  disconnect() {
    this.link.up.splice(1 + this.run.random(this.link.up.length + 1));
    this.link.up.push(null);
    this.link = null;
    for (const { reject } of this.asked.values()) reject({ lost: true });
    this.asked.clear();
  }

  hear(message) {
    if (!('id' in message)) return this.listeners.push.forEach((listener) => listener(message));
    const { resolve, reject } = this.asked.get(message.id);
    return 'error' in message ? reject(new Error(message.error)) : resolve(message.value);
  }

  receive(changes) {
    this.state = this.state.update({ changes, annotations: CodeMirror.Transaction.addToHistory.of(false) }).state;
  }

  show() {}

  located() {}

  /* A change by the user. Returns the keys that it removed. */
  commit(transaction) {
    const before = keysOf(this.state.doc.toString()), removed = [];
    transaction.changes.iterChanges((from, to, fromB, toB, inserted) => {
      removed.push(...keysOf(this.state.sliceDoc(from, to)));
      for (const key of keysOf(inserted.toString())) {
        if (this.run.keys.has(key)) this.run.restored.add(key);
        this.run.keys.add(key);
        this.own.add(key);
      }
    });
    this.state = transaction.state;
    this.text.typed(transaction.changes);
    const after = keysOf(this.state.doc.toString());
    this.run.orders.push(after);
    for (const key of before) if (!after.includes(key)) this.run.removed.add(key);
    return removed;
  }

  /* Types, deletes or replaces, at one or two places. */
  edit() {
    const { random } = this.run, characters = [...this.state.doc.toString()];
    const offset = (index) => characters.slice(0, index).join('').length;
    const changes = Array.from({ length: 1 + !random(5) }, () => {
      const index = random(characters.length + 1), count = random(4) || !this.run.deletes ? 0 : 1 + random(3);
      const insert = count && random(2) ? '' : this.run.word();
      return { from: offset(index), to: offset(index + count), insert };
    });
    const annotations = CodeMirror.Transaction.time.of(this.run.time);
    this.commit(this.state.update({ changes, annotations, userEvent: 'input.type' }));
  }

  undo() {
    const own = new Set(this.own);
    CodeMirror.undo({ state: this.state, dispatch: (transaction) => {
      for (const key of this.commit(transaction)) assert(own.has(key), `undo removed another's ${key}`);
    } });
  }

  /* Another text may take the old name at once. */
  rename() {
    const { path } = this.text, name = `name ${this.run.time}`;
    if (!this.run.random(3)) this.ask('undo').catch(() => {});
    else this.ask('move', { path, to: [], name }).catch(() => {});
    if (!this.run.random(3)) this.ask('new', { path: [], kind: 'text', name: path[0] }).catch(() => {});
  }
}

class Run {
  constructor(seed) {
    let state = Math.imul(seed, 2654435761);
    this.random = (limit) => {
      state = (Math.imul(state, 1103515245) + 12345) >>> 0;
      return Math.floor(state / 2 ** 32 * limit);
    };
    Object.assign(this, { links: [], orders: [], keys: new Set(), removed: new Set(), restored: new Set(), time: 0, count: 0 });
    [this.deletes, this.undoes] = [[true, true], [true, false], [false, true]][seed % 3];
    this.separator = this.random(4) ? '\n' : '\r\n';
    world('begin', Array.from({ length: 1 + this.random(5) }, () => this.known(this.key() + this.key()) + this.separator).join(''));
    this.clients = [new Client(this), new Client(this), new Client(this)];
  }

  /* Each key is a character of its own: of two, three or four bytes. */
  key() {
    return String.fromCodePoint([0x100, 0x4e00, 0x20000][this.random(3)] + this.count++);
  }

  known(text) {
    for (const key of keysOf(text)) this.keys.add(key);
    return text;
  }

  word() {
    return this.key() + ['', '', ' ', '\n', this.key()][this.random(5)];
  }

  queue(frames) {
    for (const [number, text] of frames) this.links[number - 1].down.push(JSON.parse(text));
  }

  /* Delivers a frame, or fires a timer. False: nothing is pending. */
  advance() {
    const choices = [];
    for (const link of this.links) {
      if (link.up.length) choices.push(() => this.queue(world(link.number, link.up.shift())));
      if (link.down.length && link.client.link === link) choices.push(() => link.client.hear(link.down.shift()));
    }
    for (const { timers } of this.clients)
      for (const timer of timers) choices.push(() => timers.delete(timer) && timer());
    choices[this.random(choices.length)]?.();
    return choices.length > 0;
  }

  act() {
    const client = this.clients[this.random(3)], dice = this.random(100);
    if (dice < 14) client.edit();
    else if (dice < 19 && this.undoes) client.undo();
    else if (dice < 19) client.edit();
    else if (dice < 20) client.rename();
    else if (dice < 21) this.queue(world('append', this.known(this.key())));
    else if (dice < 23 && client.link) client.disconnect();
    else if (dice < 30 && !client.link) client.connect();
    else this.advance();
  }

  async settle() {
    for (const client of this.clients) if (!client.link) client.connect();
    let steps = 0;
    do {
      await new Promise(setImmediate);
      assert(steps++ < SETTLE_STEPS_MAX, 'the clients do not come to rest');
    } while (this.advance());
  }

  async play() {
    await this.settle();
    for (; this.time < STEPS; this.time++) {
      this.act();
      await new Promise(setImmediate);
    }
    await this.settle();
    const [text, ...others] = world('end', ''), keys = keysOf(text);
    assert.deepEqual(others.filter(Boolean), [], 'text went into another file');
    for (const client of this.clients) {
      assert.equal(client.state.doc.sliceString(0, Infinity, client.text.separator), text);
      assert.equal(client.text.state, 'kept');
    }
    const stays = (key) => !this.removed.has(key) && !this.restored.has(key);
    assert.deepEqual(keys.filter(stays).sort(), [...this.keys].filter(stays).sort(), 'keys are lost or doubled');
    // An undone deletion can move text past that of others, and no comparison can tell which has moved.
    if (this.restored.size) return;
    assert.deepEqual(keys.filter((key) => this.removed.has(key)), [], 'removed keys are back');
    for (const seen of this.orders)
      assert.deepEqual(keys.filter((key) => seen.includes(key)), seen.filter(stays), 'keys changed places');
  }
}

async function main() {
  if (!seeds) {
    const { difference, parse } = load(CodeMirror, null, () => {});
    const [base, ours, theirs] = JSON.parse(fs.readFileSync(0)).map((text) => parse(text, '\n'));
    fs.writeSync(1, difference(base, theirs).map(difference(base, ours)).apply(ours).toString());
  }
  for (let seed = Number(firstSeed); seed < Number(firstSeed) + Number(seeds); seed++) {
    await new Run(seed).play().catch((error) => {
      console.error(`EIDOLON_SEED=${seed}: ${error.stack}`);
      process.exitCode = 1;
    });
  }
}

main();
