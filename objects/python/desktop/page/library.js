/* Scripts that are fetched when a window first needs them. */

const loads = new Map();

export function library(path) {
  if (!loads.has(path)) {
    loads.set(path, new Promise((resolve, reject) => {
      const script = document.createElement('script');
      script.src = path;
      script.onload = resolve;
      script.onerror = () => { loads.delete(path); reject(new Error('A part of the page failed to load. Reload it.')); };
      document.head.append(script);
    }));
  }
  return loads.get(path);
}

export const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue('--' + name).trim();
