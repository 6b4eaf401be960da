/**
 * The guard for composed rows, as "Composed rows" in `docs/reference/protocol.md` specifies it.
 *
 * Each rule keeps f banks from inventing one value, but they could still tip two fields in different
 * directions. If two banks hold 15000 JPY and two hold 100 USD, a fifth that claims 15000 USD wins both
 * votes.
 */

import { agree, canonicalClaims, compareValues, decided } from '../../../data/resolve/field-claims.js';
import { type Resolution, resolveField } from '../../../data/resolve/resolve.js';
import { datedBy, type Field, isAbstention } from '../../../data/schema/field.js';
import type { Value } from '../../../data/schema/value.js';
import { settledBound } from '../conflict/key-class.js';
import type { ReconcileRequest } from './request.js';

type Decided = Extract<Resolution, { state: 'decided' }>;

/** The indexes of fields that are decided as one value. The first has the rule. */
export type Group = readonly [number, ...number[]];

/** An input whose version was opened. */
export interface Holder {
  readonly input: number;
  readonly values: readonly Value[];
}

/** A disputed row whose decided values at most f banks are known to hold. */
export interface ComposedRow {
  readonly holders: readonly Holder[];
  /** The number of inputs whose version was not opened. */
  readonly withheld: number;
  /** The fields outside the key, by group. */
  readonly groups: readonly Group[];
  /** The resolution of each field by its own rule or by the reconcile function. */
  readonly resolutions: readonly Resolution[];
}

/** The decided fields of a group that the guard may leave unresolved, and the holders that vote on them. */
interface Vote {
  readonly fields: Group;
  readonly voters: readonly Holder[];
}

/** A vote with its count. An estimate among its fields is not counted. */
interface Tally extends Vote {
  readonly backers: readonly Holder[];
  /** The voters that are not backers. */
  readonly dissenters: ReadonlySet<Holder>;
}

/** The start of the reason for every field that the guard leaves unresolved. */
const WOULD_MIX = "the row would mix different banks' records";

/**
 * Returns the resolutions of a composed row, without those that f banks may have put together.
 *
 * A bank *backs* a value that it holds up to the field's tolerance. A value is *firm* if as many of its
 * voters back it as would settle a key, so that most of its honest voters do. An *estimate* is a median or
 * mean that is not firm. A *loose date* is the date of a winner under `latest` that is not firm. Authorities
 * and the reconcile function are trusted. All other values are *voted*.
 *
 * Afterwards, one honest bank backs all voted values. Or else most honest voters back each, and for any two
 * of them, an honest backer of the first does not dissent from the second. An estimate lies between the
 * numbers of honest banks that agree with the voted values. One pass suffices, because leaving a value
 * unresolved changes no other value's votes, and loses no backer.
 */
export function guardComposedRow(request: ReconcileRequest, row: ComposedRow): readonly Resolution[] {
  const guard = new Guard(request, row);

  // Rule 1: a vote among roundings goes to the smallest, which Byzantine banks can choose.
  for (const [f] of row.groups) guard.centreRounding(f);

  const votes = row.groups.flatMap((group) => guard.voteOn(group) ?? []);
  const weak = votes.filter((vote) => !guard.isFirm(vote));
  const estimated = weak.filter(({ fields }) => guard.isStatistic(fields[0]));
  const weakFields = weak.flatMap(({ fields }) => fields);
  const isEstimate = (f: number): boolean => estimated.some(({ fields }) => fields[0] === f);
  const isLooseDate = (f: number): boolean => weakFields.includes(f) && guard.isWinnersDate(f);
  const voted = row.groups.flat().filter((f) => !isEstimate(f) && !isLooseDate(f));

  if (guard.backersOf(voted).length <= request.faults) {
    // Rule 2: possibly no honest bank backs the row, so each value must be firm.
    const tallies = votes.flatMap((vote) => guard.tally(vote, isEstimate(vote.fields[0])) ?? []);
    const firm = tallies.filter(({ backers, voters }) => backers.length >= guard.firmBound(voters));
    for (const tally of tallies) if (!firm.includes(tally)) guard.dropWeak(tally);
    // Rule 3: if banks abstain, all honest backers of one firm value can have voted against another.
    for (const tally of firm) guard.dropIfContradicted(tally, firm);
  }

  // Rule 4: a number from a record with other values may be in another currency.
  const agreeing = row.holders.filter((holder) =>
    voted.every((f) => guard.backs(holder, f) || (guard.abstains(holder, f) && !weakFields.includes(f))),
  );
  for (const { fields } of estimated) guard.estimateAgain(fields, agreeing);

  return guard.resolutions;
}

/** Counts the backers of a row's values, and changes its resolutions in place. */
class Guard {
  readonly resolutions: Resolution[];

  constructor(
    private readonly request: ReconcileRequest,
    private readonly row: ComposedRow,
  ) {
    this.resolutions = [...row.resolutions];
  }

  /**
   * Returns whether a holder has a field's value up to its tolerance. Everybody backs an unresolved field.
   */
  backs({ values }: Holder, f: number): boolean {
    const resolution = this.#decided(f);
    return !resolution || agree(values[f]!, resolution.value, this.#field(f).tolerance);
  }

  abstains({ values }: Holder, f: number): boolean {
    return isAbstention(this.#field(f), values[f]);
  }

  backersOf(fields: readonly number[], holders = this.row.holders): Holder[] {
    return holders.filter((holder) => fields.every((f) => this.backs(holder, f)));
  }

  /** Returns the vote on a group, or null if the group has no field that the guard may leave unresolved. */
  voteOn(group: Group): Vote | null {
    const [first, ...others] = group.filter((f) => this.#isContested(f));
    if (first === undefined) return null;
    const fields: Group = [first, ...others];
    // If all banks abstain on the field with the rule, each tied one was decided alone, by its own claimants.
    const claimed = this.#decided(group[0])?.rule === 'abstain' ? fields : [group[0]];
    const voters = this.row.holders.filter((holder) => claimed.some((f) => !this.abstains(holder, f)));
    return { fields, voters };
  }

  /** Returns the number of backers that a firm value needs. Withheld versions are voters too. */
  firmBound(voters: readonly Holder[]): number {
    return settledBound(voters.length + this.row.withheld, this.request.faults);
  }

  isFirm({ fields, voters }: Vote): boolean {
    return this.backersOf(fields, voters).length >= this.firmBound(voters);
  }

  /** Returns whether a field has a median or mean. The fields that are tied to it have won a vote. */
  isStatistic(f: number): boolean {
    const rule = this.#decided(f)?.rule;
    return rule !== 'majority' && rule === this.#field(f).resolve;
  }

  /**
   * Returns whether a field has the date of a value in the row, which that value's backers need not share.
   */
  isWinnersDate(f: number): boolean {
    if (!this.#isDerivedDate(f)) return false;
    const { name } = this.#field(f);
    const { fields } = this.request.schema;
    return fields.some((other, g) => datedBy(other) === name && this.#decided(g)?.instant !== undefined);
  }

  /**
   * Replaces an elected number that at most f banks hold exactly by the lower median. Such a number is
   * elected only if all are within tolerance of each other, so its supporters stay the same.
   */
  centreRounding(f: number): void {
    const resolution = this.#decided(f);
    if (resolution?.rule !== 'majority' && resolution?.rule !== 'latest') return;
    if (this.#field(f).tolerance === null || this.#isDerivedDate(f)) return;

    const numbers = this.#claimants(f).map(({ values }) => values[f]!);
    if (numbers.filter((own) => own === resolution.value).length > this.request.faults) return;
    numbers.sort(compareValues);
    this.resolutions[f] = { ...resolution, value: numbers[(numbers.length - 1) >> 1]! };
  }

  /** Counts a vote. Returns null if it has no field apart from an estimate. */
  tally({ fields, voters }: Vote, hasEstimate: boolean): Tally | null {
    const voted = hasEstimate ? fields.slice(1) : fields;
    if (voted.length === 0) return null;
    const backers = this.backersOf(voted, voters);
    return {
      fields,
      voters,
      backers,
      dissenters: new Set(voters.filter((voter) => !backers.includes(voter))),
    };
  }

  /** Leaves unresolved the fields of a vote that is not firm. */
  dropWeak({ fields, voters, backers }: Tally): void {
    const needed = `${this.firmBound(voters)} of ${voters.length + this.row.withheld} votes`;
    this.#leaveUnresolved(fields, `the best value then needs ${needed}, but has ${backers.length}`);
  }

  /** Leaves a firm vote unresolved if all but f of its backers dissent in another firm one. */
  dropIfContradicted({ fields, voters, backers }: Tally, firm: readonly Tally[]): void {
    // Without abstentions, the backers outnumber the dissenters of any firm vote by more than f.
    if (voters.length === this.row.holders.length) return;
    const isContradicted = ({ dissenters }: Tally): boolean =>
      backers.filter((backer) => !dissenters.has(backer)).length <= this.request.faults;
    const other = firm.find(isContradicted);
    if (!other) return;
    const names = other.fields.map((f) => this.#field(f).name).join(', ');
    this.#leaveUnresolved(
      fields,
      `too few of the banks with the best value agree with the majority on ${names}`,
    );
  }

  /** Applies an estimate's rule again, and counts as withheld each claim of a holder that does not agree. */
  estimateAgain(group: Group, agreeing: readonly Holder[]): void {
    const [f, ...tied] = group;
    if (!this.#decided(f)) return;
    const { faults, banks: bankIds } = this.request;
    const field = this.#field(f);
    const claimOf = ({ input, values }: Holder) => ({ value: values[f]!, banks: [input] });

    const all = this.#claimants(f);
    const counted = this.#claimants(f, agreeing);
    const withheld = this.row.withheld + all.length - counted.length;
    const context = { faults, bankIds, withheld, tolerance: field.tolerance };
    const again = resolveField(field.resolve, canonicalClaims(counted.map(claimOf)), context);
    if (again.state === 'unresolved') {
      const numbers = counted.filter(({ values }) => values[f] !== null).length;
      const counts = `has ${numbers} of them, but needs ${2 * faults + 1}`;
      this.#leaveUnresolved(
        group,
        `the ${field.resolve} counts only banks that agree with the rest of the row, and ${counts}`,
      );
      return;
    }

    // Supporters and dissenters are named among all claimants. The tied value 0 stands for the decided ones.
    const alike = this.backersOf(tied);
    const claims = all.map((holder) => ({ ...claimOf(holder), tied: alike.includes(holder) ? 0 : 1 }));
    const whole = decided(again.rule, again.value, again.margin, claims, field, 0);
    for (const g of tied) this.resolutions[g] = { ...whole, value: this.#decided(g)!.value };
    this.resolutions[f] = whole;
  }

  #field(f: number): Field {
    return this.request.schema.fields[f]!;
  }

  #decided(f: number): Decided | null {
    const resolution = this.resolutions[f]!;
    return resolution.state === 'decided' ? resolution : null;
  }

  #isDerivedDate(f: number): boolean {
    const resolution = this.#decided(f);
    return resolution?.rule === 'latest' && resolution.instant === undefined;
  }

  #claimants(f: number, holders = this.row.holders): Holder[] {
    return holders.filter((holder) => !this.abstains(holder, f));
  }

  /** Returns whether a field is decided, but neither on trust nor firmly by all opened versions. */
  #isContested(f: number): boolean {
    const rule = this.#decided(f)?.rule;
    if (!rule || rule === 'abstain' || rule === 'function' || rule.startsWith('authority')) return false;
    const { holders } = this.row;
    return this.backersOf([f]).length < Math.max(holders.length, this.firmBound(holders));
  }

  #leaveUnresolved(fields: readonly number[], detail: string): void {
    const reason = `${WOULD_MIX}; ${detail}`;
    for (const f of fields) this.resolutions[f] = { state: 'unresolved', reason, wouldMix: true };
  }
}
