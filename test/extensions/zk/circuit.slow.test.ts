import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { encodePoint, linearCombination, ORDER } from '../../../src/crypto/groups/babyjubjub.js';
import {
  type ChunkWitness,
  type ColumnRules,
  commitRows,
  publicSignals,
  satisfies,
} from '../../../src/crypto/proofs/chunk.js';
import { CIRCUIT_DIGEST } from '../../../src/crypto/proofs/circuit-constants.js';
import { MAX_VALUE, MIN_VALUE } from '../../../src/crypto/proofs/limits.js';
import { FIELD, poseidon } from '../../../src/crypto/proofs/poseidon.js';
import { pedersen } from '../../../src/crypto/sharing/basis.js';
import { circuitInput } from '../../../src/extensions/zk/prover/circuit-input.js';
import { type Circuit, compile } from '../../../src/extensions/zk/tools/compile.js';
import { type System, systemOf } from './constraint-system.js';
import { ANY, BLINDING, drawn, mod, upTo, witnessesOf } from './fixture.js';

let circuit: Circuit;
let system: System;
beforeAll(async () => {
  circuit = await compile();
  system = await systemOf();
});

type Input = ReturnType<typeof circuitInput>;
const signed = (x: bigint) => (mod(x) > FIELD / 2n ? mod(x) - FIELD : mod(x));
const hashOf = (salt: bigint, present: readonly bigint[], values: readonly bigint[]) =>
  poseidon(
    salt,
    mod(values.reduce((sum, x, c) => sum + ((present[c]! + 2n * (x + 2n ** 63n)) << BigInt(65 * c)), 0n)),
  );

/** Of any values, admitted or not. */
function witnessOf(columns: ColumnRules[], table: (bigint | null)[][], blinding = BLINDING): ChunkWitness {
  const rows = table.map((values, i) => ({ salt: drawn(i), values }));
  const rowCommitments = rows.map(({ salt, values }) =>
    hashOf(
      salt,
      values.map((x) => BigInt(x !== null)),
      values.map((x) => x ?? 0n),
    ),
  );
  return {
    binding: 7n,
    columns,
    rows,
    rowCommitments,
    blinding,
    commitment: encodePoint(commitRows(rows, blinding)),
  };
}

/** Makes V and Q fit whatever the secret inputs are, as a forger would. */
function recommit(input: Input, alter = (_figures: bigint[]): unknown => null): void {
  const { active, salts, present, values } = input;
  input.rowCommitments = active.map((is, i) => is && mod(is * hashOf(salts[i]!, present[i]!, values[i]!)));
  const total = (term: (i: number) => bigint) => signed(upTo(32).reduce((sum, i) => sum + term(i), 0n));
  const figures = [0, 1].flatMap((c) => [
    total((i) => present[i]![c]!),
    total((i) => values[i]![c]!),
    total((i) => values[i]![c]! ** 2n),
  ]);
  alter(figures);
  const { x, y } = linearCombination(
    pedersen(6),
    [...figures, input.blinding].map((each) => mod(each, ORDER)),
  ).toAffine();
  input.commitment = [x, y];
}

/** Three rows, the last of which has no values. */
const honest = () =>
  circuitInput(
    witnessOf(
      [{ mandatory: false, min: -100n, max: 1000n }, ANY],
      [
        [-70n, 5n],
        [20n, -9n],
        [null, null],
      ],
    ),
  );

/** The honest input with signals set, each named as in `values.0.1`. */
function altered(changes: Record<string, bigint>): Input {
  const input = honest();
  for (const [path, value] of Object.entries(changes)) {
    const names = path.split('.');
    Reflect.set(
      names.slice(0, -1).reduce((within: object, name) => Reflect.get(within, name), input),
      names.at(-1)!,
      mod(value),
    );
  }
  return input;
}

describe('the circuit of statistics', () => {
  it('is the one that keys are made for, and circom’s inspection has no remark on it', () => {
    expect(circuit).toMatchObject({ digest: CIRCUIT_DIGEST, constraints: 15_335, signals: 42, power: 14 });
    expect(readFileSync(join(circuit.folder, 'circom.log'), 'utf8')).not.toMatch(/warning/i);
  });

  it('takes honest chunks, full or not, and has the public signals that verifiers compute', async () => {
    for (const witness of witnessesOf(35)) {
      const wires = await system.wiresOf(circuitInput(witness));
      expect(system.broken(wires)).toBe(0);
      expect(wires.slice(1, 43)).toEqual(publicSignals(witness));
    }
  });

  it('control: accepts a valid witness that is built in the same way as the forgeries', async () => {
    const input = altered({ 'values.0.0': -100n, 'values.1.0': 1000n });
    recommit(input);
    expect(await system.brokenBy(input)).toBe(0);
  });

  // All else is made to fit. That exactly one constraint objects shows that it cannot be spared.
  it.each(
    Object.entries<Record<string, bigint>>({
      'a value above the maximum': { 'values.0.0': 1001n },
      'a value below the minimum': { 'values.0.0': -101n },
      'a value of 2^63': { 'values.0.1': MAX_VALUE + 1n },
      'a value below −2^63': { 'values.0.1': MIN_VALUE - 1n },
      'presence 0 with a value': { 'values.2.0': 5n },
      'a row that counts twice': { 'present.2.0': 2n },
      'a mandatory value that is absent': { 'mandatory.0': 1n },
      'a flag that is not a bit': { 'mandatory.0': 2n, 'present.2.0': 1n },
      'padding with a value': { 'values.31.0': 5n },
      'padding that is counted': { 'present.31.0': 1n, 'values.31.0': 5n },
      'padding with a salt': { 'salts.31': 1n },
      'a row after padding': { 'active.9': 1n, rows: 4n },
      'a row that is active twice': { 'active.3': 2n, rows: 5n },
      'a minimum below −2^63': { 'min.0': MIN_VALUE - 1n },
      'a maximum of 2^63': { 'max.0': MAX_VALUE + 1n },
    }),
  )('refuses %s, by one constraint', async (_, changes) => {
    const input = altered(changes);
    recommit(input);
    expect(await system.brokenBy(input)).toBe(1);
  });

  it.each(
    Object.entries<Record<string, bigint>>({
      'values that cancel around the field': { 'values.0.1': FIELD / 2n, 'values.1.1': FIELD / 2n + 1n },
      'a value plus the order of the group': { 'values.0.1': 5n + ORDER },
      'a carry from one column into the other, which keeps V': {
        'values.0.0': -70n + 2n ** 65n,
        'values.0.1': 4n,
      },
      'presence borrowed from the value, which keeps V': { 'present.1.0': 3n, 'values.1.0': 19n },
      'one row more than is active': { rows: 4n },
      'one row fewer than is active': { rows: 2n },
      'bounds the wrong way round': { 'min.0': 1000n, 'max.0': -100n },
    }),
  )('refuses %s', async (_, changes) => {
    const input = altered(changes);
    recommit(input);
    expect(await system.brokenBy(input)).toBeGreaterThan(0);
  });

  it.each(
    Object.entries<Record<string, bigint>>({
      'another sign': { 'values.0.0': 70n },
      'another salt': { 'salts.0': 1n },
      'zero for an absent value': { 'present.2.0': 1n },
      'a row passed off as padding': { 'active.2': 0n, 'salts.2': 0n, rows: 2n },
      'padding passed off as a row': { 'active.3': 1n, rows: 4n },
    }),
  )('refuses %s under the row commitments that were published', async (_, changes) => {
    const input = altered(changes);
    recommit(input);
    expect(await system.brokenBy({ ...input, rowCommitments: honest().rowCommitments })).toBe(1);
  });

  it('refuses swapped rows, another blinding and the negated commitment', async () => {
    const {
      rowCommitments: [first, second],
      commitment,
    } = honest();
    expect(await system.brokenBy(altered({ 'rowCommitments.0': second!, 'rowCommitments.1': first! }))).toBe(
      2,
    );
    expect(await system.brokenBy(altered({ blinding: BLINDING + 1n }))).toBe(2);
    expect(await system.brokenBy(altered({ 'commitment.0': -commitment[0]! }))).toBe(1);
  });

  it('refuses each figure off by one, and a negative sum taken modulo the field', async () => {
    for (const [figure, by] of [...upTo(6).map((i) => [i, 1n] as const), [1, FIELD] as const]) {
      const input = honest();
      recommit(input, (figures) => figures.splice(figure, 1, figures[figure]! + by));
      expect(await system.brokenBy(input)).toBe(2);
    }
  });

  it('has no wire that can be changed alone: no input, hint or binding', async () => {
    const wires = await system.wiresOf(honest());
    const touching = wires.map((): System['constraints'] => []);
    for (const constraint of system.constraints)
      for (const [wire] of constraint.flat()) touching[wire]!.push(constraint);
    const free = upTo(wires.length)
      .slice(1)
      .filter((wire) => {
        const value = wires[wire]!;
        // A bit is flipped too, a part is dropped, a root is negated.
        const others = [value + 1n, 1n - value, 0n, -value].filter((x) => mod(x) !== value);
        const passes = others.some((other) => {
          wires[wire] = mod(other);
          return touching[wire]!.every((constraint) => system.broken(wires, [constraint]) === 0);
        });
        wires[wire] = value;
        return passes;
      });
    // The negated binding has the same square. It is public, so that is another statement, not another witness.
    expect(free).toEqual([1]);
    expect(system.broken(wires.with(1, 8n))).toBe(1);
  });

  it('holds exactly where `satisfies` does', async () => {
    const atEdges = upTo(16).map((seed) => {
      const columns = [0, 1].map((c) => {
        const min = drawn([seed, c, 'min'], 2n ** 62n) - 2n ** 61n;
        return {
          mandatory: (seed + c) % 3 === 0,
          min,
          max: min + drawn([seed, c], 1n << BigInt((seed * 5) % 63)),
        };
      });
      const values = columns.map(
        ({ min, max }, c) =>
          [min, max, (min + max) / 2n, null, null, min - 1n, max + 1n][Number(drawn([seed, c, 'at'], 7n))]!,
      );
      return witnessOf(columns, [values]);
    });
    const some = witnessOf([ANY, ANY], [[1n, 2n]]);
    const holding = [
      witnessOf([ANY, ANY], [], 0n),
      witnessOf(
        [ANY, ANY],
        upTo(32).map(() => [MIN_VALUE, MAX_VALUE]),
        2n ** 252n - 1n,
      ),
    ];
    const failing = [
      witnessOf([ANY, ANY], [], 2n ** 252n),
      { ...some, blinding: 1n },
      { ...some, rowCommitments: [1n] },
    ];
    expect([...holding, ...failing].map(satisfies)).toEqual([true, true, false, false, false]);
    expect(new Set(atEdges.map(satisfies)).size).toBe(2);
    for (const witness of [...atEdges, ...holding, ...failing])
      expect((await system.brokenBy(circuitInput(witness))) === 0).toBe(satisfies(witness));
  });
});
