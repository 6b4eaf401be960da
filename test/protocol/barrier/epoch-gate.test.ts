import { describe, expect, it } from 'vitest';
import { DELTA, Driver, EPOCH, NOON, statusOf } from './driver.js';

/** The time that a run is given at first, with f = 1. */
const RUN_MS = 60 * DELTA;

const ready = (run = NOON) => statusOf({ run, stage: 'ready' });
const go = (run = NOON) => statusOf({ run, stage: 'go' });
const withdrawn = (run = NOON) => statusOf({ run, stage: 'withdrawn' });

describe('a restarted bank', () => {
  it.each([
    [EPOCH - 1, 'withdrawn', 1],
    [EPOCH, 'go', 2],
    [EPOCH + 1, 'withdrawn', 1],
  ])('resumes its run only with records that were stored for its epoch: %i', (epoch, stage, starts) => {
    const bank = new Driver().at(NOON).hear([go(), go(), go()]);
    bank.stored = { ...bank.stored!, epoch };
    expect(bank.restart().hear([go(), go(), go()]).status.stage).toBe(stage);
    expect(bank.emitted('begin')).toHaveLength(starts);
  });
});

describe('a withdrawal of another bank', () => {
  it.each([
    [NOON - 1, NOON],
    [NOON, NOON + 1],
    [NOON + 7, NOON + 1],
  ])('calls for a retry unless it is from an earlier run: %i', (run, wish) => {
    const bank = new Driver().at(NOON).hear([ready(), withdrawn(run), null]);
    expect(bank.at(NOON + RUN_MS).tick().status.wish).toBe(NOON);
    expect(bank.at(NOON + RUN_MS + 1).tick().status.wish).toBe(wish);
  });
});
