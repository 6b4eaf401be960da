// Attacks on the rules for colliding key ids, for rows of the base with few holders, and for padding.

import { loadSuite } from '../../src/consortium/manifest/load-suite.js';
import type { Profile } from '../../src/consortium/manifest/parameters.js';
import { maxFaults } from '../../src/consortium/manifest/quorum.js';
import type { Suite } from '../../src/consortium/signing/suite.js';
import { defineSchema } from '../../src/data/definition/schema-json.js';
import { Dataset } from '../../src/data/records/dataset.js';
import { sortedRows } from '../../src/protocol/model/outcome/result.js';
import { SketchKey } from '../../src/protocol/model/sketch/sketch-key.js';
import type { SimulatedConsortiumOptions } from '../../src/sim/hosts/consortium-options.js';
import { SimulatedConsortium } from '../../src/sim/hosts/simulated-consortium.js';
import { createMessageReader } from '../../src/sim/network/message-reader.js';
import { networkPreset } from '../../src/sim/network/presets.js';
import type { Attacks } from './attack.js';

/** One bank's notes, by their keys. */
type Notes = Readonly<Record<string, string>>;

export interface Terms extends Partial<SimulatedConsortiumOptions> {
  readonly suite: Suite;
  readonly profile: Profile;
  readonly absence?: 'vote' | 'abstain';
}

export function datasetOf(notes: Notes, absence: Terms['absence'] = 'vote'): Dataset {
  const fields = { id: { type: 'string' }, note: { type: 'string', maxLength: 9000 } } as const;
  const schema = defineSchema({ name: 'notes', version: 1, absence, key: ['id'], fields });
  return Dataset.fromRecords(schema, Object.entries(notes));
}

/** Runs an epoch for each list of the banks' notes. Returns what the first bank has sealed in the last one. */
export function runEpochs({ absence, ...terms }: Terms, ...epochs: (readonly Notes[])[]) {
  const [first = [], ...later] = epochs.map((banks) => banks.map((notes) => datasetOf(notes, absence)));
  const simulation = new SimulatedConsortium({
    schema: first[0]!.schema,
    banks: first.map((dataset, i) => ({ id: `bank-${i}`, dataset })),
    faults: maxFaults(first.length),
    adversaries: new Map(),
    network: networkPreset('synchronous', { banks: first.length }),
    seed: 1,
    oprf: terms.profile === 'private' ? {} : undefined,
    ...terms,
  });
  let record = simulation.runEpoch();
  for (const datasets of later) record = simulation.runEpoch(datasets);
  const outcome = record.sealed[0]!.outcome!;
  return {
    keys: sortedRows(outcome)
      .map(({ values }) => values[0])
      .sort(),
    reasons: outcome.breaks.map(({ reason }) => reason),
    opened: [...record.requests[0]!.versions.values()].flat().flatMap((entry) => entry?.values[1] ?? []),
    violations: simulation.checker.violations,
  };
}

/** Runs an epoch under `abstain` in which all keys have the same id, as if a leader had searched for them. */
export function runWithOneId(terms: Terms, banks: readonly Notes[]) {
  const { keyId, itemLanes, storedLanes } = SketchKey.prototype;
  const sameDigest = new Uint8Array(32);
  SketchKey.prototype.keyId = function () {
    return keyId.call(this, sameDigest);
  };
  SketchKey.prototype.itemLanes = function (_, ...rest) {
    itemLanes.call(this, sameDigest, ...rest);
  };
  SketchKey.prototype.storedLanes = function (_, records, at, out) {
    this.itemLanes(sameDigest, new Uint8Array(records.buffer, records.byteOffset + at, 32), out, 0);
  };
  try {
    return runEpochs({ ...terms, absence: 'abstain', skipsRecomputation: true }, banks);
  } finally {
    Object.assign(SketchKey.prototype, { keyId, itemLanes, storedLanes });
  }
}

/** Three banks that each hold another key. A tie goes to the first. */
export const LONE_KEYS: readonly Notes[] = [{ invented: 'x' }, { planted: 'x' }, { lone: 'secret' }, {}];

/** Seals a table among four banks. Then one is down, another loses rows, and the remaining two change a row and add one. */
export function runOutage(terms: Terms) {
  const sealed = { common: 'old', unchanged: 'old', changed: 'old', half: 'old' };
  const ahead = { ...sealed, changed: 'new', added: 'new' };
  return runEpochs(
    { ...terms, outages: [{ bank: 3, from: 1, until: 2, afterMs: 0 }] },
    Array(4).fill(sealed),
    [ahead, { ...ahead, half: 'new' }, { common: 'old' }, { common: 'old' }],
  );
}

/** Returns the length of the payload in which a bank deals a note, if all banks agree on another of `commonLength` bytes. */
export function dealtLength(terms: Terms, noteLength: number, commonLength = 9000): number {
  const read = createMessageReader(4);
  const lengths: number[] = [];
  const onSend = (from: number, _to: number, bytes: Uint8Array): void => {
    const message = read(bytes);
    if (from === 0 && message?.type === 'slices') lengths.push(message.dispersal.dispersal!.length);
  };
  const banks = [...'abcd'].map((letter) => ({
    common: 'x'.repeat(commonLength),
    k: letter.repeat(noteLength),
  }));
  runEpochs({ ...terms, onSend }, banks);
  if (lengths.length === 0) throw new Error('the bank dealt nothing');
  return lengths[0]!;
}

export async function profileAttacks(): Promise<Attacks> {
  const suite = await loadSuite();
  const guarded: Terms = { suite, profile: 'guarded' };
  const compareLengths = (profile: Profile, short: number, long: number): string[] =>
    dealtLength({ suite, profile }, short) === dealtLength({ suite, profile }, long)
      ? []
      : ['the length of slices tells two notes apart'];
  return {
    'an invented key has the id of keys at honest banks': () =>
      (['shared', 'guarded'] as const)
        .flatMap((profile) => runWithOneId({ suite, profile }, LONE_KEYS).keys)
        .map((key) => `a key with one holder is sealed: ${key}`),

    'two banks change rows during an outage': () => runOutage(guarded).violations,

    'four of seven inputs keep a deleted row'() {
      const heldBy = (holders: number): Notes[] =>
        Array.from({ length: 7 }, (_, bank) => ({ common: 'x', ...(bank < holders && { revoked: 'x' }) }));
      const { keys, violations } = runEpochs(guarded, heldBy(7), heldBy(4));
      return keys.includes('revoked') ? ['a deleted row stays in the result'] : violations;
    },

    'a note crosses the boundary of a size class under private': () => compareLengths('private', 240, 260),

    'notes of one size class are dealt under guarded': () => [
      ...compareLengths('guarded', 1, 230),
      ...compareLengths('guarded', 300, 480),
    ],
  };
}
