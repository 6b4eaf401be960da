import { bankName } from '../play/film.js';
import { $, element, update } from './dom.js';
import { countUpTo } from './moment.js';

/** Of more messages under way than these, an even sample is drawn. */
const MOST_DOTS = 2000;
/** Up to so many banks there is room for words at each. */
const ROOMY = 10;

/** The ring of banks. Links lie on one canvas, seldom drawn; messages on another, drawn in every frame. Lengths are hundredths of its side. */
export class Stage {
  #film;
  #places;
  #banks;
  #colours;
  #partition;
  #links = $('canvas').getContext('2d');
  #dots = $('canvas + canvas').getContext('2d');

  constructor(film) {
    this.#film = film;
    const { banks } = film;
    const radius = banks > 4 && banks <= ROOMY ? 36 : 44;
    this.#places = Array.from({ length: banks }, (_, bank) => {
      const angle = (2 * Math.PI * (bank + 0.5)) / banks;
      return [50 + radius * Math.sin(angle), 50 - radius * Math.cos(angle)];
    });
    this.#banks = this.#places.map(([x, y], bank) => {
      const node = element(
        'div',
        {},
        banks === 4 ? bankName(bank) : bank + 1,
        element('small', { hidden: banks > ROOMY }),
      );
      Object.assign(node.style, { left: `${x}%`, top: `${y}%` });
      return node;
    });
    $('#banks').style.setProperty('--size', `${banks === 4 ? 19 : banks <= ROOMY ? 11 : 7.4}cqw`);
    $('#banks').replaceChildren(...this.#banks);
    this.fit();
  }

  /** After a change of size or of colours. */
  fit() {
    const side = Math.round($('#stage').clientWidth * devicePixelRatio);
    for (const context of [this.#links, this.#dots]) {
      Object.assign(context.canvas, { width: side, height: side });
      context.scale(side / 100, side / 100);
    }
    const style = getComputedStyle(document.body);
    this.#colours = this.#film.kinds.map(({ phase }) => style.getPropertyValue(`--${phase}`));
    this.#links.strokeStyle = style.getPropertyValue('--line');
    this.#drawLinks();
  }

  #drawLinks() {
    const context = this.#links;
    const groupOf = (bank) => this.#partition?.groups.findIndex((group) => group.includes(bank));
    context.clearRect(0, 0, 100, 100);
    context.lineWidth = 1.8 / this.#film.banks;
    for (const [a, place] of this.#places.entries())
      for (let b = 0; b < a; b++) {
        if (groupOf(a) !== groupOf(b)) continue;
        context.beginPath();
        context.moveTo(...place);
        context.lineTo(...this.#places[b]);
        context.stroke();
      }
  }

  /** Banks and links at a moment. */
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

  /** The messages that are under way at a time, each with a tail towards its sender. */
  draw(time) {
    const context = this.#dots;
    const { flights, flightMs, banks } = this.#film;
    const { leaves, arrives, from, to, kind, bytes } = flights;
    const [first, end] = [countUpTo(arrives, time), countUpTo(arrives, time + flightMs)];
    const stride = Math.ceil((end - first + 1) / MOST_DOTS);
    context.clearRect(0, 0, 100, 100);
    for (let i = first; i < end; i++) {
      if (leaves[i] > time || i % stride !== 0) continue;
      const share = (time - leaves[i]) / (arrives[i] - leaves[i]);
      const [[x0, y0], [x1, y1]] = [this.#places[from[i]], this.#places[to[i]]];
      const heading = Math.atan2(y1 - y0, x1 - x0);
      const [dx, dy] = [Math.cos(heading), Math.sin(heading)];
      // Each keeps to its right, so that those which meet pass one another.
      const aside = 6 * share * (1 - share);
      const [x, y] = [x0 + share * (x1 - x0) - aside * dy, y0 + share * (y1 - y0) + aside * dx];
      const size = Math.min(6, 1 + Math.cbrt(bytes[i]) / 5) / Math.sqrt(banks);
      context.fillStyle = this.#colours[kind[i]];
      context.beginPath();
      context.arc(x, y, size, heading - 1.9, heading + 1.9);
      context.lineTo(x - 3 * size * dx, y - 3 * size * dy);
      context.fill();
    }
  }
}
