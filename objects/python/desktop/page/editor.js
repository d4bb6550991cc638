/* An editor for a text or a program. There is no saving: what is typed is in the world. */

import * as actions from './actions.js';
import { button, h } from './dom.js';
import { library } from './library.js';
import { attempt, guard, notice } from './notice.js';
import { programs } from './sessions.js';
import { isSamePath, SharedText } from './text.js';
import { upload } from './transfer.js';

const STATES = {
  loading: 'Reading\u2026', kept: 'Saved', typing: 'Saving\u2026',
  waiting: 'Not saved yet: waiting for the world', gone: 'This text was deleted or moved',
};

function extensions(isProgram) {
  const cm = CodeMirror;
  const tab = (view) => (view.state.selection.main.empty
    ? view.dispatch(view.state.replaceSelection('    '), { userEvent: 'input' }) : cm.indentMore(view));
  const keys = [
    { key: 'Mod-Enter', run: () => true }, // the window's own
    { key: 'Escape', run: (view) => view.contentDOM.blur() },
    { key: 'Tab', run: tab, shift: cm.indentLess, preventDefault: true },
    ...(isProgram ? [] : [{ key: 'Enter', run: cm.insertNewlineKeepIndent }]),
    { key: 'Mod-Shift-z', run: cm.redo }, ...cm.historyKeymap, ...cm.defaultKeymap,
  ];
  const own = isProgram
    ? [cm.lineNumbers(), cm.StreamLanguage.define(cm.python), cm.indentOnInput(),
      cm.syntaxHighlighting(cm.classHighlighter), cm.bracketMatching()]
    : [cm.EditorView.lineWrapping, cm.EditorView.contentAttributes.of({ spellcheck: 'true' })];
  return [own, cm.history(), cm.keymap.of(keys), cm.indentUnit.of('    '), cm.highlightSpecialChars(),
    cm.placeholder(isProgram ? 'print("hello")' : 'Text is saved as you type.')];
}

/* Scrolls at once to a cursor that has left those lines far behind. The editor would do it later, and
 * in a very long text often return to them. */
function jumpFrom({ from, to }, view) {
  if (view.viewport.to < from || view.viewport.from > to)
    view.scrollDOM.scrollTop = view.lineBlockAt(view.state.selection.main.head).top;
}

/* A window, and the editor of its SharedText. With unsaved text it outlives the window. */
class EditorWindow {
  constructor(window, body) {
    this.window = window;
    this.place = h('div.editor');
    this.state = h('span.state', { role: 'status' }, STATES.loading);
    this.runs = h('span.state.now', { role: 'status' }, 'Running');
    const start = (label) => button(label, 'run', () => this.run(), { className: 'button run', title: `${label}  (Ctrl+Enter)` });
    this.start = start('Run');
    this.again = start('Run again');
    this.stop = button('Stop', 'stop', () => actions.stop(this.session), { className: 'button run runs' });
    this.runTools = h('div.tools', {}, this.runs, this.start, this.again, this.stop);
    this.offer = h('div.offer', { hidden: true }, h('span', {}, 'This window still has the text.'),
      button('Save again', null, () => { this.text.restore(); this.focus(); }),
      button('Download', null, () => this.download()));
    window.tools.append(this.state, this.runTools);
    body.append(this.offer, this.place);
    body.addEventListener('keydown', (event) => this.keyed(event));
    this.unwatch = programs.on(() => this.showRun());
    this.showRun();
    library('/codemirror.js').then(() => this.begin(), (error) => this.show('refused', error.message));
  }

  get path() {
    return this.text?.path ?? this.window.value.path;
  }

  get isProgram() {
    return String(this.path.at(-1)).endsWith('.py');
  }

  begin() {
    if (this.closed) return;
    const { Compartment, EditorView, Transaction } = CodeMirror;
    EditorView.EDIT_CONTEXT = false; // with that interface, Chromium drops what extensions insert
    this.mode = new Compartment();
    this.hasProgramMode = this.isProgram;
    this.view = new EditorView({
      parent: this.place,
      extensions: this.mode.of(extensions(this.isProgram)),
      dispatchTransactions: (all, view) => {
        for (const one of all)
          if (one.docChanged && !one.annotation(Transaction.remote)) this.text.typed(one.changes);
        const shown = view.viewport;
        view.update(all);
        if (all.some((one) => one.scrollIntoView)) jumpFrom(shown, view);
      },
    });
    // After any listener, the editor is told of a typed key. Otherwise a scroll event of the same
    // frame can come first; the editor then takes the key, but leaves the cursor before it.
    this.place.addEventListener('input', () => {});
    this.text = new SharedText(this.path, this);
    if (this.wanted) this.view.focus();
  }

  /* The history maps the user's own changes over these, and never undoes them. */
  receive(changes) {
    const { addToHistory, remote } = CodeMirror.Transaction;
    this.view.dispatch({ changes, annotations: [remote.of(true), addToHistory.of(false)] });
  }

  /* The window has another path. Only the world knows whether that is the same text. */
  moved() {
    this.text?.hear();
  }

  located(path) {
    if (this.closed) return;
    if (!isSamePath(path, this.window.value.path)) this.window.reopen();
    else if (this.hasProgramMode !== this.isProgram) {
      this.hasProgramMode = this.isProgram;
      this.view.dispatch({ effects: this.mode.reconfigure(extensions(this.isProgram)) });
    }
    this.showRun();
  }

  /* On the desktop, if its directory is gone too. */
  create(text, fields) {
    const bytes = new TextEncoder().encode(text), name = String(this.path.at(-1));
    const into = (path) => upload(bytes, { ...fields, path, name });
    return attempt(into(this.path.slice(0, -1))
      .catch((refusal) => (refusal.lost ? Promise.reject(refusal) : into([]))));
  }

  show(state, detail) {
    const isUnsaved = !!this.text?.differs();
    if (state === 'waiting' && !isUnsaved) state = 'loading';
    const percent = typeof detail === 'number' ? ` ${Math.round(detail * 100)} %` : '';
    const isWrong = ['refused', 'gone', 'waiting'].includes(state);
    this.state.textContent = state === 'refused' ? detail : STATES[state] + percent;
    this.state.classList.toggle('wrong', isWrong);
    this.offer.hidden = state !== 'gone' || !this.view.state.doc.length && !isUnsaved;
    guard(this, isUnsaved);
    if (this.closed && this.text) this.linger(isUnsaved, isWrong);
  }

  /* The window is closed. Its text is still saved if that becomes possible, until the user gives up. */
  linger(isUnsaved, isWrong) {
    const end = () => {
      this.warning?.remove();
      guard(this, false);
      this.text.close();
    };
    if (!isUnsaved) end();
    else if (isWrong) {
      this.warning ??= notice('', { action: ['Download', () => this.download()], wrong: true, stays: true, closed: end });
      this.warning.firstChild.textContent = `The last changes to ${this.path.at(-1)} are not saved. ${this.state.textContent}`;
    }
  }

  download() {
    const { doc } = this.view.state;
    actions.saveAs(String(this.path.at(-1)), doc.sliceString(0, doc.length, this.text.separator));
  }

  showRun() {
    this.session = programs.sessionOf(this.path);
    this.runTools.hidden = !this.isProgram;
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

  focus() {
    this.wanted = true;
    this.view?.focus();
  }

  close() {
    this.closed = true;
    this.unwatch();
    this.view?.destroy();
    this.text?.keep();
  }
}

export const editor = {
  size: [520, 340],
  icon: 'note',
  title: ({ path }) => path.join(' / '),
  open: (window, body) => new EditorWindow(window, body),
};
