import { bankName } from '../play/recorded-trace.js';
import { $, element, update } from './dom.js';
import { countUpTo } from './moment.js';

/** The most messages that are drawn at once. If more are in flight, an even sample is drawn. */
const MAX_DOTS = 2000;
/** The most banks that leave room for a caption at each. */
const MAX_CAPTIONED_BANKS = 10;

/**
 * Draws the ring of banks. Links are on one canvas, which is rarely redrawn, and messages on another, which
 * is redrawn in every frame. Lengths are hundredths of the canvas's side.
 */
export class Stage {
  #trace;
  #places;
  #banks;
  #colours;
  #partition;
  #links = $('canvas').getContext('2d');
  #dots = $('canvas + canvas').getContext('2d');

  constructor(trace) {
    this.#trace = trace;
    const { banks } = trace;
    const radius = banks > 4 && banks <= MAX_CAPTIONED_BANKS ? 36 : 44;
    this.#places = Array.from({ length: banks }, (_, bank) => {
      const angle = (2 * Math.PI * (bank + 0.5)) / banks;
      return [50 + radius * Math.sin(angle), 50 - radius * Math.cos(angle)];
    });
    this.#banks = this.#places.map(([x, y], bank) => {
      const node = element(
        'div',
        {},
        banks === 4 ? bankName(bank) : bank + 1,
        element('small', { hidden: banks > MAX_CAPTIONED_BANKS }),
      );
      Object.assign(node.style, { left: `${x}%`, top: `${y}%` });
      return node;
    });
    $('#banks').style.setProperty(
      '--size',
      `${banks === 4 ? 19 : banks <= MAX_CAPTIONED_BANKS ? 11 : 7.4}cqw`,
    );
    $('#banks').replaceChildren(...this.#banks);
    this.fit();
  }

  /** Adapts the canvases after a change of size or colour scheme. */
  fit() {
    const side = Math.round($('#stage').clientWidth * devicePixelRatio);
    for (const context of [this.#links, this.#dots]) {
      Object.assign(context.canvas, { width: side, height: side });
      context.scale(side / 100, side / 100);
    }
    const style = getComputedStyle(document.body);
    this.#colours = this.#trace.kinds.map(({ phase }) => style.getPropertyValue(`--${phase}`));
    this.#links.strokeStyle = style.getPropertyValue('--line');
    this.#drawLinks();
  }

  #drawLinks() {
    const context = this.#links;
    const groupOf = (bank) => this.#partition?.groups.findIndex((group) => group.includes(bank));
    context.clearRect(0, 0, 100, 100);
    context.lineWidth = 1.8 / this.#trace.banks;
    for (const [a, place] of this.#places.entries())
      for (let b = 0; b < a; b++) {
        if (groupOf(a) !== groupOf(b)) continue;
        context.beginPath();
        context.moveTo(...place);
        context.lineTo(...this.#places[b]);
        context.stroke();
      }
  }

  /** Shows the banks and links at a moment. */
  show({ banks, partition }) {
    for (const [bank, node] of this.#banks.entries()) {
      const { roles } = banks[bank];
      update(node, { className: `bank ${roles.join(' ')} ${this.#places[bank][1] < 50 ? 'upper' : ''}` });
      update(node.lastChild, { textContent: roles.join(', ') });
    }
    if (partition === this.#partition) return;
    this.#partition = partition;
    this.#drawLinks();
  }

  /** Draws the messages that are in flight at a time, each with a tail towards its sender. */
  draw(time) {
    const context = this.#dots;
    const { flights, flightMs, banks } = this.#trace;
    const { leaves, arrives, from, to, kind, bytes } = flights;
    const first = countUpTo(arrives, time);
    const end = countUpTo(arrives, time + flightMs);
    const stride = Math.ceil((end - first + 1) / MAX_DOTS);
    context.clearRect(0, 0, 100, 100);
    for (let i = first; i < end; i++) {
      if (leaves[i] > time || i % stride !== 0) continue;
      const share = (time - leaves[i]) / (arrives[i] - leaves[i]);
      const [x0, y0] = this.#places[from[i]];
      const [x1, y1] = this.#places[to[i]];
      const heading = Math.atan2(y1 - y0, x1 - x0);
      const dx = Math.cos(heading);
      const dy = Math.sin(heading);
      // Each message keeps to its right, so that opposite messages pass each other.
      const aside = 6 * share * (1 - share);
      const x = x0 + share * (x1 - x0) - aside * dy;
      const y = y0 + share * (y1 - y0) + aside * dx;
      const size = Math.min(6, 1 + Math.cbrt(bytes[i]) / 5) / Math.sqrt(banks);
      context.fillStyle = this.#colours[kind[i]];
      context.beginPath();
      context.arc(x, y, size, heading - 1.9, heading + 1.9);
      context.lineTo(x - 3 * size * dx, y - 3 * size * dy);
      context.fill();
    }
  }
}
