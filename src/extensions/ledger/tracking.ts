/**
 * Tracks breaks from one epoch to the next. A break is cleared only on the evidence of `follow-up.ts`, and
 * otherwise lapses.
 *
 * One difference can have two forms: it is a break of a field if the records were disclosed, and otherwise
 * one of the whole record. Each form keeps its own id, which signed resolutions name. They share their age
 * and their owner, and the later form supersedes the earlier one, so that the difference is listed once.
 */

import { groupBy } from '../../data/maps.js';
import { areFormsOfOneDifference, type BreakObservation, union } from './observations.js';

/** A break, tracked across epochs. */
export interface TrackedBreak {
  /** The latest observation. */
  readonly observation: BreakObservation;
  /** The sentences that say what to check, if the entry stands for missed epochs or days. */
  readonly advice?: string;
  readonly first: number;
  readonly last: number;
  /** The epoch since which the break has been unchanged. */
  readonly since: number;
  /** The number of times that the break came back after it had been cleared or had lapsed. */
  readonly returns: number;
  /**
   * The banks that owe a correction from an earlier lapse, which the node no longer follows. Nothing clears
   * the break then.
   */
  readonly overdue: readonly string[];
  /** The ids of the key's breaks of another form. */
  readonly otherForms: Set<string>;
  /** Whether later forms stand for all that is owed on this break. Clearing it does not change that. */
  readonly isSuperseded: boolean;
  readonly cleared: number | null;
}

/** Returns the banks that owe a correction for a break, or did until the deletion that cleared it. */
export const debtorsOf = ({ observation, overdue }: TrackedBreak): string[] => [
  ...observation.owing,
  ...overdue,
];

const hasEnded = ({ observation }: TrackedBreak): boolean => observation.endedIn !== undefined;

/** Returns whether another form can take the place of a break that the last epoch did not have. */
function canStandFor(form: TrackedBreak, entry: TrackedBreak): boolean {
  const isLater = form.last > entry.last || !form.observation.fate;
  if (!isLater || form.cleared !== null) return false;
  if (!hasEnded(entry)) return !hasEnded(form);
  // A wrong value that has lapsed needs its own resolution. That of a missing or extra row does not cover it.
  return form.observation.field !== '(existence)';
}

/**
 * Returns whether every bank that owes a correction for a break owes one for a later form too. Suppose that
 * north and south have wrong records, and an epoch without south discloses north's. The break of the whole
 * record then stays listed beside that of north's field, because nothing else stands for south.
 */
function isCoveredByLaterForms(entry: TrackedBreak, tracked: ReadonlyMap<string, TrackedBreak>): boolean {
  if (!entry.observation.fate) return false;
  const forms = [...entry.otherForms]
    .map((id) => tracked.get(id)!)
    .filter((form) => canStandFor(form, entry));
  const covered = forms.flatMap(debtorsOf);
  const debtors = debtorsOf(entry);
  // A break on which nothing is owed any more waits only for the later form to end.
  if (debtors.length === 0) return forms.length > 0 && entry.observation.fate === 'waiting';
  return debtors.every((bank) => covered.includes(bank));
}

/** Decides anew which forms of the breaks with these ids are superseded. */
function supersedeForms(tracked: Map<string, TrackedBreak>, ids: readonly string[]): void {
  const withForms = ids.filter((id) => tracked.get(id)!.otherForms.size > 0);
  for (const id of new Set(withForms.flatMap((each) => [each, ...tracked.get(each)!.otherForms]))) {
    const entry = tracked.get(id)!;
    if (entry.cleared !== null) continue;
    tracked.set(id, { ...entry, isSuperseded: isCoveredByLaterForms(entry, tracked) });
  }
}

/** Returns the banks that owe a correction for a break, and about which its new observation says nothing. */
function overdueBanksOf(old: TrackedBreak, { owing, sides }: BreakObservation): string[] {
  const compared = sides.flatMap(({ holds, banks }) => (holds === 'agreed' || holds === 'near' ? banks : []));
  return union(old.overdue, old.observation.owing).filter(
    (bank) => !owing.includes(bank) && !compared.includes(bank),
  );
}

/**
 * Updates `tracked` with the observations of an epoch, and returns the ids of the breaks that have not ended.
 * @param observed pairs of a break's id in the ledger and its observation
 * @param since the epoch from which a new or changed break counts as unchanged
 * @param isMasterTable whether the deletion of a row clears its break
 */
export function trackBreaks(
  tracked: Map<string, TrackedBreak>,
  epoch: number,
  observed: readonly (readonly [string, BreakObservation])[],
  since: number,
  isMasterTable = false,
): Set<string> {
  for (const [id, observation] of observed) {
    const old = tracked.get(id);
    const { fate, secret } = observation;
    // An ended break is repeated for some epochs, which does not mean that it has come back.
    if (fate && old && (old.cleared !== null || old.observation === observation)) continue;
    // A break that comes back may be a new mistake, which no earlier resolution covers.
    const isBack = !fate && old?.observation.endedIn !== undefined;
    const overdue = isBack && old.cleared === null ? overdueBanksOf(old, observation) : (old?.overdue ?? []);
    const isCorrected = fate === 'corrected' || (fate === 'deleted' && isMasterTable);
    const isSame = !isBack && old?.observation.secret.facts === secret.facts;
    tracked.set(id, {
      observation,
      first: old?.first ?? epoch,
      last: fate && old ? old.last : epoch,
      since: isSame ? old.since : since,
      returns: (old?.returns ?? 0) + Number(isBack),
      overdue,
      otherForms: old?.otherForms ?? new Set(),
      isSuperseded: fate !== undefined && (old?.isSuperseded ?? false),
      cleared: isCorrected && overdue.length === 0 ? epoch : null,
    });
  }
  const ongoing = observed.filter(([, { endedIn }]) => endedIn === undefined);
  for (const ofKey of groupBy(ongoing, ([, { secret }]) => secret.key).values()) {
    for (const [id, each] of ofKey) {
      for (const [other, form] of ofKey) {
        if (other !== id && areFormsOfOneDifference(each, form)) tracked.get(id)!.otherForms.add(other);
      }
    }
  }
  supersedeForms(
    tracked,
    observed.map(([id]) => id),
  );
  return new Set(ongoing.map(([id]) => id));
}
