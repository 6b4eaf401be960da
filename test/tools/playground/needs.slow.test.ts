import { expect, it } from 'vitest';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { OFFERED } from '../../../tools/playground/page/markup.js';
import { NEEDS_LATER_EPOCH, unmetNeeds } from '../../../tools/playground/play/needs.js';
import { play } from '../../../tools/playground/play/play.js';
import { DEFAULT_SCENARIO } from '../../../tools/playground/play/scenario.js';
import { observeDeeds, PROMISED_DEEDS } from './deeds.js';

const bls = await loadBls();

it('knows the deeds of every strategy on offer that a first epoch allows', () => {
  const offered = OFFERED.strategy.map(([name]) => name);
  expect([...Object.keys(PROMISED_DEEDS), ...NEEDS_LATER_EPOCH].sort()).toEqual(offered.sort());
});

it.each(OFFERED.strategy.map(([name]) => name))(
  'with the form’s settings, %s does what its description promises, or the page says that it did not',
  { tags: 'long' },
  (strategy) => {
    const chosen = { ...DEFAULT_SCENARIO, strategy };
    const { trace, deeds } = observeDeeds({ ...chosen, ...unmetNeeds(chosen) }, bls);
    if (NEEDS_LATER_EPOCH.has(strategy)) {
      expect(deeds).toEqual([]);
      expect(trace).toMatchObject({ grade: 'untested', verdict: expect.stringContaining('never happened') });
    } else {
      expect(deeds).toEqual(expect.arrayContaining([...PROMISED_DEEDS[strategy]!]));
      expect(trace.grade).toBe('sound');
    }
  },
);

/** The strategies whose description promises an attack as leader, and nothing else. */
const ONLY_AS_LEADER = OFFERED.strategy.filter(([, , hint = '']) => /^as leader[^;]*$/.test(hint));

it.each(ONLY_AS_LEADER.map(([name]) => name))('%s does not count for a bank that never leads', (strategy) => {
  const chosen = { ...DEFAULT_SCENARIO, strategy, records: 50 };
  const [trace] = play({ ...chosen, ...unmetNeeds(chosen), lead: 'last', network: 'synchronous' }, bls);
  expect(trace!.story.filter(({ leader }) => trace!.byzantine.includes(leader!))).toEqual([]);
  expect(trace).toMatchObject({ grade: 'untested', attacks: [{ departures: [] }] });
});
