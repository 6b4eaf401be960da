import { equalBytes, toHex, uint64 } from '../../crypto/encoding/bytes.js';
import {
  bytes,
  type Codec,
  decode,
  encode,
  fixed,
  list,
  struct,
  u16,
  u53,
} from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { type ChainState, genesisChain } from '../config/chain.js';
import { MAX_BANKS, Manifest } from '../config/manifest.js';
import { keyReconfigurationFault } from '../oprf/dkg/resharing-rules.js';
import { extendChain, type SealedEpoch } from '../seal/sealed-epoch.js';
import { type Statement, statementDigest } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';

/** Why a succession was refused. */
export type ReconfigurationError =
  /** It succeeds another manifest than the one in force. */
  | { readonly code: 'RECONFIGURATION_OTHER_PREDECESSOR' }
  /** One of the two is a rehearsal, and the other is not; `rehearsal` says which of them is. */
  | { readonly code: 'RECONFIGURATION_DRY_RUN'; readonly dryRun: 'predecessor' | 'successor' }
  /** The successor's terms of guessing cannot follow those in force. */
  | { readonly code: 'RECONFIGURATION_OPRF_KEY'; readonly reason: string }
  /** The bank, by index in the manifest in force, did not sign it. */
  | { readonly code: 'RECONFIGURATION_SIGNATURE_INVALID'; readonly bank: number }
  /** Fewer signers than a quorum of the manifest in force. */
  | { readonly code: 'RECONFIGURATION_TOO_FEW'; readonly signers: number; readonly quorum: number }
  /** The chain is not, or no more, at the epoch from which the successor is in force. */
  | { readonly code: 'RECONFIGURATION_WRONG_EPOCH'; readonly epoch: number; readonly expected: number };

/** One bank's signature under a succession. */
export interface ReconfigurationSignature {
  /** Index in the manifest that is succeeded. */
  readonly bank: number;
  /** Ed25519 over {@link reconfigurationStatement}, 64 bytes. */
  readonly signature: Uint8Array;
}

/**
 * A change of who the banks are, or of what they run: from an epoch on, another manifest is in force.
 *
 * The successor is a manifest as any other, signed by every bank in it, so that nobody joins or stays unasked; a quorum of
 * the manifest before signs that it succeeds, so that banks that leave need not be asked. See {@link reconfigurationStatement}
 * for why there is at most one.
 */
export interface Reconfiguration {
  /** The manifest that is succeeded, 32 bytes. */
  readonly predecessor: Uint8Array;
  /** The first epoch of the successor. */
  readonly epoch: number;
  /** The manifest that takes its place, verified. */
  readonly successor: Manifest;
  /** Of a quorum of the predecessor's banks, or more, each once. */
  readonly signatures: readonly ReconfigurationSignature[];
}

/**
 * What a bank of the old manifest signs. By it, the bank promises to sign nothing under that manifest in this epoch or a
 * later one, nor another succession, unless the epoch is sealed under it all the same; `WriteAheadLog` holds it to that, and
 * lets it sign only where it has signed nothing in these epochs yet.
 *
 * So of two quorums, one behind a succession at epoch E and one behind a seal of E or of a later epoch under the old
 * manifest, the honest bank in both would have broken its promise, or made it too late. There is one or the other; and of
 * two successions, the honest bank in both quorums signed the second only after a seal that rules out the first. Two
 * different ones of the same epoch are evidence, as two of any statement.
 */
export function reconfigurationStatement(epoch: number, successor: Manifest): Statement {
  return { type: 'succession', epoch, slot: null, body: successor.consortiumId };
}

/**
 * A succession, checked.
 * @throws {@link ReconfigurationError}
 */
export function assembleReconfiguration(
  predecessor: Manifest,
  successor: Manifest,
  epoch: number,
  signatures: readonly ReconfigurationSignature[],
  suite: Suite,
): Reconfiguration {
  const reconfiguration = { predecessor: predecessor.consortiumId, epoch, successor, signatures };
  checkReconfiguration(predecessor, reconfiguration, suite);
  return reconfiguration;
}

/**
 * Refuses a succession between a rehearsal and a consortium whose banks have their own keys: the seals of one would be a part
 * of the other's chain, and be taken for what they are not. Refuses also one that goes from `private` to `shared`, or keeps a key of
 * tags that must go.
 * @throws {@link ReconfigurationError} `RECONFIGURATION_DRY_RUN` or `RECONFIGURATION_OPRF_KEY`
 */
export function expectCompatibleSuccessor(inForce: Manifest, successor: Manifest): void {
  const reason = keyReconfigurationFault(inForce.body, successor.body);
  if (reason) refuse({ code: 'RECONFIGURATION_OPRF_KEY', reason }, reason);
  if (inForce.dryRun === successor.dryRun) return;
  const dryRun = inForce.dryRun ? 'predecessor' : 'successor';
  refuse({ code: 'RECONFIGURATION_DRY_RUN', dryRun }, `the ${dryRun} is a rehearsal, and the other is not`);
}

/**
 * Whether a quorum of the manifest in force signed this succession. The successor itself was checked when it was decoded.
 * @throws {@link ReconfigurationError}
 */
export function checkReconfiguration(
  inForce: Manifest,
  reconfiguration: Reconfiguration,
  suite: Suite,
): void {
  const { predecessor, epoch, successor, signatures } = reconfiguration;
  if (!equalBytes(predecessor, inForce.consortiumId))
    refuse({ code: 'RECONFIGURATION_OTHER_PREDECESSOR' }, `it succeeds ${toHex(predecessor)}`);
  expectCompatibleSuccessor(inForce, successor);
  const digest = statementDigest(inForce.consortiumId, reconfigurationStatement(epoch, successor));
  const signers = new Set<number>();
  for (const { bank, signature } of signatures) {
    const entry = inForce.banks[bank];
    if (!entry || !suite.identity.verify(entry.identity, digest, signature))
      refuse(
        { code: 'RECONFIGURATION_SIGNATURE_INVALID', bank },
        `the signature of bank ${bank} does not verify`,
      );
    signers.add(bank);
  }
  const { quorum } = inForce;
  if (signers.size < quorum)
    refuse(
      { code: 'RECONFIGURATION_TOO_FEW', signers: signers.size, quorum },
      `${signers.size} banks signed it, ${quorum} have to`,
    );
}

const codec: Codec<Omit<Reconfiguration, 'successor'> & { successor: Uint8Array }> = struct<
  Omit<Reconfiguration, 'successor'> & { successor: Uint8Array }
>({
  predecessor: fixed(32, 'predecessor'),
  epoch: u53,
  successor: bytes(1 << 23, 'successor'),
  signatures: list(
    struct<ReconfigurationSignature>({ bank: u16, signature: fixed(64, 'signature') }),
    MAX_BANKS,
    'signatures',
  ) as Codec<readonly ReconfigurationSignature[]>,
});

/** Canonical bytes of a succession, with the whole successor. */
export function encodeReconfiguration(reconfiguration: Reconfiguration): Uint8Array {
  return encode(codec, { ...reconfiguration, successor: reconfiguration.successor.encode() });
}

/**
 * Decodes a succession and checks the successor in it, not yet that it succeeds: see {@link checkReconfiguration}.
 * @throws an encoding error, or as `Manifest.assemble`
 */
export function decodeReconfiguration(encoded: Uint8Array, suite: Suite): Reconfiguration {
  const { successor, ...rest } = decode(codec, encoded);
  return { ...rest, successor: Manifest.decode(successor, suite) };
}

/**
 * Where the successor's first epoch begins. Its parent is that of the old chain, so that seals link across the change.
 * Its seed and the order of leaders come from the genesis seed of the successor: its banks committed to their shares before
 * anybody could know it, so that nobody chose a key for its place.
 *
 * @param chain the old chain at the epoch of the succession
 */
function successorChain(chain: ChainState, successor: Manifest): ChainState {
  const { epoch, parent } = chain;
  const { genesisSeed } = successor;
  return {
    ...genesisChain(successor),
    epoch,
    parent,
    seed: hash('epoch-seed', uint64(epoch), genesisSeed),
  };
}

/**
 * Follows a consortium from its founding on, or from a point that was verified before, through sealed epochs and changes
 * of its manifest. Each seal is checked under the manifest that was in force in its epoch.
 */
export class ConfigurationHistory {
  #manifest: Manifest;
  #chain: ChainState;

  /**
   * The line from its founding on.
   * @param chain where to begin; the founding by default
   */
  constructor(
    genesis: Manifest,
    private readonly suite: Suite,
    chain: ChainState = genesisChain(genesis),
  ) {
    this.#manifest = genesis;
    this.#chain = chain;
  }

  /** The manifest in force in the epoch that comes next. */
  get manifest(): Manifest {
    return this.#manifest;
  }

  /** The epoch that comes next. */
  get chain(): ChainState {
    return this.#chain;
  }

  /** Adds the next epoch. @throws `SealedEpochError` or `SealError`, and is as before */
  addEpoch(epoch: SealedEpoch): void {
    this.#chain = extendChain({ manifest: this.#manifest, suite: this.suite, chain: this.#chain }, epoch);
  }

  /** Goes over to a successor, whose first epoch comes next. @throws {@link ReconfigurationError}, and is as before */
  reconfigure(reconfiguration: Reconfiguration): void {
    const { epoch } = reconfiguration;
    const expected = this.#chain.epoch;
    if (epoch !== expected)
      refuse(
        { code: 'RECONFIGURATION_WRONG_EPOCH', epoch, expected },
        `it is from epoch ${epoch} on, and epoch ${expected} comes next`,
      );
    checkReconfiguration(this.#manifest, reconfiguration, this.suite);
    this.#chain = successorChain(this.#chain, reconfiguration.successor);
    this.#manifest = reconfiguration.successor;
  }
}

function refuse(detail: ReconfigurationError, message: string): never {
  throw new ConcordatError<ReconfigurationError>(detail, `succession refused: ${message}`);
}
