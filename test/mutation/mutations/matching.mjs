// @ts-check

/**
 * One period of four honest banks without faults.
 *
 * @type {Partial<import('../../campaign/matching/scenario.js').MatchingScenario>}
 */
const CALM = {
  banks: 4,
  periods: 1,
  adversaries: [],
  crashes: 0,
  drop: 0,
  outages: false,
  censored: false,
  logSlowdown: 1,
};

/**
 * Faults in bilateral matching.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const matching = [
  {
    name: 'matching-rows-unchecked',
    fault: 'accepts rows without checking them against the commitment',
    guarantee: 'binding: a bank changes its rows after it has seen the seed',
    edits: [
      {
        file: 'matching/core/exchange/row-exchange.ts',
        find: "this.#areTheirs(rows.sort(compareRows)) ? rows : fail('wrong-rows')",
        replace: 'rows.sort(compareRows)',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, adversaries: ['change-rows'] },
    alarm: /^binding:/,
  },
  {
    name: 'matching-offer-unlimited',
    fault: 'accepts an offer of any size',
    guarantee: 'limits: a counterparty causes unbounded work',
    edits: [
      {
        file: 'matching/core/pair/session.ts',
        find: "if (this.#exceedsLimits(offer.commitment)) return 'PAIR_OFFER_TOO_LARGE';",
        replace: '',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, adversaries: ['flood'] },
    alarm: /^limits:/,
  },
  {
    name: 'matching-resend-unlimited',
    fault: 'answers every request to send its messages again',
    guarantee: 'amplification: a small request costs a large answer, without bound',
    edits: [{ file: 'matching/core/pair/session.ts', find: 'this.#mayResend = false;', replace: '' }],
    campaign: 'matching',
    settings: { ...CALM, adversaries: ['flood'] },
    alarm: /^amplification:/,
  },
  {
    name: 'matching-received-not-persisted',
    fault: 'does not store the messages of a counterparty',
    guarantee: 'durability: a restarted bank lacks a result that the seal confirms',
    edits: [
      {
        file: 'matching/core/pair/session.ts',
        find: "this.#persist({ type: 'received', payload });",
        replace: '',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, periods: 2, crashes: 4 },
    alarm: /^error: .*its records do not/,
  },
  {
    name: 'matching-local-fields-sent',
    fault: 'treats local fields as shared',
    guarantee: 'privacy: the counterparty sees a local field',
    edits: [
      {
        file: 'data/schema/matching/compile.ts',
        find: 'new Set([...local, roles.counterparty, roles.id])',
        replace: 'new Set([roles.counterparty, roles.id])',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, periods: 1 },
    alarm: /^privacy: bank \d has a local field/,
  },
  {
    name: 'matching-messages-to-third-bank',
    fault: 'also sends the messages of a pair to the next bank',
    guarantee: 'privacy: a third bank sees the rows of a pair',
    edits: [
      {
        file: 'matching/core/period/pairs.ts',
        find: "else this.effects.send(peer, { type: 'pair', body });",
        replace:
          "else for (const to of [peer, (peer + 1) % this.options.manifest.size]) if (to !== this.options.index) this.effects.send(to, { type: 'pair', body: to === peer ? body : Uint8Array.of(255, ...body) });",
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, periods: 1 },
    alarm: /^privacy: bank \d has a reference/,
  },
  {
    name: 'matching-matched-rows-stay-open',
    fault: 'offers reconciled rows again',
    guarantee: 'once: a row is matched twice',
    edits: [{ file: 'matching/core/open-items.ts', find: 'this.#open.delete(row.id);', replace: '' }],
    campaign: 'matching',
    settings: { ...CALM, periods: 2 },
    alarm: /^once:/,
  },
  {
    name: 'matching-reversal-repeated',
    fault: 'offers the reversal of a manual match that is not in force',
    guarantee: 'once: a match is reversed twice',
    edits: [
      {
        file: 'matching/core/open-items.ts',
        find: "(action.type === 'match' || this.#takeManualMatch(reversible, counterparty, action))",
        replace: 'true',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, periods: 2 },
    alarm: /^once:/,
  },
  {
    name: 'matching-one-statement-confirms',
    fault: 'takes its own statement to confirm a pair',
    guarantee: 'confirmation: a result has effect at only one of its banks',
    edits: [
      {
        file: 'matching/core/period/statement.ts',
        find: '&& (statements[b]?.pairs.includes(a) ?? false)',
        replace: '',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, adversaries: ['block-close'] },
    alarm: /^confirmation:/,
  },
  {
    name: 'matching-two-parties-give-up',
    fault: 'ends a period of two parties while the other may hold both signatures',
    guarantee: 'agreement: only one of two parties counts a result',
    edits: [
      {
        file: 'matching/core/period/period.ts',
        find: '!result && !isInDoubt && this.#isDue',
        replace: '!result && this.#isDue',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, banks: 2, periods: 4, crashes: 4, drop: 0.4, outages: true },
    alarm: /^agreement: .* has another result/,
  },
  {
    name: 'matching-started-by-one',
    fault: 'starts a period on the vote of one bank',
    guarantee: 'start: Byzantine banks start a period',
    edits: [
      {
        file: 'matching/core/period/clock.ts',
        find: 'countVotes(all) > 2 * faults',
        replace: 'countVotes(all) > 0',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, adversaries: ['block-close'] },
    alarm: /^start:/,
  },
  {
    name: 'matching-clock-of-one',
    fault: 'adopts the time that one bank claims',
    guarantee: 'liveness: a Byzantine bank brings the cut-off of honest pairs forward',
    edits: [
      { file: 'matching/core/period/clock.ts', find: 'descending[faults]!', replace: 'descending[0]!' },
    ],
    campaign: 'matching',
    settings: { ...CALM, adversaries: ['block-close'] },
    alarm: /^liveness:/,
  },
  {
    name: 'matching-closed-by-one',
    fault: 'closes a period on the word of one bank',
    guarantee: 'liveness: the period closes without honest statements',
    edits: [
      {
        file: 'matching/core/period/state.ts',
        find: 'closers.length >= quorum',
        replace: 'closers.length >= 1',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, adversaries: ['block-close'] },
    alarm: /^liveness:/,
  },
  {
    name: 'matching-relayed-unsigned',
    fault: 'counts a relayed statement without its signature',
    guarantee: 'liveness: a statement that is forged in its name stops an honest bank',
    edits: [{ file: 'matching/core/period/machine.ts', find: '&& isSigned(head.period, each)', replace: '' }],
    campaign: 'matching',
    settings: { ...CALM, adversaries: ['block-close'] },
    alarm: /^error: .*its records do not/,
  },
  {
    name: 'matching-statement-not-relayed',
    fault: 'does not send its statement to all when the log lacks it',
    guarantee: 'liveness: a censoring leader spoils honest pairs',
    edits: [
      { file: 'matching/core/period/period.ts', find: 'this.sealer?.relay(this.#statement);', replace: ';' },
    ],
    campaign: 'matching',
    settings: { ...CALM, censored: true },
    alarm: /^liveness:/,
  },
  {
    name: 'matching-seal-unverified',
    fault: 'stores a seal without verifying its certificate',
    guarantee: 'seal: honest banks end with a seal that does not verify',
    edits: [
      {
        file: 'matching/core/period/machine.ts',
        find: 'if (isCertified(manifest, suite.bls, sealed))',
        replace: 'if (sealed)',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, adversaries: ['block-close'] },
    alarm: /^seal:/,
  },
  {
    name: 'matching-inbox-without-window',
    fault: 'keeps a numbered message however far ahead it is',
    guarantee: 'memory: a counterparty exhausts it',
    edits: [
      { file: 'matching/core/pair/session.ts', find: 'index >= this.#next + WINDOW', replace: 'false' },
    ],
    campaign: 'pairs',
    attack: 'a pair keeps the next three',
    alarm: /^memory:/,
  },
];
