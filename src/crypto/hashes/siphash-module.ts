// SipHash-2-4-128 as a WebAssembly module that is written out here, instruction by instruction. Locals 0 to 3 are the paper's
// v0 to v3. siphash.ts has the same function in plain JavaScript, and uses this module only if both agree on a test input.

import { at, type Code, get, I64, i32, i64, instantiate, plain, set } from './wasm-code.js';

/** The layout of the module's memory, as offsets in 32-bit lanes: the key, the output and the message. */
export const LANE = { key: 8, out: 12, message: 16 } as const;

/** The exports of the module: SipHash-2-4-128 for the two message lengths that sketches use. */
export interface SipHashModule {
  readonly memory: { readonly buffer: ArrayBuffer };
  /** Hashes a message of 24 bytes. */
  readonly item: () => void;
  /** Hashes a message of 32 bytes. */
  readonly digest: () => void;
}

const I64_LOAD = 0x29;
const I64_STORE = 0x37;
const plus = plain(0x7c);
const xor = plain(0x85);
const rotate = plain(0x89);

const load = (lane: number): Code => [...i32(0), I64_LOAD, ...at(4 * lane)];
const mix = (v: number, word: Code): Code => set(v, xor(get(v), word));
const turn = (v: number, bits: number): Code => set(v, rotate(get(v), i64(bits)));
const quarter = (a: number, b: number, bits: number): Code => [
  ...set(a, plus(get(a), get(b))),
  ...turn(b, bits),
  ...mix(b, get(a)),
];

/** Returns the code for `count` SipRounds. */
function rounds(count: number): Code {
  const round = [
    quarter(0, 1, 13),
    turn(0, 32),
    quarter(2, 3, 16),
    quarter(0, 3, 21),
    quarter(2, 1, 17),
    turn(2, 32),
  ];
  return Array.from({ length: count }, () => round.flat()).flat();
}

const absorb = (word: Code): Code => [...mix(3, word), ...rounds(2), ...mix(0, word)];
const squeeze = (lane: number): Code => [
  ...rounds(4),
  ...i32(0),
  ...xor(xor(get(0), get(1)), xor(get(2), get(3))),
  I64_STORE,
  ...at(4 * lane),
];

const fixed = (words: number): Code[] => [
  ...Array.from({ length: words }, (_, i) => absorb(load(LANE.message + 2 * i))),
  absorb(rotate(i64(8 * words), i64(56))),
];

const hashOf = (absorbing: readonly Code[]): Code =>
  [
    ...[0, 1, 2, 3].map((v) => set(v, xor(load(2 * v), load(LANE.key + 2 * (v % 2))))),
    mix(1, i64(0xee)),
    ...absorbing,
    mix(2, i64(0xee)),
    squeeze(LANE.out),
    mix(1, i64(0xdd)),
    squeeze(LANE.out + 2),
  ].flat();

/**
 * Instantiates the module, with SipHash's four constants at the start of its memory.
 * @throws as `instantiate` does
 */
export function sipHashModule(): SipHashModule {
  const constants = Array.from({ length: 32 }, (_, i) =>
    'somepseudorandomlygeneratedbytes'.charCodeAt(i ^ 7),
  );
  const of = (name: string, absorbing: readonly Code[]) => ({
    name,
    locals: [[4, I64]] as const,
    body: hashOf(absorbing),
  });
  return instantiate([of('item', fixed(3)), of('digest', fixed(4))], 1, constants) as SipHashModule;
}
