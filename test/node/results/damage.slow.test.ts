import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import type { AddressInfo } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { finish } from '../../../src/data/steps.js';
import { isConcordatError } from '../../../src/errors/error.js';
import { type BankHandle, openBank } from '../../../src/node/index.js';
import { readNode } from '../../../src/node/jobs/read-node.js';
import { openEpoch } from '../../../src/node/result-readers/partitioned-result.js';
import { writeLateResult } from '../../../src/node/results/late-result.js';
import type { ReceiptDocument } from '../../../src/protocol/model/seal/receipts/receipt.js';
import { Random } from '../../../src/virtual/random.js';
import { runEpoch } from '../../formats/banks.js';
import { HTTP, serveOnLoopback } from '../bank/served-cluster.js';
import { PASSWORD } from '../service/world.js';
import { OperatedWorld } from '../setup/operated-world.js';

/** The only row's balance in each epoch. Epochs 1 and 2 have one table, so that no root tells their lists apart. */
const BALANCES = ['10.00', '21.00', '21.00', '43.00', '54.00'];
const EPOCHS = [...BALANCES.keys()];
const REFUSED = 'refused';

/** A running bank with five epochs. Epoch 3 also has a late result, and epoch 4 has its rows only in one. */
class StoredBank {
  private constructor(
    readonly world: OperatedWorld,
    readonly handle: BankHandle,
    private readonly url: string,
  ) {}

  static async create(): Promise<StoredBank> {
    const world = await OperatedWorld.create('a');
    world.alter('a/node.json', { http: HTTP });
    const servers = serveOnLoopback();
    let balance = '';
    const records = () => [{ id: 1, balance, fee: '0.00' }];
    const handle = await openBank({
      config: world.at('a/node.json'),
      password: PASSWORD,
      records,
      onError() {},
    });
    onTestFinished(() => handle.close({ force: true }));
    for (const epoch of EPOCHS) {
      balance = BALANCES[epoch]!;
      await runEpoch([handle], epoch);
    }

    const bank = new StoredBank(
      world,
      handle,
      `http://127.0.0.1:${(servers[0]!.address() as AddressInfo).port}`,
    );
    await bank.#addLateResult(3);
    await bank.#addLateResult(4);
    world.alter('a/results/000004/epoch.json', { state: 'seal-only' });
    for (const name of ['list.json', 'changes.csv']) rmSync(bank.path(4, name));
    for (const epoch of EPOCHS) cpSync(bank.path(epoch), world.at(`intact/${epoch}`), { recursive: true });
    return bank;
  }

  /** Stores an epoch's own result as if a peer had sent it. */
  async #addLateResult(epoch: number): Promise<void> {
    const stored = openEpoch(await readNode(this.world.at('a/node.json')), epoch);
    if (stored.state !== 'complete') throw new Error(`epoch ${epoch} is ${stored.state}`);
    const { list } = stored.rows.read((store) => store.get(stored.list.result));
    const { manifest, seal, config } = stored;
    finish(writeLateResult(config, { manifest, bank: 'a', tableEpoch: 0, seal, list }));
  }

  path(epoch: number, name = ''): string {
    return this.world.at(join(`a/results/00000${epoch}`, name));
  }

  async repair(): Promise<void> {
    for (const epoch of EPOCHS) replace(this.path(epoch), this.world.at(`intact/${epoch}`));
    // The bank keeps the list of its last receipt in memory, where harm to a late result's file cannot reach it.
    await this.handle.receipt({ epoch: 0, key: { id: 1 } });
  }

  async get(path: string): Promise<{ status: number; body: string }> {
    const headers = { authorization: `Bearer ${this.world.text('a/token').trim()}` };
    const response = await fetch(`${this.url}${path}`, { headers });
    return { status: response.status, body: await response.text() };
  }

  /** Returns the epoch and the balance that each reader gives for an epoch, or that it refuses. */
  async answers(epoch: number): Promise<Record<string, string>> {
    const { world, handle } = this;
    const unlessRefusal = (error: unknown) => (isConcordatError(error) ? REFUSED : Promise.reject(error));
    const balanceIn = (csv: string) => /^id,balance,fee\n1,(.*),0\.00\n$/.exec(csv)?.[1];
    const claimOf = ({ epoch: claimed, claim }: ReceiptDocument) =>
      `${claimed} ${claim.state === 'present' && claim.row.balance}`;
    const command = async (line: string, answer: () => string) => {
      const from = world.printed.length;
      const code = await world.spawn(line);
      expect(world.printed.slice(from)).not.toContain('internal error');
      return code === 0 ? answer() : REFUSED;
    };
    const library = async () => {
      // A bank waits for a newest epoch that has no folder, so that wait counts as its refusal.
      const waiting = new AbortController();
      const pending = handle.result(epoch, { signal: waiting.signal });
      waiting.abort(REFUSED);
      const result = await pending.catch((error) => (error === REFUSED ? null : Promise.reject(error)));
      if (!result?.rows) return REFUSED;
      const balances = [];
      for await (const { balance } of result.rows) balances.push(balance);
      return `${result.seal.epoch} ${balances}`;
    };

    const page = await this.get(`/epochs/${epoch}/reconciled.csv`);
    return {
      result: await library().catch(unlessRefusal),
      receiptOfLibrary: await handle.receipt({ epoch, key: { id: 1 } }).then(claimOf, unlessRefusal),
      export: await command(
        `export --config ./a/node.json --epoch ${epoch} --out ./out`,
        () => `${world.json('out/seal.json').epoch} ${balanceIn(world.text('out/reconciled.csv'))}`,
      ),
      receipt: await command(
        `receipt ./a/results/00000${epoch} --key 1 --manifest ./a/manifest.json --out ./receipt.json`,
        () => claimOf(JSON.parse(world.text('receipt.json'))),
      ),
      page: page.status === 200 ? `${epoch} ${balanceIn(page.body)}` : REFUSED,
    };
  }

  /** Checks that all readers give an epoch's table or all refuse it, and returns whether they give it. */
  async agrees(epoch: number, context = ''): Promise<boolean> {
    const answers = await this.answers(epoch);
    const expected = answers.result === REFUSED ? REFUSED : `${epoch} ${BALANCES[epoch]}`;
    expect(answers, context).toEqual(
      Object.fromEntries(Object.keys(answers).map((name) => [name, expected])),
    );
    return expected !== REFUSED;
  }
}

function replace(path: string, source: string): void {
  rmSync(path, { recursive: true, force: true });
  cpSync(source, path, { recursive: true });
}

/** Does something to the folders that a disk or an operator might. Returns its description and the epochs hit. */
function harm(bank: StoredBank, random: Random): { what: string; epochs: number[] } {
  const pathsOf = (epoch: number) => [
    bank.path(epoch),
    ...readdirSync(bank.path(epoch), { recursive: true, encoding: 'utf8' })
      .sort()
      .map((name) => bank.path(epoch, name)),
  ];
  const all = EPOCHS.filter((epoch) => existsSync(bank.path(epoch))).flatMap((epoch) =>
    pathsOf(epoch).map((path) => ({ epoch, path, isFolder: statSync(path).isDirectory() })),
  );
  const kind = random.pick(['delete', 'cut', 'alter', 'copy', 'swap'] as const);
  const target = random.pick(all.filter(({ isFolder }) => !isFolder || (kind !== 'cut' && kind !== 'alter')));
  const { epoch, path } = target;

  if (kind === 'copy' || kind === 'swap') {
    const isNested = (other: string) => [dirname(path), path].includes(other) || dirname(other) === path;
    const alike = all.filter((other) =>
      target.isFolder ? other.isFolder : basename(other.path) === basename(path),
    );
    const other = random.pick(alike.filter((each) => !isNested(each.path)));
    if (kind === 'copy') replace(path, other.path);
    else {
      renameSync(path, bank.world.at('swapped'));
      renameSync(other.path, path);
      renameSync(bank.world.at('swapped'), other.path);
    }
    return {
      what: `${kind} ${other.path} ${path}`,
      epochs: kind === 'copy' ? [epoch] : [epoch, other.epoch],
    };
  }

  if (kind === 'delete') rmSync(path, { recursive: true });
  else {
    const bytes = readFileSync(path);
    const offset = random.int(Math.max(1, bytes.length));
    writeFileSync(
      path,
      kind === 'cut' ? bytes.subarray(0, offset) : bytes.fill(bytes[offset]! ^ 1, offset, offset + 1),
    );
  }
  return { what: `${kind} ${path}`, epochs: [epoch] };
}

it('after harm to stored epochs, the library, export, receipt and the page all give the right table or all refuse', async () => {
  const bank = await StoredBank.create();
  for (const epoch of EPOCHS) expect(await bank.agrees(epoch)).toBe(true);

  const verdicts = new Set<boolean>();
  for (let seed = 0; seed < Number(process.env.SEEDS ?? 60); seed++) {
    const random = new Random(seed);
    const harms = Array.from({ length: 1 + random.int(2) }, () => harm(bank, random));
    const context = `seed ${seed}: ${harms.map(({ what }) => what).join(', ')}`;
    for (const epoch of new Set(harms.flatMap(({ epochs }) => epochs))) {
      verdicts.add(await bank.agrees(epoch, context));
    }
    await bank.repair();
  }
  expect(verdicts).toEqual(new Set([true, false]));
});

it('a file of another epoch is refused by name, even if both epochs have one table', async () => {
  const bank = await StoredBank.create();
  for (const name of ['', 'seal.json', 'epoch.json', 'list.json']) {
    replace(bank.path(2, name), bank.path(1, name));
    expect(await bank.agrees(2, name)).toBe(false);
    expect(await bank.world.command('export --config ./a/node.json --epoch 2 --out ./out', 2)).toContain(
      `${name || 'seal.json'}: it belongs to epoch 1`,
    );
    expect((await bank.get('/epochs/2/changes.csv')).status).toBe(500);
    await bank.repair();
  }

  replace(bank.path(1), bank.path(0));
  expect((await bank.get('/epochs/1/seal.json')).status).toBe(500);
  expect(JSON.parse((await bank.get('/view')).body).markup).toMatch(/unreadable.*it belongs to epoch 0/s);
  expect(await bank.world.command('breaks list --config ./a/node.json', 1)).toContain(
    'its seal belongs to epoch 0',
  );

  // Neither a damaged first folder nor a damaged member that no table needs costs the rows.
  await bank.repair();
  writeFileSync(bank.path(3, 'seal.json'), '');
  bank.world.alter('a/results/000002/epoch.json', { notCompared: 7, run: 'x' });
  for (const epoch of [2, 3]) expect(await bank.agrees(epoch)).toBe(true);
});

describe('export without --epoch', () => {
  it('takes the newest seal, and fails without touching the last export if that lacks its rows', async () => {
    const bank = await StoredBank.create();
    const { world } = bank;
    const line = 'export --config ./a/node.json --out ./out';
    expect(await world.command(line)).toContain('of epoch 4');
    const table = world.text('out/reconciled.csv');
    expect(table).toContain(BALANCES[4]);

    const failsWith = async (words: string) => {
      expect(await world.command(line, 2)).toContain(words);
      expect(world.text('out/reconciled.csv')).toBe(table);
    };
    rmSync(bank.path(4, 'late/list.json'));
    await failsWith('lacks list.json');
    rmSync(bank.path(4, 'late'), { recursive: true });
    await failsWith('the seal of epoch 4, but not its rows');
    world.alter('a/results/000004/epoch.json', { state: 'differs' });
    await failsWith('the seal of epoch 4, but this bank has computed other rows');
    cpSync(bank.path(4), world.at('a/results/seals/000004'), { recursive: true });
    rmSync(bank.path(4), { recursive: true });
    await failsWith('the seal of epoch 4, but its rows are no longer kept');
    rmSync(world.at('a/results/seals'), { recursive: true });
    await failsWith('it has no epoch 4');
    expect(await world.command(`${line} --epoch 3`)).toContain('of epoch 3');
  });

  it('fails while the newest seal has no folder yet, and needs no state file', async () => {
    const world = await OperatedWorld.create('a');
    const records = () => [{ id: 1, balance: '10.00', fee: '0.00' }];
    const config = world.at('a/node.json');
    const handle = await openBank({ config, password: PASSWORD, records, onError() {} });
    onTestFinished(() => handle.close({ force: true }));
    await runEpoch([handle], 0);

    // A file in the place of the observations keeps the node from writing the next folder.
    const observations = world.at('a/results/observations');
    rmSync(observations, { recursive: true });
    writeFileSync(observations, '');
    await handle.requestEpoch();
    await expect.poll(() => handle.status().epoch, { timeout: 30_000 }).toBe(2);

    const line = 'export --config ./a/node.json --out ./out';
    expect(await world.command(line, 2)).toContain('it has no epoch 1');
    rmSync(observations);
    await handle.result(1);
    await handle.close();
    writeFileSync(world.at('a/state/node.sqlite'), 'damaged');
    expect(await world.command(line)).toContain('of epoch 1');
  });
});
