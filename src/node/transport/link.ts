import { bytes, decode, encode, fixed, struct } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { Pipe } from './carrier.js';
import type { LinkRefusal } from './contract.js';
import { type Frame, type FrameKind, FrameReader, frameHeader } from './frames.js';
import type { LinkLimits } from './limits.js';

/** All that is read of somebody who is not yet known. */
const MAX_GREETING_BYTES = 256;
/** So that no count which begins at a peer's `next` outgrows a header. */
const MAX_NUMBER = 2 ** 46;

/** The first frame of each end, the caller's first; sent again with a renewed endorsement. */
export interface Greeting {
  readonly consortium: Uint8Array;
  /** Names one run of a transport, in which its messages are numbered. */
  readonly run: Uint8Array;
  readonly endorsement: Uint8Array;
}

const greetingCodec = struct<Greeting>({
  consortium: fixed(32, 'consortium'),
  run: fixed(16, 'run'),
  endorsement: bytes(MAX_GREETING_BYTES, 'endorsement'),
});

export function greetingFrame(greeting: Greeting): Uint8Array {
  const body = encode(greetingCodec, greeting);
  return Buffer.concat([frameHeader('greeting', body.length), body]);
}

export type LinkEnd = LinkRefusal | 'closed';

/** Who hears a link. Until one has `frame`, all but a greeting ends it. */
export interface LinkOwner {
  greeting(greeting: Greeting): void;
  ended(reason: LinkEnd): void;
  frame?(frame: Frame): void;
  drain?(): void;
}

/** One connection: its frames, and whether it lives. */
export class Link {
  #ended = false;
  #blocked = false;
  /** Heartbeats and bytes since the last progress. */
  #beats = 0;
  #bytes = 0;

  constructor(
    readonly pipe: Pipe,
    readonly address: string,
    private readonly limits: LinkLimits,
    public owner: LinkOwner,
  ) {
    const reader = new FrameReader((kind, value) => this.#check(kind, value));
    pipe.listen({
      data: (chunk) => {
        if (this.#ended) return;
        this.#bytes += chunk.length;
        for (const frame of reader.read(chunk)) {
          if (typeof frame === 'string') this.end(frame);
          else this.#take(frame);
          if (this.#ended) return;
        }
      },
      drain: () => {
        this.#blocked = false;
        this.owner.drain?.();
      },
      closed: () => this.end('closed'),
    });
  }

  get ended(): boolean {
    return this.#ended;
  }

  get writable(): boolean {
    return !this.#ended && !this.#blocked;
  }

  write(chunk: Uint8Array): void {
    if (!this.#ended) this.#blocked = !this.pipe.write(chunk);
  }

  /** Heartbeats are counted and no clock is read, so that a process which was itself busy blames nobody. */
  beat(): void {
    const { heartbeatMs, silenceMs, minBytesPerSecond } = this.limits;
    if (this.#bytes * 1000 >= minBytesPerSecond * silenceMs) this.#beats = this.#bytes = 0;
    if (this.#beats++ * heartbeatMs >= silenceMs) this.end(this.#bytes > 0 ? 'too-slow' : 'silent');
  }

  end(reason: LinkEnd): void {
    if (this.#ended) return;
    this.#ended = true;
    this.owner.ended(reason);
    this.pipe.destroy();
  }

  #check(kind: FrameKind, value: number) {
    if (kind === 'greeting') return value > MAX_GREETING_BYTES ? 'malformed' : null;
    if (!this.owner.frame || value > MAX_NUMBER) return 'malformed';
    return kind === 'message' && value > this.limits.maxMessageBytes ? 'too-large' : null;
  }

  #take(frame: Frame): void {
    this.#beats = this.#bytes = 0;
    this.owner.frame?.(frame);
    if (frame.kind !== 'greeting' || this.#ended) return;
    const greeting = unlessRefused(() => decode(greetingCodec, frame.body));
    if (greeting) this.owner.greeting(greeting);
    else this.end('malformed');
  }
}
