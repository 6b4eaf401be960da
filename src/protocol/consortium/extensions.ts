import {
  bytes,
  type Codec,
  encodingError,
  fixed,
  list,
  nullable,
  struct,
  u32,
} from '../../crypto/encoding/encoding.js';
import { MAX_KEY_LENGTH } from '../../crypto/proofs/groth16.js';
import { type GuessingTerms, guessingTermsCodec } from '../tag-key/terms.js';
import { type PostQuantumKey, postQuantumKeyCodec } from './post-quantum-keys.js';
import type { ProofTerms } from './proof-terms.js';
import { ascending, labelCodec, type Role, rolesCodec, someRoles } from './roles.js';

/** What may follow the banks of a manifest. */
interface Extensions {
  readonly roles?: readonly Role[] | undefined;
  /** One for each bank, or none. */
  readonly postQuantum?: PostQuantumKey[];
  readonly proofs?: ProofTerms | undefined;
  readonly guessing?: GuessingTerms | undefined;
}

/** Terms of proofs begin with their proving time, which is never this. */
const KEYS_FOLLOW = 0;
const keysCodec = list(postQuantumKeyCodec, 256, 'post-quantum keys');
const restOfTerms = struct<Omit<ProofTerms, 'provingTime'>>({
  maxRows: u32,
  circuit: fixed(32, 'circuit'),
  key: bytes(MAX_KEY_LENGTH, 'verification key'),
  transcript: nullable(fixed(32, 'transcript')),
  contributors: list(ascending(labelCodec, 256, 'contributors'), 2, 'phases'),
});

/**
 * Roles, terms of guessing, post-quantum keys, terms of proofs; no byte for what is absent. An empty list of roles stands only
 * before the others, and an empty list of keys announces terms of guessing.
 */
export const extensionsCodec = (banks: number): Codec<Extensions> => ({
  write: (writer, { roles, postQuantum = [], proofs, guessing }) => {
    if (roles || proofs || guessing || postQuantum.length > 0)
      rolesCodec.write(writer, roles ? someRoles(roles) : []);
    if (guessing) {
      u32.write(writer, KEYS_FOLLOW);
      keysCodec.write(writer, []);
      guessingTermsCodec.write(writer, guessing);
    }
    if (postQuantum.length > 0) {
      u32.write(writer, KEYS_FOLLOW);
      keysCodec.write(writer, postQuantum);
    }
    if (!proofs) return;
    u32.write(writer, proofs.provingTime);
    restOfTerms.write(writer, proofs);
  },
  read: (reader) => {
    const found: { -readonly [K in keyof Extensions]: Extensions[K] } = { roles: undefined };
    if (reader.left === 0) return found;
    const roles = rolesCodec.read(reader);
    if (reader.left === 0) return { ...found, roles: someRoles(roles) };
    if (roles.length > 0) found.roles = roles;
    let provingTime = u32.read(reader);
    while (provingTime === KEYS_FOLLOW && !found.postQuantum) {
      const keys = keysCodec.read(reader);
      if (keys.length === 0 && !found.guessing) found.guessing = guessingTermsCodec.read(reader);
      else if (keys.length === banks) found.postQuantum = keys;
      else encodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'post-quantum keys' });
      if (reader.left === 0) return found;
      provingTime = u32.read(reader);
    }
    return { ...found, proofs: { provingTime, ...restOfTerms.read(reader) } };
  },
});
