// @ts-check

import { SECRET_SHARING } from './privacy.mjs';

/**
 * Faults in the limits on what one bank can make another store or send.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const bounds = [
  {
    name: 'early-slices-unbounded',
    fault: 'keeps any amount of slices that it cannot check yet',
    guarantee: 'memory: a Byzantine bank exhausts it before there is a draft',
    edits: [
      {
        file: 'protocol/wire/early-messages.ts',
        find: 'return MAX_EARLY_BYTES - this.#bytesOf(sender, false) - this.keptElsewhere(sender);',
        replace: 'return Number.MAX_SAFE_INTEGER;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['early-slices-flood'] },
    alarm: /^memory:/,
  },
  {
    name: 'early-stores-counted-apart',
    fault:
      'has separate limits for messages that precede their new-view message and those that precede their draft',
    guarantee: 'memory: a Byzantine bank has twice the limit stored',
    edits: [
      { file: 'protocol/wire/early-messages.ts', find: '- this.keptElsewhere(sender)', replace: '' },
      {
        file: 'protocol/dispersal/slice-store.ts',
        find: 'bufferedSizeOf(message) <= this.context.bufferSpaceFor(from)',
        replace: 'this.bufferedBytes(from) + bufferedSizeOf(message) <= 2 ** 25',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['early-slices-flood'] },
    alarm: /^memory:/,
  },
  {
    name: 'seals-uncounted',
    fault: 'sends the seal as often as it is requested',
    guarantee: 'bytes: a Byzantine bank makes honest banks send without end',
    edits: [
      {
        file: 'protocol/finalize/finalizer.ts',
        find: 'if (this.#seal && rateLimiter.take(',
        replace: 'const all = (..._: unknown[]) => rateLimiter !== null; if (this.#seal && all(',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['beggar'] },
    alarm: /^bytes: .*seal/,
  },
  {
    name: 'drafts-uncounted',
    fault: 'sends a draft as often as it is requested',
    guarantee: 'bytes: a Byzantine bank makes honest banks send without end',
    edits: [
      {
        file: 'protocol/proposal/draft-fetcher.ts',
        find: 'if (!this.context.rateLimiter.take(',
        replace: 'const all = (..._: unknown[]) => true; if (!all(',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['beggar'] },
    alarm: /^bytes: .*draft-copy/,
  },
  {
    name: 'reply-limit-refilled-at-once',
    fault: "refills a peer's reply limit at every request",
    guarantee: 'bytes: a Byzantine bank makes honest banks send without end',
    edits: [
      {
        file: 'protocol/wire/response-rate-limiter.ts',
        find: 'if (bucket.amount + amount > most) return false;',
        replace: 'if (bucket.amount + amount > most) bucket.amount = 0;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['beggar'] },
    alarm: /^bytes:/,
  },
  {
    name: 'opened-proofs-from-anybody',
    fault: 'accepts evidence made of opened slices from any sender, although every bank finds it by itself',
    guarantee: 'bytes: a Byzantine bank disperses junk, and the evidence travels from bank to bank',
    edits: [
      {
        file: 'protocol/evidence-pool.ts',
        find: 'if (isFoundByAll(evidence)) return;',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['heavy-proof'] },
    alarm: /^bytes: .*sends evidence/,
  },
  {
    name: 'overlong-lists-proven',
    fault: 'treats an overlong list as a fault, and forwards it as evidence',
    guarantee: 'bytes: a Byzantine bank chooses the size of the evidence against it',
    edits: [
      {
        file: 'protocol/slices/slice-check.ts',
        find: 'return points > faults + 1 || (share?.length ?? 0) > statisticsWidth(schema) + 1;',
        replace: 'return points + faults + statisticsWidth(schema) + (share?.length ?? 0) < 0;',
      },
    ],
    campaign: 'epochs',
    settings: { ...SECRET_SHARING, strategies: ['long-share'] },
    alarm: /^bytes: .*sends evidence/,
  },
  {
    name: 'padded-inclusion-requests-accepted',
    fault: 'accepts an inclusion request with any number of surplus symbols',
    guarantee: "bytes: every bank forwards the padding of a Byzantine bank's inclusion request",
    edits: [
      {
        file: 'protocol/proposal/inclusion.ts',
        find: 'if (decoder.received > maxRequestSymbols(differences.size)) return null;',
        replace: 'void maxRequestSymbols;',
      },
      {
        file: 'protocol/proposal/inclusion.ts',
        find: 'decoder.received > symbolsForBound(decoder.remoteCount + decoded.draft.header.commonRecords)',
        replace: 'false',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['padded-inclusion-request'] },
    alarm: /^bytes: .*inclusion request/,
  },
  {
    name: 'first-sketch-of-any-length',
    fault: 'accepts a first sketch of any length, and sends as many symbols of its own',
    guarantee: 'bytes: a Byzantine bank chooses how much a leader sends it',
    edits: [
      { file: 'protocol/proposal/sketch-exchange.ts', find: 'decoder.received > limit', replace: 'false' },
    ],
    campaign: 'epochs',
    settings: { strategies: ['long-sketch'] },
    alarm: /^bytes: .*first request/,
  },
  {
    name: 'common-symbols-unlimited',
    fault: 'gives an excluded bank any number of symbols of the common set, however small that set is',
    guarantee:
      'bytes: a Byzantine bank outside the inputs obtains megabytes with a request of a hundred bytes',
    edits: [
      {
        file: 'protocol/finalize/common-records-sync.ts',
        find: 'const listed = whole < MIN_SYMBOL_LENGTH * count;',
        replace: 'const listed = whole < 0;',
      },
      {
        file: 'protocol/finalize/common-records-sync.ts',
        find: 'if (!this.context.rateLimiter.take(cost)) return true;',
        replace: 'void cost;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['straggler'] },
    alarm: /^bytes: .*common records/,
  },
  {
    name: 'records-uncounted',
    fault: 'serves permitted records as often as they are requested',
    guarantee: 'bytes: a Byzantine bank makes honest banks send their datasets without end',
    edits: [
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: 'if (!this.#chargeRateLimit(from, message.ids.length, entitled)) return true;',
        replace: 'void this.#chargeRateLimit;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['straggler'] },
    alarm: /^bytes: .*records to/,
  },
];
