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
