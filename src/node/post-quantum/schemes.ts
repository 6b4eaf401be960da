import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import type { Signer } from '@noble/post-quantum/utils.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import {
  type PostQuantumName,
  type PostQuantumScheme,
  postQuantumVerifier,
} from '../../crypto/keys/post-quantum.js';
import { checkCrossSignatures, type KeyOwner, schemeOf } from '../../protocol/config/post-quantum-keys.js';

const PACKAGE = '@noble/post-quantum';
const MODULES = {
  'ml-dsa-65': ['ml-dsa.js', 'ml_dsa65'],
  'slh-dsa-128s': ['slh-dsa.js', 'slh_dsa_sha2_128s'],
} as const;

/**
 * Returns the module URL and the export name that implement a scheme.
 * @throws `POST_QUANTUM_PACKAGE_MISSING`
 */
export function locateScheme(name: PostQuantumName): { url: string; member: string } {
  const [file, member] = MODULES[name];
  try {
    return { url: pathToFileURL(createRequire(import.meta.url).resolve(`${PACKAGE}/${file}`)).href, member };
  } catch (cause) {
    throw new ConcordatError(
      { code: 'POST_QUANTUM_PACKAGE_MISSING' },
      `${name} needs a package: npm install ${PACKAGE}@0.8.0`,
      { cause },
    );
  }
}

/**
 * Loads a signature scheme from the optional package `@noble/post-quantum`. Signing is hedged with system
 * randomness, and is not constant-time.
 * @throws `POST_QUANTUM_PACKAGE_MISSING`
 */
export async function loadPostQuantum(name: PostQuantumName): Promise<PostQuantumScheme> {
  const { url, member } = locateScheme(name);
  const signer: Signer = (await import(url))[member];
  return {
    ...postQuantumVerifier(name, signer),
    keygen: (seed) => signer.keygen(seed),
    sign: (secretKey, message) => signer.sign(message, secretKey),
  };
}

/**
 * Loads the banks' post-quantum scheme, and verifies the cross-signatures that bind each bank's post-quantum
 * key to its other keys. Returns null if the banks have no post-quantum keys.
 * @throws `CROSS_SIGNATURE_INVALID`
 */
export async function checkedScheme(banks: readonly KeyOwner[]): Promise<PostQuantumScheme | null> {
  const name = schemeOf(banks);
  if (!name) return null;
  const scheme = await loadPostQuantum(name);
  checkCrossSignatures(banks, scheme);
  return scheme;
}
