/* The cluster: its nodes, which of them runs the world, and how long it stood still at each change. */

import { button, clockText, h, secondsText } from './dom.js';
import { command, commandLine } from './command.js';
import { eventText, mark, nodesOf, pauseOf } from './corner.js';
import { ask } from './link.js';
import { attempt } from './notice.js';
import { watch } from './store.js';

function nodeRow(node) {
  const what = node.host ? 'runs the world' : node.up ? node.voter ? 'ready to go on' : 'catching up' : 'down';
  return h('div.node' + (node.host ? '.host' : node.up ? '' : '.down'), {},
    h('i.dot'), h('b', {}, `Node ${node.node}`), h('span', {}, what),
    node.host || !node.up ? null : button('Move here', null, (event) => {
      event.currentTarget.disabled = true;
      attempt(ask('node', { node: node.node }));
    }, { title: 'The world goes on there; nobody is disconnected' }));
}

export const cluster = {
  size: [400, 420],
  icon: 'cluster',
  title: () => 'The cluster',
  open(window, body) {
    const picture = h('div.picture'), list = h('div.nodes'), hint = h('div.hint'), story = h('div.events');
    body.append(picture, list, hint, story);
    const close = watch('@cluster', (thing) => {
      const nodes = nodesOf(thing), events = [...(thing.items.get('events') || [])].reverse();
      picture.replaceChildren(mark(nodes, 120));
      list.replaceChildren(...nodes.map(nodeRow));
      story.replaceChildren(h('h3', {}, 'What happened'), ...events.map((event) => {
        const [title] = eventText(event, event.asked ? [] : [{ node: event.from, up: false }]);
        return h('div.event', {}, h('time', {}, clockText(event.at)), h('span', {}, event.asked || event.back ? title : `Node ${event.from} was lost, node ${event.to} went on.`),
          h('b', { title: 'for so long the world stood still' }, pauseOf(event) === null ? '' : secondsText(pauseOf(event))));
      }), events.length ? '' : h('p', {}, 'No node was ever lost.'));
      const host = nodes.find((node) => node.host), down = nodes.find((node) => !node.up);
      hint.replaceChildren(...(down ? [`Node ${down.node} comes back by`, commandLine(command('node start', down.node))]
        : host && nodes.length > 1 ? ['To pull the plug of the node that runs the world:', commandLine(command('node kill', host.node))] : []));
    });
    return { close };
  },
};
