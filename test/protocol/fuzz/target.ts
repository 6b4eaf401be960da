import { equalBytes, toHex, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { type Codec, decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { ConcordatError } from '../../../src/errors/error.js';
import type { Random } from '../../../src/virtual/random.js';
import { mutate, mutateBytes } from './mutation.js';

/** A reader of bytes that anybody may have made. */
export interface Target {
  readonly name: string;
  /**
   * The target's relative share of the inputs. Readers that check signatures are a thousand times slower than
   * the others.
   */
  readonly weight: number;
  /** Valid inputs, which the target accepts unchanged. */
  readonly samples: readonly Uint8Array[];
  /** @throws what the reader does; a plain `Error` when it took what it must not */
  read(bytes: Uint8Array): void;
  /** A mutated sample. */
  mutant(random: Random): Uint8Array;
}

type TargetBody = Omit<Target, 'mutant'>;

export const CHEAP = 60;
export const SIGNED = 2;
export const SCRYPT = 1;

/** Bytes under a strict codec: what it takes, it gives back byte for byte. */
export function coded<T>(
  name: string,
  codec: Codec<T>,
  samples: readonly Uint8Array[],
  { check, weight = CHEAP }: { check?: (value: T) => unknown; weight?: number } = {},
): Target {
  return bytewise({
    name,
    weight,
    samples,
    read: (bytes) => {
      const value = decode(codec, bytes);
      if (!equalBytes(encode(codec, value), bytes)) throw new Error(`${name}: two encodings of one value`);
      check?.(value);
    },
  });
}

export function bytewise(target: TargetBody): Target {
  const { samples } = target;
  return {
    ...target,
    mutant: (random) => mutateBytes(random.pick(samples), random.pick(samples), random),
  };
}

/** A reader of parsed JSON. Text that is not JSON never gets to it. */
export function json(
  name: string,
  documents: readonly unknown[],
  read: (document: unknown) => unknown,
  weight = CHEAP,
): Target {
  const samples = documents.map((document) => utf8(JSON.stringify(document)));
  const target = bytewise({
    name,
    weight,
    samples,
    read: (bytes) => {
      let document: unknown;
      try {
        document = JSON.parse(new TextDecoder().decode(bytes));
      } catch {
        throw new ConcordatError({ code: 'NOT_JSON' }, 'not JSON');
      }
      read(document);
    },
  });
  return {
    ...target,
    mutant: (random) => {
      if (random.chance(0.3)) return target.mutant(random);
      let document = random.pick(documents);
      for (let times = 1 + random.int(3); times > 0; times--)
        document = mutate(document, () => random.int(1_000_000));
      return utf8(JSON.stringify(document));
    },
  };
}

/** Returns the command-line arguments that reproduce an input. */
export const reproduction = (target: Target, bytes: Uint8Array): string =>
  `--target '${target.name}' --hex ${toHex(bytes)}`;
