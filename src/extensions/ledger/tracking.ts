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
  /** Whether any observation has shown records that differ, and not only a row that some banks lack. */
  readonly isAboutValues: boolean;
  /** The ids of the later forms that stand for this break. It is empty unless they cover all of it. */
  readonly supersededBy: readonly string[];
  readonly cleared: number | null;
}

type TrackedBreaks = ReadonlyMap<string, TrackedBreak>;

/** Returns the banks that owe a correction for a break, or did until the deletion that cleared it. */
export const debtorsOf = ({ observation, overdue }: TrackedBreak): string[] => [
  ...observation.owing,
  ...overdue,
];

const everOwing = ({ observation: { owing, owed = [] } }: TrackedBreak): string[] => [...owing, ...owed];

const hasEnded = ({ observation }: TrackedBreak): boolean => observation.endedIn !== undefined;

/** Returns whether an observation shows records that differ. An undecided row may only have too few holders. */
function showsDifferentValues({ field, class: state, sides }: BreakObservation): boolean {
  if (field === '(existence)') return false;
  if (field !== '(record)' || state === 'divergent') return true;
  return sides.filter(({ holds }) => holds !== 'none').length > 1;
}

/** Returns whether another form can take the place of a break that the last epoch did not have. */
function canStandFor(form: TrackedBreak, entry: TrackedBreak): boolean {
  const isLater = form.last > entry.last || !form.observation.fate;
  if (!isLater || form.cleared !== null) return false;
  if (!hasEnded(entry)) return !hasEnded(form);
  // A wrong value that has lapsed needs its own resolution. That of a missing or extra row does not cover it.
  return form.isAboutValues || !entry.isAboutValues;
}

/**
 * Returns the later forms that supersede a break that is not cleared. Every bank that owes a correction for it
 * must owe one for a later form too. Suppose that north and south have wrong records, and an epoch without
 * south discloses north's. The break of the whole record then stays listed beside that of north's field,
 * because nothing else stands for south.
 */
function formsCoveringDebts(entry: TrackedBreak, tracked: TrackedBreaks): string[] {
  if (!entry.observation.fate) return [];
  const forms = [...entry.otherForms].filter((id) => canStandFor(tracked.get(id)!, entry));
  const debtors = debtorsOf(entry);
  if (debtors.length === 0) {
    // A break on which nothing is owed any more waits only for the later form to end.
    const isAwaited = (form: TrackedBreak): boolean =>
      form.isAboutValues === entry.isAboutValues ||
      (form.isAboutValues && entry.observation.field === '(record)');
    return entry.observation.fate === 'waiting' ? forms.filter((id) => isAwaited(tracked.get(id)!)) : [];
  }
  function debtorsOfForm(id: string): string[] {
    const form = tracked.get(id)!;
    if (form.isAboutValues === entry.isAboutValues) return debtorsOf(form);
    // What a bank owes from before its absence is another mistake, and does not stand for this one.
    return debtorsOf(form).filter((bank) => form.observation.sides.some(({ banks }) => banks.includes(bank)));
  }
  const covered = forms.flatMap(debtorsOfForm);
  if (!debtors.every((bank) => covered.includes(bank))) return [];
  return forms.filter((id) => debtorsOfForm(id).some((bank) => debtors.includes(bank)));
}

/**
 * Returns the later forms that supersede a break once it is cleared. They must be about the same difference,
 * or its correction would be on no list.
 * @param entry the break as it stood before it was cleared
 */
function formsCoveringCorrection(entry: TrackedBreak, tracked: TrackedBreaks): string[] {
  const forms = [...entry.otherForms].filter((id) => {
    const form = tracked.get(id)!;
    return form.last > entry.last && form.isAboutValues === entry.isAboutValues;
  });
  const involved = forms.flatMap((id) => everOwing(tracked.get(id)!));
  const isInvolved = (bank: string): boolean => involved.includes(bank);
  // All sides of an undecided break owe a correction, although some of them may have been right.
  const isCovered =
    entry.observation.class === 'divergent'
      ? debtorsOf(entry).every(isInvolved)
      : everOwing(entry).some(isInvolved);
  return isCovered ? forms : [];
}

/**
 * Notes which breaks are forms of one difference: those of a key that go on together, and an undecided break
 * with those to which its debts have passed.
 * @param justCleared the breaks that this epoch has cleared, as they stood before it
 */
function linkForms(
  tracked: TrackedBreaks,
  ongoing: readonly (readonly [string, BreakObservation])[],
  justCleared: TrackedBreaks,
): void {
  function link(a: string, b: string): void {
    const [first, second] = [tracked.get(a)!, tracked.get(b)!];
    if (a === b || !areFormsOfOneDifference(first.observation, second.observation)) return;
    first.otherForms.add(b);
    second.otherForms.add(a);
  }
  const byKey = groupBy(ongoing, ([, { secret }]) => secret.key);
  for (const ofKey of byKey.values()) {
    for (const [id] of ofKey) for (const [other] of ofKey) link(id, other);
  }
  for (const [id, { observation }] of justCleared) {
    if (observation.class === 'divergent') continue;
    for (const [other, { owing }] of byKey.get(observation.secret.key) ?? []) {
      if (owing.some((bank) => observation.owing.includes(bank))) link(id, other);
    }
  }
}

/**
 * Decides anew which forms of the breaks with these ids are superseded.
 * @param justCleared the breaks that this epoch has cleared, as they stood before it
 */
function supersedeForms(
  tracked: Map<string, TrackedBreak>,
  ids: readonly string[],
  justCleared: TrackedBreaks,
): void {
  const withForms = ids.filter((id) => tracked.get(id)!.otherForms.size > 0);
  for (const id of new Set(withForms.flatMap((each) => [each, ...tracked.get(each)!.otherForms]))) {
    const entry = tracked.get(id)!;
    const before = justCleared.get(id);
    if (entry.cleared !== null && !before) continue;
    const supersededBy = before
      ? formsCoveringCorrection(before, tracked)
      : formsCoveringDebts(entry, tracked);
    tracked.set(id, { ...entry, supersededBy });
  }
}

/**
 * Returns the earlier forms that are listed in place of a break, because their proposals await approval. The
 * approver would otherwise lose sight of them whenever a bank is away. That is so only if the break adds no
 * bank to theirs, and stands for no other form. A resolution never passes to it, because its values may differ.
 * @param awaitsApproval says whether the break with an id has a proposal that nobody has approved
 */
export function proposedFormsOf(
  id: string,
  tracked: TrackedBreaks,
  awaitsApproval: (id: string) => boolean,
): string[] {
  const entry = tracked.get(id)!;
  if (entry.cleared !== null || entry.supersededBy.length > 0) return [];
  const earlier = [...entry.otherForms].filter((each) => {
    const { cleared, supersededBy } = tracked.get(each)!;
    return cleared === null && supersededBy.includes(id);
  });
  const forms = earlier.map((each) => tracked.get(each)!);
  const covered = forms.flatMap(debtorsOf);
  const isSameDifference =
    forms.every((form) => form.isAboutValues === entry.isAboutValues && hasEnded(form) === hasEnded(entry)) &&
    debtorsOf(entry).every((bank) => covered.includes(bank));
  return isSameDifference && earlier.every(awaitsApproval) ? earlier : [];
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
  const justCleared = new Map<string, TrackedBreak>();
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
    const isCleared = isCorrected && overdue.length === 0;
    if (isCleared && old) justCleared.set(id, old);
    tracked.set(id, {
      observation,
      first: old?.first ?? epoch,
      last: fate && old ? old.last : epoch,
      since: isSame ? old.since : since,
      returns: (old?.returns ?? 0) + Number(isBack),
      overdue,
      otherForms: old?.otherForms ?? new Set(),
      isAboutValues: old?.isAboutValues || showsDifferentValues(observation),
      supersededBy: [],
      cleared: isCleared ? epoch : null,
    });
  }
  const ongoing = observed.filter(([, { endedIn }]) => endedIn === undefined);
  linkForms(tracked, ongoing, justCleared);
  supersedeForms(
    tracked,
    observed.map(([id]) => id),
    justCleared,
  );
  return new Set(ongoing.map(([id]) => id));
}
