import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { fromHex } from '../../crypto/encoding/bytes.js';
import { reasonsOf } from '../../data/schema/schema.js';
import { sha256Hex } from './observations.js';
import {
  expectSigned,
  type JournalAction,
  type SignedStatementText,
  throwLedgerError,
} from './statements.js';

type Person = Extract<JournalAction, { type: 'policy' }>['people'][number];

/** A statement that a person signs about a break. */
export type PersonalAction = Exclude<JournalAction, { type: 'policy' }>;

/** The work that people have done on one break. */
export interface BreakWork {
  readonly owner?: string;
  /** The position in the journal of the entry that named the owner. */
  readonly assignedAt?: number;
  readonly comment?: string;
  readonly proposal?:
    | (Extract<JournalAction, { type: 'propose' }> & { digest: string; key: string; approver?: string })
    | undefined;
  readonly actions: readonly PersonalAction[];
}

/**
 * The hash chain of a bank's signed statements about breaks. Each entry is checked against the policy in
 * force at its time.
 */
export class LedgerJournal {
  people: readonly Person[] = [];
  /**
   * The digest of the last entry. A truncated journal can be detected only by comparing with a digest noted
   * earlier.
   */
  head: string | null = null;
  length = 0;
  readonly work = new Map<string, BreakWork>();
  #epoch = 0;

  constructor(
    private readonly bank: string,
    private readonly suite: Suite,
  ) {}

  /**
   * Verifies an entry and appends it.
   * @param persist writes the entry durably; called after verification and before the journal changes
   * @throws `LEDGER_REFUSED`, leaving the journal unchanged
   */
  add(manifest: Manifest, action: JournalAction, signed: SignedStatementText, persist = () => {}): void {
    if (action.bank !== this.bank) throwLedgerError('the statement is of another bank');
    if (action.previous !== this.head || action.epoch < this.#epoch) {
      throwLedgerError(
        'the statement does not follow the last one. Try again, or restore missing journal files',
      );
    }
    if (action.type === 'policy') {
      const identity = manifest.banks.find(({ id }) => id === action.bank)?.identity;
      expectSigned(this.suite, identity, signed, action.bank);
      for (const member of ['name', 'key'] as const) {
        if (new Set(action.people.map((each) => each[member])).size < action.people.length) {
          throwLedgerError(`two people have the same ${member}`);
        }
      }
      persist();
      this.people = action.people;
    } else {
      const person = this.authorOf(action.by, signed);
      const work = this.work.get(action.break) ?? { actions: [] };
      const change = this.#change(manifest, action, person, sha256Hex(signed.text));
      persist();
      this.work.set(action.break, {
        ...work,
        ...change,
        ...(action.comment && { comment: action.comment }),
        actions: [...work.actions, action],
      });
    }
    this.head = sha256Hex(signed.text);
    this.#epoch = action.epoch;
    this.length++;
  }

  /**
   * Returns the person with this name, who must have signed the statement.
   * @throws `LEDGER_REFUSED`
   */
  authorOf(name: string, signed: SignedStatementText): Person {
    const person =
      this.people.find((each) => each.name === name) ??
      throwLedgerError(`${name} is not in the bank’s policy`);
    expectSigned(this.suite, fromHex(person.key), signed, name);
    return person;
  }

  #change(
    manifest: Manifest,
    action: PersonalAction,
    { name, key, may }: Person,
    digest: string,
  ): Partial<BreakWork> {
    if (action.type === 'assign') {
      return this.people.some((each) => each.name === action.owner)
        ? { owner: action.owner, assignedAt: this.length }
        : throwLedgerError(`${action.owner} is not in the bank’s policy`);
    }
    if (action.type === 'comment') return {};
    const right = action.type === 'propose' ? 'propose' : 'approve';
    if (!may.includes(right)) throwLedgerError(`${name} may not ${action.type}`);
    if (action.type === 'propose') {
      if (!reasonsOf(manifest.schema).includes(action.reason)) {
        throwLedgerError(`the reason must be one of ${reasonsOf(manifest.schema).join(', ')}`);
      }
      return { proposal: { ...action, digest, key } };
    }
    if (action.type !== 'approve') return { proposal: undefined };
    const { proposal } = this.work.get(action.break) ?? {};
    if (proposal?.digest !== action.proposal || proposal.approver || proposal.facts !== action.facts) {
      throwLedgerError('no such proposal waits for approval');
    }
    if (proposal.by === name || proposal.key === key) {
      throwLedgerError('the proposer of a resolution cannot approve it');
    }
    if (!this.people.some((each) => each.key === proposal.key && each.may.includes('propose'))) {
      throwLedgerError(`${proposal.by} may not propose any more. Have somebody else propose the resolution`);
    }
    return { proposal: { ...proposal, approver: name } };
  }
}

/** Describes a signed action in one line. */
export function actionText(action: PersonalAction): string {
  const what =
    action.type === 'assign'
      ? ` to ${action.owner}`
      : action.type === 'propose'
        ? ` as ${action.reason}`
        : '';
  return `${action.at.slice(0, 10)}, after epoch ${action.epoch}, ${action.by}: ${action.type}${what}${action.comment && `, “${action.comment}”`}`;
}
