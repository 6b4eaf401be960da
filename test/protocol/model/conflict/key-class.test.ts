import { describe, expect, it } from 'vitest';
import type { AbsencePolicy } from '../../../../src/data/schema/schema.js';
import { type ClassRule, classify, settledBound } from '../../../../src/protocol/model/conflict/key-class.js';

const ABSENCES: readonly AbsencePolicy[] = ['vote', 'abstain'];

/** Every column of `inputs` banks in which versions are numbered from 1 without gaps. */
function* columns(inputs: number): Generator<number[]> {
  const total = 4 ** inputs;
  for (let code = 0; code < total; code++) {
    const column = Array.from({ length: inputs }, (_, i) => Math.floor(code / 4 ** i) % 4);
    const used = Math.max(...column);
    if (Array.from({ length: used }, (_, v) => v + 1).every((version) => column.includes(version)))
      yield column;
  }
}

/** Every set of at most `faults` of the inputs, as a bit mask. */
function byzantineSets(inputs: number, faults: number): number[] {
  const popcount = (mask: number): number => mask.toString(2).replaceAll('0', '').length;
  return Array.from({ length: 2 ** inputs }, (_, mask) => mask).filter((mask) => popcount(mask) <= faults);
}

/** Whether `version` has more than half of the honest votes if these are the Byzantine banks: the words of the guarantee. */
function winsAmongHonest(
  column: readonly number[],
  version: number,
  byzantine: number,
  absence: AbsencePolicy,
): boolean {
  const honest = column.filter((held, i) => !((byzantine >> i) & 1) && (absence === 'vote' || held !== 0));
  return 2 * honest.filter((held) => held === version).length > honest.length;
}

function everyCase(check: (column: number[], rule: ClassRule, byzantine: readonly number[]) => void): void {
  for (let inputs = 1; inputs <= 6; inputs++)
    for (let faults = 0; faults <= 2 && faults < inputs; faults++) {
      const byzantine = byzantineSets(inputs, faults);
      for (const column of columns(inputs))
        for (const absence of ABSENCES) check(column, { faults, absence }, byzantine);
    }
}

/** Collects what breaks a property: one expectation for a million cases. */
function counterexamples(
  broken: (column: number[], rule: ClassRule, byzantine: readonly number[]) => boolean,
): string[] {
  const found: string[] = [];
  everyCase((column, rule, byzantine) => {
    if (found.length < 5 && broken(column, rule, byzantine)) found.push(`${column} ${JSON.stringify(rule)}`);
  });
  return found;
}

it('an authority disputes exactly the settled records of which it holds another version, and never decides existence', () => {
  const broken = counterexamples((column, rule) => {
    const last = column.length - 1;
    const byVote = classify(column, rule);
    const trusted = classify(column, { ...rule, authorities: [[last, 0]] });
    const version = column[last] || column[0];
    const expected = byVote.winner && version && version !== byVote.winner ? 'disputed' : byVote.class;
    const staysShut = expected !== byVote.class && trusted.exists !== true;
    return trusted.class !== expected || trusted.exists !== byVote.exists || staysShut;
  });
  expect(broken).toEqual([]);
});

describe('a settled key', () => {
  it('has most of the honest holders behind its winner, whichever banks are Byzantine', () => {
    expect(
      counterexamples((column, rule, byzantine) => {
        const { class: kind, winner } = classify(column, rule);
        return (
          kind === 'settled' && byzantine.some((set) => !winsAmongHonest(column, winner!, set, rule.absence))
        );
      }),
    ).toEqual([]);
  });

  it('is any key whose winner is certain to have an honest majority, so the bound is tight', () => {
    expect(
      counterexamples((column, rule, byzantine) => {
        const versions = [...new Set(column)].filter((v) => v !== 0 || rule.absence === 'vote');
        const certain = versions.some((v) =>
          byzantine.every((set) => winsAmongHonest(column, v, set, rule.absence)),
        );
        return certain !== (classify(column, rule).class === 'settled');
      }),
    ).toEqual([]);
  });

  it('never has two winners', () => {
    expect(
      counterexamples((column, rule) => {
        const { class: kind, voterCount: holders, support } = classify(column, rule);
        return kind === 'settled' && holders - support >= support;
      }),
    ).toEqual([]);
  });

  it('is never won by absence if absence is an abstention', () => {
    expect(
      counterexamples((column, rule) => rule.absence === 'abstain' && classify(column, rule).winner === 0),
    ).toEqual([]);
  });
});

describe('an unvouched key', () => {
  it('may have no honest holder at all', () => {
    expect(
      counterexamples((column, rule, byzantine) => {
        const { class: kind } = classify(column, rule);
        const allLie = (set: number): boolean => column.every((held, i) => held === 0 || (set >> i) & 1);
        return kind === 'unvouched' && !byzantine.some(allLie);
      }),
    ).toEqual([]);
  });
});

describe('a disputed key', () => {
  it('has an honest holder, whichever banks are Byzantine', () => {
    expect(
      counterexamples((column, rule, byzantine) => {
        const { class: kind } = classify(column, rule);
        const allLie = (set: number): boolean => column.every((held, i) => held === 0 || (set >> i) & 1);
        return kind === 'disputed' && byzantine.some(allLie);
      }),
    ).toEqual([]);
  });
});

describe('every key', () => {
  it('has a class that neither the order of the banks nor the numbers of the versions change', () => {
    expect(
      counterexamples((column, rule) => {
        const { winner: _, ...classification } = classify(column, rule);
        const { winner: __, ...reversed } = classify([...column].reverse(), rule);
        const swapped = column.map((v) => (v === 1 ? 2 : v === 2 ? 1 : v));
        const { winner: ___, ...renumbered } = classify(swapped, rule);
        return [reversed, renumbered].some(
          (other) => JSON.stringify(other) !== JSON.stringify(classification),
        );
      }),
    ).toEqual([]);
  });

  it('counts voters by the absence rule, and holders by their records', () => {
    expect(
      counterexamples((column, rule) => {
        const { voterCount: holders, holderCount: held } = classify(column, rule);
        const records = column.filter((version) => version !== 0).length;
        return held !== records || holders !== (rule.absence === 'vote' ? column.length : records);
      }),
    ).toEqual([]);
  });
});

describe('worked examples', () => {
  const of = (column: number[], faults: number, absence: AbsencePolicy) => {
    const { class: kind, winner } = classify(column, { faults, absence });
    return `${kind} ${winner}`;
  };

  it('at four banks, one of which may lie', () => {
    expect(of([1, 1, 1, 2], 1, 'vote')).toBe('settled 1');
    expect(of([1, 1, 2, 2], 1, 'vote')).toBe('disputed null');
    expect(of([1, 1, 0, 0], 1, 'vote')).toBe('disputed null');
    // Two holders that agree: if one lies the other is all that is left of the honest ones.
    expect(of([1, 1, 0, 0], 1, 'abstain')).toBe('settled 1');
    expect(of([1, 2, 0, 0], 1, 'abstain')).toBe('disputed null');
    expect(of([1, 1, 2, 0], 1, 'abstain')).toBe('disputed null');
  });

  it('of a record that one of four banks holds: settled as absent under vote, unvouched under abstain', () => {
    expect(of([1, 0, 0, 0], 1, 'vote')).toBe('settled 0');
    expect(of([1, 0, 0, 0], 1, 'abstain')).toBe('unvouched null');
    expect(of([1, 0, 0], 1, 'vote')).toBe('unvouched null');
  });

  it('at ten banks, three of which may lie', () => {
    const split = (ones: number, twos: number) => [
      ...new Array<number>(ones).fill(1),
      ...new Array<number>(twos).fill(2),
      ...new Array<number>(10 - ones - twos).fill(0),
    ];
    expect(of(split(7, 3), 3, 'vote')).toBe('settled 1');
    expect(of(split(6, 4), 3, 'vote')).toBe('disputed null');
    expect(of(split(3, 0), 3, 'vote')).toBe('settled 0');
    expect(of(split(4, 0), 3, 'vote')).toBe('disputed null');
    expect(of(split(3, 0), 3, 'abstain')).toBe('unvouched null');
    expect(of(split(4, 0), 3, 'abstain')).toBe('settled 1');
    expect(of(split(5, 2), 3, 'abstain')).toBe('disputed null');
    expect(of(split(6, 2), 3, 'abstain')).toBe('settled 1');
  });

  it('of the number of votes that settle a key', () => {
    expect([4, 5, 6, 7].map((holders) => settledBound(holders, 1))).toEqual([3, 4, 4, 5]);
    expect(settledBound(10, 3)).toBe(7);
    expect(settledBound(2, 3)).toBe(4);
    expect(settledBound(5, 0)).toBe(3);
  });
});
