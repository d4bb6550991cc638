/* An editor for a text or a program. There is no saving: what is typed is in the world. */

import * as actions from './actions.js';
import { button, h } from './dom.js';
import { library } from './library.js';
import { notice } from './notice.js';
import { programs } from './sessions.js';
import { SharedText } from './text.js';

const WRAP_BYTES_MAX = 1000000;

/* CodeMirror as what SharedText edits. Line ends stay as they are. */
class Editor {
  constructor(body, mode) {
    this.mirror = window.CodeMirror(body, {
      mode, lineNumbers: mode === 'python', lineWrapping: mode !== 'python', indentUnit: 4, viewportMargin: 10, matchBrackets: true,
      autoCloseBrackets: false, tabSize: 4, lineSeparator: '\n', inputStyle: 'contenteditable', spellcheck: mode !== 'python',
      placeholder: mode === 'python' ? 'print("hello")' : 'Text is saved as you type.',
      extraKeys: {
        'Ctrl-/': 'toggleComment', 'Cmd-/': 'toggleComment', Esc: (m) => m.getInputField().blur(),
        Tab: (m) => (m.somethingSelected() ? m.execCommand('indentMore') : m.execCommand('insertSoftTab')), 'Shift-Tab': 'indentLess',
      },
    });
  }

  /* Calls `typed({at, remove, text})` before each change of who types here. */
  listen(typed) {
    const { mirror } = this;
    mirror.on('beforeChange', (_, { from, to, text, origin }) => {
      if (origin === '+other' || origin === 'setValue') return;
      const at = mirror.indexFromPos(from);
      typed({ at, remove: mirror.indexFromPos(to) - at, text: text.join(mirror.getDoc().lineSeparator()) });
    });
  }

  read(from, to) {
    return this.mirror.getRange(this.mirror.posFromIndex(from), this.mirror.posFromIndex(to));
  }

  size() {
    const line = this.mirror.lastLine();
    return this.mirror.indexFromPos({ line, ch: this.mirror.getLine(line).length });
  }

  write(text) {
    if (text.includes('\r\n') && !/[^\r]\n/.test(text)) this.mirror.setOption('lineSeparator', '\r\n');
    if (text.length > WRAP_BYTES_MAX) this.mirror.setOption('lineWrapping', false);
    this.mirror.setValue(text);
    this.mirror.clearHistory();
  }

  change({ at, remove, text }) {
    const from = this.mirror.posFromIndex(at), to = this.mirror.posFromIndex(at + remove);
    this.mirror.replaceRange(text, from, to, '+other');
  }
}

const STATES = {
  kept: 'Saved', typing: 'Saving\u2026', waiting: 'Not saved yet: waiting for the world', gone: 'This text was moved or deleted',
};

class EditorWindow {
  constructor(window, body) {
    this.window = window;
    this.path = window.value.path;
    this.isProgram = String(this.path.at(-1)).endsWith('.py');
    this.place = h('div.editor');
    this.state = h('span.state', { role: 'status' }, 'Reading\u2026');
    this.runs = h('span.state.now', { role: 'status' }, 'Running');
    const start = (label) => button(label, 'run', () => this.run(), { className: 'button run', title: `${label}  (Ctrl+Enter)` });
    this.start = start('Run');
    this.again = start('Run again');
    this.stop = button('Stop', 'stop', () => actions.stop(this.session), { className: 'button run runs' });
    window.tools.append(this.state, ...(this.isProgram ? [this.runs, this.start, this.again, this.stop] : []));
    body.append(this.place);
    body.addEventListener('keydown', (event) => this.keyed(event));
    this.unwatch = programs.on(() => this.showRun());
    this.showRun();
    library('/codemirror.js').then(() => this.begin(), (error) => this.showState('refused', error.message));
  }

  begin() {
    if (this.closed) return;
    this.editor = new Editor(this.place, this.isProgram ? 'python' : null);
    this.text = new SharedText(this.path, this.editor, (state, part) => this.showState(state, part));
    this.editor.listen((change) => this.text.typed(change));
    if (this.wanted) this.editor.mirror.focus();
  }

  showState(state, part) {
    const percent = typeof part === 'number' && part < 1 ? ` ${Math.round(part * 100)} %` : '';
    this.state.textContent = state === 'loading' ? `Reading\u2026${percent}` : state === 'refused' ? part : STATES[state] + (state === 'typing' ? percent : '');
    this.state.classList.toggle('wrong', state === 'refused' || state === 'gone' || state === 'waiting');
  }

  showRun() {
    this.session = programs.sessionOf(this.path);
    this.start.hidden = this.session !== null;
    this.runs.hidden = this.stop.hidden = this.session === null;
    this.again.hidden = !programs.hasControlTasks(this.session);
  }

  async run() {
    await this.text?.keep();
    await actions.run(this.path, this.session === null);
  }

  keyed(event) {
    if (!(event.ctrlKey || event.metaKey)) return;
    if (event.key === 'Enter' && this.isProgram && !(this.start.hidden && this.again.hidden)) this.run();
    else if (event.key === 's') this.text?.keep();
    else return;
    event.preventDefault();
    event.stopPropagation();
  }

  resize() {
    this.editor?.mirror.refresh();
  }

  focus() {
    this.wanted = true;
    this.editor?.mirror.focus();
  }

  async close() {
    this.closed = true;
    this.unwatch();
    await this.text?.close();
    if (!this.text?.differs()) return;
    const name = String(this.path.at(-1)), all = this.editor.mirror.getValue();
    notice(`The last changes to ${name} were not saved. ${this.state.textContent}`,
      { action: ['Download', () => actions.saveAs(name, all)], wrong: true, stays: true });
  }
}

export const editor = {
  size: [520, 340],
  icon: 'note',
  title: ({ path }) => path.join(' / '),
  open: (window, body) => new EditorWindow(window, body),
};
