// @ts-check

const CHANGES = { changed: 0.2, removed: 0.1, lagging: 0.4 };
/** Three epochs on one table, whose keys change, leave and return. */
const HISTORY = { epochs: 3, history: CHANGES };
const OPRF = {};
/** An epoch whose seal needs the signature of an executor that was cut off. */
const LEFT_OUT = { strategies: ['withheld-result'], awayMs: 2000, records: 8, divergence: 0.5 };

/**
 * Faults of incremental epochs: in claims, bases, their receipts and their transfer.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const base = [
  // The base of an epoch.
  {
    name: 'base-never-used',
    fault: 'starts every epoch from the empty base',
    guarantee: 'cost: an epoch costs what is stored',
    edits: [
      {
        file: 'protocol/seal/sealed-epoch.ts',
        find: 'tombstones > base.rows ? null : base',
        replace: 'tombstones >= 0 ? null : base',
      },
    ],
    campaign: 'epochs',
    settings: HISTORY,
    alarm: /^base: .*commits to the wrong base/,
  },
  {
    name: 'base-kept-under-abstain',
    fault: 'keeps the base although absence is an abstention',
    guarantee: 'cost: a bank claims a removal for every key that it never had',
    edits: [
      {
        file: 'protocol/seal/sealed-epoch.ts',
        find: "if (schema.absence === 'abstain') return null;",
        replace: 'void schema;',
      },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, absence: 'abstain' },
    alarm: /^base: .*commits to the wrong base/,
  },
  {
    name: 'base-never-reset',
    fault: 'keeps a base that has more tombstones than rows',
    guarantee: 'cost: the tree grows without bound',
    edits: [
      {
        file: 'protocol/seal/sealed-epoch.ts',
        find: 'tombstones > base.rows ? null : base',
        replace: 'tombstones < 0 ? null : base',
      },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, history: { ...CHANGES, purgedIn: 1 } },
    alarm: /^base: .*commits to the wrong base/,
  },
  {
    name: 'commitment-to-other-base',
    fault: 'accepts a commitment that names another base',
    guarantee: 'integrity: an input is read against a base that it did not sign',
    edits: [
      {
        file: 'protocol/commitment/commitment.ts',
        find: '&& equalBytes(commitment.base, base.summary.root)',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, strategies: ['other-base'] },
    alarm: /^base: .*input that has another base/,
  },
  {
    name: 'claims-against-other-base',
    fault: 'starts an epoch with claims against another base',
    guarantee: 'integrity: the bank votes for rows that it does not hold',
    edits: [
      {
        file: 'protocol/bank.ts',
        find: 'if (base && equalBytes(base.summary.root, claims.base.summary.root)) return;',
        replace: 'if (base) return;',
      },
    ],
    campaign: 'base',
    attack: 'a host passes claims',
    alarm: /^the bank starts with claims against another base/,
  },
  // Claims, and the base's version of a key.
  {
    name: 'removals-not-claimed',
    fault: 'makes no claim on a row that it lacks',
    guarantee: 'result: a bank votes for a row that it has removed',
    edits: [
      {
        file: 'data/base/claims.ts',
        find: 'if (isMatched[number] === 0 && base.row(number)) removed.push(number);',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: HISTORY,
    alarm: /^base: .*claims, but differs on/,
  },
  {
    name: 'unchanged-records-claimed',
    fault: 'claims the records that the base already has',
    guarantee: 'cost: an epoch costs what is stored',
    edits: [
      {
        file: 'data/base/claims.ts',
        find: 'if (!held || !equalBytes(held.bytes, bytes)) differing[count++] = row;',
        replace: 'differing[count++] = row;',
      },
    ],
    campaign: 'epochs',
    settings: HISTORY,
    alarm: /^base: .*claims, but differs on/,
  },
  {
    name: 'base-version-withheld',
    fault: "leaves the base's version out of the result's inputs",
    guarantee: 'result: disputed keys are decided without some honest versions',
    edits: [
      {
        file: 'data/conflict/disclosure.ts',
        find: 'return isOpened(row.classification) || row.classification.winner === row.baseVersion;',
        replace: 'return row.classification.winner === row.baseVersion;',
      },
    ],
    campaign: 'epochs',
    settings: HISTORY,
    alarm: /^inclusion: .*was not given a version/,
  },
  {
    name: 'base-version-rate-limited',
    fault: "passes over holders of the base's version that have reached their rate limit",
    guarantee: 'result: rows stay closed although nothing has to be disclosed',
    edits: [
      {
        file: 'data/conflict/disclosure.ts',
        find: 'version === baseVersion || (version > 0 && remaining[input]! > 0)',
        replace: 'version > 0 && remaining[input]! > 0',
      },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, rateLimit: 2 },
    alarm: /^result: .*closes different rows/,
  },
  {
    name: 'threshold-skips-base-keys',
    fault: 'applies the holder threshold to new keys only',
    guarantee: 'privacy: a new record is disclosed whose key only f honest banks still hold',
    edits: [
      {
        file: 'data/conflict/disclosure.ts',
        find: 'classification.holderCount < minHolders',
        replace: 'classification.holderCount < minHolders && row.id[7]! < 0x80',
      },
    ],
    campaign: 'epochs',
    settings: {
      ...HISTORY,
      banks: 7,
      records: 8,
      scattered: 0.6,
      epochs: 2,
      oprf: OPRF,
      strategies: ['key-lister'],
    },
    alarm: /^privacy: .*(can read|fetches) a record/,
  },
  {
    name: 'rebase-adopts-changes',
    fault: 'makes no claim on a row that the other banks have changed',
    guarantee: 'result: having no claim is a vote that the bank did not cast',
    edits: [
      {
        file: 'data/base/claims.ts',
        find: 'if (after || searchKey(store, rows, key) < 0) added.add(held.bytes, key);',
        replace: 'if (!after && searchKey(store, rows, key) < 0) added.add(held.bytes, key);',
      },
    ],
    campaign: 'base',
    attack: 'the other banks change',
    alarm: /^the bank votes for records that it lacks/,
  },
  {
    name: 'rebase-adopts-new-rows',
    fault: 'makes no claim on a row that the other banks have added',
    guarantee: 'result: having no claim is a vote that the bank did not cast',
    edits: [{ file: 'data/base/claims.ts', find: 'if (after) removed.push(after.number);', replace: '' }],
    campaign: 'base',
    attack: 'the other banks change',
    alarm: /^the bank votes for records that it lacks/,
  },
  {
    name: 'watermark-not-awaited',
    fault: "votes before its feed has reached the run's time",
    guarantee: 'freshness: a dead feed looks like a quiet one',
    edits: [
      {
        file: 'node/feeds/fed-table.ts',
        find: 'await this.#awaitWatermark(needed, signal);',
        replace: 'void needed;',
      },
    ],
    campaign: 'feeds',
    attack: 'a feed stops before the run',
    alarm: /^a dead feed votes/,
  },
  {
    name: 'feed-unchecked-after-break',
    fault: 'does not check its feed after a new break',
    guarantee: 'freshness: stale feeds keep outvoting a correct bank',
    edits: [
      { file: 'node/reconciliation/record-reader.ts', find: 'this.#fed.requestCheck();', replace: 'return;' },
    ],
    campaign: 'feeds',
    attack: 'most feeds lose an update',
    alarm: /^a lost change stays unnoticed/,
  },
  {
    name: 'watermark-in-future',
    fault: 'believes a watermark that lies in the future',
    guarantee: 'freshness: a dead feed looks like a quiet one',
    edits: [
      { file: 'node/feeds/fed-table.ts', find: 'Math.min(watermark, wallTime())', replace: 'watermark' },
    ],
    campaign: 'feeds',
    attack: 'a feed promises the future and dies',
    alarm: /^a dead feed votes/,
  },
  {
    name: 'watermark-by-node-clock',
    fault: "dates a watermark by the node's clock alone",
    guarantee: 'result: changes before the cut-off are missed',
    edits: [
      {
        file: 'node/feeds/postgres/postgres-feed.ts',
        find: 'Math.min(this.#sentAt, Math.floor(time))',
        replace: 'this.#sentAt',
      },
    ],
    campaign: 'feeds',
    attack: 'the clocks of the node and the database differ',
    alarm: /^a watermark is ahead of the server's/,
  },
  {
    name: 'watermark-by-server-clock',
    fault: "dates a watermark by the server's clock alone",
    guarantee: 'freshness: changes before a request are missed',
    edits: [
      {
        file: 'node/feeds/postgres/postgres-feed.ts',
        find: 'Math.min(this.#sentAt, Math.floor(time))',
        replace: 'Math.floor(time)',
      },
    ],
    campaign: 'feeds',
    attack: 'the clocks of the node and the database differ',
    alarm: /^a watermark is ahead of the node's/,
  },
  {
    name: 'feed-takes-other-partitions',
    fault: "takes a feed's rows of other partitions",
    guarantee: 'termination: a partition with a feed cannot vote',
    edits: [
      {
        file: 'node/feeds/fed-table.ts',
        find: 'rangeOf(schema, values) !== schema.partition.index',
        replace: 'false',
      },
    ],
    campaign: 'feeds',
    attack: 'a feed has rows of other partitions',
    alarm: /^another partition's row/,
  },
  {
    name: 'changed-export-copy-kept',
    fault: 'keeps the copy of an export that changed during a read',
    guarantee: 'freshness: that change is never noticed',
    edits: [{ file: 'node/feeds/export-reader.ts', find: ' && versionOf(path) === version', replace: '' }],
    campaign: 'feeds',
    attack: 'an export changes between its read and its copy',
    alarm: /^a replaced row votes/,
  },
  {
    name: 'changes-beyond-cut-off',
    fault: "applies changes from after the run's time",
    guarantee: 'result: banks cut their feeds at different times',
    edits: [{ file: 'node/feeds/fed-table.ts', find: 'change.at <= cutOff', replace: 'cutOff > 0' }],
    campaign: 'feeds',
    attack: 'a feed is ahead of the run',
    alarm: /^a later change votes/,
  },
  {
    name: 'secret-without-base',
    fault: "derives a bank's blinding factors without the base",
    guarantee: 'confidentiality: two commitments reveal the difference of their statistics',
    edits: [
      {
        file: 'data/sketch/numbered-claims.ts',
        find: "hash('base-claims', base.blinding,",
        replace: "hash('base-claims',",
      },
    ],
    campaign: 'base',
    attack: 'a bank commits to two tables',
    alarm: /^two tables have the same blinding/,
  },
  {
    name: 'secret-without-removals',
    fault: "derives a bank's blinding factors without its removals",
    guarantee: 'confidentiality: two commitments reveal the difference of their statistics',
    edits: [
      { file: 'data/sketch/numbered-claims.ts', find: 'records.rows), numbers)', replace: 'records.rows))' },
    ],
    campaign: 'base',
    attack: 'a bank commits to two tables',
    alarm: /^two tables have the same blinding/,
  },
  // The numbers of rows, and false claims.
  {
    name: 'row-ids-unkeyed',
    fault: 'names a row by its plain number in every view',
    guarantee: 'fairness: the rate limit always closes the same rows',
    edits: [
      {
        file: 'data/sketch/sketch-key.ts',
        find: 'for (let round = 0; round < FEISTEL_ROUNDS; round++) this.#feistelRound(round, out);',
        replace: '',
      },
    ],
    campaign: 'base',
    attack: 'a bank predicts the order',
    alarm: /^a row has the same id in two views/,
  },
  {
    name: 'dead-row-in-sketch',
    fault: 'as leader, accepts a sketch that names no live row',
    guarantee: 'termination: an honest leader makes a draft that nobody can read',
    edits: [
      {
        file: 'protocol/proposal/sketch-exchange.ts',
        find: 'if (!items.remoteOnly.every((item) => this.own.isWellFormed(item))) return this.#giveUp(bank);',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, strategies: ['dead-row'] },
    alarm: /^termination:/,
  },
  {
    name: 'dead-row-in-inclusion-request',
    fault: 'accepts an inclusion request that names no live row',
    guarantee: 'termination: honest banks insist on an input that no draft can have',
    edits: [
      {
        file: 'protocol/proposal/inclusion.ts',
        find: 'if (!keyed.isWellFormed(item)) return null;',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, strategies: ['dead-row'] },
    alarm: /^termination:/,
  },
  {
    name: 'other-key-on-row',
    fault: 'opens a record of another key as a version of a row',
    guarantee: 'result: a Byzantine bank puts another key into a decision',
    edits: [
      {
        file: 'data/sketch/numbered-claims.ts',
        find: 'equalBytes(row.keyDigest, entry.keyDigest) &&',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, strategies: ['misplaced-claims'] },
    alarm: /^base: .*a version that does not fit the base/,
  },
  {
    name: 'base-record-as-new-version',
    fault: "opens the base's own record as another version",
    guarantee: 'result: one record counts as two versions',
    edits: [
      { file: 'data/sketch/numbered-claims.ts', find: '&& !equalBytes(row.bytes, entry.bytes)', replace: '' },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, strategies: ['restated-base'] },
    alarm: /^base: .*a version that does not fit the base/,
  },
  {
    name: 'base-key-as-new-key',
    fault: 'opens a key of the base as a new key',
    guarantee: 'result: a key has two rows in the conflict table',
    edits: [
      {
        file: 'data/sketch/numbered-claims.ts',
        find: 'return base.find(keyDigest(base.format.schema, entry.values)) === null;',
        replace: 'return true;',
      },
    ],
    campaign: 'base',
    attack: 'a bank opens a key of the base',
    alarm: /^a key gets a second row/,
  },
  // The next base, and its receipts.
  {
    name: 'undecided-row-not-suspended',
    fault: 'leaves the old record of an undecided key in the result',
    guarantee: 'receipts: a stale row gets a receipt',
    edits: [{ file: 'data/outcome/outcome.ts', find: 'if (baseRow) changes.suspend(baseRow);', replace: '' }],
    campaign: 'epochs',
    settings: HISTORY,
    alarm: /^result: .*(that the inputs leave open|no rule allows)/,
  },
  {
    name: 'undecided-row-removed',
    fault: 'removes the row of an undecided key',
    guarantee: 'receipts: an undecided key is proven absent',
    edits: [
      {
        file: 'data/outcome/outcome.ts',
        find: 'if (baseRow) changes.suspend(baseRow);',
        replace: 'if (baseRow) changes.remove(baseRow);',
      },
    ],
    campaign: 'epochs',
    settings: HISTORY,
    alarm: /^base: .*is removed although/,
  },
  {
    name: 'absent-row-kept',
    fault: 'keeps the row of a key that was decided to be absent',
    guarantee: 'receipts: a removed row gets a receipt',
    edits: [{ file: 'data/outcome/outcome.ts', find: 'if (baseRow) changes.remove(baseRow);', replace: '' }],
    campaign: 'epochs',
    settings: HISTORY,
    alarm: /^base: .*is absent, but keeps its row/,
  },
  {
    name: 'suspension-not-hashed',
    fault: "hashes a suspended row's leaf like a live one",
    guarantee: 'receipts: a stale row gets a receipt',
    edits: [
      {
        file: 'data/base/leaf.ts',
        find: 'memory.set(row, at + HASH_LENGTH);',
        replace:
          'memory.set(row, at + HASH_LENGTH);\nif (isRow(leaf)) memory[at + HASH_LENGTH] = LEAF_STATE.live;',
      },
    ],
    campaign: 'epochs',
    settings: HISTORY,
    alarm: /^receipts: .*the stale record/,
  },
  {
    name: 'tombstone-keeps-gap',
    fault: 'leaves the gap of a removed row in its tombstone',
    guarantee: 'receipts: a key that is added later is proven absent',
    edits: [
      {
        file: 'data/base/apply-changes.ts',
        find: 'tombstone[AT.state] = LEAF_STATE.tombstone;',
        replace:
          'tombstone.set(writer.leaf(number).subarray(0, AT.body));\ntombstone[AT.state] = LEAF_STATE.tombstone;',
      },
    ],
    campaign: 'epochs',
    settings: HISTORY,
    alarm: /^receipts: .*tombstone/,
  },
  {
    name: 'base-not-in-result-root',
    fault: 'leaves the base out of the result root',
    guarantee: 'receipts: any base passes for the sealed one',
    edits: [
      {
        file: 'data/outcome/result-tree.ts',
        find: 'nodeHash(this.listRoot, base.root)',
        replace: 'this.listRoot',
      },
    ],
    campaign: 'base',
    attack: 'a bank presents a sealed list',
    alarm: /^the result root does not bind the base/,
  },
  {
    name: 'receipt-without-quorum',
    fault: 'accepts a receipt that only f + 1 banks signed',
    guarantee: 'receipts: a removed bank and f Byzantine members forge one',
    edits: [
      {
        file: 'protocol/seal/receipts/claim.ts',
        find: 'banks.size < quorum',
        replace: 'banks.size <= sealed.manifest.faults',
      },
    ],
    campaign: 'base',
    attack: 'a removed bank and a Byzantine member',
    alarm: /^a receipt proves a result that was never sealed/,
  },
  {
    name: 'undecided-without-gap',
    fault: 'accepts an undecided id without the proof that the base lacks the key',
    guarantee: 'receipts: a decided row is also proven undecided',
    edits: [
      {
        file: 'protocol/seal/receipts/claim.ts',
        find: 'if (showsGap !== head.inheritsRows) return false;',
        replace: '',
      },
    ],
    campaign: 'base',
    attack: 'a bank calls a decided row',
    alarm: /^a key has two receipts/,
  },
  {
    name: 'leaf-salts-without-changes',
    fault: 'derives the salts of leaves without the changes',
    guarantee: 'confidentiality: whoever learns an old secret can test guesses of new rows',
    edits: [
      {
        file: 'data/base/apply-changes.ts',
        find: 'parent.secret, parent.root, digest)',
        replace: 'parent.secret, parent.root)',
      },
    ],
    campaign: 'base',
    attack: 'an outsider knows',
    alarm: /^a salt can be derived/,
  },
  {
    name: 'leaf-salts-without-parent',
    fault: 'derives the salts of leaves without the previous base',
    guarantee: "confidentiality: the draft's salt lets an outsider test guesses of a few changes",
    edits: [
      { file: 'data/base/apply-changes.ts', find: 'parent.secret, parent.root, digest)', replace: 'digest)' },
    ],
    campaign: 'base',
    attack: 'an outsider knows',
    alarm: /^a salt can be derived/,
  },
  // The availability of bases.
  {
    name: 'signs-without-base',
    fault: 'signs the result of f + 1 executors without fetching its base',
    guarantee: 'availability: only one honest bank may hold a sealed base',
    edits: [
      {
        file: 'protocol/finalize/seal-builder.ts',
        find: 'this.#vouched && this.context.holdsBase(this.#vouched.base)',
        replace: 'this.#vouched',
      },
    ],
    campaign: 'epochs',
    settings: LEFT_OUT,
    alarm: /^availability: .*signs a result whose base it lacks/,
  },
  {
    name: 'base-never-fetched',
    fault: 'does not fetch a base that it lacks',
    guarantee: 'termination: a bank that was away never takes part again',
    edits: [
      {
        file: 'protocol/bank.ts',
        find: 'needed && !this.#bases.get(needed.root) ? needed : null',
        replace: 'null',
      },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, missedEpochs: 2, epochs: 4 },
    alarm: /^availability: .*lacks the base|^termination:/,
  },
  {
    name: 'base-parts-unverified',
    fault: 'stores the parts of a base without checking them against the root',
    guarantee: 'integrity: a Byzantine peer stops a bank that fetches a base',
    edits: [
      {
        file: 'protocol/sync/base-fetcher.ts',
        find: 'hashes !== null && equalBytes(rootOfLeaves(hashes), hash)',
        replace: 'hashes !== null',
      },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, strategies: ['false-base'], missedEpochs: 2, epochs: 3 },
    alarm: /leaves that were verified against a root/,
  },
  {
    name: 'base-peer-never-late',
    fault: 'waits for ever for the peer that it asked for a part',
    guarantee: 'termination: one silent peer keeps a bank from its base',
    edits: [
      { file: 'protocol/sync/base-fetcher.ts', find: 'this.#onFailure(this.#peer, false);', replace: '' },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, strategies: ['slow-base'], missedEpochs: 2, epochs: 4 },
    alarm: /^availability: .*lacks the base|^termination:/,
  },
  {
    name: 'bases-served-without-limit',
    fault: 'serves bases without a rate limit',
    guarantee: 'bytes: a Byzantine bank makes the others send the table again and again',
    edits: [
      {
        file: 'protocol/sync/base-server.ts',
        find: "if (!rateLimiter.take({ to, resource: 'base', burst: 2 * whole, refill: whole })) break;",
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, strategies: ['base-beggar'] },
    alarm: /^bytes: .*subtrees of bases/,
  },
  // Statistics and totals.
  {
    name: 'statistics-keep-replaced-rows',
    fault: "counts a changed row's old record in its statistics",
    guarantee: 'result: the statistics are not those of the dataset',
    edits: [
      {
        file: 'data/sketch/numbered-claims.ts',
        find: 'if (number > 0) subtract(base.row(number)!.bytes);',
        replace: 'void number;',
      },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, statistics: 'on' },
    alarm: /^result: .*false totals/,
  },
  {
    name: 'statistics-keep-removed-rows',
    fault: 'counts a removed row in its statistics',
    guarantee: 'result: the statistics are not those of the dataset',
    edits: [
      {
        file: 'data/sketch/numbered-claims.ts',
        find: 'for (const number of removed) subtract(base.row(number)!.bytes);',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { ...HISTORY, statistics: 'on' },
    alarm: /^result: .*false totals/,
  },
  {
    name: 'totals-of-claims-only',
    fault: 'counts only the common claims as unanimous',
    guarantee: 'result: the totals are not those of a full epoch',
    edits: [
      {
        file: 'data/outcome/outcome.ts',
        find: 'base.summary.rows - changes.contestedRows',
        replace: 'common.records.size',
      },
    ],
    campaign: 'epochs',
    settings: HISTORY,
    alarm: /^result: .*unanimous keys/,
  },
];
