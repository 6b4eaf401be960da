// @ts-check

/** @type {import('../../campaign/epochs/scenario.js').OwnersPlan} Each of four banks has a code, and a fifth has no owner. */
const PLAN = { holders: [0, 1, 2, 3, null], hasBranch: true, news: 0.5, ownOnly: [], ownOnlyEpochs: 1 };

/** @type {import('../mutation.js').EpochSettings} Two epochs on one table, with changes that only their owners know. */
const NEWS = { epochs: 2, owners: PLAN, history: { changed: 0, removed: 0, lagging: 0 } };

/** @type {import('../mutation.js').EpochSettings} Banks that start with only their own rows. */
const OWN_ROWS = { ...NEWS, owners: { ...PLAN, ownOnly: [0, 1, 2, 3] } };

const OWNED_ROWS = 'protocol/model/outcome/owned-rows.ts';

/** @type {import('../mutation.js').Mutation[]} */
export const owners = [
  {
    name: 'ids-state-no-owner',
    fault: 'gives the new keys of owners the ids of keys that are decided by vote',
    file: 'protocol/model/sketch/owner-marks.ts',
    find: 'owner === undefined ? lane & ~OWNED : (lane & HASH_BITS) | OWNED | (owner << INDEX_SHIFT)',
    replace: 'lane & ~OWNED',
    campaign: 'epochs',
    settings: NEWS,
    alarm: /^result: .* misstates its owner$/,
  },
  {
    name: 'copies-are-claimed',
    fault: "claims its copy of other members' rows on a base with rows",
    file: 'protocol/model/draft/offered-claims.ts',
    find: 'owner === undefined || (owner === bank && allowance-- > 0)',
    replace: 'owner !== bank || allowance-- > 0',
    campaign: 'epochs',
    settings: NEWS,
    alarm: /^base: .* claims, but differs on/,
  },
  {
    name: 'allowance-is-unlimited',
    fault: 'lets an owner claim more changes than one epoch can carry',
    file: 'protocol/model/draft/offered-claims.ts',
    find: 'owner === bank && allowance-- > 0',
    replace: 'owner === bank',
    campaign: 'epochs',
    settings: { ...OWN_ROWS, rateLimit: 2 },
    alarm: /^base: .* claims, but differs on/,
  },
  {
    name: 'owner-is-outvoted',
    fault: 'lets a clear majority overrule the owner of a key',
    file: 'protocol/model/conflict/key-class.ts',
    find: 'if (winner === voted.winner) return { ...voted, owner };',
    replace: 'if (voted.winner !== null) return { ...voted, owner };',
    campaign: 'epochs',
    settings: NEWS,
    alarm: /^result: .* that the inputs leave open$/,
  },
  {
    name: 'absent-owner-loses-rows',
    fault: 'removes a row of an absent owner if a Byzantine bank claims its key',
    file: 'protocol/model/outcome/outcome.ts',
    find: "return baseRow ? { type: 'settled', winner: baseEntry(request.schema, baseRow) } : { type: 'absent' };",
    replace: "return { type: 'absent' };",
    campaign: 'epochs',
    settings: {
      ...NEWS,
      banks: 7,
      epochs: 3,
      owners: { ...PLAN, holders: [0] },
      byzantine: [{ bank: 1, strategies: ['forge-rows'], trigger: { kind: 'always' } }],
      outages: [{ bank: 0, from: 1, afterMs: 0, until: 2 }],
    },
    alarm: /^base: .* is removed although it was not decided to be absent$/,
  },
  {
    name: 'holders-deal-for-an-owner',
    fault: "makes every holder of an owner's version deal it, without a holder threshold",
    file: 'protocol/model/conflict/disclosure.ts',
    find: '(v + 1 === winner ? [owner] : [])',
    replace:
      '(v + 1 === winner ? [...row.column.keys()].filter((input) => row.column[input] === winner) : [])',
    campaign: 'epochs',
    settings: { ...NEWS, guarded: true, scattered: 0.6 },
    alarm: /^confidentiality: .* opened a record that it was not required to open$/,
  },
  {
    name: 'disputed-rows-are-deflated',
    fault: 'deals records that the bank does not own compressed and without padding',
    file: 'protocol/steps/escrow/avid-dealer.ts',
    find: 'records.map((record) => owners?.ofRecord(record) === dealer)',
    replace: 'records.map(() => owners !== undefined)',
    campaign: 'epochs',
    settings: { ...NEWS, guarded: true, disputed: 0.6 },
    alarm: /^privacy: .* compresses a record that it does not own/,
  },
  {
    name: 'key-gets-second-row',
    fault: 'accepts one key under several forged OPRF elements',
    file: OWNED_ROWS,
    find: 'if (!manifest.oprf) return [];',
    replace: 'return [];',
    campaign: 'epochs',
    settings: { ...NEWS, records: 8, oprf: {}, strategies: ['second-rows'] },
    alarm: /^base: .* a key has two rows$/,
  },
  {
    name: 'owned-rows-are-unlimited',
    fault: 'lets an owner have more rows than `maxOwnedRows`',
    file: OWNED_ROWS,
    find: '++owned[owner]! > maxOwnedRows',
    replace: 'false',
    campaign: 'epochs',
    settings: { ...NEWS, owners: { ...PLAN, maxRows: 10 }, strategies: ['flood-rows'] },
    alarm: /^result: .* that the inputs leave open$/,
  },
  {
    name: 'backlog-is-unnoticed',
    fault: 'calls the rows of an owner complete although it has used its whole allowance',
    file: OWNED_ROWS,
    find: 'claims[input]! >= allowance',
    replace: 'claims[input]! > allowance',
    campaign: 'epochs',
    settings: { ...OWN_ROWS, rateLimit: 2 },
    alarm: /^result: .* the seal calls .* pending, and not/,
  },
  {
    name: 'absent-owner-is-not-pending',
    fault: 'calls the rows of an owner complete although it has never been an input',
    file: OWNED_ROWS,
    find: 'inputs.includes(owner) ? incomplete.has(owner) : wasPending(owner)',
    replace: 'incomplete.has(owner)',
    campaign: 'epochs',
    settings: { ...NEWS, strategies: ['silent'] },
    alarm: /^result: .* the seal calls .* pending, and not/,
  },
  {
    name: 'totals-ignore-news',
    fault: "counts an owner's change in the totals only at that owner",
    file: OWNED_ROWS,
    find: 'if (!statistics || !ownership) return statistics;',
    replace: 'return statistics;',
    campaign: 'epochs',
    settings: { ...OWN_ROWS, statistics: 'on' },
    alarm: /^result: .* has totals that do not count the owners' changes/,
  },
];
