import { toHex } from '../../crypto/encoding/bytes.js';
import type { ReconcileRequest } from '../../data/outcome/request.js';
import type { Slot } from '../../protocol/signing/slot.js';
import type { Message } from '../../protocol/wire/messages.js';
import { type Alarm, type CheckerFacts, nameKey } from './facts.js';
import { type GroundTruth, isOpenable } from './keys.js';

/**
 * Whose data must be an input, whoever leads, as long as Δ holds: all honest banks', or that of q + f banks, which are more
 * than 2f + 1; so that liars are fewer than half of the other inputs.
 *
 * @param outliers honest banks that differ too much to be inputs
 */
export function checkInputs(
  facts: CheckerFacts,
  inputs: readonly number[],
  outliers: ReadonlySet<number>,
  alarm: Alarm,
): void {
  const { honest, faults, ids } = facts;
  const quorum = Math.ceil((ids.length + faults + 1) / 2);
  const left = honest.filter((bank) => !inputs.includes(bank) && !outliers.has(bank));
  if (left.length > 0 && inputs.length < quorum + faults)
    alarm(
      'inclusion',
      `honest ${left.map((bank) => ids[bank]).join(', ')} left out of ${inputs.length} inputs`,
    );
  const byzantine = inputs.filter((bank) => !honest.includes(bank)).length;
  if (outliers.size === 0 && byzantine > 0 && 2 * byzantine >= inputs.length - 1)
    alarm('inclusion', `${byzantine} of ${inputs.length} inputs lie, which is half of the others`);
}

/**
 * What an honest bank is given to reconcile must have every version that an honest input has to open within its rate limit,
 * as long as Δ holds; and at any time what stands for a version of an honest input must be that version.
 *
 * @returns whether all of them are there
 */
export function checkVersions(
  facts: CheckerFacts,
  truth: GroundTruth,
  bank: number,
  request: ReconcileRequest,
  alarm: Alarm,
): boolean {
  const name = facts.ids[bank];
  let isComplete = true;
  const closed = new Set([...request.closed.keys()].map((row) => toHex(row.id)));
  if (closed.size !== truth.closed.size || [...closed].some((id) => !truth.closed.has(id)))
    alarm('result', `${name} shuts other rows than the disclosure rules do`);
  const honest = new Set(facts.honest.map((each) => facts.ids[each]));
  const isHonest = (place: number): boolean => honest.has(request.banks[place]);
  const given = new Map([...request.versions].map(([row, entries]) => [toHex(row.id), entries]));
  for (const [key, truthOfKey] of truth.keys) {
    const { row, held, entries, closed: shut } = truthOfKey;
    if (!row || !isOpenable(truthOfKey) || shut) continue;
    // What only a liar has to open, since the honest holders have reached their rate limit, may stay shut.
    const opening = new Set(
      truth.disclosing.get(toHex(row.id))?.flatMap((place) => (isHonest(place) ? row.column[place]! : [])),
    );
    for (const [digest] of entries) {
      const version = row.column[held.indexOf(digest)]!;
      const opened = given.get(toHex(row.id))?.[version - 1];
      if (opened && toHex(opened.digest) !== digest)
        alarm('result', `${name} was given another version of ${nameKey(key)} than its holders have`);
      if (opened) continue;
      isComplete = false;
      if (facts.timely && opening.has(version))
        alarm('inclusion', `${name} was not given a version of ${nameKey(key)} that an honest input holds`);
    }
  }
  return isComplete;
}

/** Watches in one epoch how many slots honest leaders use. */
export class SlotChecker {
  readonly #used = new Map<string, Set<number>>();

  constructor(
    private readonly facts: CheckerFacts,
    private readonly alarm: Alarm,
  ) {}

  /** A message of an honest bank. */
  onMessage(from: number, message: Message): void {
    const slot = slotOf(message);
    if (!slot) return;
    this.onSlot(slot);
    const name = `${from}/${slot.view}`;
    this.#used.set(name, (this.#used.get(name) ?? new Set()).add(slot.index));
  }

  /** A slot that an honest bank proposed or agreed in: a view has f + 3 of them. */
  onSlot({ view, index }: Slot): void {
    const last = this.facts.faults + 2;
    if (index > last) this.alarm('termination', `slot ${index} of view ${view}, where ${last} is the last`);
  }

  /**
   * Under an honest leader, as long as Δ holds, one draft does where nobody lies. Liars cost another one with those that were
   * left out of it, W, and W once more for each of them that acknowledges to some. Slots follow one another: a view has no more
   * than may be needed.
   *
   * @param outliers how many honest banks differ too much: each may cost as many slots as a liar
   */
  check(outliers = 0): void {
    const faulty = this.facts.ids.length - this.facts.honest.length + outliers;
    const bound = 1 + (faulty > 0 ? 2 + faulty : 0);
    if (!this.facts.timely) return;
    for (const [name, indices] of this.#used) {
      const [leader, view] = name.split('/').map(Number) as [number, number];
      const who = `honest ${this.facts.ids[leader]}`;
      if (indices.size > bound)
        this.alarm(
          'termination',
          `${who} used ${indices.size} slots of view ${view}, where ${bound} suffice`,
        );
      if (Math.max(...indices) >= indices.size)
        this.alarm('termination', `${who} left out slots of view ${view}`);
    }
  }
}

function slotOf(message: Message): Slot | null {
  switch (message.type) {
    case 'draft':
      return message.draft.header.slot;
    case 'proposal':
    case 'reproposal':
      return message.slot;
    default:
      return null;
  }
}
