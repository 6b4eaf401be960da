// @ts-check

/**
 * Four days of three honest banks without faults.
 *
 * @type {Partial<import('../../campaign/matching/scenario.js').MatchingScenario>}
 */
const CALM = {
  banks: 3,
  days: 4,
  adversaries: [],
  crashes: 0,
  drop: 0,
  outages: false,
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
        find: "this.#areTheirs(rows) ? rows : fail('wrong-rows')",
        replace: 'rows',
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
        find: "if (this.#exceedsLimits(theirs)) return 'PAIR_OFFER_TOO_LARGE';",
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
    name: 'matching-local-fields-sent',
    fault: 'treats local fields as shared',
    guarantee: 'privacy: the counterparty sees a local field',
    edits: [
      {
        file: 'data/matching-rules/compile.ts',
        find: 'new Set([...local, roles.counterparty, roles.id])',
        replace: 'new Set([roles.counterparty, roles.id])',
      },
    ],
    campaign: 'matching',
    settings: CALM,
    alarm: /^privacy: bank \d has a local field/,
  },
  {
    name: 'matching-inbox-without-window',
    fault: 'keeps a numbered message however far ahead it is',
    guarantee: 'memory: a counterparty exhausts it',
    edits: [
      { file: 'matching/core/pair/session.ts', find: 'index >= this.accepted + WINDOW', replace: 'false' },
    ],
    campaign: 'pairs',
    attack: 'a pair keeps the next three',
    alarm: /^memory:/,
  },
  {
    name: 'matching-messages-to-third-bank',
    fault: 'sends the messages of a pair to all banks',
    guarantee: 'privacy: a third bank sees the rows of a pair',
    edits: [
      {
        file: 'matching/core/bank.ts',
        find: 'this.#outbox.send(peer, encode(pairMessageCodec, message))',
        replace:
          '[...this.#chains.keys()].forEach((to) => this.#outbox.send(to, Uint8Array.of(...(to === peer ? [] : [255]), ...encode(pairMessageCodec, message))))',
      },
    ],
    campaign: 'matching',
    settings: CALM,
    alarm: /^privacy: bank \d has a reference/,
  },
  {
    name: 'matching-signs-again',
    fault: 'makes another attempt after it has signed',
    guarantee: 'fork: a counterparty obtains two results for one parent',
    edits: [
      { file: 'matching/core/pair/chain.ts', find: 'isNeeded || this.#hasSigned', replace: 'isNeeded' },
    ],
    campaign: 'matching',
    settings: { ...CALM, adversaries: ['two-results'] },
    alarm: /^fork:/,
  },
  {
    name: 'matching-attempts-unlimited',
    fault: 'follows every announcement of a counterparty',
    guarantee: 'work: a counterparty causes attempts without end',
    edits: [{ file: 'matching/core/pair/chain.ts', find: 'MAX_ATTEMPTS = 3', replace: 'MAX_ATTEMPTS = 30' }],
    campaign: 'matching',
    settings: { ...CALM, adversaries: ['flood'] },
    alarm: /^work:/,
  },
  {
    name: 'matching-result-not-stored',
    fault: 'forgets in a crash a result that it has not signed',
    guarantee: 'liveness: the other bank has signed it, and can sign no other',
    edits: [
      {
        file: 'matching/core/pair/chain.ts',
        find: '.set(this.counterparty, this.#state)',
        replace:
          '.set(this.counterparty, this.#hasSigned ? this.#state : { ...this.#state, prepared: null })',
      },
    ],
    campaign: 'pairs',
    attack: 'a pair goes on after a crash',
    alarm: /^liveness:/,
  },
  {
    name: 'matching-result-dropped-early',
    fault: 'drops the result of an attempt that it gives up',
    guarantee: 'liveness: the other bank has signed it, and can sign no other',
    edits: [
      {
        file: 'matching/core/pair/chain.ts',
        find: 'this.#save({ attempt:',
        replace: 'this.#save({ prepared: null, attempt:',
      },
    ],
    campaign: 'pairs',
    attack: 'a pair goes on after a bank has given up',
    alarm: /^liveness:/,
  },
  {
    name: 'matching-signs-unagreed',
    fault: 'signs a result that the other bank does not have',
    guarantee: 'liveness: the pair stops until a restart',
    edits: [
      {
        file: 'matching/core/pair/session.ts',
        find: 'equalBytes(payload, pairResultDigest(this.computed!.result))',
        replace: 'true',
      },
    ],
    campaign: 'pairs',
    attack: 'a bank signs only a result',
    alarm: /^liveness:/,
  },
  {
    name: 'matching-signature-unverified',
    fault: 'takes any signature for the counterparty’s',
    guarantee: 'integrity: a result has effect without both signatures',
    edits: [
      {
        file: 'matching/core/pair/chain.ts',
        find: '|| !suite.identity.verify(prepared.theirKey, prepared.digest, theirs)',
        replace: '',
      },
    ],
    campaign: 'pairs',
    attack: 'a forged signature',
    alarm: /^integrity:/,
  },
  {
    name: 'matching-seed-repeated',
    fault: 'derives a seed from stored state alone',
    guarantee: 'binding: a counterparty knows the seed before it commits',
    edits: [{ file: 'matching/core/pair/chain.ts', find: 'vault, incarnation,', replace: 'vault,' }],
    campaign: 'pairs',
    attack: 'no two attempts have one seed',
    alarm: /^binding:/,
  },
  {
    name: 'matching-parents-uncompared',
    fault: 'matches with a bank that lacks the last result',
    guarantee: 'once: a row is matched twice',
    edits: [
      {
        file: 'matching/core/pair/chain.ts',
        find: "return ahead > 0 ? 'PAIR_COUNTERPARTY_BEHIND' : 'PAIR_BEHIND_COUNTERPARTY';",
        replace: 'return null;',
      },
    ],
    campaign: 'pairs',
    attack: 'a lost disk stops',
    alarm: /^once:/,
  },
  {
    name: 'matching-restart-by-one',
    fault: 'restarts on the approval of one bank',
    guarantee: 'once: a counterparty dissolves all matches',
    edits: [
      {
        file: 'matching/core/pair/chain.ts',
        find: "ours.restart !== 'no' && theirs",
        replace: "ours.restart !== 'no' || theirs",
      },
    ],
    campaign: 'pairs',
    attack: 'a lost disk stops',
    alarm: /^once:/,
  },
  {
    name: 'matching-matched-rows-stay-open',
    fault: 'offers matched rows again',
    guarantee: 'once: a row is matched twice',
    edits: [{ file: 'matching/core/book/pair-book.ts', find: 'this.open.delete(item.id);', replace: '' }],
    campaign: 'matching',
    settings: { ...CALM, banks: 2, days: 30 },
    alarm: /^once:/,
  },
  {
    name: 'matching-change-not-withdrawn',
    fault: 'keeps the match of an amended or cancelled row',
    guarantee: 'standing: a match outlives its row',
    edits: [
      {
        file: 'matching/core/book/pair-book.ts',
        find: 'else if (by) this.#withdraw(by, false);',
        replace: '',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, banks: 2, days: 30 },
    alarm: /^standing:/,
  },
  {
    name: 'matching-late-change-not-withdrawn',
    fault: 'overlooks a row that changed between the offer and the last signature',
    guarantee: 'standing: a match outlives its row',
    edits: [
      {
        file: 'matching/core/book/pair-book.ts',
        find: 'if (live.length < ours.length) this.#withdraw(name, false);',
        replace: '',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, banks: 2, days: 30, crashes: 20 },
    alarm: /^standing:/,
  },
  {
    name: 'matching-withdrawn-balance-kept',
    fault: 'keeps withdrawn matches in the agreed balance',
    guarantee: 'balance: both banks sign a wrong one',
    edits: [
      {
        file: 'matching/core/book/pair-book.ts',
        find: 'addReconciled(this.rules, last.agreed, gone, -1n)',
        replace: 'last.agreed',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, banks: 2, days: 30 },
    alarm: /^balance:/,
  },
  {
    name: 'matching-offset-outlives-row',
    fault: 'keeps the offset of a cancelled row',
    guarantee: 'books: a live row is hidden',
    edits: [{ file: 'matching/core/book/pair-book.ts', find: 'this.#reopen(by, false);', replace: ';' }],
    campaign: 'pairs',
    attack: 'a cancelled reversal',
    alarm: /^books:/,
  },
  {
    name: 'matching-withdrawals-uncapped',
    fault: 'accepts any number of withdrawals',
    guarantee: 'limits: a counterparty reopens the whole book at once',
    edits: [
      {
        file: 'matching/core/book/pair-book.ts',
        find: 'isRestart ? 0 : maxPerPeriod',
        replace: 'isRestart ? 0 : undefined',
      },
    ],
    campaign: 'pairs',
    attack: 'a counterparty withdraws no more',
    alarm: /^limits:/,
  },
  {
    name: 'matching-old-match-withdrawn',
    fault: 'lets one bank withdraw an old match',
    guarantee: 'books: a counterparty reopens a closed year',
    edits: [
      {
        file: 'matching/core/book/pair-book.ts',
        find: 'latestDay - match.day > maxAgeDays',
        replace: 'false',
      },
    ],
    campaign: 'pairs',
    attack: 'an old match needs both',
    alarm: /^books:/,
  },
  {
    name: 'matching-both-versions-offered',
    fault: 'offers an amended row while its old match stands',
    guarantee: 'books: one row is in two matches',
    edits: [{ file: 'matching/core/book/pair-book.ts', find: '!held.has(id)', replace: 'true' }],
    campaign: 'pairs',
    attack: 'an old match needs both',
    alarm: /^books:/,
  },
  {
    name: 'matching-unmatched-rows-rematched',
    fault: 'lets passes take rows that a person has unmatched',
    guarantee: 'books: an undone match returns',
    edits: [
      {
        file: 'matching/core/pair/session.ts',
        find: 'handOnly: locator.taken',
        replace: 'handOnly: { first: [], second: [] }',
      },
    ],
    campaign: 'pairs',
    attack: 'unmatched rows match again',
    alarm: /^books:/,
  },
  {
    name: 'matching-manual-match-by-one',
    fault: 'applies a manual match that only this bank has approved',
    guarantee: 'books: one bank closes what the other disputes',
    edits: [{ file: 'matching/core/pair/manual.ts', find: 'return count > 0;', replace: 'return true;' }],
    campaign: 'pairs',
    attack: 'unmatched rows match again',
    alarm: /^books:/,
  },
  {
    name: 'matching-worse-match-closed',
    fault: 'closes a match that is worse than the withdrawn one',
    guarantee: 'books: a counterparty takes the tolerance of every match',
    edits: [
      { file: 'matching/core/matcher/match-rows.ts', find: 'if (isWorse(each))', replace: 'if (false)' },
    ],
    campaign: 'pairs',
    attack: 'a match that is worse',
    alarm: /^books:/,
  },
  {
    name: 'matching-contradiction-ignored',
    fault: 'matches rows whose references contradict',
    guarantee: 'books: an invoice is matched with a loan',
    edits: [
      { file: 'matching/core/matcher/equal-pass.ts', find: 'isShared === false &&', replace: 'false &&' },
    ],
    campaign: 'pairs',
    attack: 'references that contradict',
    alarm: /^books:/,
  },
  {
    name: 'matching-rival-ignored',
    fault: 'closes by amount and date although another row fits',
    guarantee: 'books: unrelated payments are matched',
    edits: [
      {
        file: 'matching/core/matcher/equal-pass.ts',
        find: 'isSafe: isUnique ||',
        replace: 'isSafe: true ||',
      },
    ],
    campaign: 'pairs',
    attack: 'amount and date close only',
    alarm: /^books:/,
  },
  {
    name: 'matching-undecided-rival-ignored',
    fault: 'overlooks a rival that an earlier pass has left open',
    guarantee: 'books: unrelated payments are matched',
    edits: [
      { file: 'matching/core/matcher/match-rows.ts', find: 'open, undecided())', replace: 'open, [])' },
    ],
    campaign: 'pairs',
    attack: 'a pair is not unique beside',
    alarm: /^books:/,
  },
  {
    name: 'matching-batch-name-ignored',
    fault: 'prefers a nearer row to the one that names the batch',
    guarantee: 'books: a batch misses its payment',
    edits: [
      { file: 'matching/core/matcher/equal-pass.ts', find: 'if (bucket.length > 2)', replace: 'if (false)' },
    ],
    campaign: 'pairs',
    attack: 'a batch goes to',
    alarm: /^books:/,
  },
  {
    name: 'matching-label-offset',
    fault: 'offsets rows under a reference that recurs',
    guarantee: 'books: unrelated payments cancel each other',
    edits: [
      { file: 'matching/core/matcher/preparation.ts', find: '.size > MAX_DATES', replace: '.size > 99' },
    ],
    campaign: 'pairs',
    attack: 'payments under a label',
    alarm: /^books:/,
  },
  {
    name: 'matching-zero-group-matched',
    fault: 'matches groups that total zero',
    guarantee: 'books: any two reversals match',
    edits: [
      {
        file: 'matching/core/matcher/equal-pass.ts',
        find: 'candidate.values[rules.amount] !== 0n',
        replace: 'true',
      },
    ],
    campaign: 'pairs',
    attack: 'batches that total zero',
    alarm: /^books:/,
  },
  {
    name: 'matching-group-dated-by-latest',
    fault: 'applies a window only to the latest row of a group',
    guarantee: 'books: a counterparty moves an amount by months',
    edits: [
      {
        file: 'matching/core/matcher/equal-pass.ts',
        find: 'row[field]! < low[field]!',
        replace: 'row[field]! > low[field]!',
      },
    ],
    campaign: 'pairs',
    attack: 'a window of dates applies',
    alarm: /^books:/,
  },
  {
    name: 'matching-replaced-entries-kept',
    fault: 'keeps the entries that a corrected statement lacks',
    guarantee: 'books: a wrong entry stays',
    edits: [{ file: 'matching/core/book/statements.ts', find: 'this.dropped.add(id)', replace: 'void id' }],
    campaign: 'pairs',
    attack: 'a corrected statement replaces',
    alarm: /^books:/,
  },
  {
    name: 'matching-next-statement-replaces',
    fault: 'takes the next statement of a day for a correction',
    guarantee: 'books: a double debit vanishes',
    edits: [
      { file: 'matching/core/book/statements.ts', find: 'return !isAdjacent &&', replace: 'return true &&' },
    ],
    campaign: 'pairs',
    attack: 'a corrected statement replaces',
    alarm: /^books:/,
  },
  {
    name: 'matching-correction-unconfirmed',
    fault: 'changes known entries without confirmation',
    guarantee: 'books: entries vanish unseen',
    edits: [{ file: 'matching/core/book/import.ts', find: 'if (changed > 0)', replace: 'if (false)' }],
    campaign: 'pairs',
    attack: 'a corrected statement replaces',
    alarm: /^books:/,
  },
  {
    name: 'matching-report-kept',
    fault: 'keeps reported entries beside the statement',
    guarantee: 'books: a day counts twice',
    edits: [{ file: 'matching/core/book/statements.ts', find: '...provisional]', replace: ']' }],
    campaign: 'pairs',
    attack: 'a statement supersedes',
    alarm: /^books:/,
  },
  {
    name: 'matching-late-report-added',
    fault: 'adds a report after the statement',
    guarantee: 'books: a day counts twice',
    edits: [
      { file: 'matching/core/book/statements.ts', find: 'if (parts.length > 0)', replace: 'if (false)' },
    ],
    campaign: 'pairs',
    attack: 'a statement supersedes',
    alarm: /^books:/,
  },
  {
    name: 'matching-file-imported-twice',
    fault: 'imports additions that it has imported before',
    guarantee: 'books: a statement counts twice',
    edits: [
      {
        file: 'matching/core/book/book.ts',
        find: 'this.#imported.get(source.digest) !== undefined',
        replace: 'false',
      },
    ],
    campaign: 'matching',
    settings: { ...CALM, banks: 2, days: 30 },
    alarm: /^book:/,
  },
  {
    name: 'matching-mass-cancellation-unconfirmed',
    fault: 'takes in any export without confirmation',
    guarantee: 'books: a truncated file dissolves the book',
    edits: [{ file: 'matching/core/book/import.ts', find: 'if (isConfirmed) return;', replace: 'return;' }],
    campaign: 'pairs',
    attack: 'an export that is empty',
    alarm: /^books:/,
  },
];
