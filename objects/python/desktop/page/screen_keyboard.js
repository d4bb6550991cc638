/* The keyboard of a screen. It sends characters, not positions, so the browser's layout counts.
 *
 * It replaces noVNC's own, for two reasons. A hidden text field gets what dead keys and input
 * methods compose. And each key is released at once, and repeated by the browser: the X server
 * would repeat a key whose release is delayed by a failover. */

import { h } from './dom.js';

const IS_APPLE = /Mac|iP/.test(navigator.platform);
const LOCAL_KEYS = new Set(['Shift', 'Control', 'Alt', 'AltGraph', 'Meta', 'CapsLock', 'NumLock',
  'Dead', 'Compose', 'Process', 'Unidentified']);
const COMPOSING = 229; // the keyCode while an input method has the key
const EDITS = {
  insertLineBreak: 'XK_Return',
  deleteContentBackward: 'XK_BackSpace',
  deleteContentForward: 'XK_Delete',
};

const isCharacter = (key = '') => [...key].length === 1;

/* AltGr and Apple's Option choose a character. Windows reports AltGr as Ctrl and Alt. */
function modifiersOf(event) {
  const isOption = event.altKey && !event.ctrlKey && !event.metaKey
    && (isCharacter(event.key) || LOCAL_KEYS.has(event.key));
  const chooses = IS_APPLE ? isOption : event.getModifierState('AltGraph');
  return {
    XK_Shift_L: event.shiftKey,
    XK_Control_L: !chooses && (event.ctrlKey || (IS_APPLE && event.metaKey)),
    XK_Alt_L: !chooses && event.altKey,
    XK_Super_L: !IS_APPLE && event.metaKey,
  };
}

/* Programs know their shortcuts by Latin letters, whatever the layout and Caps Lock say. */
function shortcutLetter({ key, code, shiftKey }) {
  const letter = /^[a-z]$/i.test(key) ? key : key > '~' && code.match(/^Key(.)$/)?.[1];
  return letter && (shiftKey ? letter.toUpperCase() : letter.toLowerCase());
}

export class Keyboard {
  constructor(clipboard) {
    this.clipboard = clipboard;
    this.held = {};
    this.element = h('textarea', {
      ariaLabel: 'Keyboard of the screen',
      autocapitalize: 'off',
      autocomplete: 'off',
      onkeydown: (event) => this.keyDown(event),
      onkeyup: (event) => {
        if (event.key === 'Alt') event.preventDefault(); // it would open the browser's menu
        this.follow(event);
      },
      onbeforeinput: (event) => this.edit(event),
      oninput: (event) => { if (!event.isComposing) this.typeText(); },
      oncompositionend: () => this.typeText(),
      onpaste: (event) => {
        event.preventDefault();
        if (!clipboard.send(event.clipboardData.getData('text/plain'))) this.pasteKey = null;
        this.finishPaste();
      },
      onfocus: () => clipboard.focused(),
      onblur: () => this.hold({}),
    });
    this.element.spellcheck = false;
  }

  attach(rfb, library) {
    Object.assign(this, { rfb, library, held: {}, pasteKey: null });
  }

  /* Make the screen's modifiers those of `event`. */
  follow(event) {
    this.hold(modifiersOf(event));
  }

  hold(wanted) {
    if (!this.rfb) return;
    this.finishPaste();
    for (const name of Object.keys({ ...this.held, ...wanted })) {
      if (!wanted[name] !== !this.held[name]) {
        this.rfb.sendKey(this.library.KeyTable[name], null, !!wanted[name]);
      }
    }
    this.held = wanted;
  }

  keyDown(event) {
    event.stopPropagation();
    if (!this.rfb || event.isComposing || event.keyCode === COMPOSING) return;
    this.follow(event);
    if (LOCAL_KEYS.has(event.key)) return;
    const { XK_Control_L: control, XK_Alt_L: alt } = this.held;
    const letter = (control || alt) && shortcutLetter(event);
    const keysym = isCharacter(event.key) ? this.keysymOf(letter || event.key)
      : this.library.getKeysym(event);
    if (!keysym) return;
    const shortcut = control && !alt && letter ? letter.toLowerCase() : '';
    if (shortcut === 'c' || shortcut === 'x') this.clipboard.expectCopy();
    if (shortcut === 'v' || (event.shiftKey && event.key === 'Insert')) {
      // The browser's paste event brings the text, which must arrive before the key.
      this.pasteKey = keysym;
      setTimeout(() => this.finishPaste());
      return;
    }
    event.preventDefault();
    this.rfb.sendKey(keysym, null);
  }

  finishPaste() {
    if (this.pasteKey) this.rfb.sendKey(this.pasteKey, null);
    this.pasteKey = null;
  }

  keysymOf(character) {
    const { KeyTable, keysyms } = this.library;
    return { '\n': KeyTable.XK_Return, '\t': KeyTable.XK_Tab }[character]
      ?? keysyms.lookup(character.codePointAt(0));
  }

  /* On-screen keyboards name no keys. */
  edit(event) {
    if (!this.rfb || event.isComposing || !EDITS[event.inputType]) return;
    event.preventDefault();
    this.rfb.sendKey(this.library.KeyTable[EDITS[event.inputType]], null);
  }

  typeText() {
    const text = this.element.value;
    this.element.value = '';
    if (!this.rfb || !text) return;
    this.hold({});
    for (const character of text) this.rfb.sendKey(this.keysymOf(character), null);
  }
}
