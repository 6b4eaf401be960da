import { fromHex } from '../../crypto/encoding/bytes.js';
import { reasonsOf } from '../../data/schema/schema.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { sha256Hex } from './observations.js';
import { expectSigned, type JournalAction, ledgerError, type SignedStatementText } from './statements.js';

type Person = Extract<JournalAction, { type: 'policy' }>['people'][number];

/** What people have done about one break. */
export interface BreakWork {
  readonly owner?: string;
  readonly comment?: string;
  readonly proposal?:
    | (Extract<JournalAction, { type: 'propose' }> & { digest: string; key: string; approver?: string })
    | undefined;
  readonly actions: readonly Exclude<JournalAction, { type: 'policy' }>[];
}

/** A bank's statements, each linked to the one before and held against the policy of its time. */
export class LedgerJournal {
  people: readonly Person[] = [];
  /** Digest of the last entry. Entries cut off the end are missed only by who has noted it. */
  head: string | null = null;
  length = 0;
  readonly work = new Map<string, BreakWork>();
  #epoch = 0;

  constructor(
    private readonly bank: string,
    private readonly suite: Suite,
  ) {}

  /**
   * @param keep makes it durable, once it is known to hold
   * @throws `LEDGER_REFUSED`, and is as before
   */
  add(manifest: Manifest, act: JournalAction, signed: SignedStatementText, keep = () => {}): void {
    if (act.bank !== this.bank) ledgerError('the statement is of another bank');
    if (act.previous !== this.head || act.epoch < this.#epoch)
      ledgerError('the statement does not follow the last one in the journal');
    if (act.type === 'policy') {
      expectSigned(this.suite, manifest.banks[manifest.indexOf(act.bank)]?.identity, signed, act.bank);
      for (const member of ['name', 'key'] as const)
        if (new Set(act.people.map((each) => each[member])).size < act.people.length)
          ledgerError(`two people have one ${member}`);
      keep();
      this.people = act.people;
    } else {
      const person =
        this.people.find(({ name }) => name === act.by) ??
        ledgerError(`${act.by} is not in the bank’s policy`);
      expectSigned(this.suite, fromHex(person.key), signed, act.by);
      const work = this.work.get(act.break) ?? { actions: [] };
      const change = this.#change(manifest, act, person, sha256Hex(signed.text));
      keep();
      this.work.set(act.break, {
        ...work,
        ...change,
        ...(act.comment && { comment: act.comment }),
        actions: [...work.actions, act],
      });
    }
    [this.head, this.#epoch] = [sha256Hex(signed.text), act.epoch];
    this.length++;
  }

  #change(
    { schema }: Manifest,
    act: BreakWork['actions'][number],
    { name, key, may }: Person,
    digest: string,
  ): Partial<BreakWork> {
    if (act.type === 'assign')
      return this.people.some((each) => each.name === act.owner)
        ? { owner: act.owner }
        : ledgerError(`${act.owner} is not in the bank’s policy`);
    if (act.type === 'comment') return {};
    const right = act.type === 'propose' ? 'propose' : 'approve';
    if (!may.includes(right)) ledgerError(`${name} may not ${act.type}`);
    if (act.type === 'propose') {
      if (!reasonsOf(schema).includes(act.reason))
        ledgerError(`the reason is none of ${reasonsOf(schema).join(', ')}`);
      return { proposal: { ...act, digest, key } };
    }
    if (act.type !== 'approve') return { proposal: undefined };
    const { proposal } = this.work.get(act.break) ?? {};
    if (proposal?.digest !== act.proposal || proposal.approver || proposal.facts !== act.facts)
      ledgerError('no such proposal waits for approval');
    if (proposal.by === name || proposal.key === key)
      ledgerError('who proposed a resolution cannot approve it');
    if (!this.people.some((each) => each.key === proposal.key && each.may.includes('propose')))
      ledgerError(`${proposal.by} may not propose any more`);
    return { proposal: { ...proposal, approver: name } };
  }
}

/** What a person signed, in a line. */
export function actionText(act: BreakWork['actions'][number]): string {
  const what = act.type === 'assign' ? ` to ${act.owner}` : act.type === 'propose' ? ` as ${act.reason}` : '';
  return `${act.at.slice(0, 10)}, after epoch ${act.epoch}, ${act.by}: ${act.type}${what}${act.comment && `, “${act.comment}”`}`;
}
