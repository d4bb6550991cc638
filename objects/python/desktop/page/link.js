/* The one WebSocket to the world: requests with their answers, and what is pushed.
 *
 * It outlives the machine behind it. Where it does end (a laptop slept, the cluster was stopped) it is
 * opened again, and those who listen for 'open' ask anew for what they show. An idle page sends
 * only heartbeats. */

import { openSocket } from './access.js';
import { Pulse } from './pulse.js';

const RETRY_MS = [0, 250, 500, 1000, 2000, 4000];
export const FRAME_BYTES_MAX = 32768;
const CODE_STRANGER = 4401, CODE_FULL = 1013;

export class Refusal extends Error {}

/* Whether it was carried out is not known, or it was not even asked. */
function lost(sentence) {
  return Object.assign(new Refusal(sentence), { lost: true });
}

const listeners = { open: [], state: [], push: [], silence: [] };
const asked = new Map();
const encoder = new TextEncoder();
let socket = null, tries = 0, timer = 0, next = 1;

/* 'new', 'open', 'away', 'stranger': this browser may not enter, 'full' */
export let state = 'new';
export const pulse = new Pulse(() => ask('beat').catch(() => {}), () => emit('silence'));

/* What the world has said of itself: the answer to `hello`. */
export const world = {};

/* Returns what ends it. */
export function on(event, listener) {
  listeners[event].push(listener);
  return () => { listeners[event] = listeners[event].filter((other) => other !== listener); };
}

function emit(event, value) {
  for (const listener of listeners[event]) listener(value);
}

function turn(to) {
  if (state !== to) {
    state = to;
    emit('state', to);
  }
}

/* `exact`: further fields, whose values are JSON text already. */
export function ask(op, fields = {}, exact = {}) {
  return new Promise((resolve, reject) => {
    if (!socket || socket.readyState !== WebSocket.OPEN) {
      reject(lost('The world cannot be reached now. Try again when it is back.'));
      return;
    }
    const id = next++, rest = Object.entries(exact).map(([name, json]) => `,"${name}":${json}`);
    const text = `${JSON.stringify({ id, op, ...fields }).slice(0, -1)}${rest.join('')}}`;
    if (text.length > FRAME_BYTES_MAX / 3 && encoder.encode(text).length > FRAME_BYTES_MAX) {
      reject(new Refusal('The request is too large.'));
      return;
    }
    asked.set(id, { resolve, reject });
    socket.send(text);
    pulse.expect();
  });
}

function answered(message) {
  const request = asked.get(message.id);
  if (!request) return;
  asked.delete(message.id);
  if ('error' in message) request.reject(new Refusal(message.error));
  else request.resolve(message.value);
}

function ended(event) {
  socket = null;
  if (event.code === CODE_STRANGER || event.code === CODE_FULL) pulse.pause();
  else pulse.expect();
  const unanswered = [...asked.values()];
  asked.clear();
  if (event.code === CODE_STRANGER) turn('stranger');
  else {
    turn(event.code === CODE_FULL ? 'full' : 'away');
    timer = setTimeout(connect, RETRY_MS[Math.min(tries++, RETRY_MS.length - 1)]);
  }
  for (const request of unanswered)
    request.reject(lost('The connection closed before the reply. Check whether the action took effect.'));
}

export function connect() {
  clearTimeout(timer);
  if (socket || state === 'stranger') return;
  if (state === 'new') pulse.heard();
  socket = openSocket('/ws');
  socket.onopen = () => {
    // 'open' only now: a server that does not want us says so after this.
    ask('hello').then((facts) => { tries = 0; Object.assign(world, facts); }, () => {});
    turn('open');
    emit('open');
  };
  socket.onmessage = (event) => {
    const message = JSON.parse(event.data);
    pulse.heard();
    if ('id' in message) answered(message);
    else emit('push', message);
  };
  socket.onclose = ended;
}

/* A laptop that wakes need not wait for the next try. */
for (const event of ['online', 'focus', 'pageshow'])
  window.addEventListener(event, () => { if (state === 'away') connect(); });
