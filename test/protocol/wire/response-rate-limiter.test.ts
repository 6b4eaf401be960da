import { beforeAll, describe, expect, it } from 'vitest';
import { timeoutStatement } from '../../../src/consortium/consensus/certificate.js';
import { Outbox } from '../../../src/consortium/machine/effects.js';
import { leaderOf } from '../../../src/consortium/manifest/chain.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import {
  DEFAULT_BURST,
  RATE_LIMIT_TIMER,
  ResponseRateLimiter,
} from '../../../src/protocol/wire/response-rate-limiter.js';
import { wantStatement } from '../../../src/protocol/wire/statements.js';
import { consortium, DELTA, dealingConsortium, type Fixture, Net, others } from '../fixtures/network.js';

let fixture: Fixture;
beforeAll(async () => {
  fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
});

describe('the response allowance of a peer', () => {
  it('refills one token at a time at doubling intervals, and its timer runs only while tokens are missing', () => {
    const outbox = new Outbox();
    const limiter = new ResponseRateLimiter(outbox, DELTA);
    const takes = (to: number, what: string): number =>
      Array.from({ length: 20 }, () => limiter.take({ to, resource: what })).filter(Boolean).length;
    expect(takes(1, 'a')).toBe(DEFAULT_BURST);
    expect(takes(1, 'b')).toBe(DEFAULT_BURST);
    expect(takes(2, 'a')).toBe(DEFAULT_BURST);
    expect(outbox.take().timers).toEqual([{ id: RATE_LIMIT_TIMER, after: 4 * DELTA }]);
    const given: number[] = [];
    for (let turn = 1; turn <= 40; turn++) {
      limiter.onTimer();
      if (takes(1, 'a') > 0) given.push(turn);
    }
    expect(given).toEqual([1, 3, 7, 15, 31]);
    limiter.reset();
    expect(takes(1, 'a')).toBe(DEFAULT_BURST);
    outbox.take();
    for (let turn = 0; turn < 3; turn++) limiter.onTimer();
    expect(outbox.take().timers).toHaveLength(2);
    limiter.onTimer();
    expect(outbox.take().timers).toEqual([]);
  });

  it('gives fewer than 40 responses per resource in a day to a bank that asks constantly', () => {
    const limiter = new ResponseRateLimiter(new Outbox(), DELTA);
    let given = 0;
    for (let turn = 0; turn < 86_400 / 4; turn++) {
      while (limiter.take({ to: 1, resource: 'seal/0' })) given++;
      limiter.onTimer();
    }
    expect(given).toBeLessThan(40);
  });

  it('is charged by the requested amount, and cannot be overdrawn', () => {
    const limiter = new ResponseRateLimiter(new Outbox(), DELTA);
    const take = (amount: number): boolean =>
      limiter.take({ to: 0, resource: 'symbols', amount, burst: 10, refill: 4 });
    expect([take(11), take(7), take(4), take(3), take(1)]).toEqual([false, true, false, true, false]);
    limiter.onTimer();
    expect([take(5), take(4), take(1)]).toEqual([false, true, false]);
  });
});

describe('answers that a network loses', () => {
  it('do not use up what a bank may ask for: after 60 Δ of them it finishes the epoch', () => {
    const leader = leaderOf(new Net(fixture).banks[0]!.chain, 0);
    const [slow] = others(fixture, leader) as [number];
    const net = new Net(fixture, {
      delay: ({ to, message: { type } }, now) => {
        if (to !== slow) return 100;
        if (type === 'draft' || type === 'forward') return null;
        return now < 60 * DELTA && (type === 'draft-copy' || ['seal', 'compact-seal'].includes(type))
          ? null
          : 100;
      },
    }).start();
    net.run(60 * DELTA);
    expect(net.sealed([slow])).toBe(false);
    net.run(20 * DELTA);
    expect(net.sealed([slow])).toBe(true);
    expect(net.output(slow, 'sealed')[0]!.outcome).not.toBeNull();
  });
});

describe('a bank that the seal needs, and that crashes for an hour after the decision', () => {
  it('is answered soon enough to seal within 120Δ of its repair', async () => {
    const dealing = await dealingConsortium(4, 1);
    const [crashing, absent] = others(dealing, leaderOf(new Net(dealing).banks[0]!.chain, 0)) as [
      number,
      number,
    ];
    const repairedAt = 4200 * DELTA;
    const net = new Net(dealing, {
      absent: [absent],
      // The bank never lives to use the slices that it asks for.
      delay: ({ to, message }, now) =>
        to === crashing && message.type === 'release' && now < repairedAt ? null : 100,
    }).start();
    while (net.now < repairedAt) net.run(140 * DELTA).restart(crashing);
    expect(net.sealed([crashing])).toBe(false);
    net.run(repairedAt * 2, () => net.sealed(others(dealing, absent)));
    expect((net.now - repairedAt) / DELTA).toBeLessThanOrEqual(120);
    expect(net.sealed(others(dealing, absent))).toBe(true);
  });
});

describe('a bank that floods a peer with requests', () => {
  it('gets the seal twice, whichever type of request it uses, and once more after 4Δ', () => {
    const net = new Net(fixture).start().run();
    const [asker, holder] = [0, 1] as const;
    const before = net.packets('seal').length;
    const want = { epoch: 0, value: null };
    const view = 0;
    const requests: Message[] = [
      { type: 'want', ...want, signature: fixture.sign(asker, wantStatement(want)) },
      {
        type: 'timeout',
        epoch: 0,
        view,
        certificate: null,
        proposal: null,
        justification: null,
        signature: fixture.sign(asker, timeoutStatement(0, view, null)),
      },
      net.packets('result')[0]!.message,
    ];
    const beg = (): number => {
      const had = net.packets('seal').length;
      for (let i = 0; i < 100; i++)
        for (const message of requests) net.post({ from: asker, to: holder, message });
      net.run(300);
      return net.packets('seal').length - had;
    };
    expect(beg()).toBe(DEFAULT_BURST);
    net.run(4 * DELTA);
    expect(beg()).toBe(1);
    expect(net.packets('seal').length - before).toBe(DEFAULT_BURST + 1);
    // No epoch is due, so the pauses grow beyond 64Δ.
    const answers = Array.from({ length: 8 }, () => net.run(70 * DELTA) && beg());
    expect(answers).toContain(0);
  });
});
