// A model of one new key in one draft, with f = 1. It tries every leader, every choice of late and punctual inputs, every set of
// holders, of stated vouchers and of attesters. The real code builds the table, closes its row, and judges tags and vouchers.
//
// It restates who has seen which id, and which tags an honest bank can verify. Messages are timely, so an honest late bank has
// given no cause.

import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { protocolRules } from '../../../src/consortium/manifest/protocol-version.js';
import { quorum } from '../../../src/consortium/manifest/quorum.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { areTagsRight, TAG_LENGTH } from '../../../src/protocol/model/conflict/blind-claims.js';
import { buildConflictTable } from '../../../src/protocol/model/conflict/conflict.js';
import { planDisclosures } from '../../../src/protocol/model/conflict/disclosure.js';
import { type Attestations, areTagsAttested } from '../../../src/protocol/model/draft/attestations.js';
import type { DecodedDraft } from '../../../src/protocol/model/draft/decoded-draft.js';
import { type DraftHeader, tableRule } from '../../../src/protocol/model/draft/draft.js';
import { Verdicts } from '../../../src/protocol/steps/compare/vouching.js';
import { type CheckResult, choices } from '../slices/lists.js';

const ATTACKER = 0;
const ID = new Uint8Array(8);
const VERSION = new Uint8Array(16).fill(1);
const INVENTED = new Uint8Array(16).fill(2);
const RIGHT_TAG = new Uint8Array(TAG_LENGTH).fill(1);
const WRONG_TAG = new Uint8Array(TAG_LENGTH);
const SCHEMA = parseSchema({
  name: 'model',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: { id: { type: 'integer' } },
});

/** A draft's banks. Each is an input, so a bank's index is also its position. */
interface Draft {
  readonly inputs: readonly number[];
  readonly leader: number;
  readonly late: readonly number[];
  /** The banks that are listed as holders. If the attacker is one, its claim is blind. */
  readonly holders: readonly number[];
  readonly vouchers: readonly (readonly number[])[];
}

const subsetsOf = (banks: readonly number[]): number[][] =>
  Array.from({ length: 2 ** banks.length }, (_, mask) => banks.filter((_, i) => (mask >> i) & 1));

const without = (banks: readonly number[], others: readonly number[]): number[] =>
  banks.filter((bank) => !others.includes(bank));

/** Returns the vouchers that a leader may state. Only those among the holders matter. */
function statementsOf({ inputs, leader, late, holders }: Omit<Draft, 'vouchers'>): Draft['vouchers'][] {
  const punctual = without(inputs, late);
  if (leader !== ATTACKER) {
    return [late.map((bank) => (bank === ATTACKER ? without(punctual, holders) : punctual))];
  }
  return [...choices(subsetsOf(without(holders, late)), late.length)];
}

/** Yields the drafts of these inputs in which the attacker claims the key beside two holders, or three honest banks hold it. */
function* draftsOf(inputs: readonly number[], quorumSize: number): Generator<Draft> {
  const isAllowed = (late: number[]) => late.length === 0 || inputs.length - late.length === quorumSize;
  for (const leader of [ATTACKER, 1]) {
    for (const late of subsetsOf(inputs).filter(isAllowed)) {
      if (leader !== ATTACKER && late.includes(leader)) continue;
      for (const holders of subsetsOf(inputs).filter(({ length }) => length === 3)) {
        const isInPartialDraft = without(holders, late).length > 0;
        const hasSeenId = leader === ATTACKER || (late.includes(ATTACKER) && isInPartialDraft);
        if (holders.includes(ATTACKER) && !hasSeenId) continue;
        const draft = { inputs, leader, late, holders };
        for (const vouchers of statementsOf(draft)) yield { ...draft, vouchers };
      }
    }
  }
}

/** Returns whether a draft closes its row, and whether a quorum can attest it and let it be decided. */
function judge(manifest: Manifest, { inputs, leader, late, holders, vouchers }: Draft) {
  const header = { inputs, includedByRequest: late, slot: { view: 0, index: 1 } } as DraftHeader;
  const chain = { disclosurePenalties: manifest.banks.map(() => 0), schedule: [leader] };
  const rule = tableRule(manifest, chain, header);
  // If all inputs had one version, the key would be in the common set, whose root takes the record's digest.
  const claimed = holders.length === inputs.length ? INVENTED : VERSION;
  const held = inputs.map((bank) =>
    holders.includes(bank) ? (bank === ATTACKER ? claimed : VERSION) : null,
  );
  const ownTag = () => (leader === ATTACKER ? WRONG_TAG : RIGHT_TAG);
  const table = buildConflictTable(inputs.length, [[ID, held]], rule, { ownTag, vouchers });
  const plan = planDisclosures(table, { faults: 1, ...rule.disclosure });
  const decoded = { draft: { header }, table, plan } as DecodedDraft;

  const verdicts = new Verdicts();
  if (late.includes(ATTACKER)) verdicts.add(ATTACKER, decoded, null);
  const attests = (bank: number): boolean =>
    bank === ATTACKER ||
    (areTagsRight(table, bank, () => RIGHT_TAG) && !verdicts.isWronglyOmitted(decoded, bank));
  const punctual = without(inputs, late);
  const missing = punctual.filter((bank) => !attests(bank));
  // More attesters never harm a draft, so the leader takes all that it can get.
  const nonAttesters = missing.map((bank) => ({
    commitment: { bank },
  })) as unknown as Attestations['nonAttesters'];
  const isAttested = missing.length === 0 || areTagsAttested(header, table, { nonAttesters });
  return {
    isClosed: plan.closed.size > 0,
    isDecidable: isAttested && punctual.length - missing.length >= manifest.quorum,
  };
}

/** Returns the promise that a draft breaks, or null. */
function faultOf(manifest: Manifest, draft: Draft): string | null {
  const { leader, late, holders } = draft;
  const { isClosed, isDecidable } = judge(manifest, draft);
  if (leader !== ATTACKER && !isDecidable) return "an honest leader's draft cannot be decided";
  if (!isDecidable) return null;
  if (holders.includes(ATTACKER)) return isClosed ? null : 'a blind claim opens the key';
  // With timely messages, only a Byzantine leader makes two honest banks late, and it is no honest holder.
  const isUntimely = leader !== ATTACKER && without(late, [ATTACKER]).length > 1;
  return isClosed && !isUntimely ? 'a key of three honest holders stays closed' : null;
}

/** Checks every draft of so many banks under a protocol. */
export function searchBlindClaims(banks: number, protocol: number): CheckResult {
  const everybody = [...Array(banks).keys()];
  const manifest = {
    rules: protocolRules(protocol),
    banks: everybody.map((bank) => ({ id: `bank-${bank}` })) as unknown,
    faults: 1,
    quorum: quorum(banks, 1),
    schema: SCHEMA,
    profile: 'guarded',
    disclosureRateLimit: 1,
  } as Manifest;
  let cases = 0;
  for (let size = manifest.quorum; size <= banks; size++) {
    for (const draft of draftsOf(everybody.slice(0, size), manifest.quorum)) {
      cases++;
      const fault = faultOf(manifest, draft);
      if (fault) return { cases, found: `${fault}: ${JSON.stringify(draft)}` };
    }
  }
  return { cases, found: null };
}
