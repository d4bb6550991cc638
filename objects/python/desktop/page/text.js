/* A text of the world in an editor: read in pieces, kept as it is typed, merged with what others type.
 *
 * `base` is the text that the world has at `rev`; `unsent` is what the editor has besides. It leaves in
 * steps, of which one is on its way at a time. However long the text is, a step costs what was typed. */

import { ask, on } from './link.js';
import { apply, difference, fromBytes, toBytes, Unsent } from './merge.js';
import { watch } from './store.js';

const REST_MS = 150; // what is typed meanwhile leaves together
const AGAIN_MS = 5000; // until a step that the world refused is tried anew
const STEP_BYTES = 20000; // of letters as JSON: fits into a frame, also on its way to others
const PIECE_BYTES = 18000;
const READS = 4; // pieces that are asked for at once

const letters = (bytes) => {
  let text = '';
  for (let at = 0; at < bytes.length; at += 4096)
    text += String.fromCharCode(...bytes.subarray(at, at + 4096));
  return btoa(text);
};

/* Send bytes in pieces; `fields` go with each of them. */
export async function upload(bytes, fields, progress = () => {}) {
  const number = Math.floor(Math.random() * 2 ** 30);
  let at = 0, answer;
  do {
    const piece = bytes.subarray(at, at + PIECE_BYTES), size = at ? {} : { size: bytes.length };
    at += PIECE_BYTES;
    answer = await ask('upload', { ...fields, ...size, upload: number, data: letters(piece), last: at >= bytes.length });
    progress(Math.min(1, at / bytes.length));
  } while (at < bytes.length);
  return answer;
}

/* All of a thing as text or bytes; `piece` sees each answer and may stop by returning false. Several
 * stretches are on their way at once. */
export async function download(path, piece = () => {}, fields = {}) {
  const stretches = [];
  let next = 0, size = 1, binary = false, stopped = false;
  const take = async () => {
    const parts = [], end = next + PIECE_BYTES;
    let from = next;
    next = end;
    stretches.push(parts);
    // What is longer as JSON comes in several answers.
    while (from < Math.min(end, size) && !stopped) {
      const answer = await ask('read', { path, from, most: end - from, ...fields });
      stopped ||= piece(answer) === false;
      binary = 'data' in answer;
      parts.push(binary ? Uint8Array.from(atob(answer.data), (c) => c.charCodeAt(0)) : answer.text);
      from = answer.next;
      size = answer.size;
    }
  };
  const takeAll = async () => { while (next < size && !stopped) await take(); };
  await take();
  await Promise.all(Array.from({ length: READS }, takeAll));
  const parts = stretches.flat();
  return stopped ? null : binary ? new Blob(parts) : parts.join('');
}

/* As much of the beginning as fits into a step. */
function beginning(text) {
  let most = Math.min(text.length, STEP_BYTES);
  const asJson = () => JSON.stringify(text.slice(0, most)).replace(/[^\x20-\x7e]/g, '\\u0000');
  while (most > 2 && asJson().length > STEP_BYTES) most = Math.floor(most / 2);
  return text.slice(0, (text.charCodeAt(most - 1) & 0xfc00) === 0xd800 ? most - 1 : most);
}

export class SharedText {
  /* `editor`: {read(from, to), size(), write(text), change({at, remove, text})}. `onState(state, part)`:
   * 'loading', 'kept', 'typing', 'waiting', 'refused', 'gone'. */
  constructor(path, editor, onState) {
    Object.assign(this, { path, editor, onState, base: null, rev: -1, unsent: new Unsent(), sending: null, step: 0, reading: false, heard: [], timer: 0 });
    this.name = Math.random().toString(36).slice(2);
    this.unwatch = watch(path, (thing, message) => this.pushed(thing, message));
    this.unlisten = on('open', () => { this.rev = -1; });
  }

  async pushed({ head, rev }, { edit, was }) {
    if (head[0] !== 'text' && head[0] !== 'program') this.onState('gone');
    else if (this.reading) this.heard.push({ rev, edit, was });
    else if (!this.follow({ rev, edit, was })) await this.reload();
  }

  /* The world's text became another one. False: we were not told how. */
  follow({ rev, edit, was }) {
    if (this.rev >= 0 && rev <= this.rev) return true;
    if (!edit || was !== this.rev) return false;
    this.merge(fromBytes(this.base, edit), rev);
    return true;
  }

  /* Read the text anew, as it is now; what others type meanwhile is heard and comes after it. */
  async reload() {
    if (this.reading) return;
    this.reading = true;
    this.heard = [];
    let followed = true;
    try {
      let first;
      const text = await download(this.path, (piece) => {
        this.onState('loading', piece.next / (piece.size || 1));
        first ??= piece;
      }, { editor: this.name });
      if (this.base === null) this.begin(text, first.rev);
      else {
        // The connection ended before the answer came: was that step taken?
        if (this.sending?.step === first.step) this.taken(this.sending.change);
        this.merge(difference(this.base, text), first.rev);
      }
      this.sending = null;
      followed = this.heard.every((change) => this.follow(change));
      this.onState(this.unsent.parts.length ? 'typing' : 'kept');
    } catch (refusal) {
      if (!refusal.lost) this.onState('gone');
    } finally {
      this.reading = false;
    }
    if (followed) this.keep();
    else await this.reload();
  }

  /* Who types quickly has begun before the text was there. */
  begin(text, rev) {
    const early = this.editor.read(0, this.editor.size());
    this.editor.write(text);
    this.base = text;
    this.rev = rev;
    if (!early) return;
    this.editor.change({ at: 0, remove: 0, text: early });
    this.unsent.add({ at: 0, remove: 0, text: early });
  }

  merge(change, rev) {
    this.rev = rev;
    if (!change) return;
    const same = this.unsent.merge(change, (from, to) => this.editor.read(from, to));
    this.base = apply(this.base, change);
    this.editor.change(same);
  }

  taken(change) {
    this.unsent.taken(change);
    this.base = apply(this.base, change);
  }

  /* This change is made in the editor by who types there. */
  typed(change) {
    if (this.base === null) return;
    this.unsent.add(change);
    this.plan(REST_MS);
  }

  plan(ms) {
    this.timer ||= setTimeout(() => this.keep(), ms);
  }

  /* Returns when the world has all that is in the editor, or cannot take it now. */
  async keep() {
    clearTimeout(this.timer);
    this.timer = 0;
    if (this.keeping) {
      await this.keeping;
      return this.keep();
    }
    if (this.base === null || this.reading || this.rev < 0 || !this.unsent.parts.length) return undefined;
    this.keeping = this.send().finally(() => { this.keeping = null; });
    return this.keeping;
  }

  async send() {
    try {
      for (let change = this.next(); change; change = this.next()) {
        this.onState('typing');
        this.sending = { change, step: ++this.step };
        const answer = await ask('edit', { path: this.path, rev: this.rev, editor: this.name, step: this.step, ...toBytes(this.base, change) });
        this.sending = null;
        if (!answer.changed) {
          this.taken(change);
          this.rev = answer.rev;
        } else if (answer.rev !== this.rev) {
          // What others typed came before this answer, unless it was too much to be pushed.
          await this.reload();
          return;
        }
      }
      this.onState('kept');
    } catch (refusal) {
      if (refusal.lost) this.rev = -1; // until it is read anew
      else this.plan(AGAIN_MS);
      this.onState(refusal.lost ? 'waiting' : 'refused', refusal.message);
    }
  }

  /* What leaves next. Of what is long, old letters go as new ones come. */
  next() {
    const read = (from, to) => this.editor.read(from, to);
    let change = this.unsent.next(this.base, read);
    if (!change && this.editor.size() !== this.base.length) {
      // A place was counted otherwise, as among line ends of two kinds: all is compared.
      this.unsent.parts = [{ at: 0, remove: this.base.length, size: this.editor.size() }];
      change = this.unsent.next(this.base, read);
    }
    if (!change) return null;
    const text = beginning(change.text);
    return text.length === change.text.length ? change : { at: change.at, remove: Math.min(change.remove, text.length), text };
  }

  /* Is there something in the editor that the world does not have? */
  differs() {
    return this.unsent.parts.length > 0;
  }

  async close() {
    await this.keep();
    clearTimeout(this.timer);
    this.unwatch();
    this.unlisten();
  }
}
