// @ts-check

/** Two epochs, and then one with a new bank. */
const JOINING = { epochs: 2, reconfiguration: { joining: 1, leaving: [], rekeyed: [], late: [] } };

/**
 * Faults in how a successor manifest keeps the table, or gives it up.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const inheritance = [
  {
    name: 'table-never-kept',
    fault: 'starts every successor from the empty base',
    guarantee: 'cost: a new manifest costs a first epoch',
    edits: [
      {
        file: 'protocol/seal/configuration-history.ts',
        find: '? chain.base : null',
        replace: '? null : null',
      },
    ],
    campaign: 'epochs',
    settings: JOINING,
    alarm: /^base: the successor does not keep/,
  },
  {
    name: 'empty-start-ignored',
    fault: 'keeps the table although the successor declares an empty start',
    guarantee: 'termination: a lost base halts the consortium',
    edits: [
      {
        file: 'consortium/reconfiguration/inheritance.ts',
        find: 'if (after.emptyStart)',
        replace: 'if (false)',
      },
    ],
    campaign: 'epochs',
    settings: { reconfiguration: { ...JOINING.reconfiguration, emptyStart: true } },
    alarm: /^base: the successor keeps/,
  },
  {
    name: 'table-kept-under-other-schema',
    fault: 'keeps the table under another schema or partition',
    guarantee: 'result: rows are read by the wrong schema',
    edits: [
      {
        file: 'consortium/reconfiguration/inheritance.ts',
        find: '!equalBytes(before.schema.digest, after.schema.digest)',
        replace: 'false',
      },
    ],
    campaign: 'inheritance',
    attack: 'manifests change',
    alarm: /^a base has rows of another schema/,
  },
  {
    name: 'table-kept-under-other-key',
    fault: 'keeps the table under another OPRF key or profile',
    guarantee: 'receipts: a present row is proven absent',
    edits: [
      {
        file: 'consortium/reconfiguration/inheritance.ts',
        find: 'before.oprf?.version !== after.oprf?.version',
        replace: 'false',
      },
    ],
    campaign: 'inheritance',
    attack: 'manifests change',
    alarm: /^a gap covers/,
  },
  {
    name: 'table-kept-although-f-grows',
    fault: 'keeps a private table although f grows',
    guarantee: 'confidentiality: a record of at most f honest banks is served',
    edits: [
      {
        file: 'consortium/reconfiguration/inheritance.ts',
        find: 'after.faults > before.faults',
        replace: 'false',
      },
    ],
    campaign: 'inheritance',
    attack: 'manifests change',
    alarm: /^a record is served/,
  },
  {
    name: 'table-kept-without-holders',
    fault: 'keeps the table although more than f banks leave',
    guarantee: 'termination: nobody serves the base',
    edits: [
      {
        file: 'consortium/reconfiguration/inheritance.ts',
        find: 'leaving.length > before.faults',
        replace: 'false',
      },
    ],
    campaign: 'inheritance',
    attack: 'manifests change',
    alarm: /^no honest member/,
  },
  {
    name: 'inherited-base-not-from-seal',
    fault: 'takes no base from the seal in a reconfiguration file',
    guarantee: 'agreement: banks start from different bases',
    edits: [
      {
        file: 'protocol/seal/reconfiguration-document.ts',
        find: 'baseAfter(manifest, seal)',
        replace: 'chain.base',
      },
    ],
    campaign: 'inheritance',
    attack: 'a new bank asks',
    alarm: /^the successor starts from another base/,
  },
  {
    name: 'older-bases-served',
    fault: 'serves the bases of earlier manifests',
    guarantee: 'confidentiality: a new bank reads the past of the table',
    edits: [{ file: 'protocol/sync/base-server.ts', find: 'getForPeer(root)', replace: 'get(root)' }],
    campaign: 'inheritance',
    attack: 'a new bank asks',
    alarm: /^the base of epoch 0 is served/,
  },
  {
    name: 'inherited-base-withheld',
    fault: 'does not serve the inherited base',
    guarantee: 'termination: a new bank never takes part',
    edits: [{ file: 'data/base/base-store.ts', find: 'this.#adopt(current.root);', replace: 'void 0;' }],
    campaign: 'epochs',
    settings: JOINING,
    alarm: /^termination: .*did not seal/,
  },
  {
    name: 'later-bases-withheld',
    fault: 'does not serve the bases that a successor seals',
    guarantee: 'termination: a bank that was away never catches up',
    edits: [{ file: 'data/base/base-store.ts', find: 'this.#adopt(state.root);', replace: '' }],
    campaign: 'inheritance',
    attack: 'a new bank asks',
    alarm: /^the base of epoch 2 is withheld/,
  },
  {
    name: 'lost-base-inherited',
    fault: 'signs for a successor that keeps a base which it lacks',
    guarantee: 'termination: the successor can never seal',
    edits: [
      {
        file: 'protocol/bank.ts',
        find: '!this.base && keepsTable(manifest.body, successor.body)',
        replace: 'false',
      },
    ],
    campaign: 'inheritance',
    attack: 'all bases are lost',
    alarm: /^a lost base is inherited/,
  },
  {
    name: 'begun-epoch-never-abandoned',
    fault: 'signs no empty start in an epoch that it has begun',
    guarantee: 'termination: a lost base halts the consortium',
    edits: [
      {
        file: 'protocol/bank.ts',
        find: 'if (abandons || !this.base) this.#wal.abandon(epoch);',
        replace: '',
      },
    ],
    campaign: 'inheritance',
    attack: 'all bases are lost',
    alarm: /^an empty start is refused/,
  },
  {
    name: 'returned-base-bars-signature',
    fault: 'signs no empty start in a begun epoch once it has its base again',
    guarantee: 'termination: neither the epoch nor the successor has a quorum',
    edits: [{ file: 'protocol/bank.ts', find: 'abandons || !this.base', replace: '!this.base' }],
    campaign: 'inheritance',
    attack: 'all bases are lost',
    alarm: /^a base that comes back/,
  },
  {
    name: 'committed-epoch-abandoned',
    fault: 'signs an empty start after it has voted to commit',
    guarantee: 'agreement: an epoch is decided under two manifests',
    edits: [{ file: 'protocol/wire/write-ahead-log.ts', find: "type === 'commit' ||", replace: '' }],
    campaign: 'inheritance',
    attack: 'all bases are lost',
    alarm: /^a bank both votes/,
  },
  {
    name: 'empty-start-unsigned',
    fault: 'leaves the empty start out of the signed manifest',
    guarantee: 'agreement: banks start from different bases',
    edits: [{ file: 'consortium/manifest/manifest.ts', find: 'emptyStart ? EMPTY_START : 0', replace: '0' }],
    campaign: 'inheritance',
    attack: 'an empty start is slipped',
    alarm: /^the manifest/,
  },
  {
    name: 'empty-start-unapproved',
    fault: 'leaves the empty start out of a request’s fingerprint',
    guarantee: 'integrity: banks sign what they did not approve',
    edits: [
      { file: 'consortium/reconfiguration/key-rotation.ts', find: "[utf8('empty start')]", replace: '[]' },
    ],
    campaign: 'inheritance',
    attack: 'an empty start is slipped',
    alarm: /^the approvals/,
  },
  {
    name: 'empty-start-carried-over',
    fault: 'repeats an empty start at the next rotation',
    guarantee: 'cost: a rotation costs a first epoch',
    edits: [{ file: 'consortium/reconfiguration/key-rotation.ts', find: 'emptyStart: _,', replace: '' }],
    campaign: 'inheritance',
    attack: 'an empty start is slipped',
    alarm: /^a rotation/,
  },
];
