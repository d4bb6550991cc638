/* The status area of the bar: the leader, the connection, and notifications of failovers.
 *
 * Its symbol has a dot for each node; the leader's is filled. */

import { button, dayText, h, secondsText, shape } from './dom.js';
import { ask, on, pulse, state } from './link.js';
import { watch } from './store.js';
import { openWindow } from './windows.js';

const RECENT_MS = 20000, SHOWN_MS = 15000;

/* Points on a circle, the first one above. */
export function points(count, radius, centre) {
  return Array.from({ length: count }, (_, i) => {
    const angle = (i / count) * 2 * Math.PI - Math.PI / 2;
    return [centre + radius * Math.cos(angle), centre + radius * Math.sin(angle) + (count === 3 ? radius * 0.2 : 0)];
  });
}

export function mark(nodes, size = 20) {
  const at = points(Math.max(nodes.length, 1), size * 0.34, size / 2);
  const lines = at.flatMap((a, i) => at.slice(i + 1).map((b) => shape('line', { x1: a[0], y1: a[1], x2: b[0], y2: b[1] })));
  const dots = nodes.map((node, i) => shape('circle', {
    cx: at[i][0], cy: at[i][1], r: node.host ? size * 0.16 : size * 0.1, class: node.host ? 'host' : node.up ? 'up' : 'down',
  }));
  return shape('svg', { viewBox: `0 0 ${size} ${size}`, class: 'mark', 'aria-hidden': 'true' }, ...lines, ...dots);
}

export const nodesOf = (thing) => [...thing.items.values()].filter((item) => item && item.node);

/* For how long the world paused, as its leader knows or as browsers had no answer; null: unknown. */
export const pauseOf = (event) => event.ms ?? (event.waited || null);

/* What a change of the node was, in two sentences. */
export function eventText(event, nodes) {
  const pause = pauseOf(event), after = pause === null ? '' : ` after ${secondsText(pause)}`;
  if (event.back) return ['The world was rewound.', `Its state is that of ${dayText(event.back)}.`];
  if (event.asked) return [`The world moved to node ${event.to}.`, `Node ${event.from} handed it over.`];
  if (event.start) return ['The cluster was stopped and started.', `The world resumed${after}.`];
  if (event.from === event.to) return ['The world was interrupted.', `It resumed on node ${event.to}${after}.`];
  const old = nodes.find((node) => node.node === event.from);
  const what = old && !old.up ? `Node ${event.from} died.` : `Node ${event.from} stopped responding.`;
  return [what, `Node ${event.to} took over${after}.`];
}

const TROUBLE = {
  new: ['Connecting', ''],
  away: ['Disconnected', 'This page reconnects automatically. Programs do not depend on it.'],
  full: ['Too many browsers', 'This page connects as soon as another one is closed.'],
};

/* No node knows for how long all were off. A page that has just had no answer does. */
function reportWait({ at, ms, asked }) {
  if (ms === null && !asked && Date.now() - pulse.last?.at < RECENT_MS) ask('waited', { at, ms: pulse.last.ms }).catch(() => {});
}

export function corner() {
  const label = h('span.where'), face = h('span.face');
  const chip = h('button.chip', { type: 'button', onclick: () => { story.hidden = true; openWindow('cluster'); }, title: 'Cluster' }, face, label);
  const story = h('div.story', { role: 'status', hidden: true });
  const element = h('div.corner', {}, story, chip);
  let nodes = [], last = 0, told = 0, timer = 0;

  const announce = (title, text) => {
    story.replaceChildren(h('div', {}, h('b', {}, title), text),
      button('', 'close', () => { story.hidden = true; }, { ariaLabel: 'Close' }));
    story.hidden = false;
    clearTimeout(timer);
    timer = setTimeout(() => { story.hidden = true; }, SHOWN_MS);
  };

  const showState = () => {
    const trouble = pulse.text ? [pulse.text, 'The cluster may be stopped, out of reach, or without a quorum.'] : TROUBLE[state];
    const host = nodes.find((node) => node.host), down = nodes.filter((node) => !node.up);
    element.dataset.state = pulse.text ? 'away' : trouble ? state : down.length ? 'degraded' : 'well';
    label.replaceChildren(trouble ? trouble[0] : host ? `Node ${host.node}` : 'The world',
      h('span.wide', {}, !trouble && down.length ? `, ${down.length} of ${nodes.length} down` : ''));
    chip.title = trouble ? trouble[1] : 'Cluster';
  };

  watch('@cluster', (thing, message) => {
    nodes = nodesOf(thing);
    face.replaceChildren(mark(nodes));
    showState();
    const events = thing.items.get('events') || [], event = events.at(-1);
    // After a reload only what has just happened is news.
    const isNews = event && event.at > last && (last || (Date.now() - event.at < RECENT_MS && (!event.late || event.back)));
    // What this page holds of texts and terminals is of a present that is no more.
    if (last && events.some((one) => one.back && one.at > last)) location.reload();
    if (isNews || (event && event.at === told && !story.hidden)) {
      told = event.at;
      const [what, then] = eventText(event, nodes);
      announce(what, event.back ? then : `${then} Nothing was lost.`);
    }
    if (isNews) reportWait(event);
    last = event ? event.at : message.all ? 1 : last;
  });
  on('state', showState);
  on('silence', showState);
  showState();
  return element;
}
