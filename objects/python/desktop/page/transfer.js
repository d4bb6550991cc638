/* Uploads and downloads, in pieces that fit into a frame. */

import { ask } from './link.js';

const PIECE_BYTES = 18000;
const READS = 4; // pieces that are asked for at once

export const randomName = () => Math.random().toString(36).slice(2);

const letters = (bytes) => {
  let text = '';
  for (let at = 0; at < bytes.length; at += 4096)
    text += String.fromCharCode(...bytes.subarray(at, at + 4096));
  return btoa(text);
};

/* Send bytes in pieces; `fields` go with each of them. */
export async function upload(bytes, fields, progress = () => {}) {
  const number = Math.floor(Math.random() * 2 ** 30);
  try {
    for (let at = 0; ; at += PIECE_BYTES) {
      const data = letters(bytes.subarray(at, at + PIECE_BYTES)), last = at + PIECE_BYTES >= bytes.length;
      const name = await ask('upload', { ...fields, ...(at ? {} : { size: bytes.length }), upload: number, data, last });
      if (last) return name;
      progress((at + PIECE_BYTES) / bytes.length);
    }
  } catch (error) {
    ask('cancel', { upload: number }).catch(() => {});
    throw error;
  }
}

/* All of a thing as text or bytes; `piece` sees each answer and may stop by returning false. Several
 * stretches are on their way at once, all of the one copy that the world keeps for `editor`. */
export async function download(path, piece = () => {}, editor = randomName()) {
  const stretches = [];
  let next = 0, size = 1, binary = false, stopped = false;
  const take = async () => {
    const parts = [], end = next + PIECE_BYTES;
    let from = next;
    next = end;
    stretches.push(parts);
    // What is longer as JSON comes in several answers.
    while (from < Math.min(end, size) && !stopped) {
      const answer = await ask('read', { path, from, most: end - from, editor });
      stopped ||= piece(answer) === false;
      binary = 'data' in answer;
      parts.push(binary ? Uint8Array.from(atob(answer.data), (c) => c.charCodeAt(0)) : answer.text);
      from = answer.next;
      size = answer.size;
    }
  };
  const takeAll = async () => { while (next < size && !stopped) await take(); };
  await take();
  await Promise.all(Array.from({ length: READS }, takeAll));
  const parts = stretches.flat();
  return stopped ? null : binary ? new Blob(parts) : parts.join('');
}
