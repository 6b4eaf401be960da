import { equalBytes, expectBytes } from '../encoding/bytes.js';
import {
  ELEMENT_LENGTH,
  encodeScalar,
  expectScalar,
  isIdentity,
  ORDER,
  type Ristretto,
} from './ristretto.js';
import { nobleRistretto } from './ristretto-noble.js';
import { wasmRistretto } from './ristretto-wasm.js';

function wasmOrNoble(): Ristretto {
  try {
    const group = wasmRistretto();
    if (passesSelfTest(group)) return group;
  } catch {
    // No WebAssembly, or a page whose policy forbids it.
  }
  return nobleRistretto;
}

let loaded: Ristretto | undefined;

/** The fastest backend that needs no package and no waiting: the library's WebAssembly where it passes a self-test, else noble. */
export function builtInRistretto(): Ristretto {
  loaded ??= wasmOrNoble();
  return loaded;
}

/** As much of libsodium as is used. */
export interface SodiumModule {
  readonly ready: Promise<void>;
  crypto_core_ristretto255_from_hash(bytes: Uint8Array): Uint8Array;
  crypto_scalarmult_ristretto255(scalar: Uint8Array, element: Uint8Array): Uint8Array;
}

/** libsodium multiplies and derives elements. It keeps no point between calls, so sums stay with the built-in backend. */
function sodiumRistretto(sodium: SodiumModule): Ristretto {
  const builtIn = builtInRistretto();
  return {
    ...builtIn,
    name: 'sodium',
    fromUniform: (bytes) => sodium.crypto_core_ristretto255_from_hash(expectBytes(bytes, 64, 'bytes')),
    multiply(scalar, element) {
      // libsodium gives no identity, and its wrapper would read text as bytes.
      const isUsual =
        element instanceof Uint8Array && element[ELEMENT_LENGTH - 1]! < 0x80 && !isIdentity(element);
      if (expectScalar(scalar) === 0n || !isUsual) return builtIn.multiply(scalar, element);
      const bytes = encodeScalar(scalar);
      try {
        return sodium.crypto_scalarmult_ristretto255(bytes, element);
      } catch {
        // Its errors have no codes: whether the element is at fault is for the other backend to say.
        return builtIn.multiply(scalar, element);
      } finally {
        bytes.fill(0);
      }
    },
  };
}

function passesSelfTest(group: Ristretto): boolean {
  const uniform = Uint8Array.from({ length: 64 }, (_, i) => 255 - i);
  const probe = (of: Ristretto) => of.multiply(ORDER / 7n, of.fromUniform(uniform));
  return equalBytes(probe(group), probe(nobleRistretto));
}

/** The backend of a module that loads and passes the self-test, else the built-in one with the reason. */
export async function sodiumOrBuiltIn(load: () => Promise<{ default: SodiumModule }>): Promise<Ristretto> {
  try {
    const sodium = (await load()).default;
    await sodium.ready;
    const group = sodiumRistretto(sodium);
    return passesSelfTest(group)
      ? group
      : { ...builtInRistretto(), fallback: 'libsodium fails its self-test' };
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    return {
      ...builtInRistretto(),
      fallback: `libsodium does not load (npm install ${sodiumPackage}): ${reason}`,
    };
  }
}

/** A `string`, not a literal: a bundler for the browser must neither resolve nor include the package. */
const sodiumPackage: string = ['libsodium', 'wrappers', 'sumo'].join('-');

/**
 * The fastest backend that works: libsodium where the optional `libsodium-wrappers-sumo` is installed and passes a self-test,
 * else {@link builtInRistretto}. Never rejects; `name` says which one it is, and `fallback` why it is not libsodium.
 * @param prefer another than `'sodium'` does not try libsodium
 */
export async function loadRistretto(prefer: Ristretto['name'] = 'sodium'): Promise<Ristretto> {
  if (prefer !== 'sodium') return prefer === 'noble' ? nobleRistretto : builtInRistretto();
  return sodiumOrBuiltIn(() => import(/* @vite-ignore */ /* webpackIgnore: true */ sodiumPackage));
}
