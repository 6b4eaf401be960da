import { reedSolomonModule } from './reed-solomon-module.js';

/** The part of the WebAssembly API that is used here. The core is compiled without the DOM's types. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: unknown };
};

/** The exports of the Reed-Solomon WebAssembly module. */
interface Coder {
  readonly memory: { readonly buffer: ArrayBuffer };
  __wbindgen_malloc(length: number): number;
  __wbindgen_free(pointer: number, length: number): void;
  encode(shards: number, length: number, data: number, parity: number): number;
  reconstruct(
    shards: number,
    length: number,
    data: number,
    parity: number,
    flags: number,
    flagsLength: number,
  ): number;
}

/** The memory size in bytes above which an instance is replaced. */
const MAX_MEMORY = 2 ** 24;

let compiled: object | undefined;
let current: Coder | undefined;

/**
 * Returns the current instance. The inlined module is compiled at first use, because the package's own
 * loaders need `fetch` or the file system, which the core lacks. Compilation takes a millisecond and is
 * synchronous, which every browser allows for 118 KB (Chrome from version 114, and earlier in a worker).
 *
 * The module's allocator leaks about 25 KB per call, so the instance is replaced when its memory grows too
 * large.
 */
function coder(): Coder {
  compiled ??= new WebAssembly.Module(reedSolomonModule());
  if (!current || current.memory.buffer.byteLength > MAX_MEMORY)
    current = new WebAssembly.Instance(compiled).exports as Coder;
  return current;
}

/** Copies bytes into the instance's memory and returns their address. */
function put({ memory, __wbindgen_malloc }: Coder, bytes: Uint8Array): number {
  const pointer = __wbindgen_malloc(bytes.length);
  new Uint8Array(memory.buffer).set(bytes, pointer);
  return pointer;
}

/**
 * Computes shards in place, and returns the coder's result code, which is 0 on success. `shards` holds the data
 * shards and then the parity shards, all of one length. Without `flags`, the parity shards are computed. With one
 * flag for each shard, which is 1 if it is present, the missing data shards are restored.
 *
 * The caller must validate the shape: the module traps and becomes unusable if either count is 0, the total exceeds
 * 256 or the shards are empty.
 *
 * The WebAssembly module frees the flags itself. The npm package's JavaScript wrapper is not used, because it
 * frees them a second time and corrupts the heap.
 */
export function fillShards(shards: Uint8Array, data: number, parity: number, flags?: Uint8Array): number {
  const rs = coder();
  const pointer = put(rs, shards);
  const result = flags
    ? rs.reconstruct(pointer, shards.length, data, parity, put(rs, flags), flags.length)
    : rs.encode(pointer, shards.length, data, parity);
  shards.set(new Uint8Array(rs.memory.buffer, pointer, shards.length));
  rs.__wbindgen_free(pointer, shards.length);
  return result;
}
