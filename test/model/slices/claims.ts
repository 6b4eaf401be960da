import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import type { Profile } from '../../../src/consortium/manifest/parameters.js';
import { quorum } from '../../../src/consortium/manifest/quorum.js';
import { buildConflictTable } from '../../../src/data/conflict/conflict.js';
import { planDisclosures } from '../../../src/data/conflict/disclosure.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { tableRule } from '../../../src/protocol/draft/draft.js';
import { type CheckResult, choices } from './lists.js';

/** An honest bank lacks the key (0) or holds one of two versions. A Byzantine bank can also claim a third. */
const HONEST_VERSIONS = [0, 1, 2];
const BYZANTINE_VERSIONS = [0, 1, 2, 3];

/**
 * Checks whether f Byzantine banks can have anything disclosed, a record or a digest, of a key that at most f honest banks hold.
 * It runs the real `tableRule`, `buildConflictTable` and `planDisclosures` on every combination of holdings and claims, with
 * every number of inputs and both meanings of absence.
 */
export function checkClaims(banks: number, faults: number, profile: Profile): CheckResult {
  const everybody = [...Array(banks).keys()];
  const chain = { disclosurePenalties: everybody.map(() => 0) };
  let cases = 0;
  for (const absence of ['abstain', 'vote'] as const) {
    const schema = parseSchema({
      name: 'model',
      version: 1,
      absence,
      key: ['id'],
      fields: { id: { type: 'integer' } },
    });
    const members: readonly { id: string }[] = everybody.map((bank) => ({ id: `bank-${bank}` }));
    const manifest = { banks: members, faults, schema, profile, disclosureRateLimit: 1 } as Manifest;
    for (let size = quorum(banks, faults); size <= banks; size++) {
      const inputs = everybody.slice(0, size);
      const rule = tableRule(manifest, chain, { inputs });
      for (const honest of choices(HONEST_VERSIONS, faults))
        for (const claimed of choices(BYZANTINE_VERSIONS, faults)) {
          cases++;
          const said = [...honest, ...claimed];
          const versions = inputs.map((bank) => said[bank] ?? 0);
          const held = versions.map((version) => (version > 0 ? new Uint8Array(16).fill(version) : null));
          const table = buildConflictTable(size, [[new Uint8Array(8), held]], rule);
          const { dealers, servers } = planDisclosures(table, { faults, ...rule.disclosure });
          const isShown = table.rows.some(({ digests, prefixes }) => prefixes || digests.some(Boolean));
          if (isShown || dealers.size + servers.size > 0)
            return { cases, found: `${absence}: disclosed for ${versions.join(' ')}` };
        }
    }
  }
  return { cases, found: null };
}
