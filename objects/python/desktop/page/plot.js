/* A number as it changed. The world keeps the points, so each browser shows the same, and what came
 * while nobody looked. */

import { Chart } from './chart.js';
import { h } from './dom.js';
import { markAge, watch } from './store.js';

class Plot {
  constructor(window, body) {
    this.value = h('div.now', {}, '\u2013');
    this.chart = new Chart();
    this.hint = h('p.hint', {}, 'The line begins when this number changes.');
    body.append(this.value, this.chart.element, this.hint);
    this.unwatch = [
      watch(window.value.path, (thing) => {
        this.value.textContent = thing.head[0] === 'gone' ? 'This number was moved or deleted.' : thing.head[1];
        this.value.classList.toggle('wrong', thing.head[0] === 'gone');
        markAge(this.value, thing.head[4]);
      }),
      watch('@plot/' + window.name, (thing) => {
        const points = [...thing.items.entries()].sort((a, b) => a[0] - b[0]).map(([, point]) => point);
        this.hint.hidden = points.length > 1;
        this.chart.show(points, window.title);
      }),
    ];
  }

  resize() {
    this.chart.draw();
  }

  close() {
    this.unwatch.forEach((end) => end());
    this.chart.close();
  }
}

export const plot = {
  size: [440, 240],
  icon: 'plot',
  title: ({ path }) => path.join(' / '),
  open: (window, body) => new Plot(window, body),
};
