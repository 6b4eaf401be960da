import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Suite } from '../../consortium/signing/suite.js';
import type { ResultIndex } from '../../node/results/index.js';
import type { SealedOutput } from '../../protocol/effects/effects.js';

/**
 * A function that signs a message with Ed25519 (RFC 8032), and returns the 64-byte signature.
 *
 * @category Break ledger
 * @experimental
 */
export type SignFunction = (message: Uint8Array) => Uint8Array;

/**
 * The options of `openLedger`.
 * @category Break ledger
 * @experimental
 */
export interface LedgerOptions {
  /** The name of the bank in the manifest. */
  readonly bank: string;
  /** The results folder. It holds one folder for each epoch, named by six digits, such as `000000`. */
  readonly results: string;
  /** The folder for signed statements. */
  readonly ledger: string;
  /**
   * Whether a row leaves the exports only when it is deleted, so that a deletion clears its break. False by
   * default.
   */
  readonly masterTable?: boolean | undefined;
  /** The cryptographic suite that verifies signatures. */
  readonly suite: Suite;
  /** Returns the manifest in force in an epoch. */
  readonly manifestAt: (epoch: number) => Manifest;
  /**
   * Returns whether a recovery has skipped an epoch. By default none was skipped, so an epoch without a
   * folder is missing.
   */
  readonly isSkipped?: (epoch: number) => boolean;
  /** @internal The index of the node that writes the results. Without it, each refresh lists their folder. */
  readonly index?: ResultIndex | undefined;
}

/**
 * A person who may work on a bank's breaks.
 * @category Break ledger
 * @experimental
 */
export interface LedgerPerson {
  /** The person's name, of 1 to 64 characters. */
  readonly name: string;
  /** An Ed25519 public key, in lower-case hexadecimal. */
  readonly key: string;
  /** The person's permissions for resolutions. Everybody may assign and comment. */
  readonly may: readonly ('propose' | 'approve')[];
}

/**
 * An action of a person on a break.
 * @category Break ledger
 * @experimental
 */
export interface LedgerAction {
  /** The kind of action. A resolution is proposed by one person and approved by another. */
  readonly type: 'assign' | 'propose' | 'approve' | 'comment' | 'reopen';
  /** The name of the person who signs. */
  readonly by: string;
  /** The id of the break. */
  readonly break: string;
  /** The name of the assignee. Required for `assign`, and not allowed otherwise. */
  readonly owner?: string;
  /** One of the schema's reasons. Required for `propose`, and not allowed otherwise. */
  readonly reason?: string;
  /** A comment of up to 2,000 characters. */
  readonly comment?: string;
}

/**
 * A group of banks that hold the same value in a break.
 *
 * @category Break ledger
 * @experimental
 */
export interface LedgerSide {
  /** The names of the banks. */
  readonly banks: readonly string[];
  /** The kind of value that the banks hold: `agreed` if it is the one in the result. */
  readonly holds: string;
  /** The value, or null if there is none or this bank may not know it. */
  readonly value: string | null;
  /** True if this bank knows that those banks could not read their row. Otherwise it is omitted. */
  readonly isUnreadable?: true;
}

/**
 * A break, tracked across epochs, an epoch whose breaks this bank lacks, or scheduled days that no epoch
 * compared. Sensitive values are redacted.
 * @category Break ledger
 * @experimental
 */
export interface LedgerBreak {
  /** The id of the break. It is stable across epochs, but differs between ledgers. */
  readonly id: string;
  /**
   * The status. A break is `resolved` by two people, and `cleared` when the datasets agree again, when a row
   * that was only deleted late is gone, or under `masterTable` when its row is deleted. It has `lapsed` if it
   * left the comparison otherwise. It is `superseded` while the same difference is listed in another form,
   * such as under its field instead of `(record)`.
   */
  readonly status: 'open' | 'lapsed' | 'proposed' | 'resolved' | 'cleared' | 'superseded';
  /**
   * Whether the break is on the bank's working list: it persists, or it has lapsed and awaits a resolution
   * here. That is so if this bank differed, or has given it an owner or a proposal. Only one form of a
   * difference is on the list.
   */
  readonly isCurrent: boolean;
  /** The record's key as text, or missed epochs or days, such as `epochs 7 to 9` or `day 2030-01-02`. */
  readonly key: string;
  /**
   * The name of the field, or `(record)` or `(existence)` if the break concerns the whole record. A missed
   * epoch has `(left out)` if this bank's records were not compared, and `(no result)` if this bank lacks the
   * result. Consecutive epochs share an entry, which has `(no result)` if any of them does. A scheduled day that no epoch compared has `(not run)`.
   */
  readonly field: string;
  /**
   * For a missed epoch or day, the sentences that say what to check, and otherwise null. Such an entry has
   * lapsed from the start. Under `masterTable`, the next epoch that compares this bank's records clears it.
   */
  readonly advice: string | null;
  /** The class of the break when it was last observed. A missed epoch or day is `unresolved`. */
  readonly class: 'unresolved' | 'unvouched' | 'divergent';
  /** The member that owns the row, if it has decided a `divergent` break. Otherwise it is omitted. */
  readonly decidedBy?: string;
  /** The values that the banks held when it was last observed. */
  readonly sides: readonly LedgerSide[];
  /** The first epoch in which the break was observed. */
  readonly first: number;
  /** The last epoch in which the break was observed. */
  readonly last: number;
  /**
   * The epochs from the first observation until the break was cleared, or until now, without those that a
   * recovery skipped.
   */
  readonly age: number;
  /** The person to whom the break is assigned. */
  readonly owner: string | null;
  /** The reason of the proposed or approved resolution. */
  readonly reason: string | null;
  /** The latest comment. */
  readonly comment: string | null;
  /** The person who proposed the resolution. */
  readonly proposer: string | null;
  /** The person who approved the resolution. */
  readonly approver: string | null;
}

/**
 * The result of verifying a ledger.
 * @category Break ledger
 * @experimental
 */
export interface LedgerAudit {
  /**
   * Whether the consortium is a dry run. One process then made all keys, so the ledger proves nothing to
   * others.
   */
  readonly dryRun: boolean;
  /** The number of verified seals. */
  readonly seals: number;
  /** The number of earlier epochs that have no folder. */
  readonly missing: number;
  /** The number of epochs whose breaks this bank lacks, with or without a folder. `breaks()` lists them. */
  readonly missed: number;
  /** The number of entries in the journal. */
  readonly statements: number;
  /**
   * The SHA-256 digest of the last entry. A truncated journal can be detected only by comparing with a digest
   * noted earlier.
   */
  readonly head: string | null;
}

/**
 * One bank's breaks across epochs, with the signed statements about them. If two programs append at once, one
 * fails.
 * @category Break ledger
 * @experimental
 */
export interface BreakLedger {
  /** The last epoch that was read, or −1 before the first. */
  readonly epoch: number;
  /**
   * Returns the files of a sealed epoch, by name. A host of the bare core must write them to the
   * epoch's folder and `refresh` before the next epoch. They are as confidential as the records.
   *
   * Unlike a node, this method lacks the previous rows. The break of a row that was merely deleted late
   * therefore lapses, unless `masterTable` is set.
   */
  filesOf(sealed: SealedOutput): Map<string, string>;
  /**
   * Reads new epochs and statements.
   * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
   */
  refresh(): Promise<void>;
  /**
   * Returns all breaks. Those that need attention come first, and among them the oldest. A superseded form is
   * left out, unless somebody has signed an action on it.
   */
  breaks(): LedgerBreak[];
  /**
   * Replaces the list of people who may work on breaks. The policy is signed with the bank's identity key,
   * and requires a sealed epoch.
   * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
   */
  setPolicy(people: readonly LedgerPerson[], sign: SignFunction): void;
  /**
   * Appends an action, signed with the person's key, if the policy allows it.
   * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
   */
  act(action: LedgerAction, sign: SignFunction): void;
  /**
   * Verifies all seals and the links between them. The list of breaks is not verified:
   * it comes from the host.
   * @throws `SEAL_…`, `LEDGER_REFUSED`
   */
  verify(): LedgerAudit;
}
