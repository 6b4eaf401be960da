import { fromHex } from '../../crypto/encoding/bytes.js';
import { reasonsOf } from '../../data/schema/schema.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { digestOf } from './sightings.js';
import { type Act, expectSigned, refused, type SignedText } from './statements.js';

type Person = Extract<Act, { type: 'policy' }>['people'][number];

/** What people have done about one break. */
export interface Work {
  readonly owner?: string;
  readonly comment?: string;
  readonly proposal?:
    | (Extract<Act, { type: 'propose' }> & { digest: string; key: string; approver?: string })
    | undefined;
  readonly acts: readonly Exclude<Act, { type: 'policy' }>[];
}

/** A bank's statements, each linked to the one before and held against the policy of its time. */
export class WorkJournal {
  people: readonly Person[] = [];
  /** Digest of the last entry. Entries cut off the end are missed only by who has noted it. */
  head: string | null = null;
  length = 0;
  readonly work = new Map<string, Work>();
  #epoch = 0;

  constructor(
    private readonly bank: string,
    private readonly suite: Suite,
  ) {}

  /**
   * @param keep makes it durable, once it is known to hold
   * @throws `LEDGER_REFUSED`, and is as before
   */
  add(manifest: Manifest, act: Act, signed: SignedText, keep = () => {}): void {
    if (act.bank !== this.bank) refused('the statement is of another bank');
    if (act.previous !== this.head || act.epoch < this.#epoch)
      refused('the statement does not follow the last one in the journal');
    if (act.type === 'policy') {
      expectSigned(this.suite, manifest.banks[manifest.indexOf(act.bank)]?.identity, signed, act.bank);
      for (const member of ['name', 'key'] as const)
        if (new Set(act.people.map((each) => each[member])).size < act.people.length)
          refused(`two people have one ${member}`);
      keep();
      this.people = act.people;
    } else {
      const person =
        this.people.find(({ name }) => name === act.by) ?? refused(`${act.by} is not in the bank’s policy`);
      expectSigned(this.suite, fromHex(person.key), signed, act.by);
      const work = this.work.get(act.break) ?? { acts: [] };
      const change = this.#change(manifest, act, person, digestOf(signed.text));
      keep();
      this.work.set(act.break, {
        ...work,
        ...change,
        ...(act.comment && { comment: act.comment }),
        acts: [...work.acts, act],
      });
    }
    [this.head, this.#epoch] = [digestOf(signed.text), act.epoch];
    this.length++;
  }

  #change(
    { schema }: Manifest,
    act: Work['acts'][number],
    { name, key, may }: Person,
    digest: string,
  ): Partial<Work> {
    if (act.type === 'assign')
      return this.people.some((each) => each.name === act.owner)
        ? { owner: act.owner }
        : refused(`${act.owner} is not in the bank’s policy`);
    if (act.type === 'comment') return {};
    const right = act.type === 'propose' ? 'propose' : 'approve';
    if (!may.includes(right)) refused(`${name} may not ${act.type}`);
    if (act.type === 'propose') {
      if (!reasonsOf(schema).includes(act.reason))
        refused(`the reason is none of ${reasonsOf(schema).join(', ')}`);
      return { proposal: { ...act, digest, key } };
    }
    if (act.type !== 'approve') return { proposal: undefined };
    const { proposal } = this.work.get(act.break) ?? {};
    if (proposal?.digest !== act.proposal || proposal.approver || proposal.facts !== act.facts)
      refused('no such proposal waits for approval');
    if (proposal.by === name || proposal.key === key) refused('who proposed a resolution cannot approve it');
    if (!this.people.some((each) => each.key === proposal.key && each.may.includes('propose')))
      refused(`${proposal.by} may not propose any more`);
    return { proposal: { ...proposal, approver: name } };
  }
}

/** What a person signed, in a line. */
export function actText(act: Work['acts'][number]): string {
  const what = act.type === 'assign' ? ` to ${act.owner}` : act.type === 'propose' ? ` as ${act.reason}` : '';
  return `${act.at.slice(0, 10)}, after epoch ${act.epoch}, ${act.by}: ${act.type}${what}${act.comment && `, “${act.comment}”`}`;
}
