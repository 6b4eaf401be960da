/**
 * Gives a campaign of nodes a table with owners, and judges its results by the banks' exports. Each owned key is its
 * own code, so the table keeps its two columns.
 */

import { defineSchema } from '../../../src/data/definition/schema-json.js';
import type { OwnerCodes } from '../../../src/data/owners/owners.js';
import type { EpochResult } from '../../../src/node/bank/types.js';
import { Random } from '../../../src/virtual/random.js';
import type { NodeScenario } from './scenario.js';
import { DEFINITION, type Table } from './tables.js';

export const OWNED_SCHEMA = defineSchema({ ...DEFINITION, owner: 'k' });

/** The roles of the banks in a table with owners. Any other bank copies the owners' rows an epoch later. */
export interface OwnersPlan {
  /** The banks that have codes in the first manifest. */
  readonly holders: readonly string[];
  /** The banks that never follow an owner, and soon get a wrong value into each copy. */
  readonly lagging: readonly string[];
  /** The banks with `ownRowsOnly`. */
  readonly mirrors: readonly string[];
  /** The bank that gets some codes of one that leaves in an ordinary change. All others pass to nobody. */
  readonly handover?: { readonly from: string; readonly to: string } | undefined;
}

/** The share of the runs in which each situation must occur. */
export const MIN_OWNER_COVERAGE = {
  'news that only an owner has': 0.08,
  'an absent owner': 0.03,
  'a break of a lagging copy': 0.02,
  'a bank with only its own rows': 0.02,
  'a code of a bank that has left': 0.01,
} as const;

export type OwnerSituation = keyof typeof MIN_OWNER_COVERAGE;

/** The share of the scenarios that have owners, if they allow it. */
const OWNERS_SHARE = 0.26;
const FIRST_KEY = 10_000;
/** The keys of each holder. The first never changes, the second always does, and one of the others has a row. */
const KEYS_EACH = 5;
const LASTING_KEYS = 2;

/** Adds owners to some scenarios. The regression tests pin seeds as they are before this step. */
export function withOwners(scenario: NodeScenario): NodeScenario {
  const { seed, banks, changes, faults, restore, deadEnd } = scenario;
  const random = new Random(seed).fork('owners');
  if (!random.chance(OWNERS_SHARE)) return scenario;

  const [leaver] = changes.flatMap(({ remove = [] }) => remove);
  const struck = [leaver, deadEnd?.gone, restore?.bank, ...faults.map(({ bank }) => bank)];
  const chosen = random.shuffle([...banks]).slice(0, 3);
  const holders = banks.filter((bank) => struck.includes(bank) || chosen.includes(bank));
  const mirrors = random.shuffle([...banks]).slice(0, random.pick([0, 0, 1, 1, 2, banks.length]));
  const copying = random.shuffle(banks.filter((bank) => !mirrors.includes(bank)));
  const lagging = copying.slice(0, random.pick([0, 1, 1, 2, banks.length]));
  const heir = copying.find((bank) => bank !== leaver && !lagging.includes(bank));
  const handover = leaver && heir && random.chance(0.6) ? { from: leaver, to: heir } : undefined;
  return { ...scenario, owners: { holders, lagging, mirrors, handover } };
}

const keysOf = ({ holders }: OwnersPlan): number[] =>
  Array.from({ length: holders.length * KEYS_EACH }, (_, i) => FIRST_KEY + i);

/** Returns the bank that owns a key in the first manifest. */
const holderOf = ({ holders }: OwnersPlan, key: number): string =>
  holders[Math.floor((key - FIRST_KEY) / KEYS_EACH)]!;

/** Returns the member that owns a key, if any does. */
function ownerOf(plan: OwnersPlan, key: number, members: readonly string[]): string | undefined {
  const { handover } = plan;
  const first = holderOf(plan, key);
  const heir = handover?.from === first && key % KEYS_EACH < LASTING_KEYS ? handover.to : undefined;
  return members.includes(first) ? first : members.find((bank) => bank === heir);
}

/** Returns the term `owners` of a manifest with these members. */
export function codesOf(plan: OwnersPlan, members: readonly string[]): OwnerCodes {
  const keysBy = (bank: string) => keysOf(plan).filter((key) => ownerOf(plan, key, members) === bank);
  return Object.fromEntries(members.map((bank) => [bank, keysBy(bank).map(String)]));
}

/** Returns a holder's rows in a version of the table. Each version changes one, removes one and adds one. */
function rowsOfHolder(holder: number, version: number): Table {
  const first = FIRST_KEY + holder * KEYS_EACH;
  return [
    { k: first, v: 0 },
    { k: first + 1, v: version },
    { k: first + LASTING_KEYS + (version % (KEYS_EACH - LASTING_KEYS)), v: version },
  ];
}

/** Returns the rows that a bank's source adds to a version of its table: its own, and its copies. */
export function ownedRowsAt(plan: OwnersPlan | undefined, bank: string, version: number): Table {
  if (!plan) return [];
  return plan.holders.flatMap((holder, i) => {
    if (holder === bank) return rowsOfHolder(i, version);
    if (plan.mirrors.includes(bank)) return [];
    if (!plan.lagging.includes(bank)) return rowsOfHolder(i, Math.max(0, version - 1));
    // No two banks make the same mistake, and a negative value is a secret.
    const stale = rowsOfHolder(i, 0);
    return version === 0 ? stale : stale.with(0, { k: stale[0]!.k, v: -10 - plan.lagging.indexOf(bank) });
  });
}

type CompleteResult = Extract<EpochResult, { state: 'complete' }>;
type Values = ReadonlyMap<number, number>;

interface SealedTable {
  readonly values: Values;
  readonly manifest: string;
  /** The keys that may lack a row only because their owner's version did not arrive in time. */
  readonly unopened: ReadonlySet<number>;
  /** The banks whose rows all arrived when they were last an input of this manifest. */
  readonly heard: readonly string[];
}

/** Returns whether a result admits that an owner's version has not arrived. A fetched one has only the count. */
function mayBeUnopened({ seal, isFetched, breaks }: CompleteResult, key: number, owner: string): boolean {
  if (!seal.inputs.includes(owner) || seal.totals.unresolved === 0) return false;
  const isAboutKey = (named: CompleteResult['breaks'][number]['key']) =>
    named === null || Number(named.k) === key;
  return (
    isFetched ||
    breaks.some(
      (each) =>
        isAboutKey(each.key) && each.reason.includes(`owner ${owner} holds a version that was not opened`),
    )
  );
}

/** Follows one bank's results, and compares their owned rows and their breaks with what the banks have exported. */
export class OwnedRowChecker {
  readonly #sealedByEpoch = new Map<number, SealedTable>();

  /**
   * @param byzantine the bank whose export says nothing about what it offers
   * @param seen collects the situations that occur
   */
  constructor(
    private readonly plan: OwnersPlan,
    private readonly bank: string,
    private readonly byzantine: string | undefined,
    private readonly seen: Set<OwnerSituation>,
  ) {}

  /**
   * Returns whether a row is not to be compared with the true table. Those are the rows with a code, and the deleted
   * ones if several banks vote for every sealed row that they leave out.
   */
  isApart(key: number, versions: readonly number[]): boolean {
    const isDeleted = key >= 2 && key < 2 + Math.max(...versions);
    return keysOf(this.plan).includes(key) || (isDeleted && this.plan.mirrors.length > 1);
  }

  /**
   * Returns what is wrong with a result, or null.
   * @param versions the versions that honest banks may have held in the epoch
   * @param isCalm whether the epoch has no outage and no slow link, so that every honest owner's rows arrive
   */
  async check(result: EpochResult, versions: readonly number[], isCalm: boolean): Promise<string | null> {
    if (result.state !== 'complete') return null;
    const { epoch, manifest, seal } = result;
    const values = new Map<number, number>();
    for await (const { k, v } of result.rows) values.set(Number(k), Number(v));
    const id = `${manifest.consortiumId}`;
    const earlier = this.#sealedByEpoch.get(epoch - 1);
    const heardBefore = earlier?.manifest === id ? earlier.heard : [];
    const heard = [
      ...heardBefore.filter((bank) => !seal.inputs.includes(bank)),
      ...(seal.totals.unresolved === 0 ? seal.inputs : []),
    ];
    const sealed = { values, manifest: id, unopened: new Set<number>(), heard };
    this.#sealedByEpoch.set(epoch, sealed);

    /** The owner of each row that was exported, but has not arrived. */
    const lost: string[] = [];
    const members = manifest.banks.map((bank) => bank.id);
    for (const key of keysOf(this.plan)) {
      const owner = ownerOf(this.plan, key, members);
      if (owner && owner === this.byzantine) continue;
      if (!members.includes(holderOf(this.plan, key))) this.seen.add('a code of a bank that has left');
      // A new manifest may build the table anew, and a result does not show the last version of an undecided key.
      const before =
        earlier?.manifest === sealed.manifest && !earlier.unopened.has(key) ? earlier.values : null;
      const value = values.get(key);
      const permitted = this.#permitted(result, versions, { key, owner, before });
      if (value === undefined && owner && !isCalm && mayBeUnopened(result, key, owner))
        sealed.unopened.add(key);
      if (permitted.includes(value)) {
        const fault =
          owner &&
          before &&
          !sealed.unopened.has(key) &&
          this.#copyFault(result, versions, key, [value, before.get(key)]);
        if (fault) return `${fault} for key ${key} of ${owner}`;
      } else if (sealed.unopened.has(key)) lost.push(owner!);
      else
        return `has ${value} for key ${key} of ${owner ?? 'nobody'}, and not one of ${permitted.map(String)}`;
    }
    const { unresolved = 0 } = seal.totals;
    const isAdmitted = lost.length <= unresolved && new Set(lost).size <= manifest.faults;
    return isAdmitted ? null : `lacks rows of ${lost}, and counts ${unresolved} as unresolved`;
  }

  #exported(bank: string, version: number, key: number): number | undefined {
    return ownedRowsAt(this.plan, bank, version).find(({ k }) => k === key)?.v as number | undefined;
  }

  /** Returns the values that a key may have. Undefined stands for no row. */
  #permitted(
    { seal: { inputs } }: CompleteResult,
    versions: readonly number[],
    { key, owner, before }: { key: number; owner: string | undefined; before: Values | null },
  ): (number | undefined)[] {
    const { mirrors } = this.plan;
    const heldBy = (bank: string) => versions.map((version) => this.#exported(bank, version, key));
    if (owner && inputs.includes(owner)) {
      const copies = inputs.filter((bank) => bank !== owner).flatMap(heldBy);
      if (heldBy(owner).every((value) => !copies.includes(value)))
        this.seen.add('news that only an owner has');
      if (mirrors.includes(owner)) this.seen.add('a bank with only its own rows');
      return heldBy(owner);
    }
    if (owner && before) {
      this.seen.add('an absent owner');
      return [before.get(key)];
    }
    const held = new Set(inputs.flatMap(heldBy));
    const isCertain = (bank: string) => !mirrors.includes(bank) && bank !== this.byzantine;
    if (!owner && held.size === 1 && inputs.every(isCertain)) return [...held];
    const first = holderOf(this.plan, key);
    const soFar = Array.from({ length: Math.max(...versions) + 1 }, (_, version) => version);
    return [undefined, ...soFar.map((version) => this.#exported(first, version, key))];
  }

  /**
   * Returns what this bank is wrongly told about its copy of a row, or null.
   * @param current the sealed value and the one before it, neither of which is a break
   */
  #copyFault(
    { epoch, isFetched, seal, breaks }: CompleteResult,
    versions: readonly number[],
    key: number,
    current: readonly (number | undefined)[],
  ): string | null {
    const { bank } = this;
    if (isFetched || versions.length > 1 || !seal.inputs.includes(bank)) return null;
    const found = breaks.find((each) => Number(each.key?.k) === key);
    const held = this.#exported(bank, versions[0]!, key);
    const isLeftOut = held === undefined && this.plan.mirrors.includes(bank);
    if (isLeftOut || current.includes(held)) return found ? `has the break "${found.reason}"` : null;
    this.seen.add('a break of a lagging copy');
    // Until an owner's rows have all arrived, nothing is decided about a key without a row, nor while it is away.
    const owner = found?.owner ?? '';
    const isHeard = this.#sealedByEpoch.get(epoch)!.heard.includes(owner);
    const isAwaited = !isHeard && (current[0] === undefined || !seal.inputs.includes(owner));
    const wording = isAwaited ? 'its owner' : 'decided by its owner';
    return found?.reason.includes(wording) ? null : `has no break of its owner on ${held}`;
  }
}
