import { describe, expect, it } from 'vitest';
import { sealEpoch } from './resolution/executor.js';
import { searchResolution } from './resolution/search.js';

const epoch = await sealEpoch();

describe('the resolution among four executors, in every state', () => {
  it('certifies only an honest output, which f + 1 honest banks store, and never gives it up early', () => {
    expect(searchResolution(epoch, 1)).toEqual({
      states: 123,
      bankStates: 2360,
      certified: [0],
      found: null,
    });
  });
});

it('the resolution keeps its guarantees in every state, even if the functions of honest banks differ', {
  tags: 'long',
}, () => {
  expect(searchResolution(epoch, 2)).toEqual({
    states: 394,
    bankStates: 8138,
    certified: [0, 1],
    found: null,
  });
});
