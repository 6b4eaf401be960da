import type { Manifest } from '../../protocol/config/manifest.js';
import type { OverrideSet } from '../../protocol/config/register.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { SealedOutput } from '../storage/store.js';

/** Signs a message by Ed25519 (RFC 8032) with somebody's key, and gives 64 bytes. */
export type SignFunction = (message: Uint8Array) => Uint8Array;

/** Whose ledger it is, and where. */
export interface LedgerOptions {
  /** Its name in the manifest. */
  readonly bank: string;
  /** The folder that has one for each epoch, named by six digits: `000000`. */
  readonly results: string;
  /** The folder of statements, promises and overrides. */
  readonly ledger: string;
  /** What verifies signatures. */
  readonly suite: Suite;
  /** The manifest in force in an epoch. */
  readonly manifestAt: (epoch: number) => Manifest;
}

/** Somebody who works at a bank. */
export interface LedgerPerson {
  /** 1 to 64 characters. */
  readonly name: string;
  /** An Ed25519 public key, in lower-case hexadecimal. */
  readonly key: string;
  /** What they may do about resolutions. Everybody may assign and comment. */
  readonly may: readonly ('propose' | 'approve')[];
}

/** What a person does about a break. */
export interface LedgerAction {
  /** A resolution is proposed by one person and approved by another. */
  readonly type: 'assign' | 'propose' | 'approve' | 'comment' | 'reopen';
  /** The name of who signs. */
  readonly by: string;
  /** The id of the break. */
  readonly break: string;
  /** With `assign` only, and needed there: the name of a person. */
  readonly owner?: string;
  /** With `propose` only, and needed there: one of the schema's reasons. */
  readonly reason?: string;
  /** Up to 2,000 characters. */
  readonly comment?: string;
}

/** A bank's promise to mend a record, and what the seals say of it. */
export interface LedgerPromise {
  /** Who promised. */
  readonly bank: string;
  /** The last sealed epoch at that time. */
  readonly made: number;
  /** The epoch by which it is to be mended. */
  readonly due: number;
  /** `unproven`: it is due, and the seals that are here show neither. */
  readonly verdict: 'pending' | 'kept' | 'broken' | 'unproven';
  /** The ground of the verdict, for people. */
  readonly why: string;
}

/** Banks that hold the same in a break. */
export interface LedgerSide {
  /** Their names. */
  readonly banks: readonly string[];
  /** `agreed` for those that hold what the result has. */
  readonly holds: string;
  /** Null where there is none, or this bank may not know it. */
  readonly value: string | null;
}

/** A break over epochs. Sensitive values are masked. */
export interface LedgerBreak {
  /** The same in every epoch, in this ledger alone. */
  readonly id: string;
  /** `resolved` by two people; `cleared` when the books agree again. */
  readonly status: 'open' | 'proposed' | 'overridden' | 'resolved' | 'cleared';
  /** The record's key, as text. */
  readonly key: string;
  /** The field, or `(record)` or `(existence)`. */
  readonly field: string;
  /** Its state when it was last observation. */
  readonly class: 'unresolved' | 'unvouched' | 'divergent';
  /** Who held what then. */
  readonly sides: readonly LedgerSide[];
  /** The number of the override that decided it. */
  readonly override: number | null;
  /** The first epoch that had it. */
  readonly first: number;
  /** The last epoch that had it. */
  readonly last: number;
  /** Epochs from the first until it was cleared, or until now. */
  readonly age: number;
  /** To whom it is assigned. */
  readonly owner: string | null;
  /** Of the resolution that is proposed or approved. */
  readonly reason: string | null;
  /** The latest comment. */
  readonly comment: string | null;
  /** Who proposed the resolution. */
  readonly proposer: string | null;
  /** Who approved it. */
  readonly approver: string | null;
  /** About its key, by any bank. */
  readonly promises: readonly LedgerPromise[];
}

/** A change of the overrides that the seals show. */
export interface OverrideEvent {
  /** Whose seal shows it. */
  readonly epoch: number;
  /** What changed, for people. */
  readonly text: string;
  /** Whether overrides of the epoch before were left out without being reversed. */
  readonly isLapse: boolean;
}

/** What was verified of a ledger. */
export interface LedgerAudit {
  /** Whether one process made all keys, so that it proves nothing to others. */
  readonly dryRun: boolean;
  /** How many seals hold. */
  readonly seals: number;
  /** How many earlier epochs have no folder. */
  readonly missing: number;
  /** Epochs whose overrides are not here to be checked. */
  readonly withoutOverrideSet: readonly number[];
  /** Entries of the journal. */
  readonly statements: number;
  /** SHA-256 of the last. Entries cut off the end are missed only by who has noted it. */
  readonly head: string | null;
  /** A broken one verifies too. */
  readonly promises: readonly LedgerPromise[];
  /** In the order of epochs. */
  readonly overrides: readonly OverrideEvent[];
}

/** One bank's breaks over epochs, with what was signed about them. Of two programs that append at once, one fails. */
export interface BreakLedger {
  /** The last epoch that was read; −1 before the first. */
  readonly epoch: number;
  /** Texts by file name that a host of one's own puts into the epoch's folder before the next `refresh`. As confidential as the records. */
  filesOf(sealed: SealedOutput): Map<string, string>;
  /**
   * Reads the epochs and statements that are new.
   * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
   */
  refresh(): Promise<void>;
  /** All breaks: what needs a person first, and of that the oldest. */
  breaks(): LedgerBreak[];
  /**
   * Says who works here from now on, signed with the bank's identity key. Needs a sealed epoch.
   * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
   */
  setPolicy(people: readonly LedgerPerson[], sign: SignFunction): void;
  /**
   * Appends a statement, signed with the person's key, if the policy allows it.
   * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
   */
  act(act: LedgerAction, sign: SignFunction): void;
  /**
   * Signs with the bank's identity key that its record in this break is mended by epoch `due`.
   * @returns the path of the file, for the other banks
   * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
   */
  promise(id: string, due: number, sign: SignFunction): string;
  /**
   * Verifies and keeps the promise of any bank, given as the text of its file.
   * @returns the path of the copy
   * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
   */
  adopt(text: string): string;
  /** All promises, by the epoch in which they are due. */
  promises(): LedgerPromise[];
  /**
   * The overrideSet of overrides that was sealed last; null before the first.
   * @throws `INPUT_UNREADABLE`, also where this bank lacks it
   */
  lastOverrideSet(): OverrideSet | null;
  /**
   * Keeps a overrideSet for the next epochs; false, and keeps nothing, if too few banks have signed it.
   * @throws `OUTPUT_FAILED`
   */
  offer(overrideSet: OverrideSet): boolean;
  /** The registers to start an epoch with. A file that cannot be read is told of, and left out. */
  offered(onFault: (error: unknown) => void): OverrideSet[];
  /**
   * Checks all seals, their links and their registers. The list of breaks is the host's own word.
   * @throws `SEAL_…`, `LEDGER_REFUSED`
   */
  verify(): LedgerAudit;
}
