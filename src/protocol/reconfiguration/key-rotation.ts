import * as v from 'valibot';
import { equalBytes, utf8 } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { type BankPublicKeys, type BankSecrets, publicKeys } from '../../crypto/keys/keys.js';
import type { PostQuantumScheme } from '../../crypto/keys/post-quantum.js';
import { header, hex, hexUpTo, postQuantumShape } from '../config/document-shapes.js';
import { proposeManifest } from '../config/joining.js';
import { type BankEntry, genesisCommitment, type Manifest, type ManifestBody } from '../config/manifest.js';
import {
  isSameKey,
  type PostQuantumKey,
  postQuantumKey,
  postQuantumKeyCodec,
} from '../config/post-quantum-keys.js';
import { Dkg, type DkgResult } from '../oprf/dkg/dkg.js';
import { dkgError, MAX_DEALING_LENGTH } from '../oprf/dkg/messages.js';
import { dkgPredecessorOf, OFFER_LENGTH } from '../oprf/dkg/offer.js';
import { nextKeyVersion } from '../oprf/dkg/resharing-rules.js';
import type { Suite } from '../signing/suite.js';

/** Why a rotation was refused; `bank` is the one whose request or approval is at fault, null for the request of a refresh. */
export interface RotationError {
  readonly code: `ROTATION_${'OTHER_MANIFEST' | 'BANK_UNKNOWN' | 'KEY_NOT_NEW' | 'ENDORSEMENT_INVALID' | 'APPROVAL_INVALID'}`;
  readonly bank: string | null;
}

/** A bank's request for other keys. Anybody can make one without an endorsement, and a thief of the old key one with it. */
export interface RotationRequest extends BankPublicKeys {
  /** Id of the manifest in force, 32 bytes. */
  readonly predecessor: Uint8Array;
  readonly id: string;
  /** Ed25519 over the fingerprint by the old identity key; null where that is lost. */
  readonly endorsement: Uint8Array | null;
  /** Where seals are co-signed. */
  readonly postQuantum?: PostQuantumKey | undefined;
  /** Whether the key of tags is to be a new one, too. */
  readonly newKey?: boolean | undefined;
}

/** A rotation in which all banks keep their keys, for new shares of the key of tags. Each bank makes this request itself. */
export interface RefreshRequest extends Pick<RotationRequest, 'predecessor' | 'newKey'> {
  readonly id: null;
}

/** The documents of a rotation, as JSON; the last one is a founding's signature. */
export const ROTATION_SHAPES = {
  request: v.strictObject({
    ...header('concordat-rotation'),
    predecessor: hex(32),
    id: v.pipe(v.string(), v.maxLength(64)),
    bls: hex(48),
    possession: hex(96),
    identity: hex(32),
    vrf: hex(32),
    x25519: hex(32),
    postQuantum: postQuantumShape,
    endorsement: v.nullable(hex(64)),
    newKey: v.optional(v.boolean()),
  }),
  refresh: v.strictObject({
    ...header('concordat-refresh'),
    predecessor: hex(32),
    id: v.null(),
    newKey: v.boolean(),
  }),
  approval: v.strictObject({
    ...header('concordat-rotation-approval'),
    proof: hex(80),
    keyOffer: v.optional(hex(OFFER_LENGTH)),
  }),
  dealing: v.strictObject({
    ...header('concordat-rotation-dealing'),
    dealing: v.nullable(hexUpTo(MAX_DEALING_LENGTH)),
  }),
};

const KEYS = ['bls', 'identity', 'vrf', 'x25519'] as const;

/** Without the endorsement, of which its signer can make many. */
const fingerprintOf = (request: RotationRequest): Uint8Array =>
  hash(
    'rotation',
    request.predecessor,
    utf8(request.id),
    ...KEYS.map((key) => request[key]),
    ...(request.postQuantum ? [encode(postQuantumKeyCodec, request.postQuantum)] : []),
    ...(request.newKey ? [utf8('new key')] : []),
  );

/** The request of a bank to go on with `next` in place of `old`, which is null where those are lost. Not checked yet. */
export function rotationRequest(
  inForce: Manifest,
  id: string,
  next: BankSecrets,
  old: BankSecrets | null,
  suite: Suite,
  scheme: PostQuantumScheme | null = null,
  newKey = false,
): RotationRequest {
  const owner = { id, ...publicKeys(suite.bls, next) };
  const request = {
    predecessor: inForce.consortiumId,
    ...owner,
    ...(scheme && { postQuantum: postQuantumKey(owner, next, scheme) }),
    ...(newKey && { newKey }),
    endorsement: null,
  };
  return {
    ...request,
    endorsement: old?.use('identity', (key) => suite.identity.sign(key, fingerprintOf(request))) ?? null,
  };
}

/**
 * A checked request, and the one successor that it can lead to: the manifest in force with these keys and a new seed.
 *
 * Under the old seed the bank could try VRF keys until it leads. So each bank's share is its VRF output (RFC 9381) on the request:
 * there is one such value, and nobody else knows it before the keys are fixed. Who sees the seed may still refuse to go on.
 */
export class KeyRotation {
  /** 32 bytes, for people to compare: nothing else shows that the request is the bank's. */
  readonly fingerprint: Uint8Array;
  /** In their old places, with the keys that they will have. */
  readonly banks: readonly BankEntry[];

  /** @throws {@link RotationError}, or a `SetupError` for a key that no founding would take */
  constructor(
    readonly inForce: Manifest,
    readonly request: RotationRequest | RefreshRequest,
    private readonly suite: Suite,
  ) {
    if (!equalBytes(request.predecessor, inForce.consortiumId))
      refuse('ROTATION_OTHER_MANIFEST', request.id, 'it is not for the manifest in force');
    if (request.id === null) {
      this.fingerprint = hash('rotation', request.predecessor, utf8(request.newKey ? 'new key' : 'refresh'));
      this.banks = inForce.banks;
      return;
    }
    const { id, endorsement, bls, possession, identity, vrf, x25519, postQuantum } = request;
    const old =
      inForce.banks[inForce.indexOf(id)] ?? refuse('ROTATION_BANK_UNKNOWN', id, `no bank is called ${id}`);
    this.fingerprint = fingerprintOf(request);
    if (endorsement && !suite.identity.verify(old.identity, this.fingerprint, endorsement))
      refuse('ROTATION_ENDORSEMENT_INVALID', id, `the key that ${id} has now did not sign it`);
    for (const key of KEYS)
      if (equalBytes(old[key], request[key]))
        refuse('ROTATION_KEY_NOT_NEW', id, `the key "${key}" of ${id} is not new`);
    if (old.postQuantum && (!postQuantum || isSameKey(old.postQuantum, postQuantum)))
      refuse('ROTATION_KEY_NOT_NEW', id, `the post-quantum key of ${id} is not new`);
    this.banks = inForce.banks.map((bank) =>
      bank === old
        ? { ...old, bls, possession, identity, vrf, x25519, ...(postQuantum && { postQuantum }) }
        : bank,
    );
    // This only checks the new keys. The successor keeps the profile and the OPRF limits of the manifest in force.
    proposeManifest({ ...inForce.body, banks: this.banks, profile: 'shared', oprf: undefined }, suite.bls);
  }

  /** A bank's approval, a VRF proof of 80 bytes; the bank that asked gives it with its new keys. */
  approve(secrets: BankSecrets): Uint8Array {
    return secrets.use('vrf', (key) => this.suite.vrf.prove(key, this.fingerprint));
  }

  /** The version that the key of tags will have, where there is one. */
  get keyVersion(): number {
    const { body, faults } = this.inForce;
    return nextKeyVersion(body, { faults, banks: this.banks }, this.request.newKey);
  }

  /**
   * How the key of tags is shared anew, or replaced: whoever had a bank's old keys may have its old share.
   * @param approvals of all banks, in their order, as are the offers: nobody deals for a request that it has not approved
   * @throws `DkgError`, or {@link RotationError} `ROTATION_APPROVAL_INVALID`
   */
  dkg(approvals: readonly Uint8Array[], offers: readonly Uint8Array[]): Dkg {
    const { inForce, fingerprint: context, keyVersion: version } = this;
    const banks = this.#banksWithSeedShares(approvals);
    return new Dkg(
      { context, version, faults: inForce.faults, banks, predecessor: dkgPredecessorOf(inForce), offers },
      this.suite.identity,
      this.suite.ristretto,
    );
  }

  /**
   * What all banks sign as the next manifest.
   * @param approvals of all banks, in their order
   * @param sharing what its generation came to, where there is a key of tags
   * @throws {@link RotationError} `ROTATION_APPROVAL_INVALID`
   */
  successor(approvals: readonly Uint8Array[], sharing?: DkgResult): ManifestBody {
    const body = { ...this.inForce.body, banks: this.#banksWithSeedShares(approvals) };
    if (!body.oprf) return body;
    if (!sharing) dkgError({ code: 'OPRF_KEY_PLAN_INVALID' }, 'the key of tags must be shared anew');
    return {
      ...body,
      oprf: { ...body.oprf, version: this.keyVersion, commitments: sharing.commitments },
    };
  }

  #banksWithSeedShares(approvals: readonly Uint8Array[]): BankEntry[] {
    return this.banks.map((bank, i) => {
      const proof = approvals[i];
      const output = proof && this.suite.vrf.verify(bank.vrf, this.fingerprint, proof);
      if (!output) refuse('ROTATION_APPROVAL_INVALID', bank.id, `${bank.id} has not approved this request`);
      const genesisShare = hash('rotation-share', output);
      return { ...bank, genesisShare, genesisCommitment: genesisCommitment(bank.id, genesisShare) };
    });
  }
}

function refuse(code: RotationError['code'], bank: string | null, reason: string): never {
  throw new ConcordatError<RotationError>({ code, bank }, `rotation refused: ${reason}`);
}
