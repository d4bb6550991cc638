/* What can be done with things, wherever they are shown. */

import { h, isNarrow } from './dom.js';
import { ask } from './link.js';
import { attempt, guard, notice, undoable } from './notice.js';
import { programs } from './sessions.js';
import { download, randomName, upload } from './transfer.js';
import { openWindow } from './windows.js';

const UPLOAD_BYTES_MAX = 16 * 1024 * 1024;
const UPLOAD_ITEMS_MAX = 3000; // files and directories at once
const nameOf = (path) => String(path.at(-1));
const itemsText = (names) => (names.length === 1 ? names[0] : `${names.length} items`);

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
  const action = randomName();
  const done = await attempt(ask('delete', { paths, action }).then(() => true));
  if (done) undoable(`Deleted ${itemsText(paths.map(nameOf))}.`, action);
}

export function rename(path, name) {
  return name === nameOf(path) ? null : attempt(ask('move', { path, to: path.slice(0, -1), name }));
}

/* Into another folder. */
export async function move(paths, to) {
  const action = randomName(), moved = [];
  for (const path of paths) {
    if (JSON.stringify(path.slice(0, -1)) === JSON.stringify(to)) continue;
    if (await attempt(ask('move', { path, to, action }))) moved.push(nameOf(path));
  }
  if (moved.length) undoable(`Moved ${itemsText(moved)} to ${to.length ? nameOf(to) : 'the desktop'}.`, action);
}

export async function copy(paths, to) {
  const action = randomName();
  for (const path of paths) await attempt(ask('copy', { path, to, action }));
}

/* The dropped files and directories, each {name, file, parent}, and then what is in them. */
async function listDropped(dropped) {
  const items = dropped.map((source) => ({ source }));
  for (const item of items) {
    const { source } = item, reader = source.createReader?.();
    const read = (from, method) => new Promise((...ends) => from[method](...ends)).catch(() => {
      throw new Error(`The browser cannot read ${source.name}. Nothing was uploaded.`);
    });
    item.name = source.name;
    if (!reader) item.file = source.isFile ? await read(source, 'file') : source;
    for (let batch; reader && (batch = await read(reader, 'readEntries')).length;)
      items.push(...batch.map((entry) => ({ source: entry, parent: item })));
    if (items.length > UPLOAD_ITEMS_MAX)
      throw new Error(`That is more than ${UPLOAD_ITEMS_MAX} files and folders. Use \`eidolon put\`.`);
  }
  return items;
}

/* Returns the name that the file or directory has got. */
async function bringOne({ name, file }, fields, progress) {
  fields.name = name.replace(/[\n\0]/g, ' ');
  if (!file) return ask('new', { ...fields, kind: 'folder' });
  if (file.size > UPLOAD_BYTES_MAX) throw new Error('It is larger than 16 MB. Use `eidolon put`.');
  return upload(new Uint8Array(await file.arrayBuffer()), fields, progress);
}

/* Uploads Files and FileSystemEntries into a directory. Closing the notice cancels the rest. */
export async function bring(dropped, to) {
  const items = await attempt(listDropped(dropped));
  if (!items?.length) return;
  const action = randomName(), weight = (item) => (item.file?.size ?? 0) + 1, failures = [];
  const bar = h('progress', { max: items.reduce((sum, item) => sum + weight(item), 0), value: 0 });
  const shown = notice('', { stays: true });
  shown.firstChild.after(bar);
  guard(action, true);
  for (const item of items) {
    const path = item.parent ? item.parent.path : to, done = bar.value;
    const progress = (part) => {
      bar.value = done + part * weight(item);
      if (part < 1 && !shown.isConnected) throw new Error('The upload was cancelled.');
    };
    if (!path) continue;
    shown.firstChild.textContent = `Uploading ${item.name}`;
    try {
      progress(0);
      item.path = [...path, await bringOne(item, { path, action }, progress)];
    } catch (refusal) {
      failures.push(`${item.name}: ${refusal.message}`);
      if (refusal.lost) break;
    }
    progress(1);
  }
  guard(action, false);
  shown.remove();
  const names = items.filter((item) => item.path).map((item) => nameOf(item.path));
  if (names.length) undoable(`Uploaded ${itemsText(names)}.`, action);
  const count = items.length > 1 ? `${items.length - names.length} of ${items.length} not uploaded. ` : '';
  if (failures.length) notice(count + failures[0], { wrong: true });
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
