import { expect, it } from 'vitest';
import { sealEpoch } from './resolution/executor.js';
import { searchResolution } from './resolution/search.js';

const epoch = await sealEpoch();

it('the resolution keeps its guarantees in every state, even if the functions of honest banks differ', () => {
  expect(searchResolution(epoch, 2)).toEqual({
    states: 394,
    bankStates: 8138,
    certified: [0, 1],
    found: null,
  });
});
