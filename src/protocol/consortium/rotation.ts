import * as v from 'valibot';
import { equalBytes, utf8 } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { type BankPublicKeys, type BankSecrets, publicKeys } from '../../crypto/keys/keys.js';
import type { PostQuantumScheme } from '../../crypto/keys/post-quantum.js';
import type { Suite } from '../statements/suite.js';
import { header, hex, postQuantumShape } from './document-shapes.js';
import { propose } from './joining.js';
import { type BankEntry, genesisCommitment, type Manifest, type ManifestBody } from './manifest.js';
import { isSameKey, type PostQuantumKey, postQuantumKey, postQuantumKeyCodec } from './post-quantum-keys.js';

/** Why a rotation was refused; `bank` is the one whose request or approval is at fault. */
export interface RotationError {
  readonly code: `ROTATION_${'OTHER_MANIFEST' | 'BANK_UNKNOWN' | 'KEY_NOT_NEW' | 'ENDORSEMENT_INVALID' | 'APPROVAL_INVALID'}`;
  readonly bank: string;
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
}

/** The two documents of a rotation, as JSON; the third is a founding's signature. */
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
  }),
  approval: v.strictObject({ ...header('concordat-rotation-approval'), proof: hex(80) }),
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
  );

/** The request of a bank to go on with `next` in place of `old`, which is null where those are lost. Not checked yet. */
export function rotationRequest(
  inForce: Manifest,
  id: string,
  next: BankSecrets,
  old: BankSecrets | null,
  suite: Suite,
  scheme: PostQuantumScheme | null = null,
): RotationRequest {
  const owner = { id, ...publicKeys(suite.bls, next) };
  const request = {
    predecessor: inForce.consortiumId,
    ...owner,
    ...(scheme && { postQuantum: postQuantumKey(owner, next, scheme) }),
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
export class Rotation {
  /** 32 bytes, for people to compare: nothing else shows that the request is the bank's. */
  readonly fingerprint: Uint8Array;
  /** In their old places, with the keys that they will have. */
  readonly banks: readonly BankEntry[];

  /** @throws {@link RotationError}, or a `JoiningError` for a key that no founding would take */
  constructor(
    private readonly inForce: Manifest,
    readonly request: RotationRequest,
    private readonly suite: Suite,
  ) {
    const { id, endorsement, bls, possession, identity, vrf, x25519, postQuantum } = request;
    if (!equalBytes(request.predecessor, inForce.consortiumId))
      refuse('ROTATION_OTHER_MANIFEST', id, 'it is not for the manifest in force');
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
    propose({ ...inForce.body, banks: this.banks }, suite.bls);
  }

  /** A bank's approval, a VRF proof of 80 bytes; the bank that asked gives it with its new keys. */
  approve(secrets: BankSecrets): Uint8Array {
    return secrets.use('vrf', (key) => this.suite.vrf.prove(key, this.fingerprint));
  }

  /**
   * What all banks sign as the next manifest.
   * @param approvals of all banks, in their order
   * @throws {@link RotationError} `ROTATION_APPROVAL_INVALID`
   */
  successor(approvals: readonly Uint8Array[]): ManifestBody {
    const banks = this.banks.map((bank, i) => {
      const proof = approvals[i];
      const output = proof && this.suite.vrf.verify(bank.vrf, this.fingerprint, proof);
      if (!output) refuse('ROTATION_APPROVAL_INVALID', bank.id, `${bank.id} has not approved this request`);
      const genesisShare = hash('rotation-share', output);
      return { ...bank, genesisShare, genesisCommitment: genesisCommitment(bank.id, genesisShare) };
    });
    return { ...this.inForce.body, banks };
  }
}

function refuse(code: RotationError['code'], bank: string, reason: string): never {
  throw new ConcordatError<RotationError>({ code, bank }, `rotation refused: ${reason}`);
}
