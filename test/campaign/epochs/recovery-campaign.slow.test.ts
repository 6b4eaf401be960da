import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import type { Suite } from '../../../src/consortium/signing/suite.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { WriteAheadLog } from '../../../src/protocol/effects/write-ahead-log.js';
import { guaranteeOf } from '../shrink.js';
import { calm } from './calm-scenario.js';
import { drawScenario, drawWithoutRuns } from './draw-scenario.js';
import { EpochCampaign, type EpochVerdict } from './run.js';
import { honestOf, type Scenario } from './scenario.js';

let suite: Suite;
let campaign: EpochCampaign;
beforeAll(async () => {
  suite = defaultSuite(await loadBls(), await loadRistretto());
  campaign = new EpochCampaign(suite, 500);
});
afterEach(() => {
  vi.restoreAllMocks();
});

const byzantineBank = (bank: number, strategy: string) => ({
  bank,
  strategies: [strategy],
  trigger: { kind: 'always' } as const,
});
const run = (changes: Partial<Scenario>): EpochVerdict => campaign.run({ ...calm, ...changes });

describe('scenarios generated from seeds', () => {
  const drawn = Array.from({ length: 1000 }, (_, i) => drawScenario(i + 1));

  it('have lost disks, banks that are down through epochs, reconfigurations and both meanings of absence', () => {
    const count = (has: (scenario: Scenario) => unknown): number => drawn.filter(has).length;
    expect(count(({ crashes }) => crashes.some(({ disk }) => disk === 'lost'))).toBeGreaterThan(50);
    expect(count(({ outages }) => outages)).toBeGreaterThan(50);
    expect(count(({ reconfiguration }) => reconfiguration?.late.length === 0)).toBeGreaterThan(40);
    expect(
      count(({ reconfiguration }) => reconfiguration && reconfiguration.late.length > 0),
    ).toBeGreaterThan(10);
    expect(count(({ absence }) => absence === 'abstain')).toBeGreaterThan(200);
  });

  it('count lost disks and outages towards the f tolerated faults', () => {
    for (const { banks, faults, byzantine, crashes, outages = [], epochs } of drawn) {
      const gone = [...crashes.filter(({ disk }) => disk), ...outages].map(({ bank }) => bank);
      for (const bank of gone) expect(honestOf(banks, byzantine)).toContain(bank);
      // A Byzantine bank that only answers falsely takes part otherwise.
      const answering = ['false-history', 'false-base', 'slow-base'];
      const costly = byzantine.filter(({ strategies }) =>
        strategies.some((name) => !answering.includes(name)),
      );
      const missing = outages.length > 0 ? costly.length : byzantine.length;
      expect(missing + gone.length).toBeLessThanOrEqual(faults);
      for (const { from, until } of outages) expect(from < until && until < epochs).toBe(true);
    }
  });
});

it('a bank catches up after an outage although a Byzantine bank hides the last sealed epoch', () => {
  const away = { epochs: 3, records: 8, divergence: 0.1, disputed: 0 };
  for (const seed of [6, 20])
    expect(
      run({
        ...away,
        seed,
        byzantine: [byzantineBank(1, 'false-history')],
        outages: [{ bank: 0, from: 0, afterMs: 50, until: 2 }],
      }),
    ).toMatchObject({ violations: [] });
});

describe('a bank that crashes while it releases slices', () => {
  it('is not reported for an early release, although its host never learned that the inputs were agreed', () => {
    const crash = { bank: 1, step: 12, during: 'send', share: 0.3, downMs: 44 } as const;
    const dealt = { seed: 167, divergence: 0, disputed: 0.1, duplicate: 0.5, reorder: 0.1, healsAtMs: 4100 };
    for (const disk of [undefined, 'lost'] as const)
      expect(run({ ...dealt, crashes: [{ ...crash, ...(disk && { disk }) }] })).toMatchObject({
        violations: [],
        crashes: 1,
      });
  });
});

describe('a bank that lost its disk', () => {
  const crash = { bank: 1, step: 10, during: 'send', share: 1, downMs: 30 } as const;
  const lost = { epochs: 4, crashes: [{ ...crash, disk: 'lost' as const }] };

  it('asks the others, signs nothing meanwhile, and takes part again', () => {
    expect(run(lost)).toMatchObject({ violations: [], lost: 1, crashes: 1 });
  });

  it('is reported by the invariant checker if it signs instead of abstaining', () => {
    vi.spyOn(WriteAheadLog.prototype, 'abstains').mockReturnValue(false);
    expect(run(lost).violations).toContainEqual(
      expect.stringMatching(/^integrity: .*bank-1 lost its log and signs: /),
    );
  });

  it('detects the loss from its own signatures if its host mistakes the empty disk for that of a new bank', () => {
    const unstable = { untilMs: 4000, drop: 0.1, late: 0.5, lateMs: 1200 };
    const replaced = { ...crash, bank: 0, step: 11, disk: 'replaced' as const };
    // Whether anybody shows it a signature of its own depends on the order of messages.
    const found = (seed: number) =>
      run({ seed, votes: 'leader', healsAtMs: 4000, unstable, crashes: [replaced] }).violations;
    expect(
      found(Array.from({ length: 40 }, (_, i) => i + 1).find((seed) => found(seed).length > 0)!),
    ).toEqual(['integrity: epoch 0: bank-0 finds signatures that its log does not have']);
  });
});

describe('a bank that is down through epochs', () => {
  const outages = [{ bank: 2, from: 0, afterMs: 50, until: 2 }];

  it('learns the sealed epochs from honest peers, and takes part in the next one', () => {
    const byzantine = [byzantineBank(0, 'false-history')];
    const verdict = run({ seed: 15, epochs: 3, outages, byzantine });
    expect(verdict).toMatchObject({ violations: [], caughtUp: 1 });
    expect([...verdict.acted]).toEqual(['false-history']);
  });
});

describe('a successor manifest', () => {
  const reconfiguration = { joining: 1, leaving: [0], rekeyed: [2], late: [] };

  it('is followed by an epoch under it, whoever joins, leaves, or changes its keys', () => {
    expect(run({ reconfiguration, byzantine: [byzantineBank(3, 'equivocate')] })).toMatchObject({
      violations: [],
      reconfigured: true,
    });
  });

  it('never takes effect alongside the next epoch of the old manifest, even if banks are late', () => {
    for (const late of [[1], [1, 2]]) {
      const verdict = run({
        reconfiguration: { ...reconfiguration, late },
        byzantine: [byzantineBank(3, 'equivocate')],
      });
      expect(verdict).toMatchObject({ violations: [], reconfigured: false });
    }
  });

  it('is reported as a violation if its signers keep voting under the old manifest', () => {
    vi.spyOn(WriteAheadLog.prototype, 'isMuted').mockReturnValue(false);
    const contested = { ...reconfiguration, late: [1] };
    expect(run({ reconfiguration: contested }).violations.map(guaranteeOf)).toContain('reconfiguration');
  });
});

describe('the invariant checker raises no false alarm', () => {
  it('when a bank that lost its disk crashes in the step that ends its recovery', () => {
    expect(campaign.run({ ...drawWithoutRuns(1915), protocol: 13 })).toMatchObject({
      violations: [],
      lost: 1,
    });
  });

  it('when the only holder of a key is an input and then goes down', () => {
    expect(campaign.run({ ...drawScenario(1936), protocol: 13 }).violations).toEqual([]);
  });
});
