import { describe, expect, expectTypeOf, it } from 'vitest';
import { verifyMatchReceipt, verifyPairResult } from '../../../src/matching/index.js';
import { copyEntry, setEntry } from '../../../src/testing/disk.js';
import { matchedRefs, paid, received, SimulatedBanks, START } from './simulated-banks.js';

describe('readings', () => {
  it('carry open rows over, withdraw the match of a cancelled row, and prove a match', async () => {
    const banks = await SimulatedBanks.start('ab', () => ({ keepResults: 2 }));
    const { periods } = banks.bank('a');
    banks.books.b = [received('A'), received('B', 6)];
    const [first] = await banks.read();
    expectTypeOf(first!.matches[0]!.ours[0]!.amount).toEqualTypeOf<bigint>();
    expect(first).toMatchObject({ period: 1, verdict: 'has-breaks', confirmed: ['b'], unconfirmed: [] });
    expect(first!.matches).toEqual([
      {
        number: 1,
        id: 'b/1/0',
        kind: 'exact',
        pass: 'exact',
        counterparty: 'b',
        ours: [{ ...paid('A'), amount: -5n }],
        theirs: [{ ref: 'A', amount: -5n }],
      },
    ]);
    expect(first!.breaks).toMatchObject([
      {
        kind: 'with-differences',
        since: '2026-03-02',
        differences: ['amount'],
        theirs: [{ ref: 'B', amount: -6n }],
      },
    ]);
    expect(JSON.stringify(first)).toContain('"amount":"-6"');
    expect(await verifyPairResult(first!.manifest, first!.results[0])).toMatchObject({
      period: 1,
      agreed: [{ totals: ['-5', '5'] }],
    });
    const receipt = await banks.bank('b').periods.receipt({ period: 1, match: 1 });
    const { parties } = await verifyMatchReceipt(first!.manifest, receipt);
    expect(parties.map(({ rows }) => rows)).toEqual([
      [{ ref: 'A', amount: -5n }],
      [{ ref: 'A', amount: 5n }],
    ]);
    await expect(periods.receipt({ period: 1, match: 2 })).rejects.toMatchObject({ code: 'USAGE_INVALID' });
    await expect(periods.receipt({ period: 2, match: 1 })).rejects.toMatchObject({
      code: 'RESULT_UNAVAILABLE',
    });
    await expect(banks.bank('a').requestEpoch()).rejects.toThrow('use bank.periods');

    banks.books.b = [received('A'), received('B')];
    const second = await banks.read();
    expect(second.map(matchedRefs)).toEqual([['B'], ['B']]);
    expect(second.map(({ breaks }) => breaks)).toEqual([[], []]);
    banks.books.a = [paid('B')];
    const [, third] = await banks.read();
    const rows = [{ ref: 'A', amount: 5n }];
    expect(third!.withdrawals).toEqual([
      { id: 'a/1/0', by: 'them', counterparty: 'a', ours: rows, theirs: rows },
    ]);
    expect(third!.breaks).toMatchObject([{ kind: 'unpaired', ours: rows }]);
    await banks.wait(1);
    expect(JSON.parse(banks.node('a').read('results/seals/000001/pair-b-1.json')!)).toEqual(
      first!.results[0],
    );
    await expect(banks.resultOf('a', 1)).rejects.toMatchObject({
      detail: { code: 'RESULT_PRUNED', next: 2 },
    });
  });

  it('match with two of four banks down, and one period catches up when one returns', async () => {
    const banks = await SimulatedBanks.start('abcd');
    banks.books = { a: [paid('A'), paid('C', 5, 'c')], b: [received('A')], c: [received('C')] };
    for (const bank of 'cd') banks.node(bank).computer.crash('power');
    const [first] = await banks.read();
    expect([matchedRefs(first!), banks.bank('a').status().problems]).toEqual([['A'], []]);
    expect(first!.unconfirmed.map(({ reason }) => reason)).toEqual(['PAIR_NO_ANSWER', 'PAIR_NO_ANSWER']);
    await banks.read();
    // The reading stays on offer through a restart, but only to the banks that have not answered it.
    await banks.node('a').start();
    await banks.node('c').start();
    const [late] = await banks.read('c');
    expect([matchedRefs(late!), late!.results.map(({ period }) => period)]).toEqual([['C'], [1, 1]]);
    expect((await banks.read('b'))[0]).toMatchObject({ confirmed: [], verdict: 'not-checked' });
    expect(matchedRefs((await banks.read('a'))[0]!)).toEqual(['C']);
  });

  it('are retried while the rows are unreadable, and the counterparty keeps its rows open', async () => {
    const banks = await SimulatedBanks.start();
    banks.books.b = new Error('the database is down');
    await banks.bank('b').periods.request();
    expect((await banks.read('a'))[0]!.breaks.map(({ kind }) => kind)).toEqual([
      'unconfirmed',
      'unconfirmed',
    ]);
    expect(banks.errors[0]).toMatchObject({ bank: 'b', error: { code: 'RECORDS_FAILED' } });
    expect(banks.errors.length).toBeLessThan(7);
    expect(banks.bank('b').status().problems).toEqual([expect.stringContaining('RECORDS_FAILED')]);
    banks.books.b = [received('A')];
    expect(matchedRefs(await banks.resultOf('b', 1))).toEqual(['A']);
    expect(banks.bank('b').status().problems).toEqual([]);
  });

  it('hold an empty export back until it is confirmed, each time', async () => {
    const banks = await SimulatedBanks.start('ab', (bank) => ({
      epochs: { follow: bank === 'b' ? ['a'] : [] },
    }));
    const { periods } = banks.bank('a');
    for (const period of [2, 4]) {
      banks.books.a = [paid('A')];
      expect(matchedRefs((await banks.read('a'))[0]!)).toEqual(['A']);
      banks.books.a = [];
      await periods.request();
      await banks.wait(5);
      await periods.confirm('f'.repeat(32));
      await banks.wait(10);
      const { epoch, problems } = banks.bank('a').status();
      expect(epoch).toBe(period);
      await periods.confirm(/node confirm (\w+)/.exec(problems[0]!)![1]!);
      expect((await banks.resultOf('a', period)).withdrawals).toHaveLength(1);
    }
  });

  it('refuse an offer that is too much larger than their own, and go on', async () => {
    const banks = await SimulatedBanks.start('ab', () => ({ maxSurplusRows: 0 }));
    expect((await banks.read())[1]!.unconfirmed).toEqual([
      { counterparty: 'a', reason: 'PAIR_SURPLUS_TOO_LARGE' },
    ]);
    banks.books.b = [received('A'), received('B')];
    expect((await banks.read()).map(({ confirmed }) => confirmed)).toEqual([['b'], ['a']]);
  });

  it('follow the schedule, and stay in step after an extra one at the bank with the slower clock', async () => {
    const banks = await SimulatedBanks.start('ab', () => ({ epochs: { cron: '*/3 * * * *' } }));
    await banks.wait(10);
    banks.node('a').computer.clockOffset -= 4000;
    await banks.read('a');
    banks.books = { a: [paid('A'), paid('B'), paid('C')], b: [received('C')] };
    expect(matchedRefs(await banks.resultOf('b', 1))).toEqual(['C']);
    await banks.resultOf('a', 2);
    await banks.node('a').start();
    expect((await banks.resultOf('a', 3)).confirmed).toEqual(['b']);
    expect(banks.runs.slice(1)).toEqual([START + 180_000, START + 360_000]);
  });

  it('do not let an unfinished reading of an earlier day delay the next', async () => {
    const banks = await SimulatedBanks.start();
    await banks.bank('a').periods.request();
    await banks.wait(1);
    for (const bank of 'ab') banks.node(bank).computer.clockOffset += 86_400_000;
    banks.books = { a: [paid('A'), paid('B'), paid('C')], b: [received('C')] };
    await banks.node('a').start();
    expect((await banks.read()).map(matchedRefs)).toEqual([['C'], ['C']]);
  });
});

describe('a failing computer', () => {
  it('reports each match once, at whichever write of a reading the power fails', async () => {
    const banks = await SimulatedBanks.start();
    const { computer } = banks.node('a');
    const refs: string[] = [];
    for (let hasCrashed = true; hasCrashed; ) {
      const period = refs.push(`R${refs.length}`);
      banks.books = { a: refs.map((ref) => paid(ref)), b: refs.map((ref) => received(ref)) };
      let writes = 0;
      computer.onDiskChange = () => ++writes === period && computer.crash('power');
      for (const bank of 'ba') await banks.bank(bank).periods.request();
      await banks.wait(2);
      computer.onDiskChange = () => {};
      hasCrashed = writes >= period;
      if (hasCrashed) await banks.node('a').start();
      await banks.wait(6);
      // A request does not survive a crash before the book has the rows.
      if (banks.bank('a').status().epoch === period) await banks.bank('a').periods.request();
      for (const bank of 'ab') {
        const result = await banks.resultOf(bank, period);
        expect([matchedRefs(result), result.breaks], `${bank}, write ${period}`).toEqual([
          refs.slice(-1),
          [],
        ]);
      }
    }
    expect(refs.length).toBeGreaterThan(10);
    expect(banks.errors).toEqual([]);
  });

  it.each(['export read', 'result co-signed'])(
    'finishes a reading if the disk is full after "%s"',
    async (step) => {
      const banks = await SimulatedBanks.start();
      const { computer } = banks.node('a');
      banks.onLog = (bank, event) => {
        if (bank !== 'a' || event !== step) return;
        computer.isDiskFull = true;
        banks.scheduler.after(3000, () => {
          computer.isDiskFull = false;
        });
      };
      expect((await banks.read()).map(matchedRefs)).toEqual([['A'], ['A']]);
      expect(banks.errors[0]).toMatchObject({ bank: 'a', error: { code: 'OUTPUT_FAILED' } });
    },
  );

  it('refuses a book that is older than its results, until the operator states the loss', async () => {
    const banks = await SimulatedBanks.start();
    const node = banks.node('a');
    const backup = node.backUp();
    await banks.read();
    node.computer.crash('kill');
    setEntry(node.computer.disk, node.path('state'), copyEntry(backup).entries.get('state'));
    await expect(node.start()).rejects.toThrow('older than the results');
    node.statedLog = 'lost';
    await node.start();
    await node.start();
    expect(await banks.read('a')).toMatchObject([
      { period: 2, unconfirmed: [{ reason: 'PAIR_RESTART_NEEDED' }] },
    ]);
  });

  it.each(['restored', 'lost'])(
    'matches again with a %s disk once both banks approve a restart',
    async (kind) => {
      const banks = await SimulatedBanks.start();
      await banks.read();
      const backup = banks.node('a').backUp();
      banks.books.b = [received('A'), received('B')];
      await banks.read();
      const [last] = await banks.read();
      banks.node('a').replaceDisk(kind === 'restored' ? backup : undefined);
      await banks.node('a').start();
      await banks.read();
      await banks.approveRestart('a', 'b');
      expect((await banks.read()).map(({ results }) => results)).toEqual([[], []]);
      await banks.approveRestart('b', 'a');
      for (const result of await banks.read()) {
        expect(matchedRefs(result)).toEqual(['A', 'B']);
        expect(result.results).toMatchObject([
          { isRestart: true, parent: last!.results[0]!.digest, agreed: [{ totals: ['-10', '10'] }] },
        ]);
      }
      expect((await banks.read())[0]).toMatchObject({
        matches: [],
        breaks: [],
        results: [{ isRestart: false }],
      });
    },
  );
});
