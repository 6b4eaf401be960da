/** Mistakes in what one bank can make another keep or send. */
const epochs = (mistake) => ({ campaign: 'epochs', settings: {}, ...mistake });

export const bounds = [
  epochs({
    name: 'early-slices-unbounded',
    does: 'keeps slices that nobody can check yet, however many bytes they have',
    breaks: 'memory: a liar fills that of a bank before a draft is there',
    settings: { liars: ['early-slices-flood'] },
    edits: [
      {
        file: 'protocol/wire/early-messages.ts',
        find: '    return MAX_EARLY_BYTES - this.#bytesOf(sender, false) - this.keptElsewhere(sender);\n',
        replace: '    return Number.MAX_SAFE_INTEGER;\n',
      },
    ],
    rings: /^memory:/,
  }),
  epochs({
    name: 'early-stores-counted-apart',
    does: 'counts what comes before its Open and what comes before its draft each against a bound of its own',
    breaks: 'memory: a liar has twice as much kept as is bounded',
    settings: { liars: ['early-slices-flood'] },
    edits: [
      {
        file: 'protocol/wire/early-messages.ts',
        find: ' - this.keptElsewhere(sender)',
        replace: '',
      },
      {
        file: 'protocol/dispersal/slice-store.ts',
        find: 'bufferedSizeOf(message) <= this.context.bufferSpaceFor(from)',
        replace: 'this.bufferedBytes(from) + bufferedSizeOf(message) <= 2 ** 25',
      },
    ],
    rings: /^memory:/,
  }),
  epochs({
    name: 'seals-uncounted',
    does: 'shows the seal as often as it is asked for',
    breaks: 'bytes: a liar has honest banks send without end',
    settings: { liars: ['beggar'] },
    edits: [
      {
        file: 'protocol/finalize/finalizer.ts',
        find: '    if (this.#seal && rateLimiter.take(',
        replace: '    const all = (..._: unknown[]) => rateLimiter !== null;\n    if (this.#seal && all(',
      },
    ],
    rings: /^bytes: .*seal/,
  }),
  epochs({
    name: 'drafts-uncounted',
    does: 'hands out a draft as often as it is asked for',
    breaks: 'bytes: a liar has honest banks send without end',
    settings: { liars: ['beggar'] },
    edits: [
      {
        file: 'protocol/sync/draft-fetcher.ts',
        find: '    if (!this.context.rateLimiter.take(',
        replace: '    const all = (..._: unknown[]) => true;\n    if (!all(',
      },
    ],
    rings: /^bytes: .*draft-copy/,
  }),
  epochs({
    name: 'rations-back-at-once',
    does: 'gives back all that a bank was given whenever it asks',
    breaks: 'bytes: a liar has honest banks send without end',
    settings: { liars: ['beggar'] },
    edits: [
      {
        file: 'protocol/wire/response-rate-limiter.ts',
        find: '    if (bucket.amount + amount > most) return false;\n',
        replace: '    if (bucket.amount + amount > most) bucket.amount = 0;\n',
      },
    ],
    rings: /^bytes:/,
  }),
  epochs({
    name: 'opened-proofs-from-anybody',
    does: 'takes proofs by opened slices from whoever shows them, though every bank finds them by itself',
    breaks: 'bytes: a liar makes up a dealing of junk and has the proof of it go from bank to bank',
    settings: { liars: ['heavy-proof'] },
    edits: [
      {
        file: 'protocol/evidence/evidence-pool.ts',
        find: '    if (isFoundByAll(evidence)) return;\n',
        replace: '',
      },
    ],
    rings: /^bytes: .*sends evidence/,
  }),
  epochs({
    name: 'overlong-lists-proven',
    does: 'takes lists longer than any among the banks for a fault, and shows them as its proof',
    breaks: 'bytes: a liar chooses how much the proof of its fault weighs',
    settings: { liars: ['long-share'], statistics: 'aggregate' },
    edits: [
      {
        file: 'protocol/dispersal/slice-check.ts',
        find: '  return points > faults + 1 || (share?.length ?? 0) > statisticsWidth(schema) + 1;\n',
        replace: '  return points + faults + statisticsWidth(schema) + (share?.length ?? 0) < 0;\n',
      },
    ],
    rings: /^bytes: .*sends evidence/,
  }),
  epochs({
    name: 'padded-inclusion-requests-heeded',
    does: 'takes an amendment for well-formed however many symbols it has that list nothing',
    breaks: 'bytes: every bank passes on what a liar added to its amendment',
    settings: { liars: ['padded-inclusion-request'] },
    edits: [
      {
        file: 'protocol/proposal/inclusion.ts',
        find: '  if (decoder.received > maxRequestSymbols(differences.size)) return null;\n',
        replace: '  void maxRequestSymbols;\n',
      },
      {
        file: 'protocol/proposal/inclusion.ts',
        find: 'decoder.received > symbolsForBound(decoder.remoteCount + decoded.draft.header.commonRecords)',
        replace: 'false',
      },
    ],
    rings: /^bytes: .*inclusion request/,
  }),
  epochs({
    name: 'first-sketch-of-any-length',
    does: 'heeds as many first symbols of a bank as that likes to send, and shows as many of its own',
    breaks: 'bytes: a liar chooses how much a leader shows it',
    settings: { liars: ['long-sketch'] },
    edits: [
      {
        file: 'protocol/proposal/sketch-exchange.ts',
        find: 'decoder.received > limit',
        replace: 'false',
      },
    ],
    rings: /^bytes: .*first request/,
  }),
  epochs({
    name: 'common-symbols-for-the-asking',
    does: 'gives who was left out as many symbols of the common records as it asks for, however few these are',
    breaks: 'bytes: a liar that keeps out of the inputs draws megabytes with a request of a hundred bytes',
    settings: { liars: ['straggler'] },
    edits: [
      {
        file: 'protocol/finalize/common-records-sync.ts',
        find: '    const listed = whole < MIN_SYMBOL_LENGTH * count;\n',
        replace: '    const listed = whole < 0;\n',
      },
      {
        file: 'protocol/finalize/common-records-sync.ts',
        find: '    if (!this.context.rateLimiter.take(cost)) return true;\n',
        replace: '    void cost;\n',
      },
    ],
    rings: /^bytes: .*common records/,
  }),
  epochs({
    name: 'records-uncounted',
    does: 'gives a bank the records that it may have as often as it asks',
    breaks: 'bytes: a liar has honest banks send their books without end',
    settings: { liars: ['straggler'] },
    edits: [
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: '    if (!this.#chargeRateLimit(from, message.ids.length, entitled)) return true;\n',
        replace: '    void this.#chargeRateLimit;\n',
      },
    ],
    rings: /^bytes: .*records to/,
  }),
];
