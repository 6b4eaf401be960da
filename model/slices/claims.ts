import { buildConflictTable } from '../../src/data/conflict/conflict.js';
import { planDisclosures } from '../../src/data/conflict/disclosure.js';
import { defineSchema } from '../../src/data/schema/schema-json.js';
import type { Manifest } from '../../src/protocol/consortium/manifest.js';
import { DEFAULT_PARAMETERS } from '../../src/protocol/consortium/parameters.js';
import { quorum } from '../../src/protocol/consortium/quorum.js';
import { tableRule } from '../../src/protocol/drafts/draft.js';
import { type Checked, choices } from './lists.js';

/** What a liar can say of a key whose id it has seen: that it lacks it, holds the honest version (1), or one of two others. */
const VERSIONS = [0, 1, 2, 3];
const CLAIMS = VERSIONS.flatMap((version) => [false, true].map((amends) => ({ version, amends })));

/**
 * Whether liars can have a record disclosed that one honest bank alone holds, in a first view under an inherited key. They have the
 * lowest indices, the first of them leads, and all have seen the record's id before they say anything. Runs the real `tableRule`
 * and `planDisclosures` on all that they can claim, with every number of inputs, whether absence votes or abstains.
 *
 * @param isLeaderLate false takes the rule away: the leader's claims count as if it had been bound by its Open
 */
export function checkClaims(banks: number, faults: number, isLeaderLate = true): Checked {
  const schedule = [...Array(banks).keys()];
  const chain = { schedule, owed: schedule.map(() => 0) };
  const inherited = isLeaderLate ? new Uint8Array(32) : null;
  let cases = 0;
  for (const absence of ['abstain', 'vote'] as const) {
    const schema = defineSchema({
      name: 'model',
      version: 1,
      absence,
      key: ['id'],
      fields: { id: { type: 'integer' } },
    });
    const manifest = { faults, schema, parameters: DEFAULT_PARAMETERS } as Manifest;
    for (let size = quorum(banks, faults); size <= banks; size++)
      for (const claims of choices(CLAIMS, faults)) {
        cases++;
        const inputs = schedule.slice(0, size);
        const amended = inputs.filter((bank) => claims[bank]?.amends);
        const versions = inputs.map((bank) => claims[bank]?.version ?? Number(bank === faults));
        const held = versions.map((version) => (version > 0 ? new Uint8Array(16).fill(version) : null));
        const rule = tableRule(manifest, chain, { inputs, amended, commonRecords: 0, inherited });
        const table = buildConflictTable(size, [[new Uint8Array(8), held]], rule);
        const { dealers, servers } = planDisclosures(table, { faults, ...rule.disclosure });
        if (dealers.size + servers.size > 0)
          return { cases, found: `${absence}: disclosed for ${versions.join(' ')}` };
      }
  }
  return { cases, found: null };
}
