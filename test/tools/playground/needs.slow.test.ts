import { expect, it } from 'vitest';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { OFFERED } from '../../../tools/playground/page/markup.js';
import { NEEDS_LATER_EPOCH, unmetNeeds } from '../../../tools/playground/play/needs.js';
import { play } from '../../../tools/playground/play/play.js';
import { DEFAULT_SCENARIO } from '../../../tools/playground/play/scenario.js';

const bls = await loadBls();

it.each(OFFERED.strategy.map(([name]) => name))(
  'choosing %s in the playground makes it attack, unless it needs a later epoch',
  { tags: 'long' },
  (strategy) => {
    const chosen = { ...DEFAULT_SCENARIO, strategy };
    const [trace] = play({ ...chosen, ...unmetNeeds(chosen) }, bls);
    expect(trace!.grade).toBe(NEEDS_LATER_EPOCH.has(strategy) ? 'untested' : 'sound');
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
