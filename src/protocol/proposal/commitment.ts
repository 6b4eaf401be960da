import { concatBytes, uint64, utf8 } from '../../crypto/encoding/bytes.js';
import { type Codec, encode, fixed, nullable, struct, u16, varint } from '../../crypto/encoding/encoding.js';
import { extended } from '../../crypto/encoding/extended.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { ChainState } from '../config/chain.js';
import type { Manifest } from '../config/manifest.js';
import {
  type OverrideSet,
  type OverrideSetId,
  overrideSetCodec,
  overrideSetIdCodec,
} from '../config/register.js';
import { type Statement, statementDigest } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';

/** What a bank commits to, once an epoch and the same in every view. */
export interface Commitment {
  /** Index of the bank. */
  readonly bank: number;
  /** The epoch it is for. */
  readonly epoch: number;
  /** Merkle root (RFC 6962) over its salted records, 32 bytes. */
  readonly dataRoot: Uint8Array;
  /** How many records it has. */
  readonly records: number;
  /** Pedersen vector commitment to its column statistics, a compressed Baby Jubjub point, 32 bytes. */
  readonly statistics: Uint8Array;
  /** The edition of the register of overrides that it brings; left out where it has none. */
  readonly overrides?: OverrideSetId;
}

/** A commitment with the bank's Ed25519 signature, 64 bytes. */
export interface SignedCommitment extends Commitment {
  /** The bank's, over `commitmentStatement`. */
  readonly signature: Uint8Array;
  /** What `overrides` names, on the way to a leader and once in a draft. It proves itself, and is never in evidence. */
  readonly overrideSet?: OverrideSet;
}

const fields = {
  bank: u16,
  epoch: varint,
  dataRoot: fixed(32, 'data root'),
  records: varint,
  statistics: fixed(32, 'statistics'),
};
export const commitmentCodec = extended<Commitment, 'overrides'>(
  'overrides',
  overrideSetIdCodec,
  struct<Omit<Commitment, 'overrides'>>(fields),
);
const signatureCodec = fixed(64, 'signature');
const attachedCodec = nullable(overrideSetCodec);

/** A signed commitment without its register, for evidence, which outsiders see. */
export const bareCommitmentCodec: Codec<SignedCommitment> = {
  write(writer, commitment) {
    commitmentCodec.write(writer, commitment);
    signatureCodec.write(writer, commitment.signature);
  },
  read: (reader) => ({ ...commitmentCodec.read(reader), signature: signatureCodec.read(reader) }),
};

/** Strict encoding of a signed commitment. */
export const signedCommitmentCodec: Codec<SignedCommitment> = {
  write(writer, commitment) {
    bareCommitmentCodec.write(writer, commitment);
    if (commitment.overrides) attachedCodec.write(writer, commitment.overrideSet ?? null);
  },
  read(reader) {
    const bare = bareCommitmentCodec.read(reader);
    const register = bare.overrides && attachedCodec.read(reader);
    return register ? { ...bare, overrideSet: register } : bare;
  },
};

/** The statement a commitment's signature is made over. */
export function commitmentStatement(commitment: Commitment): Statement {
  const body = encode(commitmentCodec, commitment);
  return { type: 'commitment', epoch: commitment.epoch, slot: null, body };
}

/** VRF input of the Open of a view. */
export function seedVrfInput(
  manifest: Manifest,
  { seed }: Pick<ChainState, 'seed'>,
  view: number,
): Uint8Array {
  return concatBytes(utf8('open'), manifest.consortiumId, seed, uint64(view));
}

/**
 * VRF input of the second proof of an Open, which drafts carry outside their header: whoever has the seal alone knows
 * neither the view's key nor any salt, and the leader has no choice of the key, as it has none of the seed.
 */
export function saltVrfInput(
  manifest: Manifest,
  { seed }: Pick<ChainState, 'seed'>,
  view: number,
): Uint8Array {
  return concatBytes(utf8('salt'), manifest.consortiumId, seed, uint64(view));
}

/** The key of a view's sketches, from the VRF output on {@link saltVrfInput}. */
export function sketchKeyOf(manifest: Manifest, output: Uint8Array): Uint8Array {
  return hash('sketch-key', manifest.consortiumId, output);
}

/** Whether the commitment is signed by its bank. */
export function verifyCommitment(manifest: Manifest, suite: Suite, commitment: SignedCommitment): boolean {
  const bank = manifest.banks[commitment.bank];
  if (!bank) return false;
  const digest = statementDigest(manifest.consortiumId, commitmentStatement(commitment));
  return suite.identity.verify(bank.identity, digest, commitment.signature);
}
