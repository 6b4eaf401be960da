// A minimal writer of WebAssembly's binary format (Core Specification, chapter 5), for siphash-module.ts alone. SipHash works
// on 64-bit words, which JavaScript has only as bigints.

/** Instructions and their operands, as bytes. */
export type Code = readonly number[];

/** The part of the WebAssembly API that is used here. The core is compiled without the DOM's types. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: unknown };
};

/** The value type i64. It is used for locals only, because JavaScript would pass it as a bigint. */
export const I64 = 0x7e;

/** Encodes an unsigned integer as LEB128. */
function unsigned(value: number): number[] {
  const bytes: number[] = [];
  for (let rest = value; ; rest >>>= 7) {
    if (rest < 128) return [...bytes, rest];
    bytes.push((rest & 127) | 128);
  }
}

/** Encodes a signed integer below 2^53 in magnitude as LEB128. */
function signed(value: number): number[] {
  const bytes: number[] = [];
  for (let rest = value; ; rest = Math.floor(rest / 128)) {
    if (rest >= -64 && rest < 64) return [...bytes, rest & 127];
    bytes.push((((rest % 128) + 128) % 128) | 128);
  }
}

/** `local.get`: reads a local. */
export const get = (local: number): Code => [0x20, ...unsigned(local)];
/** `local.set`: assigns a value to a local. */
export const set = (local: number, value: Code): Code => [...value, 0x21, ...unsigned(local)];
/** A constant of 32 bits, signed or not. */
export const i32 = (value: number): Code => [0x41, ...signed(value | 0)];
/** A constant of 64 bits below 2^53. */
export const i64 = (value: number): Code => [0x42, ...signed(value)];

/** Returns a builder for an instruction without immediates, which emits the operands and then the opcode. */
export const plain =
  (opcode: number) =>
  (...operands: readonly Code[]): Code => [...operands.flat(), opcode];

/** Encodes the immediate of a load or store: no alignment, and an offset that is added to the address. */
export const at = (offset: number): readonly number[] => [0, ...unsigned(offset)];

/** A function without parameters or result. */
export interface WasmFunction {
  /** The name under which it is exported. */
  readonly name: string;
  /** Types of the locals, with how many of each. */
  readonly locals: readonly (readonly [count: number, type: number])[];
  readonly body: Code;
}

const list = (items: readonly Code[]): Code => [...unsigned(items.length), ...items.flat()];
const sized = (bytes: Code): Code => [...unsigned(bytes.length), ...bytes];
const section = (id: number, items: readonly Code[]): Code => [id, ...sized(list(items))];
const text = (name: string): Code => sized([...name].map((character) => character.charCodeAt(0)));

/**
 * Assembles and instantiates a module. Its memory has `pages` pages of 64 KiB, starts with `data` and is
 * exported as `memory`. Compilation is synchronous, which every browser allows for modules this small.
 * @returns the module's exports
 * @throws the runtime's error if WebAssembly is missing, forbidden by a policy or lacks an instruction
 */
export function instantiate(functions: readonly WasmFunction[], pages: number, data: Code): unknown {
  const bytes = [
    ...[0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00],
    ...section(1, [[0x60, 0, 0]]),
    ...section(
      3,
      functions.map(() => [0]),
    ),
    ...section(5, [[0x00, ...unsigned(pages)]]),
    ...section(7, [
      [...text('memory'), 0x02, 0x00],
      ...functions.map(({ name }, place) => [...text(name), 0x00, ...unsigned(place)]),
    ]),
    ...section(
      10,
      functions.map(({ locals, body }) =>
        sized([...list(locals.map(([count, type]) => [...unsigned(count), type])), ...body, 0x0b]),
      ),
    ),
    ...section(11, [[0x00, ...i32(0), 0x0b, ...sized(data)]]),
  ];
  return new WebAssembly.Instance(new WebAssembly.Module(Uint8Array.from(bytes))).exports;
}
