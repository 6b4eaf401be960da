import { describe, expect, it } from 'vitest';
import { LIMIT_TIMER } from '../../../src/consortium/consensus/pacemaker.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { messageCodec } from '../../../src/protocol/wire/message-codec.js';
import { consortium, DELTA, Net } from '../../protocol/fixtures/network.js';
import { Driver, ended, timeoutOf } from './driver.js';

/** Delivers a bank's timeout for a view that had this level at that bank. */
function hear({ consensus }: Driver, bank: number, view: number, level = view): void {
  consensus.onTimeout(bank, { ...timeoutOf(bank, view), uncountedViews: view - level });
}

/** Ends the current view with timeouts of banks 0 and 1, which state these levels, and of the driven bank 3. */
function failView(driver: Driver, levels: readonly number[]): number {
  const { view } = driver.consensus;
  driver.fire(LIMIT_TIMER);
  driver.consensus.onTimeout(3, driver.timeouts.at(-1)!);
  for (const [bank, level] of levels.entries()) hear(driver, bank, view, level);
  expect(driver.consensus.view).toBe(view + 1);
  return driver.consensus.backoffLevel;
}

describe('the backoff level', () => {
  it('equals the view while no bank restarts, and is then not stated', () => {
    const driver = new Driver().start();
    expect([0, 1, 2].map((view) => failView(driver, [view, view]))).toEqual([1, 2, 3]);
    expect(driver.timers[LIMIT_TIMER]).toBe(3 * 30 * DELTA);
    for (const timeout of driver.timeouts) expect(timeout).not.toHaveProperty('uncountedViews');
  });

  it('falls when a bank that the quorum needs has restarted, and then rises again', () => {
    const driver = new Driver().start(9);
    expect(failView(driver, [9, 0])).toBe(1);
    expect(driver.timers[LIMIT_TIMER]).toBe(30 * DELTA);
    expect(failView(driver, [1, 1])).toBe(2);
    expect(driver.timeouts.at(-1)).toMatchObject({ view: 10, uncountedViews: 9 });
  });

  it('starts from 0 after a restart of the bank itself', () => {
    const driver = new Driver().start(9);
    expect(failView(driver, [9, 9])).toBe(10);
    expect(driver.restored().start().consensus.backoffLevel).toBe(0);
  });

  it('keeps rising if a Byzantine bank states level 0, and always signs before the last honest bank', () => {
    const driver = new Driver().start();
    for (let view = 0; view < 8; view++) {
      const level = driver.consensus.backoffLevel;
      failView(driver, [level, 0]);
      hear(driver, 2, view, level);
    }
    expect(driver.consensus.backoffLevel).toBe(4);
  });

  it('is not raised by one bank, nor made negative', () => {
    const driver = new Driver().start(9);
    failView(driver, [0, 0]);
    hear(driver, 2, 1000);
    expect(failView(driver, [1, 1])).toBe(2);
    expect(failView(driver, [-500, -500])).toBe(0);
  });

  it('never exceeds the view, even if the others are ahead', () => {
    const driver = new Driver().start();
    for (const bank of [0, 1, 2]) hear(driver, bank, 5 + bank);
    driver.consensus.onJustification(ended(1));
    expect(driver.consensus.backoffLevel).toBe(2);
  });

  it('survives the encoding of a timeout', () => {
    const message = { type: 'timeout', ...timeoutOf(0, 5), proposal: null, uncountedViews: 3 } as const;
    const bytes = encode(messageCodec(4), message);
    expect(decode(messageCodec(4), bytes)).toEqual(message);
  });

  it('rises until an epoch ends whose messages all take 20Δ', async () => {
    const fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
    const net = new Net(fixture, { delay: () => 20 * DELTA }).start();
    net.run(2000 * DELTA);
    expect(net.sealed([0, 1, 2, 3])).toBe(true);
    expect(net.output(0, 'view').length).toBeGreaterThan(5);
  });
});
