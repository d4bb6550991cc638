/* What can be done with things, wherever they are shown. */

import { isNarrow } from './dom.js';
import { ask } from './link.js';
import { attempt, notice, undoable } from './notice.js';
import { programs } from './sessions.js';
import { download, upload } from './text.js';
import { openWindow } from './windows.js';

const UPLOAD_BYTES_MAX = 16 * 1024 * 1024;
const nameOf = (path) => String(path.at(-1));

/* The window that fits the kind of a thing. */
export function openThing(path, kind) {
  const windows = { folder: 'folder', text: 'editor', program: 'editor' };
  // One value needs little room.
  return openWindow(windows[kind] || 'inspector', { path }, ['number', 'truth'].includes(kind) ? [330, 118] : undefined);
}

export const openTerminal = (session = 'main') => openWindow('terminal', { session });

const NEW_NAMES = { text: 'note.txt', program: 'program.py', folder: 'folder', number: 'number', list: 'list' };

export async function make(folder, kind) {
  const name = await attempt(ask('new', { path: folder, kind, name: NEW_NAMES[kind] }));
  if (name && kind !== 'folder') openThing([...folder, name], kind);
  return name;
}

export async function remove(paths) {
  if (!paths.length) return;
  const done = await attempt(ask('delete', { paths }).then(() => true));
  if (done) undoable(paths.length === 1 ? `Deleted ${nameOf(paths[0])}.` : `Deleted ${paths.length} items.`);
}

export function rename(path, name) {
  return name === nameOf(path) ? null : attempt(ask('move', { path, to: path.slice(0, -1), name }));
}

/* Into another folder. */
export async function move(paths, to) {
  let moved = 0;
  for (const path of paths) {
    if (JSON.stringify(path.slice(0, -1)) === JSON.stringify(to)) continue;
    if (await attempt(ask('move', { path, to }))) moved++;
  }
  if (moved) undoable(`Moved ${moved === 1 ? nameOf(paths[0]) : moved + ' items'} to ${to.length ? nameOf(to) : 'the desktop'}.`);
}

export async function copy(paths, to) {
  for (const path of paths) await attempt(ask('copy', { path, to }));
}

/* Files of this computer into a folder. */
export async function bring(files, folder) {
  for (const file of files) {
    if (file.size > UPLOAD_BYTES_MAX) {
      notice(`${file.name} is larger than 16 MB. Use \`eidolon put\`.`, { wrong: true });
      continue;
    }
    const bytes = new Uint8Array(await file.arrayBuffer());
    const name = await attempt(upload(bytes, { path: folder, name: file.name.replace(/[/\n\0]/g, ' ').slice(0, 120) }));
    if (name) undoable(`Uploaded ${name}.`);
  }
}

export function chooseFiles(folder) {
  const input = Object.assign(document.createElement('input'), { type: 'file', multiple: true });
  input.onchange = () => bring([...input.files], folder);
  input.click();
}

export function saveAs(name, content) {
  const url = URL.createObjectURL(content instanceof Blob ? content : new Blob([content]));
  Object.assign(document.createElement('a'), { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 10000);
}

/* A thing as a file of this computer. */
export async function takeOut(path, kind) {
  const content = await attempt(download(path));
  if (content === undefined || content === null) return;
  const isFile = kind === 'text' || kind === 'program' || kind === 'bytes';
  saveAs(nameOf(path) + (isFile ? '' : '.json'), content);
}

/* Runs a text as a program, and shows what it prints. */
export async function run(path, showOutput = true) {
  const session = await attempt(ask('run', { path }));
  if (session && showOutput && !isNarrow()) await openTerminal(session);
  return session;
}

export const stop = (session) => attempt(ask('stop', { session }));

export async function startExample() {
  const program = await attempt(ask('example'));
  if (!program) return;
  if (programs.sessionOf(program) === null) await run(program, false);
  const folder = program.slice(0, -1);
  await openWindow('folder', { path: folder });
  if (isNarrow()) return;
  await openWindow('plot', { path: [...folder, 'light'] });
  const speed = [...folder, 'turns a minute'];
  notice('The lighthouse is turning. Change its speed, and the plot follows.', { action: ['Open “turns a minute”', () => openThing(speed, 'number')] });
}
