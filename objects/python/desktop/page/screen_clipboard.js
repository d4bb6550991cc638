/* Keeps the text in a screen's clipboard and in the browser's the same.
 *
 * Browsers give their clipboard with a paste, and at other times only with the user's permission.
 * Only text that has changed here is sent, so that it does not replace a newer copy there.
 * A screen may be another user's, so it gets at the clipboard only while it is being used. */

const BYTES_MAX = 8 << 20; // with CRLF it still fits -MaxCutText in ../../programs/screen/session
const COPY_MS = 2000; // until a copy in the screen has arrived here

const withoutReturns = (text) => text.replaceAll('\r\n', '\n');

export class Clipboard {
  /* `warn(text)` shows why something was not copied. `isInUse()`: the user works in this screen. */
  constructor(warn, isInUse) {
    this.warn = warn;
    this.isInUse = isInUse;
    this.isShared = false; // the browser's permission holds for all screens, this for one
    this.known = null; // the browser's text, when it was last seen
    this.pending = null; // the screen's text, until the browser has taken it
    this.copyUntil = 0;
  }

  attach(rfb) {
    this.rfb = rfb;
    this.known = null;
    rfb.addEventListener('clipboard', ({ detail }) => {
      if (this.isInUse() || performance.now() < this.copyUntil) this.write(detail.text);
      else this.known = null; // another viewer's copy; the next paste here replaces it
    });
  }

  /* A key was pressed that may copy in the screen. */
  expectCopy() {
    this.copyUntil = performance.now() + COPY_MS;
  }

  async write(text) {
    this.pending = text;
    try {
      await navigator.clipboard.writeText(text);
      Object.assign(this, { known: withoutReturns(text), pending: null, copyUntil: 0 });
    } catch {
      this.warn('The browser did not take the copied text. Click the clipboard button to copy it.');
    }
  }

  /* False: the text is refused. */
  send(copied) {
    const text = withoutReturns(copied);
    const isStale = this.known === null && this.pending !== null;
    if (isStale) this.known = text;
    if (!text || text === this.known || performance.now() < this.copyUntil) return true;
    if (new Blob([text]).size >= BYTES_MAX) {
      this.warn('The clipboard has 8 MiB or more, and was not sent. Copy a file instead.');
      return false;
    }
    Object.assign(this, { known: text, pending: null });
    this.rfb?.clipboardPasteFrom(text);
    return true;
  }

  /* The button. It may ask for the permission. */
  share() {
    if (this.pending !== null) return this.write(this.pending);
    Object.assign(this, { known: null, copyUntil: 0, isShared: true });
    return navigator.clipboard.readText().then((text) => this.send(text),
      () => this.warn('The browser does not let this page read the clipboard. Press Ctrl+V.'));
  }

  /* With the permission, the menus of programs paste the browser's text, too. */
  async focused() {
    this.copyUntil = 0;
    if (!this.isShared) return;
    try {
      const { state } = await navigator.permissions.query({ name: 'clipboard-read' });
      if (state === 'granted') this.send(await navigator.clipboard.readText());
    } catch { /* the browser has no such permission, or the focus has gone */ }
  }
}
