import { describe, expect, it } from 'vitest';
import { isConcordatError } from '../../src/crypto/encoding/error.js';
import { memoryBases } from '../../src/data/base/base-store.js';
import { claimsOf } from '../../src/data/base/claims.js';
import { sortedRows } from '../../src/data/outcome/result.js';
import type { Dataset } from '../../src/data/records/dataset.js';
import { RunFiles } from '../../src/node/storage/run-files.js';
import { checkSeal } from '../../src/protocol/seal/check-seal.js';
import { readSeal, sealDocument } from '../../src/protocol/seal/documents.js';
import type { SealedOutput } from '../../src/protocol/wire/effects.js';
import { sealJson } from '../../src/report/text/seal.js';
import { Disk } from '../host/storage/disk.js';
import { createPrivateConsortium } from '../mutation/attacks/private-consortium.js';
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

async function opened() {
  const disks = ALL.map(() => new Disk());
  const cluster = await new Cluster(fixture, (bank) => ({
    directory: '/bank',
    fileSystem: disks[bank]!,
  })).openAll();
  const start = (run: number, banks = ALL) =>
    Promise.all(banks.map((bank) => endOf(cluster.nodes[bank]!.reconcile(exportOf(run), { epoch: 0, run }))));
  const runFiles = (bank: number) => disks[bank]!.names().filter((name) => name.includes('run-'));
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
  return { cluster, disks, start, runFiles, untilSealed, lockAndKill };
}

describe('a node that is moved to a later run', () => {
  it('seals the later records, says so in the seal, and stores few runs until then', async () => {
    const { cluster, start, runFiles, untilSealed } = await opened();
    const replaced = [];
    for (let run = 1; run < 7; run++) {
      replaced.push(start(run, [0, 1]));
      await cluster.run(undefined, 20 * DELTA);
    }
    expect(runFiles(0).length).toBeLessThanOrEqual(3);
    expect(await start(6, [0])).toEqual(['NODE_BUSY']);
    expect(await start(-1, [0])).toEqual(['NODE_RUN_INVALID']);
    const last = start(7);
    await untilSealed();
    expect(await last).toEqual(ALL.map(() => [7, 7n]));
    expect(new Set((await Promise.all(replaced)).flat())).toEqual(new Set(['NODE_RUN_REPLACED']));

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
    expect(ALL.flatMap(runFiles)).toEqual([]);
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
    const { cluster, disks, start, untilSealed, lockAndKill } = await opened();
    await lockAndKill();
    disks[0]!.put('/bank/run-0', disks[0]!.content('/bank/run-0').slice(0, -40));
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

describe('the files of runs', () => {
  const contents = (dataset: Dataset | null) =>
    dataset?.entries.map(({ digest, oprfElements }) => [digest, oprfElements]);

  it('return a dataset of several segments', async () => {
    const disk = new Disk();
    const dataset = sampleDataset({}, 50_000);
    const bases = memoryBases(fixture.manifest);
    await (await RunFiles.open(disk, '/bank', fixture.manifest, 'bank-0')).store(
      3,
      5,
      claimsOf(bases.empty, dataset),
      [],
    );
    const files = await RunFiles.open(disk, '/bank', fixture.manifest, 'bank-0');
    expect(disk.content('/bank/run-0').length).toBeGreaterThan(2 ** 20);
    expect((await files.load(3, 5, bases))?.records.size).toBe(dataset.size);
    expect(await files.load(4, 5, bases)).toBeNull();
  });

  it('return the OPRF outputs with the records under the private profile', async () => {
    const { datasetsOf, under } = await createPrivateConsortium();
    const { manifest, withOutputs } = under(5n);
    const dataset = withOutputs(datasetsOf(['1111', '2222', '3333'])[0]!);
    const files = await RunFiles.open(new Disk(), '/bank', manifest, manifest.banks[0]!.id);
    const bases = memoryBases(manifest);
    await files.store(0, 1, claimsOf(bases.empty, dataset), []);
    expect(contents((await files.load(0, 1, bases))!.records)).toEqual(contents(dataset));
  });
});
