import { describe, expect, it } from 'vitest';
import { BANKS, TableCluster } from '../bank/table-cluster.js';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

/** Four banks with one row each, whose programs request epochs. Idle time is skipped by moving the wall clocks. */
class RequestingBanks {
  readonly cluster: TableCluster;
  /** The value that each bank's source returns. */
  readonly values: Record<string, string> = { a: 'old', b: 'old', c: 'old', d: 'old' };
  readonly reads: string[] = [];
  /** Whether every read returns another value. */
  isLive = false;
  /** The runs that each bank has begun. */
  readonly #runs: Record<string, Set<unknown>> = {};
  #epochMs = 0;

  // A bank that returns first waits 57Δ for the rows that it missed, so the others wait longer than that.
  constructor(gatherMs = 15_000) {
    this.cluster = new TableCluster({
      config: { epochs: { gatherMs } },
      records: (bank) => {
        this.reads.push(bank);
        return [{ k: 1, v: this.isLive ? `read ${this.reads.length}` : this.values[bank]! }];
      },
      onLog: (bank, _, event, { epoch, run, durationMs }) => {
        if (event === 'epoch begun' && epoch === 1) this.#runs[bank] = new Set(this.#runs[bank]).add(run);
        if (event === 'epoch sealed' && epoch === 0) this.#epochMs = durationMs as number;
      },
    });
  }

  /** Starts the banks, and seals epoch 0. */
  async start(): Promise<this> {
    await this.cluster.start();
    await this.cluster.scheduler.advance(1000);
    await this.cluster.seal(0);
    await this.cluster.scheduler.advance(1000);
    return this;
  }

  request(banks: string): Promise<number[]> {
    return Promise.all([...banks].map((bank) => this.cluster.node(bank).handle!.requestEpoch()));
  }

  /** Waits until each of these banks has begun this many runs of epoch 1. */
  async untilBegun(banks: string, runs: number): Promise<void> {
    const hasBegun = (bank: string) => (this.#runs[bank]?.size ?? 0) >= runs;
    for (let ms = 0; ms < MINUTE_MS && ![...banks].every(hasBegun); ms++)
      await this.cluster.scheduler.advance(1);
    expect([...banks].filter(hasBegun).join('')).toBe(banks);
  }

  /** Requests epoch 1, and returns when this share of an epoch's duration has passed. */
  async runPartly(share: number, banks = BANKS): Promise<void> {
    await this.request(banks);
    await this.untilBegun('a', 1);
    await this.cluster.scheduler.advance(Math.round(share * this.#epochMs));
    expect(this.cluster.about('a', 1)).toBeNull();
  }

  /** Moves all wall clocks on, and changes the records of these banks. */
  skip(milliseconds: number, changed = BANKS): void {
    for (const { computer } of this.cluster.nodes.values()) computer.clockOffset += milliseconds;
    for (const bank of changed) this.values[bank] = 'new';
  }

  /** Returns the value that an epoch has from a bank. */
  async valueIn(epoch: number, bank: string): Promise<unknown> {
    await this.cluster.until(bank, () => this.cluster.about(bank, epoch));
    const { rows, breaks, notCompared } = await this.cluster.node(bank).handle!.result(epoch);
    expect(notCompared).toEqual([]);
    const own = breaks?.[0]?.sides.find(({ banks }) => banks.includes(bank));
    if (own?.holds === 'other') return own.value;
    for await (const { v } of rows!) return v;
    return null;
  }

  /** Expects that the banks seal no epoch after this one, and that none waits for one. */
  async expectLastEpoch(epoch: number): Promise<void> {
    await this.cluster.until(BANKS, (bank) => this.cluster.about(bank, epoch));
    await this.cluster.scheduler.advance(3000);
    for (const { handle } of this.cluster.nodes.values())
      expect(handle!.status()).toMatchObject({ epoch: epoch + 1, waiting: null });
  }
}

describe('a request on the day after an interrupted epoch', () => {
  it.each([
    { when: 'early', share: 0.2, killed: BANKS, changed: BANKS },
    { when: 'late', share: 0.8, killed: BANKS, changed: BANKS },
    { when: 'late', share: 0.8, killed: 'a', changed: BANKS },
    { when: 'late', share: 0.8, killed: BANKS, changed: 'b' },
  ])('has the new records of $changed, if $killed died $when', async ({ share, killed, changed }) => {
    const banks = await new RequestingBanks().start();
    await banks.runPartly(share);
    banks.cluster.kill(killed);
    await banks.cluster.scheduler.advance(5000);

    banks.skip(DAY_MS, changed);
    await banks.cluster.start(killed);
    expect(await banks.request(BANKS)).toEqual([2, 2, 2, 2]);
    for (const bank of BANKS) expect(await banks.valueIn(2, bank)).toBe(banks.values[bank]);
    await banks.expectLastEpoch(2);
  });

  it('passes over a retry, in which the draft of the earlier run is still sealed', async () => {
    const banks = await new RequestingBanks().start();
    await banks.runPartly(0.7);
    banks.cluster.kill();
    banks.skip(DAY_MS);
    await banks.cluster.start();
    await banks.untilBegun(BANKS, 2);
    expect(banks.cluster.about('a', 1)).toBeNull();

    expect(await banks.request(BANKS)).toEqual([2, 2, 2, 2]);
    expect(await banks.valueIn(2, 'a')).toBe('new');
  });
});

describe('a request while the bank holds records that it read', () => {
  it.each([
    [0.9, 1, 'old'],
    [2, 2, 'new'],
    [61, 2, 'new'],
  ])('%d minutes ago, as a quorum waits for a bank, names epoch %i', async (minutes, epoch, value) => {
    const banks = await new RequestingBanks(180 * MINUTE_MS).start();
    banks.cluster.kill('d');
    await banks.request('abc');
    await banks.cluster.scheduler.advance(2000);
    banks.skip(minutes * MINUTE_MS);
    await banks.cluster.scheduler.advance(2000);

    expect(await banks.request('abc')).toEqual([epoch, epoch, epoch]);
    await banks.cluster.start('d');
    expect(await banks.valueIn(epoch, 'a')).toBe(value);
  });

  it('needs no further epoch after a long wait for a quorum, because the bank has read again', async () => {
    const banks = await new RequestingBanks().start();
    banks.cluster.kill('cd');
    await banks.request('ab');
    await banks.cluster.scheduler.advance(2000);
    banks.skip(120 * MINUTE_MS);
    await banks.cluster.scheduler.advance(2000);

    expect(await banks.request('a')).toEqual([1]);
    await banks.cluster.start('cd');
    expect(await banks.valueIn(1, 'a')).toBe('new');
  });
});

describe('a request that is seconds late, on a table that always changes,', () => {
  it.each([false, true])('joins the running epoch without a read (after a restart: %s)', async (restarts) => {
    const banks = await new RequestingBanks().start();
    banks.isLive = true;
    await banks.runPartly(0.3, 'abc');
    const reads = banks.reads.length;
    if (restarts) await banks.cluster.start('d');

    expect(await banks.request('d')).toEqual([1]);
    await banks.expectLastEpoch(1);
    expect(banks.reads).toHaveLength(reads);
  });
});
