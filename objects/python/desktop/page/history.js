/* The moments of the world's past, and both ways back: all of it, or one thing.
 *
 * This page is the world's, and no program there is to take the world back or drop its past. So the
 * ways are commands, which work only where the cluster's folder is. */

import { command, commandLine } from './command.js';
import { dayText, h } from './dom.js';
import { ask, on } from './link.js';
import { watch } from './store.js';

const LABELS = {
  upgrade: 'before an upgrade, reset or cold reboot', rewind: 'before a rewind',
  crash: 'before Python ended',
};

/* As one word of a shell. What a terminal would obey when it is pasted is left out. */
function word(text) {
  const plain = text.replace(/[\u0000-\u001f\u007f-\u009f]/g, '').replace(/^-/, '/-');
  return /^[\w./-]+$/.test(plain) ? plain : `'${plain.replaceAll("'", "'\\''")}'`;
}

/* The present stays: a thing comes back beside the one that has its name now. */
function freeName(path, number, top) {
  if (!top.has(path.split('/')[0])) return path;
  return path.replace(/(?<=[^/])(\.[^./]+)?$/, `-${number}$1`);
}

function row(moment, isChosen, isEarly, choose) {
  return h('button.moment', { type: 'button', ariaPressed: String(isChosen), onclick: choose },
    h('small', {}, String(moment.number)), h('time', {}, dayText(moment.time * 1000)),
    h(moment.name && !isEarly ? 'span.named' : 'span', {},
      [moment.name ?? LABELS[moment.kind], isEarly && 'older than the present file'].filter(Boolean).join(', ')));
}

function nothing(moments) {
  if (!moments) return h('div.empty', {}, h('p', {}, 'These nodes need an upgrade to keep restore points:'), commandLine(command('upgrade')));
  return h('div.empty', {}, h('p', {}, 'No restore point yet.'),
    h('p.faint', {}, 'While the world changes, one is taken every ten minutes.'));
}

export const past = {
  size: [480, 560],
  icon: 'history',
  title: (value) => (value.path ? `History of ${value.path.at(-1)}` : 'History'),
  open(window, body) {
    const { path: wanted } = window.value;
    let moments = [], chosen = null, top = new Map(), created = null;
    const list = h('div.moments'), all = h('div'), one = h('div');
    const thing = h('input', { value: wanted?.join('/') ?? '', placeholder: 'a name, such as notes.txt or site/index.html',
      ariaLabel: 'The file or object to restore', spellcheck: 'false', oninput: () => showCommands() });
    const back = h('div', { hidden: true },
      h('h3', {}, 'Restore one file or object'), thing, one,
      h('h3', {}, 'Rewind the whole world (can be undone)'), all);
    const hint = h('p', { hidden: true }, 'Choose a restore point at which it existed under this name.');
    body.append(list, h('div.ways', {}, hint, back, h('h3', {}, 'Create a restore point'), commandLine(command('history keep', 'NAME')),
      h('p', {}, 'Run these in your terminal. Only the owner of the cluster can; programs in the world cannot.')));

    function showCommands() {
      const path = thing.value.trim().replace(/^\/+|\/+$/g, '');
      back.hidden = chosen === null;
      all.replaceChildren(commandLine(command('rewind', chosen)));
      one.replaceChildren(path ? commandLine(command('get', word(path), '--at', chosen, '--to', word(freeName(path, chosen, top)))) : '');
    }

    function showList() {
      const choose = (moment) => () => {
        chosen = moment.number;
        showList();
        list.querySelector('[aria-pressed="true"]').focus();
      };
      const isEarly = (moment) => created !== null && moment.time < created, last = moments?.at(-1);
      const fits = last && (!wanted || (created !== null && !isEarly(last)));
      if (!moments?.some((moment) => moment.number === chosen)) chosen = fits ? last.number : null;
      list.replaceChildren(...(!last ? [nothing(moments)] : [...moments].reverse().map(
        (moment) => row(moment, moment.number === chosen, isEarly(moment), choose(moment)))));
      hint.hidden = !last || chosen !== null;
      showCommands();
    }

    /* Nothing polls: who has kept one in a terminal comes back to this page. */
    const known = wanted && ask('created', { path: wanted }).then((time) => { created = time; }, () => {});
    const look = () => Promise.all([ask('moments'), known]).then(([told]) => {
      if (list.firstChild && JSON.stringify(told) === JSON.stringify(moments)) return;
      moments = told;
      showList();
    }, () => {});
    addEventListener('focus', look);
    body.addEventListener('pointerenter', look);
    look();
    const ends = [on('open', look), () => removeEventListener('focus', look), watch([], (root) => {
      top = root.items;
      showCommands();
    })];
    return { close: () => ends.forEach((end) => end()) };
  },
};
