/* The cluster: its nodes, which of them runs the world, and how long it stood still at each change. */

import { button, clockText, h, secondsText } from './dom.js';
import { command, commandLine } from './command.js';
import { eventText, mark, nodesOf, pauseOf } from './status.js';
import { ask } from './link.js';
import { attempt } from './notice.js';
import { watch } from './store.js';

function nodeRow(node) {
  const what = node.host ? 'leader' : node.up ? node.voter ? 'follower' : 'catching up' : 'down';
  return h('div.node' + (node.host ? '.host' : node.up ? '' : '.down'), {},
    h('i.dot'), h('b', {}, `Node ${node.node}`), h('span', {}, what),
    node.host || !node.up ? null : button('Move here', null, (event) => {
      event.currentTarget.disabled = true;
      attempt(ask('node', { node: node.node }));
    }, { title: 'Make this node the leader; connections stay open' }));
}

export const cluster = {
  size: [400, 420],
  icon: 'cluster',
  title: () => 'Cluster',
  open(window, body) {
    const picture = h('div.picture'), list = h('div.nodes'), hint = h('div.hint'), story = h('div.events');
    body.append(picture, list, hint, story);
    const close = watch('@cluster', (thing) => {
      const nodes = nodesOf(thing), events = [...(thing.items.get('events') || [])].reverse();
      picture.replaceChildren(mark(nodes, 120));
      list.replaceChildren(...nodes.map(nodeRow));
      story.replaceChildren(h('h3', {}, 'Events'), ...events.map((event) => {
        const isFailover = event.from !== event.to && !(event.asked || event.back || event.start);
        return h('div.event', {}, h('time', {}, (event.late ? 'before ' : '') + clockText(event.at)),
          h('span', {}, isFailover ? `Node ${event.from} failed; node ${event.to} took over.` : eventText(event, nodes)[0]),
          h('b', { title: event.ms ? 'How long the world paused' : 'How long a browser had no answer' }, pauseOf(event) === null ? '' : secondsText(pauseOf(event))));
      }), events.length ? '' : h('p', {}, 'No failover so far.'));
      const host = nodes.find((node) => node.host), down = nodes.find((node) => !node.up);
      hint.replaceChildren(...(down ? [`To restart node ${down.node}:`, commandLine(command('node start', down.node))]
        : host && nodes.length > 1 ? ['To test a failover, kill the leader:', commandLine(command('node kill', host.node))] : []));
    });
    return { close };
  },
};
