/* One drag of a pointer, from its press on. It begins after a few pixels, and ends without effect by
 * Escape. `start()`, `move(event)`, `end(event, dropped)`. */

const BEGIN_PX = 4;

export function drag(event, { start = () => {}, move = () => {}, end = () => {} }) {
  const from = [event.clientX, event.clientY];
  let begun = false, last = event;
  const moved = (e) => {
    last = e;
    if (!begun && Math.hypot(e.clientX - from[0], e.clientY - from[1]) < BEGIN_PX) return;
    if (!begun) {
      begun = true;
      document.body.classList.add('dragging');
      start(e);
    }
    move(e);
  };
  const finish = (dropped) => {
    for (const [name, listener] of Object.entries(listeners)) window.removeEventListener(name, listener, true);
    document.body.classList.remove('dragging');
    if (begun) end(last, dropped);
  };
  const listeners = {
    pointermove: moved, pointerup: () => finish(true), pointercancel: () => finish(false), blur: () => finish(false),
    keydown: (e) => { if (e.key === 'Escape') { e.stopPropagation(); finish(false); } },
  };
  for (const [name, listener] of Object.entries(listeners)) window.addEventListener(name, listener, true);
}
