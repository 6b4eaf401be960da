import type { Duplex } from 'node:stream';
import type { Relay } from './network.js';

/** A relay between streams of any kind. Its network gives it an address, and passes it the incoming streams. */
export class StreamRelay implements Relay {
  address = '';
  target: string | null = null;
  connections = 0;
  tap: Relay['tap'] = () => {};
  readonly #streams = new Set<Duplex>();
  readonly #frozen = new WeakSet<Duplex>();

  constructor(
    private readonly connect: (address: string) => Duplex,
    private readonly stopListening = (): void => {},
  ) {}

  accept(near: Duplex): void {
    this.connections++;
    if (!this.target) {
      near.destroy();
      return;
    }
    const far = this.connect(this.target);
    this.#carry(near, far);
    this.#carry(far, near);
  }

  cut(): void {
    for (const stream of this.#streams) stream.destroy();
  }

  freeze(): void {
    for (const stream of this.#streams) this.#frozen.add(stream.unpipe().pause());
  }

  close(): void {
    this.stopListening();
    this.cut();
  }

  #carry(from: Duplex, to: Duplex): void {
    this.#streams.add(from);
    from.on('data', (chunk) => this.tap(chunk)).pipe(to);
    from.on('error', () => from.destroy());
    from.on('close', () => {
      this.#streams.delete(from);
      if (!this.#frozen.has(from)) to.end(() => to.destroy());
    });
  }
}
