/* This browser's keys, and the WebSockets that they open (objects/web/access.h).
 *
 * The keys are in the origin's storage, which servers on other ports cannot read. One is for the
 * whole desktop, and one for each user whose screen a link has opened. */

const DESKTOP = '';
const unstored = new Map(); // where storage is blocked, a key lasts as long as the page

function keyOf(user) {
  if (unstored.has(user)) return unstored.get(user);
  try { return localStorage.getItem(`key:${user}`) ?? ''; } catch { return ''; }
}

function keep(user, key) {
  try { localStorage.setItem(`key:${user}`, key); } catch { unstored.set(user, key); }
}

/* Exchange the link in the page's address, if any, for a key. After a refusal an earlier key may
 * still be valid. Without an answer the link stays in the address, so that a reload tries again. */
export async function redeemLink() {
  const address = new URL(location), link = address.searchParams.get('link');
  if (!link) return;
  try {
    const answer = await fetch(`/key?${new URLSearchParams({ link })}`, { cache: 'no-store' });
    if (answer.ok) {
      const { user, key } = await answer.json();
      keep(user, key);
    }
  } catch {
    return;
  }
  address.searchParams.delete('link');
  history.replaceState(null, '', address);
}

export function openSocket(path, parameters = {}) {
  const query = new URLSearchParams({ ...parameters, key: keyOf(DESKTOP) });
  if (parameters.user) query.set('screen_key', keyOf(parameters.user));
  const scheme = location.protocol === 'https:' ? 'wss' : 'ws';
  return new WebSocket(`${scheme}://${location.host}${path}?${query}`);
}
