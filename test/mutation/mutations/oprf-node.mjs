// @ts-check

/**
 * Faults in a node's OPRF server and client. The attacks are in test/node/oprf/attacks.ts.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const oprfNode = [
  {
    name: 'oprf-node-counts-unwritten',
    fault: 'keeps its counts in memory only',
    guarantee: 'a restart refills budgets',
    edits: [{ file: 'node/oprf/server-host.ts', find: 'this.#saved.counts = effect.counts;', replace: '' }],
    campaign: 'oprf-node',
    attack: 'a power',
    alarm: /^budget:/,
  },
  {
    name: 'oprf-node-renews-at-seals',
    fault: 'reads its clock only when an epoch is sealed',
    guarantee: 'a day on which all banks run out of budget halts the chain',
    edits: [
      {
        file: 'node/oprf/server-host.ts',
        find: 'this.#server?.advance(this.context.now()); return this.#stepOf',
        replace: 'return this.#stepOf',
      },
      {
        file: 'node/oprf/server-host.ts',
        find: 'this.#server?.advance(this.context.now()); return this.#server?.usage()',
        replace: 'return this.#server?.usage()',
      },
      {
        file: 'node/oprf/server-host.ts',
        find: 'this.#saved.reached = Math.max(epoch, this.#saved.reached);',
        replace:
          'this.#saved.reached = Math.max(epoch, this.#saved.reached); this.#server?.advance(this.context.now());',
      },
    ],
    campaign: 'oprf-node',
    attack: 'a day on which',
    alarm: /^termination:/,
  },
  {
    name: 'oprf-node-seal-renews',
    fault: 'also renews budgets at each seal',
    guarantee: 'more epochs allow more guesses',
    edits: [
      {
        file: 'node/oprf/server-host.ts',
        find: 'this.#saved.reached = Math.max(epoch, this.#saved.reached);',
        replace:
          'this.#saved.reached = Math.max(epoch, this.#saved.reached); this.#server?.advance(this.#server.renewsAt);',
      },
    ],
    campaign: 'oprf-node',
    attack: 'seals renew',
    alarm: /^budget:/,
  },
  {
    name: 'oprf-node-drip-fed',
    fault: 'restarts its wait after every part of a batch',
    guarantee: 'a Byzantine bank delays a bank one output at a time',
    edits: [{ file: 'node/oprf/client-host.ts', find: '!effect.isPartial', replace: 'true' }],
    campaign: 'oprf-node',
    attack: 'a Byzantine server that grants',
    alarm: /^termination:/,
  },
  {
    name: 'oprf-node-answers-first',
    fault: 'evaluates without waiting for its counts to be durable',
    guarantee: 'with a full disk, it answers without counting',
    edits: [
      {
        file: 'node/oprf/server-host.ts',
        find: 'mustSave)) await this.#save();',
        replace: 'mustSave)) void this.#save().catch(() => {});',
      },
    ],
    campaign: 'oprf-node',
    attack: 'a power',
    alarm: /^budget:/,
  },
  {
    name: 'oprf-node-missing-is-new',
    fault: 'treats missing counts as a first start',
    guarantee: 'deleting a file refills all budgets',
    edits: [
      { file: 'node/oprf/server-host.ts', find: 'hasServed || !isFirstShare', replace: '!isFirstShare' },
    ],
    campaign: 'oprf-node',
    attack: 'lost counts',
    alarm: /^budget:/,
  },
  {
    name: 'oprf-node-successor-is-new',
    fault: 'starts from zero when it finds no counts under a successor',
    guarantee: 'a reconfiguration refills all budgets',
    edits: [{ file: 'node/oprf/server-host.ts', find: 'hasServed || !isFirstShare', replace: 'hasServed' }],
    campaign: 'oprf-node',
    attack: 'a reconfiguration',
    alarm: /^budget:/,
  },
  {
    name: 'oprf-node-old-counts',
    fault: 'does not check its counts against the log',
    guarantee: 'a backup refills the allowance',
    edits: [{ file: 'node/oprf/server-host.ts', find: 'found.reached < epoch', replace: 'false' }],
    campaign: 'oprf-node',
    attack: 'lost counts',
    alarm: /^budget:/,
  },
  {
    name: 'oprf-node-trusts-old-log',
    fault: 'keeps its counts when its log is proven to be out of date',
    guarantee: 'a restored folder refills all budgets',
    edits: [{ file: 'node/oprf/server-host.ts', find: 'hasAmnesia && !this.#hasAmnesia', replace: 'false' }],
    campaign: 'oprf-node',
    attack: 'a bank with amnesia',
    alarm: /^budget:/,
  },
  {
    name: 'oprf-node-trusts-lost-log',
    fault: 'keeps the counts that it finds beside a lost log',
    guarantee: 'a restored folder refills all budgets',
    edits: [
      { file: 'node/oprf/server-host.ts', find: 'if (bank.hasAmnesia) this', replace: 'if (false) this' },
    ],
    campaign: 'oprf-node',
    attack: 'a bank with amnesia',
    alarm: /^budget:/,
  },
  {
    name: 'oprf-node-earlier-key',
    fault: 'overwrites the counts of a later OPRF key',
    guarantee: 'switching back and forth refills all budgets',
    edits: [{ file: 'node/oprf/server-host.ts', find: 'found.version > version', replace: 'false' }],
    campaign: 'oprf-node',
    attack: 'a reconfiguration',
    alarm: /^budget:/,
  },
  {
    name: 'oprf-node-lock-by-store',
    fault: 'locks its counts for one manifest only',
    guarantee: 'two servers run with one key share',
    edits: [
      {
        file: 'node/oprf/host.ts',
        find: "join(directory, 'lock')",
        replace: "join(this.node.directory, 'oprf-lock')",
      },
    ],
    campaign: 'oprf-node',
    attack: 'a reconfiguration',
    alarm: /^budget:/,
  },
  {
    name: 'oprf-node-forgets-batches',
    fault: 'does not record a batch before requesting it',
    guarantee: 'a crash costs budget',
    edits: [{ file: 'node/oprf/client-host.ts', find: 'await this.file.record(effect);', replace: ';' }],
    campaign: 'oprf-node',
    attack: 'a kill',
    alarm: /^waste:/,
  },
  {
    name: 'oprf-node-any-schema',
    fault: 'requests evaluations for records of any schema',
    guarantee: "an operator's mistake costs the allowance",
    edits: [
      {
        file: 'node/oprf/host.ts',
        find: '!equalBytes(dataset.schema.digest, this.node.manifest.schema.digest)',
        replace: 'false',
      },
    ],
    campaign: 'oprf-node',
    attack: 'a kill',
    alarm: /^waste:/,
  },
  {
    name: 'oprf-node-prunes-by-any-dataset',
    fault: 'prunes its cache by any export',
    guarantee: 'an empty export erases all OPRF elements',
    edits: [{ file: 'node/oprf/element-file.ts', find: 'isUsual ? 3 : 6', replace: '3' }],
    campaign: 'oprf-node',
    attack: 'the cache is bounded',
    alarm: /^waste:/,
  },
  {
    name: 'oprf-node-never-prunes',
    fault: 'keeps all OPRF elements',
    guarantee: 'memory grows with each epoch',
    edits: [
      {
        file: 'node/oprf/element-file.ts',
        find: 'await this.#prune(records, Math.ceil(this.largest / 2));',
        replace: ';',
      },
    ],
    campaign: 'oprf-node',
    attack: 'the cache is bounded',
    alarm: /^memory:/,
  },
  {
    name: 'oprf-node-file-unbounded',
    fault: 'only appends to its file',
    guarantee: 'restarts fill the disk',
    edits: [
      {
        file: 'node/oprf/element-file.ts',
        find: 'file.size > ROW_BYTES * (this.cache.size + SLACK)',
        replace: 'false',
      },
    ],
    campaign: 'oprf-node',
    attack: 'the cache is bounded',
    alarm: /^memory:/,
  },
  {
    name: 'oprf-node-gives-up-alone',
    fault: 'reports a refusal while more than f servers are silent',
    guarantee: 'the operator looks for the wrong fault',
    edits: [
      { file: 'node/oprf/client-host.ts', find: 'silent.length <= faults', replace: 'silent.length >= 0' },
    ],
    campaign: 'oprf-node',
    attack: 'a dataset',
    alarm: /^silence:/,
  },
  {
    name: 'oprf-node-waits-for-all',
    fault: 'waits for every server',
    guarantee: 'one silent bank hides a wait',
    edits: [
      { file: 'node/oprf/client-host.ts', find: 'silent.length <= faults', replace: 'silent.length === 0' },
    ],
    campaign: 'oprf-node',
    attack: 'a dataset',
    alarm: /^silence:/,
  },
  {
    name: 'oprf-node-inbox-unbounded',
    fault: 'keeps any number of messages',
    guarantee: 'one Byzantine bank exhausts its memory',
    edits: [{ file: 'host/inbox.ts', find: '>= this.#limits.queuedMessages', replace: '< 0' }],
    campaign: 'oprf-node',
    attack: 'a flood',
    alarm: /^memory:/,
  },
  {
    name: 'oprf-node-any-length',
    fault: 'keeps messages of any length',
    guarantee: 'one Byzantine bank exhausts its memory',
    edits: [{ file: 'node/oprf/host.ts', find: '> MAX_OPRF_MESSAGE)', replace: '< 0)' }],
    campaign: 'oprf-node',
    attack: 'a flood',
    alarm: /^memory:/,
  },
  {
    name: 'oprf-node-no-turns',
    fault: 'serves one bank until that bank has no more requests',
    guarantee: 'one Byzantine bank starves the others',
    edits: [
      {
        file: 'consortium/machine/round-robin-queue.ts',
        find: 'this.#queues.delete(bank);',
        replace: 'if (length === 1) this.#queues.delete(bank);',
      },
    ],
    campaign: 'oprf-node',
    attack: 'a flood',
    alarm: /^service:/,
  },
  {
    name: 'oprf-node-start-barrier-endless',
    fault: 'waits for as long as a bank claims to be requesting evaluations',
    guarantee: 'one Byzantine bank stops all epochs',
    edits: [
      {
        file: 'protocol/barrier/time.ts',
        find: 'Math.min(allowedMs, this.oprfWaitMs)',
        replace: 'allowedMs',
      },
    ],
    campaign: 'oprf-node',
    attack: 'the start barrier',
    alarm: /^termination:/,
  },
  {
    name: 'oprf-node-start-barrier-unearned',
    fault: 'waits the longest time for a bank that requests no evaluations',
    guarantee: 'one Byzantine bank delays every epoch by a quarter of an hour',
    edits: [
      {
        file: 'protocol/barrier/time.ts',
        find: 'Math.min(allowedMs, this.oprfWaitMs)',
        replace: '(allowedMs && this.oprfWaitMs)',
      },
    ],
    campaign: 'oprf-node',
    attack: 'the start barrier',
    alarm: /^termination:/,
  },
];
