/* Notices that the world does not answer. Without a quorum nothing leaves the cluster, so only a
 * timer of the page can. A visible page sends a heartbeat after BEAT_MS of silence; a hidden one
 * sends none. */

import { clockText, h } from './dom.js';

const BEAT_MS = 3000;
const EXPECT_MS = 400; // after the page has sent something else
const LATE_MS = 1000; // a failover is shorter

export class Pulse {
  /* `send()` sends a heartbeat. `changed()` is called when `text` has changed. It begins paused. */
  constructor(send, changed = () => {}) {
    Object.assign(this, { send, changed, text: '', askedAt: null, dueAt: 0 });
    this.last = null; // {ms, at}: the last silence that was shown, and its end
    this.banner = h('div.silence', { role: 'alert' });
    document.addEventListener('visibilitychange', () => this.expect());
  }

  /* Any message is an answer. */
  heard() {
    if (this.text) this.last = { ms: Math.round(performance.now() - this.askedAt), at: Date.now() };
    this.heardAt = Date.now();
    this.pause();
    this.plan(BEAT_MS);
  }

  /* No answer is due until the next `heard`. */
  pause() {
    clearTimeout(this.timer);
    this.askedAt = null;
    this.dueAt = 0;
    this.show('');
  }

  /* The page has sent something, or has lost its connection. */
  expect() {
    if (this.dueAt > performance.now() + EXPECT_MS) this.plan(EXPECT_MS);
  }

  plan(ms) {
    clearTimeout(this.timer);
    this.dueAt = performance.now() + ms;
    this.timer = setTimeout(() => this.beat(), ms);
  }

  beat() {
    this.dueAt = Infinity;
    if (document.hidden) return;
    this.plan(LATE_MS);
    this.dueAt = 0; // `expect` does not hurry this
    if (this.askedAt === null) {
      this.askedAt = performance.now();
      this.send();
    } else this.show(`No answer for ${Math.round((performance.now() - this.askedAt) / 1000)} s`);
  }

  show(text) {
    if (text === this.text) return;
    this.text = text;
    document.body.classList.toggle('silent', !!text);
    if (text) {
      this.banner.replaceChildren(h('b', {}, `${text}.`), ` This is the state of ${clockText(this.heardAt)}.`);
      (document.fullscreenElement ?? document.body).append(this.banner);
    } else this.banner.remove();
    this.changed();
  }
}
