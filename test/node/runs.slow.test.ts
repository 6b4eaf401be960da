import { describe, expect, it, onTestFinished } from 'vitest';
import { memoryBases } from '../../src/data/base/base-store.js';
import { type Claims, changesAgainstBase } from '../../src/data/base/claims.js';
import type { Dataset } from '../../src/data/records/dataset.js';
import { isConcordatError } from '../../src/errors/error.js';
import { StateFile } from '../../src/host/storage/state-file.js';
import { RunStore } from '../../src/node/storage/run-store.js';
import type { EpochRun } from '../../src/protocol/bank/machine/effects.js';
import type { SealedOutput } from '../../src/protocol/effects/effects.js';
import { sortedRows } from '../../src/protocol/model/outcome/result.js';
import { readSeal, sealDocument } from '../../src/protocol/model/seal/documents.js';
import { checkSeal } from '../../src/protocol/model/seal/seal.js';
import { sealJson } from '../../src/report/text/seal.js';
import { createPrivateConsortium } from '../attacks/private-consortium.js';
import { Folder } from '../cli/folder.js';
import { Disk } from '../host/storage/disk.js';
import { consortium, DELTA, sampleDataset } from '../protocol/fixtures/network.js';
import { Cluster } from './cluster.js';

const fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
const ALL = [0, 1, 2, 3];

/** The export of a run: the amount of record 20 is the run. */
const exportOf = (run: number) => sampleDataset({ 20: run });

/** Returns the run of a seal with the amount of record 20, or the code with which the call ends. */
const endOf = (call: Promise<SealedOutput>): Promise<unknown> =>
  call.then(
    ({ seal, outcome }) => [
      seal.header.run,
      (outcome ? sortedRows(outcome) : undefined)?.find(({ values }) => values[0] === 20n)?.values[1],
    ],
    (error) => (isConcordatError(error) ? error.code : error),
  );

function newState(): StateFile {
  const folder = new Folder();
  const state = new StateFile(folder.path);
  onTestFinished(() => {
    state.close();
    folder.remove();
  });
  return state;
}

const claimsIn = (state: StateFile) => state.names().filter((name) => name.startsWith('claims/'));

async function opened() {
  const states = ALL.map(newState);
  const stores = states.map((state) => new RunStore(state, fixture.manifest));
  const disks = ALL.map(() => new Disk());
  const cluster = await new Cluster(fixture, (bank) => ({
    directory: '/bank',
    fileSystem: disks[bank]!,
    runs: stores[bank]!,
  })).openAll();
  const startAt = (bank: number, run: number) =>
    endOf(cluster.nodes[bank]!.reconcile(exportOf(run), { run }));
  const start = (run: number, banks = ALL) => Promise.all(banks.map((bank) => startAt(bank, run)));
  const untilSealed = () => cluster.run(() => ALL.every((bank) => cluster.output(bank, 'sealed').length > 0));
  /** Locks a value of run 1, and kills all banks before any has decided it. */
  const lockAndKill = async () => {
    cluster.tamper = (packet) =>
      packet.message.type === 'vote' && packet.message.phase === 'commit' ? null : packet;
    void start(1);
    await cluster.run(undefined, DELTA);
    for (const bank of ALL) cluster.kill(bank);
    cluster.tamper = (packet) => packet;
  };
  return { cluster, states, start, untilSealed, lockAndKill };
}

describe('a node that is moved to a later run', () => {
  it('seals the later records, says so in the seal, and stores few runs until then', async () => {
    const { cluster, states, start, untilSealed } = await opened();
    for (let run = 1; run < 7; run++) {
      void start(run, [0, 1]);
      await cluster.run(undefined, 20 * DELTA);
    }
    expect(claimsIn(states[0]!).length).toBeLessThanOrEqual(3);
    const last = start(7);
    await untilSealed();
    expect(await last).toEqual(ALL.map(() => [7, 7n]));

    const { manifest, suite } = fixture;
    const document = sealDocument(manifest, cluster.output(0, 'sealed')[0]!.seal);
    const verified = checkSeal(manifest, readSeal(document, manifest), suite);
    expect([document, verified, sealJson(manifest, verified)]).toMatchObject([
      { run: 7 },
      { run: 7 },
      { run: 7 },
    ]);
    expect(() => readSeal({ ...document, run: 8 }, manifest)).toThrow(/"run"/);
    await cluster.close();
  });

  it('finishes a locked value of an earlier run after a restart, from its own files', async () => {
    const { cluster, start, untilSealed, lockAndKill } = await opened();
    await lockAndKill();
    for (const bank of ALL) await cluster.open(bank);
    const ends = start(2);
    await untilSealed();
    expect(await ends).toEqual(ALL.map(() => [1, 1n]));
  });

  it('reports damaged records of that run, and takes the seal without a result', async () => {
    const { cluster, states, start, untilSealed, lockAndKill } = await opened();
    await lockAndKill();
    const state = states[0]!;
    for (const name of claimsIn(state))
      state.setPieces(
        name,
        [...state.pieces(name)].map((piece) => piece.slice(0, 100)),
      );
    for (const bank of ALL) await cluster.open(bank);
    const ends = start(2);
    await untilSealed();
    expect(await ends).toEqual(ALL.map((bank) => [1, bank === 0 ? undefined : 1n]));
    expect(cluster.output(0, 'refused')).toContainEqual({
      type: 'refused',
      from: 0,
      code: 'NODE_RECORDS_LOST',
    });
  });
});

describe('the stored runs', () => {
  const store = (runs: RunStore, run: EpochRun, claims: Claims, needed: number[] | null) =>
    runs.save(undefined, { type: 'store', ...run, claims, plain: claims, needed });
  const contents = (dataset: Dataset | null) =>
    dataset?.entries.map(({ digest, oprfElements }) => [digest, oprfElements]);

  it('return a dataset of several segments', async () => {
    const state = newState();
    const runs = new RunStore(state, fixture.manifest);
    const dataset = sampleDataset({}, 50_000);
    const bases = memoryBases(fixture.manifest);
    store(runs, { epoch: 3, run: 5 }, changesAgainstBase(bases.empty, dataset), []);
    state.close();
    expect([...state.pieces(claimsIn(state)[0]!)].length).toBeGreaterThan(2);
    expect(runs.load(runs.latest!, bases)?.records.size).toBe(dataset.size);
    expect(runs.load({ epoch: 4, run: 5 }, bases)).toBeNull();
  });

  it('are removed unless they are needed, or may be', () => {
    const state = newState();
    const claims = changesAgainstBase(memoryBases(fixture.manifest).empty, exportOf(1));
    const countAfter = (epoch: number, run: number, needed: number[] | null) => {
      store(new RunStore(state, fixture.manifest), { epoch, run }, claims, needed);
      return claimsIn(state).length;
    };
    expect(countAfter(0, 1, [])).toBe(1);
    expect(countAfter(0, 10, null)).toBe(2);
    expect(countAfter(0, 20, [1])).toBe(2);
    expect(countAfter(1, 30, [1])).toBe(1);
  });

  it('return the OPRF outputs with the records under the private profile', async () => {
    const { datasetsOf, under } = await createPrivateConsortium();
    const { manifest, withOutputs } = under(5n);
    const dataset = withOutputs(datasetsOf(['1111', '2222', '3333'])[0]!);
    const runs = new RunStore(newState(), manifest);
    const bases = memoryBases(manifest);
    const run = { epoch: 0, run: 1 };
    store(runs, run, changesAgainstBase(bases.empty, dataset), []);
    expect(contents(runs.load(run, bases)!.records)).toEqual(contents(dataset));
  });
});
