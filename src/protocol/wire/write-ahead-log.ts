import { equalBytes } from '../../crypto/encoding/bytes.js';
import {
  type Codec,
  type Decoded,
  encode,
  fixed,
  list,
  struct,
  u16,
  u53,
  union,
} from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { KEY_ID_LENGTH } from '../../data/conflict/conflict.js';
import {
  certificateCodec,
  type QuorumCertificate,
  type TimeoutCertificate,
  timeoutCertificateCodec,
} from '../consensus/certificate.js';
import {
  type AvidFragment,
  avidFragmentCodec,
  type SlicesHeaderPart,
  slicesHeaderPartCodec,
} from '../dispersal/slice-header.js';
import { type Evidence, evidenceCodec } from '../evidence/evidence.js';
import { contentsCodec, type ProposalContents } from '../proposal/draft.js';
import { REPEATABLE, type Statement, statementCodec, statementDigest } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import type { Outbox } from './outbox.js';
import { MAX_FETCH } from './requests.js';

/** Why a signature was not made. */
export type WriteAheadLogError =
  | { readonly code: 'WAL_CONFLICT'; readonly type: string; readonly epoch: number }
  /** A succession for an epoch after `latest`: what is promised for so long may be lost with the log. */
  | { readonly code: 'WAL_TOO_FAR_AHEAD'; readonly epoch: number; readonly latest: number };

/**
 * How many epochs after the first that is not known to be sealed a succession may be signed for. Statements of other types
 * are of that epoch. Whoever lost its log abstains for as many epochs more: see `Bank`.
 */
export const MAX_RECONFIGURATION_LEAD = 1;

/** One durable entry of a bank's log. */
export type LogEntry = Decoded<ReturnType<typeof logEntryCodec>>;

/** One dealer's slices as they stand in the log. */
export interface StoredFragment {
  readonly dealer: number;
  readonly part: SlicesHeaderPart;
  readonly fragment: AvidFragment;
}

const storedFragmentCodec: Codec<StoredFragment> = struct<StoredFragment>({
  dealer: u16,
  part: slicesHeaderPartCodec,
  fragment: avidFragmentCodec,
});

/** Encoding of log entries in a consortium of `banks` banks. */
export function logEntryCodec(banks: number) {
  return union<{
    /** A statement was about to be signed. */
    signed: { readonly statement: Statement };
    /** The bank's lock moved to this prepare certificate. */
    locked: { readonly certificate: QuorumCertificate };
    /** This bank voted for a value: it keeps what stands behind it until the seal. */
    'draft-stored': { readonly contents: ProposalContents };
    /** This bank attested that it holds these slices under a draft: it gives them back when that draft is agreed. */
    'slices-stored': {
      readonly epoch: number;
      readonly draft: Uint8Array;
      readonly slices: readonly StoredFragment[];
    };
    /** The epoch's inputs were agreed. */
    committed: { readonly certificate: QuorumCertificate };
    /** The epoch is sealed: nothing of the epochs before it is signed any more. */
    sealed: { readonly epoch: number };
    /** Raw records with some of these key ids are about to go to a bank that signed this request for them. */
    disclosed: {
      readonly to: number;
      readonly epoch: number;
      readonly value: Uint8Array;
      readonly ids: readonly Uint8Array[];
      readonly signature: Uint8Array;
    };
    /** Raw records with these key ids are about to go, unasked, to an input that the table of this decided value lists without them. */
    pushed: {
      readonly to: number;
      readonly epoch: number;
      readonly value: Uint8Array;
      readonly ids: readonly Uint8Array[];
    };
    /** A bank was proven faulty. */
    proven: { readonly evidence: Evidence };
    /** What an earlier log said is lost: nothing is signed before other banks were asked. */
    amnesia: object;
    /** They were: a statement of this epoch or an earlier one may have been signed, so none is. */
    abstained: { readonly through: number };
    /** What let this bank into a view above 0: after a restart it still takes those there who are behind. */
    entered: { readonly proof: TimeoutCertificate };
    /** A seal of the chain has a proof against this bank: later ones need none. */
    published: { readonly accused: number };
  }>({
    signed: struct({ statement: statementCodec }),
    locked: struct({ certificate: certificateCodec(banks) }),
    'draft-stored': struct({ contents: contentsCodec(banks) }),
    'slices-stored': struct({
      epoch: u53,
      draft: fixed(32, 'draft'),
      slices: list(storedFragmentCodec, banks, 'slices') as Codec<readonly StoredFragment[]>,
    }),
    committed: struct({ certificate: certificateCodec(banks) }),
    sealed: struct({ epoch: u53 }),
    disclosed: struct({
      to: u16,
      epoch: u53,
      value: fixed(32, 'value'),
      ids: list(fixed(KEY_ID_LENGTH, 'key id'), MAX_FETCH, 'ids') as Codec<readonly Uint8Array[]>,
      signature: fixed(64, 'signature'),
    }),
    proven: struct({ evidence: evidenceCodec }),
    amnesia: struct({}),
    abstained: struct({ through: u53 }),
    entered: struct({ proof: timeoutCertificateCodec(banks) }),
    published: struct({ accused: u16 }),
    pushed: struct({
      to: u16,
      epoch: u53,
      value: fixed(32, 'value'),
      ids: list(fixed(KEY_ID_LENGTH, 'key id'), MAX_FETCH, 'ids') as Codec<readonly Uint8Array[]>,
    }),
  });
}

/**
 * The log of a bank that may have signed what its log does not have, because its disk was lost: with this entry at the
 * end, nothing is signed until other banks have been heard. A host puts it into the new log in the step that makes it.
 */
export function recoveryLog(banks: number): Uint8Array[] {
  return [encode(logEntryCodec(banks), { type: 'amnesia' })];
}

/** Whether an entry still counts when a later epoch has begun: of the others nothing is signed or asked for any more. */
export function outlivesItsEpoch(entry: LogEntry): boolean {
  if (entry.type === 'signed') return entry.statement.type === 'succession';
  return ['proven', 'published', 'amnesia', 'abstained'].includes(entry.type);
}

/**
 * The only way to a signature. Every statement goes into the log of the same step before it is signed, and of the
 * statements that must be unique a second, different one for the same type, epoch and slot is never signed: not after
 * a restart either, since {@link WriteAheadLog.restore} replays the log.
 */
export class WriteAheadLog {
  readonly #signed = new Map<string, Uint8Array>();
  /** What was signed in epochs before this one is forgotten, so nothing of them may be signed again. */
  #floor = 0;
  /** What an earlier log said is lost, and other banks have not been heard yet. */
  #hasAmnesia = false;
  /** The last epoch that is known to be sealed. */
  #lastSealed = -1;
  /** The first epoch of the manifest's successor that was signed: of it and later ones nothing is signed any more. */
  #reconfigurationEpoch: number | null = null;
  /** In epochs up to this one an earlier log, now lost, may have had anything. */
  #abstainsThrough = -1;
  readonly #codec: Codec<LogEntry>;

  constructor(
    private readonly options: {
      readonly banks: number;
      readonly consortiumId: Uint8Array;
      readonly secrets: BankSecrets;
      readonly suite: Suite;
      readonly outbox: Outbox;
    },
  ) {
    this.#codec = logEntryCodec(options.banks) as Codec<LogEntry>;
  }

  /** Whether this statement could be signed: nothing different was signed in its place, as far back as is remembered. */
  permits(statement: Statement): boolean {
    if (REPEATABLE.has(statement.type)) return true;
    const earlier = this.#signed.get(statementKey(statement));
    if (statement.epoch < this.#floor) return false;
    if (earlier !== undefined) return equalBytes(earlier, statement.body);
    if (this.isMuted(statement.epoch)) return false;
    return statement.type !== 'succession' || this.#mayReconfigureAt(statement.epoch);
  }

  /**
   * Whether nothing but requests is signed in an epoch: because a successor of the manifest was signed that is in force by
   * then, or this bank {@link abstains}.
   */
  isMuted(epoch: number): boolean {
    return (
      this.abstains(epoch) || (this.#reconfigurationEpoch !== null && epoch >= this.#reconfigurationEpoch)
    );
  }

  /** Whether an epoch is not sealed, nothing was signed in it or later, and no successor: then a succession may be. */
  #mayReconfigureAt(epoch: number): boolean {
    if (
      this.#reconfigurationEpoch !== null ||
      epoch <= this.#lastSealed ||
      this.#lastSealed < this.#abstainsThrough
    )
      return false;
    for (const key of this.#signed.keys()) if (Number(key.split('/')[0]) >= epoch) return false;
    return true;
  }

  /** Whether what an earlier log said is lost, and other banks have not been heard yet. */
  get hasAmnesia(): boolean {
    return this.#hasAmnesia;
  }

  /** Whether nothing but requests is signed in an epoch, because what was signed in it is lost. */
  abstains(epoch: number): boolean {
    return this.#hasAmnesia || epoch <= this.#abstainsThrough;
  }

  /** Whether this could be a statement of this bank's own that its log does not know of. */
  isForeign(statement: Statement): boolean {
    if (REPEATABLE.has(statement.type)) return false;
    if (statement.epoch < this.#floor || this.abstains(statement.epoch)) return false;
    const known = this.#signed.get(statementKey(statement));
    return known === undefined || !equalBytes(known, statement.body);
  }

  /** Whether nothing was signed in an epoch, as far as this log goes: of one that it no longer remembers that is not said. */
  isUnsigned(epoch: number): boolean {
    if (epoch < this.#floor || this.abstains(epoch)) return false;
    for (const key of this.#signed.keys()) if (key.startsWith(`${epoch}/`)) return false;
    return true;
  }

  /**
   * A BLS signature (96 bytes) over the statement.
   * @throws {@link WriteAheadLogError} when a different statement was signed in its place.
   */
  signVote(statement: Statement): Uint8Array {
    const { suite, secrets } = this.options;
    const digest = this.#record(statement);
    return secrets.use('bls', (key) => suite.bls.sign(key, digest));
  }

  /**
   * An Ed25519 signature (64 bytes) over the statement.
   * @throws {@link WriteAheadLogError} when a different statement was signed in its place.
   */
  sign(statement: Statement): Uint8Array {
    const { suite, secrets } = this.options;
    const digest = this.#record(statement);
    return secrets.use('identity', (key) => suite.identity.sign(key, digest));
  }

  /** Puts an entry that is not a signature into the log. */
  write(entry: LogEntry): void {
    this.options.outbox.persist(encode(this.#codec, entry));
    this.#apply(entry);
  }

  /** Takes over one entry of an earlier run's log. */
  restore(entry: LogEntry): void {
    if (entry.type === 'signed') this.#remember(entry.statement);
    this.#apply(entry);
  }

  #apply(entry: LogEntry): void {
    if (entry.type === 'sealed') this.#onSealed(entry.epoch);
    if (entry.type === 'amnesia') this.#hasAmnesia = true;
    if (entry.type === 'abstained') {
      this.#hasAmnesia = false;
      this.#abstainsThrough = Math.max(this.#abstainsThrough, entry.through);
    }
  }

  /** The bank goes on at this epoch: a log may have dropped what was signed in earlier ones, so nothing of them is. */
  beginAt(epoch: number): void {
    this.#floor = Math.max(this.#floor, epoch);
    this.#lastSealed = Math.max(this.#lastSealed, epoch - 1);
  }

  /** What was signed in this place, if anything. */
  signed(statement: Omit<Statement, 'body'>): Uint8Array | undefined {
    return this.#signed.get(statementKey(statement));
  }

  #record(statement: Statement): Uint8Array {
    const latest = this.#lastSealed + 1 + MAX_RECONFIGURATION_LEAD;
    if (statement.type === 'succession' && statement.epoch > latest)
      throw new ConcordatError<WriteAheadLogError>(
        { code: 'WAL_TOO_FAR_AHEAD', epoch: statement.epoch, latest },
        `a succession is signed for epoch ${latest} at the latest; ask again when epoch ${statement.epoch - 1 - MAX_RECONFIGURATION_LEAD} is sealed`,
      );
    if (!this.permits(statement))
      throw new ConcordatError<WriteAheadLogError>(
        { code: 'WAL_CONFLICT', type: statement.type, epoch: statement.epoch },
        `a different ${statement.type} statement of epoch ${statement.epoch} was signed in this slot, or may have been` +
          (statement.type === 'commitment' ? '; begin the epoch with the records of before the restart' : ''),
      );
    if (!REPEATABLE.has(statement.type) && !this.#signed.has(statementKey(statement))) {
      this.options.outbox.persist(encode(this.#codec, { type: 'signed', statement }));
      this.#remember(statement);
    }
    return statementDigest(this.options.consortiumId, statement);
  }

  #remember(statement: Statement): void {
    this.#signed.set(statementKey(statement), statement.body);
    if (statement.type === 'succession' && statement.epoch > this.#lastSealed)
      this.#reconfigurationEpoch = statement.epoch;
  }

  #onSealed(epoch: number): void {
    // Sealed under the old manifest all the same: no quorum signed that succession, or one honest bank had done both.
    this.#lastSealed = Math.max(this.#lastSealed, epoch);
    if (this.#reconfigurationEpoch !== null && this.#lastSealed >= this.#reconfigurationEpoch)
      this.#reconfigurationEpoch = null;
    this.#floor = Math.max(this.#floor, epoch);
    for (const key of this.#signed.keys()) if (Number(key.split('/')[0]) < epoch) this.#signed.delete(key);
  }
}

/** Names where a statement stands: a bank signs one in each place. */
export function statementKey(statement: Omit<Statement, 'body'>): string {
  const slot = statement.slot === null ? '' : `${statement.slot.view}.${statement.slot.index}`;
  return `${statement.epoch}/${statement.type}/${slot}`;
}
