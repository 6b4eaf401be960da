/**
 * Key rotation: a reconfiguration in which one bank replaces its keys, or in which all banks refresh their
 * OPRF key shares.
 */

import * as v from 'valibot';
import { equalBytes, utf8 } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { type BankPublicKeys, type BankSecrets, publicKeys } from '../../crypto/keys/keys.js';
import { Dkg, type DkgResult } from '../dkg/dkg.js';
import { dkgError, MAX_DEALING_LENGTH } from '../dkg/messages.js';
import { dkgPredecessorOf, OFFER_LENGTH } from '../dkg/offer.js';
import { nextKeyVersion } from '../dkg/resharing-rules.js';
import { header, hex, hexUpTo } from '../manifest/document-shapes.js';
import { type BankEntry, genesisCommitment, type Manifest, type ManifestBody } from '../manifest/manifest.js';
import { expectBankKeys } from '../setup/setup.js';
import type { Suite } from '../signing/suite.js';

/**
 * The error for a refused rotation. `bank` names the bank whose request or approval is at fault, and is null
 * for a refresh request.
 */
export interface RotationError {
  /**
   * The kind of failure.
   * - `ROTATION_OTHER_MANIFEST`: the request is not for the manifest in force.
   * - `ROTATION_BANK_UNKNOWN`: the manifest has no bank of the requested name.
   * - `ROTATION_KEY_NOT_NEW`: one of the requested keys is the bank's current key.
   * - `ROTATION_ENDORSEMENT_INVALID`: the request's signature is not by the bank's current key.
   * - `ROTATION_APPROVAL_INVALID`: a bank's approval is missing, invalid or for another request.
   */
  readonly code:
    | 'ROTATION_OTHER_MANIFEST'
    | 'ROTATION_BANK_UNKNOWN'
    | 'ROTATION_KEY_NOT_NEW'
    | 'ROTATION_ENDORSEMENT_INVALID'
    | 'ROTATION_APPROVAL_INVALID';
  readonly bank: string | null;
}

/**
 * A bank's request to replace its keys. It does not authenticate itself: anybody can make one without an
 * endorsement, and a thief of the old key can endorse one.
 */
export interface RotationRequest extends BankPublicKeys {
  /** The id of the manifest in force, 32 bytes. */
  readonly predecessor: Uint8Array;
  readonly id: string;
  /** The old identity key's Ed25519 signature over the fingerprint, or null if that key is lost. */
  readonly endorsement: Uint8Array | null;
  /** True to replace the OPRF key too, instead of resharing it. */
  readonly newKey?: boolean | undefined;
}

/**
 * A request for a successor in which all banks keep their own keys, and get new shares of any OPRF key. Each bank
 * builds this request itself.
 */
export interface RefreshRequest extends Pick<RotationRequest, 'predecessor' | 'newKey'> {
  readonly id: null;
}

/**
 * The shapes of a rotation's JSON documents. The final signatures use the signature document of the setup.
 */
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

/** Hashes a request. The endorsement is left out, because its signer could make many different ones. */
const fingerprintOf = (request: RotationRequest): Uint8Array =>
  hash(
    'rotation',
    request.predecessor,
    utf8(request.id),
    ...KEYS.map((key) => request[key]),
    ...(request.newKey ? [utf8('new key')] : []),
  );

/**
 * Builds a bank's request to replace the secrets `old` (null if they are lost) by `next`. {@link KeyRotation}
 * validates it.
 */
export function rotationRequest(
  inForce: Manifest,
  id: string,
  next: BankSecrets,
  old: BankSecrets | null,
  suite: Suite,
  newKey = false,
): RotationRequest {
  const request = {
    predecessor: inForce.consortiumId,
    id,
    ...publicKeys(suite.bls, next),
    ...(newKey && { newKey }),
    endorsement: null,
  };
  return {
    ...request,
    endorsement: old?.sign(fingerprintOf(request), suite.identity) ?? null,
  };
}

/**
 * A validated rotation request, and the only successor manifest that it can lead to: the current one with the
 * new keys and a new seed.
 *
 * Under the old seed, the bank could try VRF keys until one makes it the leader. Each bank's share of the new
 * seed is therefore its VRF output (RFC 9381) on the request, which is unique and unknown to others until the
 * keys are fixed. A bank that sees the seed can still refuse to continue.
 */
export class KeyRotation {
  /**
   * A 32-byte digest of the request for operators to compare out of band. Nothing else shows that the request
   * is genuine.
   */
  readonly fingerprint: Uint8Array;
  /** The banks in their current order, with the keys that they will have. */
  readonly banks: readonly BankEntry[];

  /** @throws {@link RotationError}, or a `SetupError` for a key that a setup would reject */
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
    const { id, endorsement, bls, possession, identity, vrf, x25519 } = request;
    const old =
      inForce.banks[inForce.indexOf(id)] ?? refuse('ROTATION_BANK_UNKNOWN', id, `no bank is called ${id}`);
    this.fingerprint = fingerprintOf(request);
    if (endorsement && !suite.identity.verify(old.identity, this.fingerprint, endorsement))
      refuse('ROTATION_ENDORSEMENT_INVALID', id, `it is not signed by the current key of ${id}`);
    for (const key of KEYS)
      if (equalBytes(old[key], request[key]))
        refuse('ROTATION_KEY_NOT_NEW', id, `the key "${key}" of ${id} is not new`);
    this.banks = inForce.banks.map((bank) =>
      bank === old ? { ...old, bls, possession, identity, vrf, x25519 } : bank,
    );
    expectBankKeys(this.banks, suite.bls);
  }

  /**
   * Returns a bank's approval, which is an 80-byte VRF proof. The requesting bank approves with its new keys.
   */
  approve(secrets: BankSecrets): Uint8Array {
    return secrets.use('vrf', (key) => this.suite.vrf.prove(key, this.fingerprint));
  }

  /** The version that the OPRF key will have, if there is one. */
  get keyVersion(): number {
    const { body, faults } = this.inForce;
    return nextKeyVersion(body, { faults, banks: this.banks }, this.request.newKey);
  }

  /**
   * Returns the DKG that reshares or replaces the OPRF key, because whoever had a bank's old keys may have
   * its old share too.
   * @param approvals the approvals of all banks in manifest order, so that no bank deals for a request that
   * it has not approved
   * @param offers the DKG offers of all banks in the same order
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
   * Returns the body of the next manifest, which all banks sign.
   * @param approvals the approvals of all banks in manifest order
   * @param sharing the result of the DKG, if there is an OPRF key
   * @throws {@link RotationError} `ROTATION_APPROVAL_INVALID`
   */
  successor(approvals: readonly Uint8Array[], sharing?: DkgResult): ManifestBody {
    // An empty start of the manifest in force does not carry over.
    const { emptyStart: _, ...terms } = this.inForce.body;
    const banks = this.#banksWithSeedShares(approvals);
    const body = { ...terms, banks };
    if (!body.oprf) return body;
    if (!sharing) dkgError({ code: 'OPRF_KEY_PLAN_INVALID' }, 'the OPRF key must be reshared');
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
