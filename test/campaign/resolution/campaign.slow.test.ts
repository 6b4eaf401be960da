import { describe, expect, it } from 'vitest';
import { sweep } from '../../sweep.js';
import { ON_RESOLUTIONS } from '../epochs/draw-scenario.js';
import { RESOLUTION_STRATEGIES } from './adversaries.js';
import { resolutionCampaign } from './run.js';
import { drawResolutionScenario } from './scenario.js';

const campaign = await resolutionCampaign();

/** Returns a scenario under the protocol with which it failed, because its leaders depend on that. */
const pinned = (seed: number, protocol = 13) => ({ ...drawResolutionScenario(seed), protocol });

describe('epochs with a reconcile function', () => {
  it('are drawn with every behaviour of a function and every strategy against it', () => {
    const drawn = Array.from({ length: 100 }, (_, i) => campaign.draw(i + 1));
    const kinds = drawn.flatMap(({ reconcileFunction }) =>
      reconcileFunction!.behaviours.map(({ kind }) => kind),
    );
    expect(new Set(kinds)).toEqual(new Set(['right', 'late', 'never', 'throws', 'invalid', 'differs']));
    const used = drawn.flatMap(({ byzantine }) => byzantine.flatMap(({ strategies }) => strategies));
    expect(used).toEqual(expect.arrayContaining([...ON_RESOLUTIONS, ...Object.keys(RESOLUTION_STRATEGIES)]));
    expect(JSON.parse(JSON.stringify(drawn))).toEqual(drawn);
  });

  it('allow a further view to an honest leader whose sketches by chance do not decode', () => {
    expect(campaign.run(pinned(45, 12)).violations).toEqual([]);
  });

  it('go on when the twin of a bank that makes false claims falls behind', () => {
    expect(campaign.run(pinned(580095)).violations).toEqual([]);
  });

  it('go on when both twins of a bank compute the result', () => {
    expect(campaign.run(pinned(900261)).violations).toEqual([]);
  });

  it('may split the honest executors evenly while the Byzantine bank is not an executor', () => {
    expect(campaign.run(pinned(2000270)).violations).toEqual([]);
  });

  it('let a bank sign again if a torn write has kept the end of its recovery', () => {
    expect(campaign.run(pinned(16000039)).violations).toEqual([]);
  });

  it('allow further replies to a bank that crashes on each day of a long wait for the OPRF', {
    tags: 'long',
  }, () => {
    expect(campaign.run(pinned(8000272)).violations).toEqual([]);
  });

  it.each(Array.from({ length: sweep(4, 60) }, (_, i) => i + 1))('violate nothing in seed %i', (seed) => {
    expect(campaign.run(campaign.draw(seed)).violations).toEqual([]);
  });
});
