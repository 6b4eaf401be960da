import { at, type Code, get, I32, I64, i32, i64, instantiate, plain, repeat, set } from './wasm-code.js';

/** The lanes of the memory at which the key, the output, the length of a long message and the message begin. */
export const LANE = { key: 8, out: 12, end: 16, message: 18 } as const;

/** SipHash-2-4 with 128 bits of output, for the two lengths that a sketch hashes of every record, and for any. */
export interface SipHashModule {
  readonly memory: { readonly buffer: ArrayBuffer };
  /** Of 24 bytes. */
  readonly item: () => void;
  /** Of 32 bytes. */
  readonly digest: () => void;
  /** Of as many bytes as lane `end` says, whole words, of which the last is the one with the length. */
  readonly words: () => void;
}

const [plus, xor, rotate] = [plain(0x7c), plain(0x85), plain(0x89)];
const load = (lane: number): Code => [...i32(0), 0x29, ...at(4 * lane)];
const mix = (v: number, word: Code): Code => set(v, xor(get(v), word));
const turn = (v: number, bits: number): Code => set(v, rotate(get(v), i64(bits)));
const quarter = (a: number, b: number, bits: number): Code => [
  ...set(a, plus(get(a), get(b))),
  ...turn(b, bits),
  ...mix(b, get(a)),
];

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
  0x37,
  ...at(4 * lane),
];

const fixed = (words: number): Code[] => [
  ...Array.from({ length: words }, (_, i) => absorb(load(LANE.message + 2 * i))),
  absorb(rotate(i64(8 * words), i64(56))),
];

const looped = (): Code[] => {
  const [offset, add, isBelow] = [4, plain(0x6a), plain(0x49)];
  const word = [...get(offset), 0x29, ...at(4 * LANE.message)];
  const end = [...i32(0), 0x28, ...at(4 * LANE.end)];
  return [repeat([...absorb(word), ...set(offset, add(get(offset), i32(8)))], isBelow(get(offset), end))];
};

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
 * The module, whose memory begins with SipHash's four constants.
 * @throws as `instantiate` does
 */
export function sipHashModule(): SipHashModule {
  const constants = Array.from({ length: 32 }, (_, i) =>
    'somepseudorandomlygeneratedbytes'.charCodeAt(i ^ 7),
  );
  const of = (name: string, absorbing: readonly Code[]) => ({
    name,
    parameters: 0,
    locals: [
      [4, I64],
      [1, I32],
    ] as const,
    body: hashOf(absorbing),
  });
  return instantiate(
    [of('item', fixed(3)), of('digest', fixed(4)), of('words', looped())],
    1,
    constants,
  ) as SipHashModule;
}
