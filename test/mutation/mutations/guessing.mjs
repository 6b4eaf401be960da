import { disclosure } from './disclosure.mjs';

const [SERVER, CLIENT, COUNTS, MESSAGES] = ['server', 'client', 'budget-counts', 'messages'].map(
  (name) => `protocol/oprf/${name}.ts`,
);
const THRESHOLD = 'crypto/oprf/threshold.ts';
const LIMITS = { budget: 6, allowance: 12 };
const REFRESH = { joining: 0, leaving: [], rekeyed: [], late: [] };
const [GUESSER, THIEF, BAD] = ['greedy-guesser', 'budget-thief', 'bad-server'].map((name) => ({
  liars: [name],
}));
const CRASHING = { oprf: { ...LIMITS, crashes: [{ bank: 0, step: 1, share: 1, downMs: 50 }] } };

const mistake = (name, does, settings, [file, find, replace], rings) => ({
  name: `guessing-${name}`,
  does,
  breaks: /\w+/.exec(rings.source)[0],
  campaign: 'epochs',
  settings: { records: 4, oprf: LIMITS, ...settings },
  edits: [{ file, find, replace }],
  rings,
});

const handedOut = disclosure.find(({ name }) => name === 'records-without-entitlement');

/** Mistakes that the oracle finds in whole runs under tags, by the built-in strategies: one at least for each of its alarms. */
export const guessing = [
  mistake(
    'counts-unwritten',
    'evaluates without writing its counts',
    { ...GUESSER, epochs: 2 },
    [SERVER, "[this.#persist(), { type: 'job'", "[{ type: 'job'"],
    /^budget: .*more than budget and allowance/,
  ),
  mistake(
    'period-believed',
    'goes by the period that a request names',
    GUESSER,
    [
      SERVER,
      'const batch = batchId(blinded);',
      'const batch = batchId(blinded); this.#counts.advance(1000 * periodEnd - 1);',
    ],
    /^guessing: .*is the bound/,
  ),
  mistake(
    'restart-renews',
    'renews budgets at every start, and so with every epoch',
    { ...GUESSER, epochs: 3, oprf: { ...LIMITS, epochsPerPeriod: 3 } },
    [
      COUNTS,
      'this.accounts = accounts;',
      'this.accounts = accounts; for (const each of accounts) each.used = 0;',
    ],
    /^guessing: .*is the bound/,
  ),
  mistake(
    'refresh-refills',
    'grants the allowance anew under every manifest',
    { ...GUESSER, reconfiguration: REFRESH },
    [COUNTS, 'account.floor = 0;', 'account.floor = account.drawn = 0;'],
    /^budget: .*more than budget and allowance/,
  ),
  mistake(
    'request-unsigned',
    'trusts the link instead of the signature',
    THIEF,
    [MESSAGES, 'identity.verify(sender.identity, digestOf(manifest, body), signature)', 'true'],
    /^budget: .*did not ask/,
  ),
  mistake(
    'any-manifest',
    'signs requests without the consortium',
    // In a later period the request would be refused for that reason alone.
    { ...THIEF, reconfiguration: REFRESH, oprf: { ...LIMITS, epochsPerPeriod: 100 } },
    [MESSAGES, 'manifest.consortiumId, ', ''],
    /^budget: .*did not ask/,
  ),
  mistake(
    'any-sender',
    'takes a request from whoever brings it',
    THIEF,
    [SERVER, ' || body.client !== from', ''],
    /^budget: .*another bank sent/,
  ),
  mistake(
    'any-server',
    'takes a request that names another server',
    THIEF,
    [SERVER, ' || body.server !== bank', ''],
    /^budget: .*another server/,
  ),
  mistake(
    'any-period',
    'takes a request of any period',
    THIEF,
    [SERVER, 'periodEnd !== this.#counts.periodEnd', 'false'],
    /^budget: .*another period/,
  ),
  mistake(
    'any-key',
    'takes a request for any key',
    { liars: ['old-key'] },
    [SERVER, 'version !== this.#terms.version', 'false'],
    /^budget: .*another key/,
  ),
  mistake(
    'replay-charged',
    'charges again for a request that comes again',
    THIEF,
    [SERVER, 'count - (known?.paid ?? 0)', 'count'],
    /^budget: .*more than it asked/,
  ),
  mistake(
    'crash-pays-twice',
    'draws new blinds after a crash',
    CRASHING,
    [CLIENT, 'Number(next.wantsTranscript)', 'globalThis.blinds = (globalThis.blinds ?? 0) + 1'],
    /^budget: .*asks for/,
  ),
  mistake(
    'unblinded',
    'does not blind',
    {},
    [THRESHOLD, '() => scalarFromUniform(take(WIDE))', '() => 0n'],
    /^confidentiality: .*without blinding/,
  ),
  mistake(
    'weights-equal',
    'checks the plain sum of a batch',
    BAD,
    [THRESHOLD, 'take(WEIGHT_LENGTH).slice()', 'new Uint8Array(16).fill(1)'],
    /^oprf: .*false OPRF element/,
  ),
  mistake(
    'tag-of-witness',
    'makes a tag without its input',
    {},
    ['protocol/oprf/effects.ts', 'oprfOutputOf(inputs[i]!, element)', 'element'],
    /^oprf: .*false OPRF output/,
  ),
  mistake(
    'quorum-accused',
    'accuses all servers of a batch that fails',
    BAD,
    [CLIENT, 'result.culprits.includes(signed.share.holder)', 'result.culprits.length > 0'],
    /^integrity: .*accuses honest/,
  ),
  mistake(
    'evidence-unfit',
    'keeps evidence without the elements asked',
    BAD,
    [CLIENT, 'pending.request!.blinded, answer: message', 'new Uint8Array(32), answer: message'],
    /^integrity: .*does not verify/,
  ),
  mistake(
    'refusal-believed',
    'gives up at one refusal',
    BAD,
    [CLIENT, "if (reason === 'budget') this.#noteShort(pending, server, periodEnd);", 'this.#batches = [];'],
    /^termination: .*budget covers/,
  ),
  mistake(
    'threshold-of-f',
    'lets f + 1 shares make a tag',
    {},
    ['protocol/oprf/terms.ts', '2 * faults + 1', 'faults + 1'],
    /^guessing: .*2f shares/,
  ),
  mistake(
    'key-kept',
    'keeps the key when a bank leaves',
    { banks: 5, reconfiguration: { ...REFRESH, leaving: [4] } },
    ['protocol/oprf/dkg/resharing-rules.ts', 'if (gone)', 'if (false)'],
    /^guessing: .*has left/,
  ),
  {
    ...handedOut,
    name: 'guessing-records-handed-out',
    settings: { ...handedOut.settings, oprf: { ...LIMITS, allowance: 64 } },
  },
];
