/* First steps, for who has never seen this: each can be done from here, and is ticked when it is done.
 * An empty world opens with them; New has them later. */

import { make, openTerminal, openThing, startExample } from './actions.js';
import { command, commandLine } from './command.js';
import { nodesOf } from './status.js';
import { h, icon } from './dom.js';
import { programs } from './sessions.js';
import { watch } from './store.js';

const HOUSE = ['lighthouse'], SPEED = 'turns a minute';

class Step {
  constructor(iconName, title, text, action, ...more) {
    this.text = h('span', {}, text);
    this.element = h('div.step', {}, h(action ? 'button.first' : 'div.first', { type: action ? 'button' : null, onclick: action }, icon(iconName), h('b', {}, title), this.text), ...more);
  }

  set done(done) {
    this.element.classList.toggle('done', done);
  }
}

export const welcome = {
  size: [360, 540],
  icon: 'steps',
  title: () => 'First steps',
  open(window, body) {
    const plug = h('div');
    const note = new Step('note', 'Write a note', 'Close it when you like: it stays.', () => make([], 'text'));
    const start = new Step('run', 'Start the lighthouse', 'A small program, with a plot of its lamp.', startExample);
    const speed = new Step('look', 'Let it turn faster', 'Change the number: the plot follows.', async () => {
      if (programs.sessionOf([...HOUSE, 'lighthouse.py']) === null) await startExample();
      openThing([...HOUSE, SPEED], 'number');
    });
    const kill = new Step('cluster', 'Kill a node', '', null, plug);
    const prompt = new Step('terminal', 'Open a Python prompt', 'Each icon on this desktop is an object there.', () => openTerminal());
    body.append(h('p.lead', {}, 'There is nothing to save: everything persists as you type, even when a machine dies.'),
      ...[note, start, speed, kill, prompt].map((step) => step.element));
    const showRun = () => { start.done = programs.sessionOf([...HOUSE, 'lighthouse.py']) !== null; };
    showRun();
    const ends = [
      programs.on(showRun),
      watch([], (thing) => { note.done = [...thing.items.values()].some((item) => item[0] === 'text' && item[2] > 0); }),
      watch(HOUSE, (thing) => { speed.done = thing.items.has(SPEED) && thing.items.get(SPEED)[1] !== '6'; }),
      watch('@cluster', (thing) => {
        const nodes = nodesOf(thing), host = nodes.find((node) => node.host)?.node, down = nodes.find((node) => !node.up)?.node;
        kill.done = (thing.items.get('events') ?? []).some((event) => !event.asked && event.from !== event.to);
        // A second one down would leave no majority.
        kill.text.textContent = nodes.length < 2 ? 'This world has one node: it resumes when that node restarts.'
          : down ? `Node ${down} is down, and the world still runs. Restart it before you kill another one:`
            : `Node ${host} of ${nodes.length} is the leader. Kill it from your terminal, then continue here:`;
        plug.replaceChildren(nodes.length < 2 ? '' : commandLine(down ? command('node start', down) : command('node kill', host)));
      }),
    ];
    return { close: () => ends.forEach((end) => end()) };
  },
};
