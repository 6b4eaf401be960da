// @ts-check

/**
 * Faults in the rules that keep an owner's rows from being lost, or from being called absent.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const ownedTables = [
  {
    name: 'owned-table-begins-anew',
    fault: 'begins a table with many tombstones anew, and so lets a vote decide the rows of an absent owner',
    file: 'data/base/apply-changes.ts',
    find: 'writer.leaves - 1 > 2 * writer.rows',
    replace: 'false',
    campaign: 'owned-tables',
    attack: 'one owner replaces its rows',
    alarm: /the (table with the rows of the absent owner|receipts)/,
  },
  {
    name: 'pending-key-is-absent',
    fault: 'gives a receipt of absence for a row that its owner has yet to offer',
    file: 'protocol/model/seal/receipts/receipt.ts',
    find: 'seal.pendingOwners?.includes(owner)',
    replace: 'false',
    campaign: 'owned-tables',
    attack: 'an owner is away',
    alarm: /a receipt without a row/,
  },
  {
    name: 'owned-gap-under-private',
    fault:
      'gives a receipt of absence under `private`, although an owner can seal the row under a false OPRF output',
    file: 'protocol/model/seal/receipts/receipt.ts',
    find: 'if (owner === undefined) return; if (oprf)',
    replace: 'if (owner === undefined) return; if (false)',
    campaign: 'owned-tables',
    attack: 'an owned key has no row',
    alarm: /the receipts/,
  },
  {
    name: 'pending-owner-forgotten',
    fault: 'takes an absent owner for complete from its second epoch on',
    file: 'protocol/model/outcome/owned-rows.ts',
    find: '!hasRows || chain.pendingOwners?.includes(owner)',
    replace: '!hasRows',
    campaign: 'owned-tables',
    attack: 'an owner is away',
    alarm: /(called removed|a receipt without a row)/,
  },
  {
    name: 'waiting-rows-removed',
    fault: 'lists the rows that an owner has yet to offer under a new schema as removed',
    file: 'protocol/model/outcome/result.ts',
    find: '!wasInBase && pendingOwners?.includes(owner)',
    replace: 'false',
    campaign: 'owned-tables',
    attack: 'banks start with more rows',
    alarm: /called removed/,
  },
  {
    name: 'owned-collapse-accepted',
    fault: 'offers an export that has lost most of the rows that its bank owns',
    file: 'node/records/row-watch.ts',
    find: 'count.owned && minRows !== 0',
    replace: 'false',
    campaign: 'owned-tables',
    attack: 'an export loses most',
    alarm: /after a cut export/,
  },
  {
    name: 'owned-collapse-after-empty-start',
    fault: 'offers such an export under a new schema, where no sealed table shows the loss',
    file: 'node/records/own-rows.ts',
    find: 'previous: unsealed',
    replace: 'previous: 0',
    campaign: 'owned-tables',
    attack: 'an export loses most',
    alarm: /under a new schema/,
  },
  {
    name: 'gained-code-loses-rows',
    fault: 'lets a bank remove the rows of a code that has just passed to it, and that it has never loaded',
    file: 'node/records/own-rows.ts',
    find: '!known.has(code)',
    replace: 'false',
    campaign: 'owned-tables',
    attack: 'a code passes to a member that lacks',
    alarm: /while the new owner lacks/,
  },
  {
    name: 'copies-claimed-after-epoch-0',
    fault:
      'claims its copy of other members’ rows on any empty base, so that an owner’s flood can halt the epoch',
    file: 'protocol/model/draft/offered-claims.ts',
    find: 'epoch === 0 && !hasRows',
    replace: '!hasRows',
    campaign: 'owned-tables',
    attack: 'an owner is away',
    alarm: /the absent owner’s rows/,
  },
];
