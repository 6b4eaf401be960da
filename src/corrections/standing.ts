/**
 * Tells a correction that brings a bank up to date from one that would overwrite its own entry, as git tells a
 * fast-forward from a conflict. A vote cannot tell news from an error, but the earlier epochs show who has moved.
 *
 * It is not enough that the bank's value was once sealed. Absent, new or Byzantine banks can turn a vote although
 * no honest bank has changed its row, so the winners must also be seen to have left that value.
 *
 * Each result stores a *trail* with every key that has a break, from which the next epoch continues.
 * docs/explanation/security-of-features.md, "Corrections", has the argument.
 */

import { getOrInsert } from '../data/maps.js';
import { groupOf, trustedBanks } from '../data/schema/field.js';
import type { Schema } from '../data/schema/schema.js';
import type { Value } from '../data/schema/value.js';
import type { Break, BreakSide, ToleratedDifference } from '../protocol/model/outcome/breaks.js';

/** The past of a value that a bank holds. For a key's field, that is the existence or absence of the row. */
export interface ValueTrail {
  /** The banks that held this value when it was sealed, as far as this bank has kept it since. */
  readonly witnesses: readonly string[];
  /** Whether the bank took the value by itself, and not by following the others. */
  readonly isOwn: boolean;
  /** Whether another value is sealed now, and enough of its holders are witnesses. */
  readonly isBehind: boolean;
  /** The epoch since which the bank is known to have held the value unsealed, or null if it is sealed. */
  readonly since: number | null;
}

/** The past of a bank's row. Fields that have the same past share an entry, which lists their indexes. */
export type Trail = readonly (ValueTrail & { readonly fields: readonly number[] })[];

/** The breaks of one key. It has no trail in a dry run, a table's first epoch, or a result of release 2 or earlier. */
export interface KeyBreaks {
  readonly breaks: readonly Break[];
  readonly trail?: Trail | undefined;
}

/** The values of a row, null for no row, or undefined if that is unknown or undecided. */
export type Held = readonly (Value | undefined)[] | null | undefined;

/** The state of one key in one epoch, as far as a bank knows it. */
export interface KeyState {
  readonly epoch: number;
  readonly sealed: Held;
  /** The bank's own row. */
  readonly own: Held;
  /** The banks whose rows are known, grouped by their row. */
  readonly sides: readonly { readonly banks: readonly string[]; readonly held: Held }[];
  readonly trail?: Trail | undefined;
  /** The name of the member that owns the key, if one does. */
  readonly owner?: string | undefined;
  /** Whether the bank holds what was sealed last, and the owner has changed it. */
  readonly isNews?: boolean | undefined;
}

/** The facts of an epoch in which a bank's records counted, and whose breaks it has computed. */
export interface ComputedKey extends KeyBreaks {
  readonly tolerated: readonly ToleratedDifference[];
  /** The names of the banks whose records counted. */
  readonly inputs: readonly string[];
  /** The name of the member that owns the key, if one does. */
  readonly owner?: string | undefined;
  /** Whether the epoch began with a sealed table. Otherwise a bank that lacks a row has never been in step. */
  readonly inheritsRows: boolean;
}

function heldBy({ holders, unreadable = [] }: Break, { banks, entry }: BreakSide): Held {
  if (!holders.includes(banks[0]!)) return null;
  return unreadable.includes(banks[0]!) ? undefined : entry?.values;
}

/** Returns the past of one field. */
export const trailOfField = (trail: Trail, f: number): ValueTrail =>
  trail.find(({ fields }) => fields.includes(f))!;

/** Returns whether a state sums up its past: it has its trail, or the key had no break. */
const isConclusive = ({ own, sides, trail }: KeyState): boolean =>
  trail !== undefined || (own !== undefined && sides.length <= 1);

/** Returns whether the bank already differed with a value in the epoch before this one. */
const differedBefore = ({ since }: ValueTrail, epoch: number): boolean => since !== null && since < epoch;

/** Follows the rows of one bank through the epochs. */
export class TrailRules {
  /** For each field, the indexes of its group. An amount that was sealed with another currency is another value. */
  readonly #groups: readonly (readonly number[])[];

  constructor(
    private readonly bank: string,
    private readonly manifest: { readonly schema: Schema; readonly faults: number },
  ) {
    const { fields } = manifest.schema;
    this.#groups = fields.map((_, f) => groupOf(fields, f));
  }

  /**
   * Returns the state of a key in an epoch.
   * @param computed null if the bank missed the epoch, was left out of it, or fetched its result
   */
  stateOf(epoch: number, sealed: Held, computed: ComputedKey | null): KeyState {
    if (!computed) return { epoch, sealed, own: undefined, sides: [] };
    const { breaks, tolerated, inputs, trail, owner, inheritsRows } = computed;
    const [first] = breaks;
    if (first) {
      const sides = first.sides.map((side) => ({ banks: side.banks, held: heldBy(first, side) }));
      const own = sides.find(({ banks }) => banks.includes(this.bank))?.held;
      return {
        epoch,
        sealed,
        own,
        sides,
        trail,
        ...(owner && { owner, isNews: inheritsRows && first.isNews }),
      };
    }

    // A bank that was within a tolerance has no break either, but its value is unknown.
    const alike = inputs.filter((bank) => !tolerated.some(({ banks }) => banks.includes(bank)));
    const own = alike.includes(this.bank) ? sealed : undefined;
    // An owner that is not an input counts as holding what is sealed.
    const banks = owner && !inputs.includes(owner) ? [...alike, owner] : alike;
    const sides = [{ banks, held: this.#withoutAbstentions(sealed) }];
    return { epoch, sealed, own, sides, ...(owner && { owner }) };
  }

  /** Leaves out of a row the values on which a bank could have abstained without having a break. */
  #withoutAbstentions(row: Held): Held {
    const { absence, fields } = this.manifest.schema;
    if (absence !== 'vote') return undefined;
    if (!row) return row;
    return row.map((value, f) => (fields[f]!.empty === 'abstain' ? undefined : value));
  }

  /**
   * Returns whether earlier epochs need not be read. A bank that has left a value with which it differed twice may
   * have applied the earlier of those results, so that one is needed too.
   * @param states those of two or more consecutive epochs, oldest first
   */
  isComplete(states: readonly KeyState[]): boolean {
    if (states.slice(1, -1).some(isConclusive)) return true;
    const oldest = states[0]!;
    const { trail, epoch, own } = oldest;
    if (!trail) return isConclusive(oldest);
    const isKept = (f: number): boolean => this.#isSame(f, own, states.at(-1)!.own);
    return trail.every((past) => !differedBefore(past, epoch) || past.fields.every(isKept));
  }

  /**
   * Returns the trail of a key in the last of its states, in which the bank's own row must be known.
   * @param states those of consecutive epochs, oldest first
   */
  follow(states: readonly KeyState[]): Trail {
    let last: Followed | null = null;
    let gap: KeyState[] = [];
    for (const [i, state] of states.entries()) {
      if (state.own === undefined) {
        gap.push(state);
        continue;
      }
      const trail: Trail = state.trail ?? merged(this.#groups.map((_, f) => this.#step(f, last, gap, state)));
      last = { ...state, trail, previous: states[i - 1] };
      gap = [];
    }
    return last!.trail;
  }

  /**
   * Continues the past of one field.
   * @param last the latest earlier state in which the bank's row is known
   * @param gap the states between that and `now`
   */
  #step(f: number, last: Followed | null, gap: readonly KeyState[], now: KeyState): ValueTrail {
    const isOwnValue = (held: Held): boolean => this.#isSame(f, held, now.own);
    const past = last ? this.#inherited(f, last, gap, now) : NO_PAST;
    const inherited = now.isNews ? { ...NO_PAST, witnesses: [now.owner!] } : past;
    // If another value was sealed during the gap, the bank may have followed it and then gone back. That is
    // no news if the row has an owner, whose word counts and who has not gone back.
    const isUnbroken = now.owner !== undefined || gap.every(({ sealed }) => isOwnValue(sealed));
    const earlier = isUnbroken ? inherited.witnesses : [];
    const { isOwn } = inherited;
    const winners = this.#winners(f, now);
    if (isOwnValue(now.sealed)) {
      return { witnesses: [...new Set([...earlier, ...winners])], isOwn, isBehind: false, since: null };
    }

    const moved = winners.filter((bank) => earlier.includes(bank));
    // The bank may have agreed during a gap.
    const since = gap.length > 0 ? null : inherited.since;
    return { witnesses: earlier, isOwn, isBehind: this.#isEnough(f, moved, now), since: since ?? now.epoch };
  }

  /** Returns what the earlier states say about the value that the bank holds now. */
  #inherited(f: number, last: Followed, gap: readonly KeyState[], { own, owner }: KeyState): ValueTrail {
    const past = trailOfField(last.trail, f);
    if (this.#isSame(f, last.own, own)) return past;

    // While the last export was read, the result before it was still the latest, and its entries could be applied.
    const seen = differedBefore(past, last.epoch) ? [last, last.previous] : [last];
    const sealedSince = [...seen, ...gap];
    const source = sealedSince.find((state) => state && this.#isSame(f, state.sealed, own));
    if (!source) {
      const isEachKnown = sealedSince.every(
        (state) => state?.own !== undefined || state?.sealed !== undefined,
      );
      return { ...NO_PAST, isOwn: isEachKnown };
    }
    if (owner) return { ...NO_PAST, witnesses: [owner] };

    const holders = this.#winners(f, source);
    if (past.isBehind) return { ...NO_PAST, witnesses: holders };
    // A bank that undoes its own change is ahead, like one that has blocked an account and freed it before the
    // others hear of either. One whose past is unknown may have done the same, so no vote shows it to be behind.
    if (past.isOwn && seen.includes(source)) return { ...NO_PAST, isOwn: true };
    return { ...NO_PAST, witnesses: holders.filter((bank) => this.#isAuthority(f, bank)) };
  }

  /** Returns the banks that are known to hold the sealed value of a field. */
  #winners(f: number, { sides, sealed }: KeyState): string[] {
    return sides.flatMap(({ banks, held }) => (this.#isSame(f, held, sealed) ? banks : []));
  }

  /**
   * Returns whether the banks that have moved include an honest one, an authority or the owner. Being all of the
   * winners is not enough, because a Byzantine bank alone can choose a median.
   */
  #isEnough(f: number, moved: readonly string[], { owner }: KeyState): boolean {
    if (owner) return moved.includes(owner);
    const { faults } = this.manifest;
    return moved.length > faults || moved.some((bank) => this.#isAuthority(f, bank));
  }

  #isAuthority(f: number, bank: string): boolean {
    return trustedBanks(this.manifest.schema.fields[this.#groups[f]![0]!]!).includes(bank);
  }

  #isSame(f: number, a: Held, b: Held): boolean {
    if (!a || !b) return a === null && b === null;
    return this.#groups[f]!.every((g) => a[g] !== undefined && a[g] === b[g]);
  }
}

/** A state in which the bank's row is known. */
interface Followed extends KeyState {
  readonly trail: Trail;
  /** The state one epoch earlier, if it has been read. */
  readonly previous: KeyState | undefined;
}

const NO_PAST: ValueTrail = { witnesses: [], isOwn: false, isBehind: false, since: null };

/** Joins the fields that have the same past, so that a wide row takes little more space than a narrow one. */
function merged(byField: readonly ValueTrail[]): Trail {
  const entries = new Map<string, ValueTrail & { fields: number[] }>();
  for (const [f, past] of byField.entries()) {
    getOrInsert(entries, JSON.stringify(past), () => ({ ...past, fields: [] })).fields.push(f);
  }
  return [...entries.values()];
}
