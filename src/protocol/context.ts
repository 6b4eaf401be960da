import type { BankSecrets } from '../crypto/keys/keys.js';
import type { ConflictTable } from '../data/conflict/conflict.js';
import type { ChainState } from './config/chain.js';
import type { Manifest } from './config/manifest.js';
import type { QuorumCertificate } from './consensus/certificate.js';
import type { OwnData } from './dispersal/own-data.js';
import type { Evidence } from './evidence/evidence.js';
import type { DraftProposal } from './proposal/draft.js';
import type { OverrideOffer } from './proposal/overrides.js';
import type { Statement } from './signing/statement.js';
import { statementDigest } from './signing/statement.js';
import type { Suite } from './signing/suite.js';
import type { MessageSender } from './wire/courier.js';
import type { Outbox } from './wire/outbox.js';
import type { ResponseRateLimiter } from './wire/response-rate-limiter.js';
import type { WriteAheadLog } from './wire/write-ahead-log.js';

/** What every part of one bank works with. */
export interface BankContext {
  readonly manifest: Manifest;
  readonly suite: Suite;
  /** This bank's index. */
  readonly self: number;
  readonly sender: MessageSender;
  readonly outbox: Outbox;
  readonly wal: WriteAheadLog;
  /** What each bank was given on request. */
  readonly rateLimiter: ResponseRateLimiter;
}

/** What every part of one epoch works with. */
export interface EpochContext extends BankContext {
  readonly chain: ChainState;
  readonly secrets: BankSecrets;
  readonly own: OwnData;
  /** Symbols that this bank sends or requests first when it has no estimate of the difference. No other bank depends on it. */
  readonly initialSymbols: number;
  /** The overrides that this bank brings. */
  readonly overrideOffer?: OverrideOffer;
  /** What was agreed in the epoch before; not known after a restart or an absence. */
  readonly lastAgreed?:
    | {
        readonly draft: DraftProposal;
        readonly table: ConflictTable;
      }
    | undefined;
  /**
   * Notes what a bank signed, so that a second, different statement in the same place becomes evidence.
   * @param verified whether the signature was checked already
   */
  readonly observe: (bank: number, statement: Statement, signature: Uint8Array, verified: boolean) => void;
  /** Notes a verified certificate, so that another vote of one of its signers in the same place becomes evidence. */
  readonly observeCertificate: (certificate: QuorumCertificate) => void;
  /** How many bytes more may be kept of what a bank sent before it can be checked. */
  readonly bufferSpaceFor: (bank: number) => number;
  /** Takes a proof of fault that this bank found, and tells everybody, unless every bank finds it by itself. */
  readonly accuse: (evidence: Evidence) => void;
  /** Whether a bank was proven faulty. */
  readonly isProvenFaulty: (bank: number) => boolean;
  /** Shows a bank the proof against another, once. */
  readonly sendEvidence: (accused: number, to: number) => void;
}

/** Whether `bank` signed the statement with its identity key; what it signed is then remembered. */
export function verifyAndObserve(
  context: Pick<EpochContext, 'manifest' | 'suite' | 'observe'>,
  bank: number,
  statement: Statement,
  signature: Uint8Array,
): boolean {
  const { manifest, suite } = context;
  const digest = statementDigest(manifest.consortiumId, statement);
  if (!suite.identity.verify(manifest.banks[bank]!.identity, digest, signature)) return false;
  context.observe(bank, statement, signature, true);
  return true;
}
