import { bytes, decode, encode, fixed, struct } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { SecureStream } from './connection-provider.js';
import { type FrameKind, FrameReader, frameHeader, type LinkFrame } from './frames.js';
import type { LinkLimits } from './limits.js';
import type { LinkRefusal } from './types.js';

/** All that is read of somebody who is not yet known. */
const MAX_HELLO_BYTES = 256;
/** So that no count which begins at a peer's `next` outgrows a header. */
const MAX_NUMBER = 2 ** 46;

/** The first frame of each end, the caller's first; sent again with a renewed endorsement. */
export interface Hello {
  readonly consortium: Uint8Array;
  /** Names one run of a transport, in which its messages are numbered. */
  readonly incarnation: Uint8Array;
  readonly endorsement: Uint8Array;
}

const helloCodec = struct<Hello>({
  consortium: fixed(32, 'consortium'),
  incarnation: fixed(16, 'run'),
  endorsement: bytes(MAX_HELLO_BYTES, 'endorsement'),
});

export function helloFrame(greeting: Hello): Uint8Array {
  const body = encode(helloCodec, greeting);
  return Buffer.concat([frameHeader('greeting', body.length), body]);
}

export type LinkEndReason = LinkRefusal | 'closed';

/** Who hears a link. Until one has `frame`, all but a greeting ends it. */
export interface LinkHandler {
  hello(greeting: Hello): void;
  ended(reason: LinkEndReason): void;
  frame?(frame: LinkFrame): void;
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
    readonly stream: SecureStream,
    readonly address: string,
    private readonly limits: LinkLimits,
    public handler: LinkHandler,
  ) {
    const reader = new FrameReader((kind, value) => this.#check(kind, value));
    stream.listen({
      data: (chunk) => {
        if (this.#ended) return;
        this.#bytes += chunk.length;
        for (const frame of reader.read(chunk)) {
          if (typeof frame === 'string') this.end(frame);
          else this.#onFrame(frame);
          if (this.#ended) return;
        }
      },
      drain: () => {
        this.#blocked = false;
        this.handler.drain?.();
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
    if (!this.#ended) this.#blocked = !this.stream.write(chunk);
  }

  /** Heartbeats are counted and no clock is read, so that a process which was itself busy blames nobody. */
  heartbeat(): void {
    const { heartbeatMs, silenceMs, minBytesPerSecond } = this.limits;
    if (this.#bytes * 1000 >= minBytesPerSecond * silenceMs) this.#beats = this.#bytes = 0;
    if (this.#beats++ * heartbeatMs >= silenceMs) this.end(this.#bytes > 0 ? 'too-slow' : 'silent');
  }

  end(reason: LinkEndReason): void {
    if (this.#ended) return;
    this.#ended = true;
    this.handler.ended(reason);
    this.stream.destroy();
  }

  #check(kind: FrameKind, value: number) {
    if (kind === 'greeting') return value > MAX_HELLO_BYTES ? 'malformed' : null;
    if (!this.handler.frame || value > MAX_NUMBER) return 'malformed';
    return kind === 'message' && value > this.limits.maxMessageBytes ? 'too-large' : null;
  }

  #onFrame(frame: LinkFrame): void {
    this.#beats = this.#bytes = 0;
    this.handler.frame?.(frame);
    if (frame.kind !== 'greeting' || this.#ended) return;
    const greeting = unlessRefused(() => decode(helloCodec, frame.body));
    if (greeting) this.handler.hello(greeting);
    else this.end('malformed');
  }
}
