// Four real nodes of the previous release halt on one name, because their runtimes have different Unicode tables. Their operators
// install this release and follow docs/guides/runbook.md. They change neither the name nor their runtimes.
// In a second story only one bank has the older tables, so the false evidence gets into a seal.
// Most of the time is spent waiting for the nodes' own timers.

import { beforeAll, describe, expect, it } from 'vitest';
import { Api } from '../node/service/ledger-api.js';
import { freeAddresses } from '../node/service/world.js';
import { expectDifferentTables, NAME, NEWER, OLDER, RUNTIMES, SCHEMA } from '../node/unicode-runtimes.js';
import {
  awaitEvent,
  BANKS,
  folder,
  logged,
  NEW,
  nodes,
  OLD,
  outputOf,
  recover,
  replaceText,
  resultOf,
  runtimes,
  sealOf,
  start,
  startNode,
  stopNode,
  until,
  useStory,
} from './story.js';

/** With `GATHER_MS`, this Δ lets even a slow machine include every bank. */
const DELTA_MS = 6000;
const GATHER_MS = 90_000;
/** The time for an epoch in which a stopped bank is first awaited, and then leads one of two views of 30Δ. */
const EPOCH_MS = GATHER_MS + 2 * 30 * DELTA_MS;

const apis = new Map<string, Api>();

/** Writes each bank's export, with its name for account 2, in the order of `BANKS`. */
function writeExports(names: readonly string[]): void {
  for (const [i, bank] of BANKS.entries()) replaceText(`${bank}.csv`, `account,name\n1,Ada\n2,${names[i]}\n`);
}

async function createConsortium(): Promise<void> {
  const addresses = await freeAddresses(2 * BANKS.length);
  folder.write('schema.json', SCHEMA);
  folder.write('consortium.json', {
    schema: 'schema.json',
    banks: Object.fromEntries(BANKS.map((bank, i) => [bank, addresses[i]])),
    delta: DELTA_MS,
    epochs: { gatherMs: GATHER_MS },
  });
  const init = 'node init consortium.json --bank $BANK --data $BANK.csv --kdf-cost 10 --http';
  await Promise.all(
    BANKS.map(async (bank, i) => {
      const http = addresses[BANKS.length + i];
      await outputOf(start(OLD, `${init} ${http}`, bank));
      await startNode(OLD, bank);
      apis.set(bank, new Api(`http://${http}`, folder.text(`${bank}/token`).trim()));
    }),
  );
}

const requestEpoch = () =>
  Promise.all([...nodes.keys()].map((bank) => apis.get(bank)!.request('/epochs', { method: 'POST' })));

/** Requests an epoch, and checks that every running bank is an input and ends with the sealed rows. */
async function sealEpoch(epoch: number): Promise<void> {
  await requestEpoch();
  await awaitEvent('results written', epoch, EPOCH_MS);
  const inputs = [...nodes.keys()].sort();
  const root = sealOf('west', epoch).resultRoot;
  for (const node of nodes.values())
    expect(logged('epoch sealed', [node]).at(-1)).toMatchObject({ epoch, inputs, root, state: 'complete' });
}

/** Runs steps 2 and 3 of the recovery, and starts the nodes. */
async function recoverFrom(epoch: number): Promise<void> {
  const [, code] = /Code\s+([0-9a-f]{64})/.exec(await recover(`--from ${epoch}`))!;
  await recover(`--confirm ${code}`);
  await Promise.all(BANKS.map((bank) => startNode(NEW, bank, { protocol: 9 })));
}

/** Starts the verification of one bank's history on the verifier's runtime. */
function verifyHistory(owner: string, verifier: string) {
  const line = `verify --history ${owner}/results --manifest ${owner}/manifest.json --successors ${owner}/successors`;
  return start(NEW, line, verifier);
}

/** Returns the number of banks against which each node has evidence, in the order of `BANKS`. */
const countAccused = () =>
  Promise.all(
    BANKS.map(async (bank) => {
      const { body } = await apis.get(bank)!.request('/metrics');
      return Number(/^concordat_proven_faulty_banks (\d+)$/m.exec(body)![1]);
    }),
  );

describe.skipIf(!OLDER)('a halt on Unicode tables (needs OLDER_UNICODE_NODE)', { timeout: 600_000 }, () => {
  useStory();
  beforeAll(() => {
    expectDifferentTables();
    for (const bank of BANKS) runtimes.set(bank, RUNTIMES[bank]!);
  });

  it('begins when two nodes of the old release accuse an honest bank', async () => {
    writeExports(['Zoe', 'Zoe', 'Zoey', 'Zo']);
    await createConsortium();
    await sealEpoch(0);
    // The account is disputed, so every bank's version is opened.
    writeExports(['Zoe', 'Zoe', 'Zoey', NAME]);
    await requestEpoch();
    await until(() => logged('evidence').length === 2);
    for (const line of logged('evidence')) expect(line).toMatchObject({ peer: 'west', kind: 'bad-slices' });
    for (const api of apis.values()) expect((await api.request('/ready')).status).toBe(200);
    // Each node tries to finish the epoch for a minute before it exits.
    await Promise.all(BANKS.map(stopNode));
    expect(logged('epoch sealed').map(({ epoch }) => epoch)).not.toContain(1);
  });

  it('outlasts the installation of the new release, whose nodes all advise a recovery', async () => {
    // This only spares the test that minute at later stops.
    for (const bank of BANKS) folder.alter(`${bank}/node.json`, { stopMs: 1000 });
    await Promise.all(BANKS.map((bank) => startNode(NEW, bank)));
    for (const [bank, node] of nodes) {
      const halt = await until(() => logged('epoch halted', [node])[0], EPOCH_MS);
      expect(halt).toMatchObject({ epoch: 1, cause: 'split-results', remedy: 'recover' });
      expect(await apis.get(bank)!.request('/ready')).toMatchObject({
        status: 503,
        body: { reasons: [expect.stringContaining('stop the nodes, and run `concordat node recover`')] },
      });
    }
    expect(await countAccused()).toEqual([1, 1, 0, 0]);
  });

  it('ends with a recovery that clears the accusation, although the name and the runtimes remain', async () => {
    await Promise.all(BANKS.map(stopNode));
    expect(await recover()).toMatch(/Last seal +epoch 0\s+First epoch +2 or later/);
    await recoverFrom(2);
    await sealEpoch(2);
    expect(await countAccused()).toEqual([0, 0, 0, 0]);
    for (const api of apis.values()) expect((await api.request('/ready')).status).toBe(200);
  });

  it('leaves the accused bank a full member, which forms a quorum with its two accusers', async () => {
    // Without east, a new row needs west's share of the OPRF key, its records and its signatures.
    await stopNode('east');
    for (const bank of nodes.keys()) replaceText(`${bank}.csv`, `${folder.text(`${bank}.csv`)}3,Eve\n`);
    await sealEpoch(3);
    expect(folder.text(`${resultOf('north', 3)}/changes.csv`)).toContain(',3,Eve');
    expect(logged('evidence', nodes.values())).toEqual([]);
  });

  it('leaves histories of an accuser and of the accused that both runtimes verify', async () => {
    const banks = ['north', 'west'];
    for (const owner of banks)
      for (const verifier of banks)
        expect(await outputOf(verifyHistory(owner, verifier))).toContain('3 seals, up to epoch 3');
  });
});

describe.skipIf(!OLDER)('false evidence in a seal (needs OLDER_UNICODE_NODE)', { timeout: 600_000 }, () => {
  const REFUSAL = 'piece of evidence 0 is invalid';
  let lastEpoch = 0;
  useStory();
  beforeAll(() => {
    expectDifferentTables();
    for (const bank of BANKS) runtimes.set(bank, bank === 'west' ? OLDER : NEWER);
  });

  it('is refused by the one bank with the older tables', async () => {
    writeExports(['Zoe', 'Zoe', 'Zoey', NAME]);
    await createConsortium();
    // A seal that west happens to assemble has no evidence, which then waits for the next one.
    for (; ; lastEpoch++) {
      await requestEpoch();
      await until(() => logged('results written', [nodes.get('north')!]).length > lastEpoch);
      if (sealOf('north', lastEpoch).evidence.length > 0) break;
      await awaitEvent('results written', lastEpoch);
    }
    await until(() =>
      logged('message refused', [nodes.get('west')!]).some(({ code }) => code === 'SEAL_EVIDENCE_INVALID'),
    );
    await Promise.all(BANKS.map(stopNode));
  });

  it('holds up a recovery until that bank has the newer tables', async () => {
    const first = lastEpoch + 2;
    const line = `node recover --config $BANK/node.json --from ${first}`;
    const attempts = BANKS.map((bank) => start(NEW, line, bank));
    await until(() => attempts[BANKS.indexOf('west')]!.output.includes(REFUSAL));
    for (const { child } of attempts) child.kill('SIGINT');
    await Promise.all(attempts.map(({ ended }) => ended));
    runtimes.set('west', NEWER);
    await recoverFrom(first);
    await sealEpoch(first);
    expect(await countAccused()).toEqual([0, 0, 0, 0]);
  });

  it('leaves a history that verifies only with the newer tables', async () => {
    expect(await outputOf(verifyHistory('north', 'west'))).toContain(`up to epoch ${lastEpoch + 2}`);
    runtimes.set('auditor', OLDER);
    expect(await outputOf(verifyHistory('north', 'auditor'), 1)).toContain(REFUSAL);
  });
});
