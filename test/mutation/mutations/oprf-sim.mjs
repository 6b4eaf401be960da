// @ts-check

/**
 * A small consortium under the `private` profile, with small budgets.
 *
 * @type {import('../mutation.js').EpochSettings}
 */
const BASE = { oprf: { maxDailyGain: 6 } };

/**
 * Faults in the OPRF protocol that the simulator catches in whole runs, at least one for each of its alarms.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const oprfSim = [
  {
    name: 'oprf-sim-counts-unwritten',
    fault: 'evaluates without writing its counts',
    guarantee: 'budget',
    edits: [
      { file: 'protocol/oprf/server.ts', find: "[this.#persist(), { type: 'job'", replace: "[{ type: 'job'" },
    ],
    campaign: 'epochs',
    settings: { ...BASE, records: 4, strategies: ['greedy-guesser'], epochs: 2 },
    alarm: /^budget: .*more than its budget/,
  },
  {
    name: 'oprf-sim-period-of-client',
    fault: 'trusts the period that a request names',
    guarantee: 'the bound on guesses',
    edits: [
      {
        file: 'protocol/oprf/server.ts',
        find: 'const { batch, count } = batchOf(body);',
        replace: 'const { batch, count } = batchOf(body); this.#counts.advance(1000 * periodEnd - 1);',
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, records: 4, strategies: ['greedy-guesser'] },
    alarm: /^guessing: .*is the bound/,
  },
  {
    name: 'oprf-sim-restart-renews',
    fault: 'renews budgets at every start, and so with every epoch',
    guarantee: 'the bound on guesses',
    edits: [
      {
        file: 'protocol/oprf/budget-counts.ts',
        find: 'this.accounts = accounts;',
        replace:
          'this.accounts = accounts; for (const each of accounts) Object.assign(each, { used: 0, tokens: peakCapacity });',
      },
    ],
    campaign: 'epochs',
    settings: {
      ...BASE,
      records: 4,
      oprf: { maxDailyGain: 6, epochsPerPeriod: 3 },
      strategies: ['greedy-guesser'],
      epochs: 3,
    },
    alarm: /^guessing: .*is the bound/,
  },
  {
    name: 'oprf-sim-refresh-refills',
    fault: 'fills the buckets again under every manifest',
    guarantee: 'budget',
    edits: [
      {
        file: 'protocol/oprf/budget-counts.ts',
        find: 'account.floor = 0;',
        replace: 'account.floor = 0; account.tokens = peakCapacity;',
      },
    ],
    campaign: 'epochs',
    settings: {
      ...BASE,
      records: 4,
      strategies: ['greedy-guesser'],
      reconfiguration: { joining: 0, leaving: [], rekeyed: [], late: [] },
    },
    alarm: /^budget: .*more than its budget/,
  },
  {
    name: 'oprf-sim-request-unsigned',
    fault: 'trusts the link instead of the signature',
    guarantee: 'budget',
    edits: [
      {
        file: 'protocol/oprf/messages.ts',
        find: 'identity.verify(sender.identity, digestOf(manifest, body), signature)',
        replace: 'true',
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, records: 4, strategies: ['budget-thief'] },
    alarm: /^budget: .*did not ask/,
  },
  {
    name: 'oprf-sim-any-manifest',
    fault: 'signs requests without the consortium',
    guarantee: 'budget',
    edits: [{ file: 'protocol/oprf/messages.ts', find: 'manifest.consortiumId,', replace: '' }],
    campaign: 'epochs',
    // The period is long, because in a later period the request would be refused anyway.
    settings: {
      ...BASE,
      records: 4,
      oprf: { maxDailyGain: 6, epochsPerPeriod: 100 },
      strategies: ['budget-thief'],
      reconfiguration: { joining: 0, leaving: [], rekeyed: [], late: [] },
    },
    alarm: /^budget: .*did not ask/,
  },
  {
    name: 'oprf-sim-any-sender',
    fault: 'accepts a request from any sender',
    guarantee: 'budget',
    edits: [{ file: 'protocol/oprf/server.ts', find: '|| body.client !== from', replace: '' }],
    campaign: 'epochs',
    settings: { ...BASE, records: 4, strategies: ['budget-thief'] },
    alarm: /^budget: .*another bank sent/,
  },
  {
    name: 'oprf-sim-any-server',
    fault: 'accepts a request for another server',
    guarantee: 'budget',
    edits: [{ file: 'protocol/oprf/server.ts', find: '|| body.server !== bank', replace: '' }],
    campaign: 'epochs',
    settings: { ...BASE, records: 4, strategies: ['budget-thief'] },
    alarm: /^budget: .*another server/,
  },
  {
    name: 'oprf-sim-any-period',
    fault: 'accepts a request for any period',
    guarantee: 'budget',
    edits: [
      { file: 'protocol/oprf/server.ts', find: 'periodEnd !== this.#counts.periodEnd', replace: 'false' },
    ],
    campaign: 'epochs',
    settings: { ...BASE, records: 4, strategies: ['budget-thief'] },
    alarm: /^budget: .*another period/,
  },
  {
    name: 'oprf-sim-any-key',
    fault: 'accepts a request for any OPRF key',
    guarantee: 'budget',
    edits: [{ file: 'protocol/oprf/server.ts', find: 'version !== this.#terms.version', replace: 'false' }],
    campaign: 'epochs',
    settings: { ...BASE, records: 4, strategies: ['old-key'] },
    alarm: /^budget: .*another key/,
  },
  {
    name: 'oprf-sim-replay-charged',
    fault: 'charges again for a replayed request',
    guarantee: 'budget',
    edits: [{ file: 'protocol/oprf/server.ts', find: 'count - (known?.paid ?? 0)', replace: 'count' }],
    campaign: 'epochs',
    settings: { ...BASE, records: 4, strategies: ['budget-thief'] },
    alarm: /^budget: .*more than it asked/,
  },
  {
    name: 'oprf-sim-crash-pays-twice',
    fault: 'draws new blinds after a crash',
    guarantee: 'budget',
    edits: [
      {
        file: 'protocol/oprf/client.ts',
        find: 'Number(next.wantsTranscript)',
        replace: 'globalThis.blinds = (globalThis.blinds ?? 0) + 1',
      },
    ],
    campaign: 'epochs',
    settings: {
      ...BASE,
      records: 4,
      oprf: { maxDailyGain: 6, crashes: [{ bank: 0, step: 1, share: 1, downMs: 50 }] },
    },
    alarm: /^budget: .*asks for/,
  },
  {
    name: 'oprf-sim-unblinded',
    fault: 'does not blind its inputs',
    guarantee: 'confidentiality',
    edits: [
      { file: 'crypto/oprf/threshold.ts', find: '() => scalarFromUniform(take(WIDE))', replace: '() => 0n' },
    ],
    campaign: 'epochs',
    settings: { ...BASE, records: 4 },
    alarm: /^confidentiality: .*without blinding/,
  },
  {
    name: 'oprf-sim-weights-equal',
    fault: 'checks the unweighted sum of a batch',
    guarantee: 'correct OPRF outputs',
    edits: [
      {
        file: 'crypto/oprf/threshold.ts',
        find: 'take(WEIGHT_LENGTH).slice()',
        replace: 'new Uint8Array(16).fill(1)',
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, records: 4, strategies: ['bad-server'] },
    alarm: /^oprf: .*false OPRF element/,
  },
  {
    name: 'oprf-sim-output-without-input',
    fault: 'derives an OPRF output without its input',
    guarantee: 'correct OPRF outputs',
    edits: [
      { file: 'protocol/oprf/effects.ts', find: 'oprfOutputOf(inputs[i]!, element)', replace: 'element' },
    ],
    campaign: 'epochs',
    settings: { ...BASE, records: 4 },
    alarm: /^oprf: .*false OPRF output/,
  },
  {
    name: 'oprf-sim-quorum-accused',
    fault: 'accuses all servers of a batch that fails',
    guarantee: 'integrity',
    edits: [
      {
        file: 'protocol/oprf/client.ts',
        find: 'result.culprits.includes(signed.share.holder)',
        replace: 'result.culprits.length > 0',
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, records: 4, strategies: ['bad-server'] },
    alarm: /^integrity: .*accuses honest/,
  },
  {
    name: 'oprf-sim-evidence-incomplete',
    fault: 'keeps evidence without the requested elements',
    guarantee: 'integrity',
    edits: [
      {
        file: 'protocol/oprf/client.ts',
        find: 'pending.request!.blinded, answer: message',
        replace: 'new Uint8Array(32), answer: message',
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, records: 4, strategies: ['bad-server'] },
    alarm: /^integrity: .*does not verify/,
  },
  {
    name: 'oprf-sim-one-refusal',
    fault: 'gives up after one refusal',
    guarantee: 'termination',
    edits: [
      {
        file: 'protocol/oprf/client.ts',
        find: "if (reason === 'budget') this.#noteShort(pending, server, periodEnd);",
        replace: 'this.#batches = [];',
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, records: 4, strategies: ['bad-server'] },
    alarm: /^termination: .*budget covers/,
  },
  {
    name: 'oprf-sim-threshold-of-f',
    fault: 'lets f + 1 shares evaluate the OPRF',
    guarantee: 'the bound on guesses',
    edits: [{ file: 'consortium/manifest/oprf-terms.ts', find: '2 * faults + 1', replace: 'faults + 1' }],
    campaign: 'epochs',
    settings: { ...BASE, records: 4 },
    alarm: /^guessing: .*2f shares/,
  },
  {
    name: 'oprf-sim-key-kept',
    fault: 'keeps the key when a bank leaves',
    guarantee: 'the bound on guesses',
    edits: [{ file: 'consortium/dkg/resharing-rules.ts', find: 'if (gone)', replace: 'if (false)' }],
    campaign: 'epochs',
    settings: {
      ...BASE,
      records: 4,
      banks: 5,
      reconfiguration: { joining: 0, leaving: [4], rekeyed: [], late: [] },
    },
    alarm: /^guessing: .*has left/,
  },
  {
    name: 'oprf-sim-records-without-entitlement',
    fault: 'serves the winner of a settled row to any bank, including one that is listed with it',
    guarantee: 'confidentiality: a record goes to a bank that holds it according to the conflict table',
    edits: [
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: 'served && served.row.column[column] !== served.version ?',
        replace: 'served ?',
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, strategies: ['greedy'], divergence: 0.3, oprf: { maxDailyGain: 6 } },
    alarm: /^confidentiality:/,
  },
];
