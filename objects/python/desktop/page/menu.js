/* A menu at a place: by mouse, long press or keyboard. One is open at a time. */

import { h, icon } from './dom.js';

let open = null;

export function closeMenu() {
  if (!open) return;
  const { element, before } = open;
  open = null;
  element.remove();
  before?.focus?.({ preventScroll: true });
}

/* `items`: [label, iconName, action, keys], or null for a line between them. */
export function showMenu(x, y, items) {
  closeMenu();
  const element = h('div.menu', { role: 'menu', tabIndex: -1 }, items.map((item) => item === null
    ? h('hr')
    : h('button', {
        type: 'button', role: 'menuitem',
        onclick: () => { closeMenu(); item[2](); },
      }, item[1] ? icon(item[1]) : h('i.icon'), h('span', {}, item[0]), item[3] ? h('kbd', {}, item[3]) : null)));
  open = { element, before: document.activeElement };
  document.body.append(element);
  const { width, height } = element.getBoundingClientRect();
  element.style.left = Math.max(4, Math.min(x, innerWidth - width - 4)) + 'px';
  element.style.top = Math.max(4, y + height > innerHeight - 4 ? Math.min(y, innerHeight - 4) - height : y) + 'px';
  element.querySelector('button')?.focus({ preventScroll: true });
}

document.addEventListener('pointerdown', (event) => {
  if (open && !open.element.contains(event.target)) closeMenu();
}, true);

document.addEventListener('keydown', (event) => {
  if (!open) return;
  const buttons = [...open.element.querySelectorAll('button')];
  const at = buttons.indexOf(document.activeElement);
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step) buttons[(at + step + buttons.length) % buttons.length].focus();
  else if (event.key === 'Escape' || event.key === 'Tab') closeMenu();
  else if (event.key !== 'Enter' && event.key !== ' ') {
    const letter = event.key.toLowerCase();
    buttons.find((b) => event.key.length === 1 && b.textContent.toLowerCase().startsWith(letter))?.focus();
  } else return;
  event.preventDefault();
  event.stopPropagation();
}, true);
