/* A text of the world in an editor. It is saved as it is typed, and merged with what others type.
 *
 * 1. The editor shows `base`, the world's text at `rev`, changed by `sent` and then by `unsent`.
 * 2. `sent` is the one step whose outcome is unknown. The world takes it only at `rev`, and
 *    remembers its number in case the answer is lost.
 * 3. Only `sync` changes `base`, and it runs once at a time. Pushes wait for it in `heard`.
 * 4. If `rev` is STALE, the text is read again, and its difference to `base` is the others' change. */

import { ask, on } from './link.js';
import { difference, firstStep, fromEdit, parse, separatorOf } from './merge.js';
import { watch } from './store.js';
import { download, randomName } from './transfer.js';

const REST_MS = 150; // what is typed meanwhile leaves together
const AGAIN_MS = 5000; // until a step that the world refused is tried again
const STALE = -1;

export const isSamePath = (one, other) => JSON.stringify(one) === JSON.stringify(other);

export class SharedText {
  /* `editor` is empty at first, and has:
   *   receive(changes)     applies a ChangeSet of others
   *   show(state, detail)  'loading', 'kept', 'typing', 'waiting', 'refused' or 'gone'
   *   located(path)        hears where renames have put the text
   *   create(text, fields) uploads it as a new file, with these fields of the request */
  constructor(path, editor) {
    Object.assign(this, {
      editor, name: randomName(), base: CodeMirror.Text.empty, separator: '\n', rev: STALE,
      sent: null, step: 0, unsent: CodeMirror.ChangeSet.empty(0), state: 'loading',
    });
    this.unlisten = on('open', () => { this.rev = STALE; });
    this.watch(path);
  }

  watch(path) {
    this.unwatch?.();
    Object.assign(this, { path, heard: [] });
    this.unwatch = watch(path, ({ head, rev }, { edit, was }) => {
      this.isText = head[0] === 'text' || head[0] === 'program';
      this.hear({ rev, edit, was });
    });
  }

  /* Without a push, the text is located and read again. */
  hear(push = { rev: Infinity }) {
    this.heard.push(push);
    this.keep();
  }

  /* The user has made these changes. */
  typed(changes) {
    this.unsent = this.unsent.compose(changes);
    this.show(this.state === 'kept' ? 'typing' : this.state, this.detail);
    if (this.state !== 'gone') this.plan(REST_MS);
  }

  /* Stores a deleted text again. */
  restore() {
    this.restores = true;
    return this.keep();
  }

  /* Does the editor have something that the world may lack? */
  differs() {
    return this.sent !== null || !this.unsent.empty;
  }

  show(state, detail) {
    Object.assign(this, { state, detail });
    this.editor.show(state, detail);
  }

  plan(ms) {
    this.timer ||= setTimeout(() => this.keep(), ms);
  }

  /* Resolves when the world has all that is in the editor, or cannot take it now. */
  keep() {
    clearTimeout(this.timer);
    this.timer = 0;
    this.syncing ??= Promise.resolve().then(() => this.sync());
    return this.syncing;
  }

  async sync() {
    let refusal = null;
    while (!this.closed && (!refusal || (this.heard.length && !refusal.lost))) {
      refusal = null;
      try {
        if (this.restores) await this.create();
        else if (this.rev === STALE) await this.reload();
        else if (this.heard.length) this.follow(this.heard.shift());
        else if (!this.unsent.empty) await this.send();
        else break;
      } catch (error) {
        refusal = error;
      }
    }
    this.syncing = null;
    if (this.closed) return;
    if (!refusal) this.show('kept');
    else if (refusal.lost) {
      this.rev = STALE;
      this.show('waiting');
    } else if (!this.isText) this.show('gone');
    else {
      this.plan(AGAIN_MS);
      this.show('refused', refusal.message);
    }
  }

  follow({ rev, edit, was }) {
    if (rev <= this.rev) return;
    const changes = edit && was === this.rev && fromEdit(this.base, this.separator, edit);
    if (changes) this.merge(changes, rev);
    else this.rev = STALE;
  }

  /* At the same place the user's own text comes first, so that two words do not interleave. */
  merge(changes, rev) {
    const shown = changes.map(this.unsent);
    this.unsent = this.unsent.map(changes, true);
    this.base = changes.apply(this.base);
    this.rev = rev;
    if (!shown.empty) this.editor.receive(shown);
  }

  async reload() {
    this.heard = [];
    // A world whose Python is older than the page refuses this, and reports no renames.
    const path = await ask('locate', { path: this.path, editor: this.name })
      .catch((refusal) => (refusal.lost ? Promise.reject(refusal) : this.path));
    if (this.closed) return;
    if (!isSamePath(path, this.path)) this.watch(path);
    this.editor.located(path);
    let first;
    const text = await download(path, (piece) => {
      first ??= piece;
      if (piece.next < piece.size) this.show('loading', piece.next / piece.size);
      return this.isText;
    }, this.name);
    if (typeof text !== 'string') throw new Error('That is no longer a text.');
    this.settle(this.sent?.step === first.step);
    this.separator = separatorOf(text);
    this.merge(difference(this.base, parse(text, this.separator)), first.rev);
  }

  /* Returns the fields by which the world knows the step. */
  begin(changes, rest) {
    this.sent = { changes, step: ++this.step };
    this.unsent = rest;
    return { editor: this.name, step: this.step };
  }

  settle(isTaken) {
    if (!this.sent) return;
    if (isTaken) this.base = this.sent.changes.apply(this.base);
    else this.unsent = this.sent.changes.compose(this.unsent);
    this.sent = null;
  }

  async send() {
    this.show('typing');
    const { first, rest, edit } = firstStep(this.base, this.separator, this.unsent);
    const fields = { path: this.path, rev: this.rev, ...edit, ...this.begin(first, rest) };
    const answer = await ask('edit', fields).catch((refusal) => {
      if (!refusal.lost) this.settle(false);
      throw refusal;
    });
    this.settle(!answer.changed);
    // The edits of others came before this answer, unless they were too large to be pushed.
    if (answer.changed) this.heard.push({ rev: answer.rev ?? Infinity });
    else this.rev = answer.rev;
  }

  /* The whole text is one step. The next reload tells whether the world took it. */
  async create() {
    this.restores = false;
    if (this.isText) return;
    this.settle(false);
    const all = this.unsent.apply(this.base);
    const fields = this.begin(this.unsent, CodeMirror.ChangeSet.empty(all.length));
    this.rev = STALE;
    await this.editor.create(all.sliceString(0, all.length, this.separator), fields);
  }

  close() {
    this.closed = true;
    clearTimeout(this.timer);
    this.unwatch();
    this.unlisten();
  }
}
