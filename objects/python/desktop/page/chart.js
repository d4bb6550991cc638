/* A canvas with numbers as they changed, and their times. Drawn anew only when something has changed. */

import { clockText, h } from './dom.js';
import { colour } from './library.js';

const LEFT = 46, RIGHT = 12, TOP = 10, BOTTOM = 22;

/* Round steps between two values: 1, 2 or 5 times a power of ten. */
export function ticks(low, high, most) {
  const raw = (high - low) / Math.max(most, 1), power = 10 ** Math.floor(Math.log10(raw));
  const step = [1, 2, 5, 10].map((n) => n * power).find((n) => n >= raw) ?? raw;
  const values = [];
  for (let value = Math.ceil(low / step) * step; value <= high + step * 1e-6; value += step) values.push(Number(value.toPrecision(12)));
  return values;
}

export class Chart {
  constructor() {
    this.points = [];
    this.canvas = h('canvas', { role: 'img' });
    this.element = h('div.chart', {}, this.canvas);
    this.redraw = () => this.draw();
    addEventListener('themechange', this.redraw);
    this.canvas.onpointermove = (event) => { this.at = event.offsetX; this.draw(); };
    this.canvas.onpointerleave = () => { this.at = null; this.draw(); };
  }

  /* Points are [time in ms, value], and where there are some, [..., least, greatest] behind it. */
  show(points, label) {
    this.points = points;
    this.canvas.setAttribute('aria-label', label);
    this.draw();
  }

  draw() {
    cancelAnimationFrame(this.frame);
    this.frame = requestAnimationFrame(() => this.paint());
  }

  paint() {
    const { canvas, points } = this, width = canvas.parentElement.clientWidth, height = canvas.parentElement.clientHeight;
    if (!width || !height) return;
    const ratio = devicePixelRatio || 1, pen = canvas.getContext('2d');
    if (canvas.width !== Math.round(width * ratio) || canvas.height !== Math.round(height * ratio)) {
      canvas.width = Math.round(width * ratio);
      canvas.height = Math.round(height * ratio);
      canvas.style.width = width + 'px';
      canvas.style.height = height + 'px';
    }
    pen.setTransform(ratio, 0, 0, ratio, 0, 0);
    pen.clearRect(0, 0, width, height);
    if (points.length < 2) return;
    const values = points.flatMap((point) => point.slice(1));
    let low = Math.min(...values), high = Math.max(...values);
    if (low === high) { low -= 1; high += 1; }
    const first = points[0][0], last = points.at(-1)[0];
    const x = (time) => LEFT + ((time - first) / Math.max(last - first, 1)) * (width - LEFT - RIGHT);
    const y = (value) => TOP + ((high - value) / (high - low)) * (height - TOP - BOTTOM);
    this.axes(pen, { width, height, low, high, first, last, x, y });
    pen.beginPath();
    for (const [time, value] of points) pen.lineTo(x(time), y(value));
    pen.strokeStyle = colour('live');
    pen.lineWidth = 1.6;
    pen.lineJoin = 'round';
    pen.stroke();
    // Below the line; or from the least to the greatest.
    pen.beginPath();
    for (const point of points) pen.lineTo(x(point[0]), y(point[3] ?? point[1]));
    for (const point of [...points].reverse()) pen.lineTo(x(point[0]), point.length > 2 ? y(point[2]) : height - BOTTOM);
    pen.fillStyle = colour('live-soft');
    pen.globalAlpha = 0.45;
    pen.fill();
    pen.globalAlpha = 1;
    if (this.at !== null && this.at !== undefined) this.pointer(pen, x, y, width, height);
  }

  axes(pen, { width, height, low, high, first, last, x, y }) {
    pen.font = `11px ${colour('mono')}`;
    pen.lineWidth = 1;
    pen.strokeStyle = colour('line');
    pen.fillStyle = colour('ink-2');
    pen.textAlign = 'right';
    pen.textBaseline = 'middle';
    for (const value of ticks(low, high, Math.max(2, Math.floor(height / 45)))) {
      const at = Math.round(y(value)) + 0.5;
      pen.beginPath();
      pen.moveTo(LEFT, at);
      pen.lineTo(width - RIGHT, at);
      pen.stroke();
      pen.fillText(Math.abs(value) >= 1e5 ? value.toExponential(0) : String(value), LEFT - 6, at);
    }
    pen.textBaseline = 'bottom';
    pen.textAlign = 'left';
    pen.fillText(clockText(first), LEFT, height - 3);
    pen.textAlign = 'right';
    if (x(last) - x(first) > 140) pen.fillText(clockText(last), width - RIGHT, height - 3);
  }

  /* The point next to the pointer. */
  pointer(pen, x, y, width, height) {
    const near = this.points.reduce((best, point) => (Math.abs(x(point[0]) - this.at) < Math.abs(x(best[0]) - this.at) ? point : best));
    const at = [x(near[0]), y(near[1])], text = `${near[1]}  ${clockText(near[0])}`;
    pen.strokeStyle = pen.fillStyle = colour('ink');
    pen.beginPath();
    pen.moveTo(at[0], TOP);
    pen.lineTo(at[0], height - BOTTOM);
    pen.globalAlpha = 0.3;
    pen.stroke();
    pen.globalAlpha = 1;
    pen.beginPath();
    pen.arc(at[0], at[1], 3, 0, 7);
    pen.fill();
    pen.textAlign = at[0] > width / 2 ? 'right' : 'left';
    pen.textBaseline = 'top';
    pen.fillText(text, at[0] + (at[0] > width / 2 ? -6 : 6), TOP);
  }

  close() {
    cancelAnimationFrame(this.frame);
    removeEventListener('themechange', this.redraw);
  }
}
