// @ts-check

import { SECRET_SHARING } from './privacy.mjs';

/**
 * Faults in dispersing, holding, releasing and opening slices.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const dispersal = [
  {
    name: 'code-not-checked-again',
    fault: 'opens slices without encoding the payload again and comparing the root',
    guarantee: 'agreement: banks that use different fragments open different payloads',
    edits: [
      {
        file: 'crypto/slices/open.ts',
        find: "if (!equalBytes(again, header.fragmentRoot)) return { verdict: 'not-codeword' };",
        replace: 'void again;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['dispute-storm', 'corrupt-slices'], divergence: 0.3 },
    alarm: /^(agreement|result|termination|integrity):/,
  },
  {
    name: 'share-unchecked',
    fault: 'accepts a share of statistics without checking it against the commitments',
    guarantee: 'integrity: an honest bank releases a false sum, and is suspected',
    edits: [
      {
        file: 'protocol/slices/slice-check.ts',
        find: '? statistics.verify({ x: receiver + 1, ys: share })',
        replace: '? true',
      },
    ],
    campaign: 'epochs',
    settings: { ...SECRET_SHARING, strategies: ['bad-shares'], disputed: 0 },
    alarm: /^integrity: .*suspects honest/,
  },
  {
    name: 'sum-unchecked',
    fault: 'recovers a sum from f + 1 shares without checking it against the commitments',
    guarantee: 'agreement: a false share gives false totals',
    edits: [
      {
        file: 'crypto/sharing/verifiable-sharing.ts',
        find: 'if (this.opens(scalars)) return scalars;',
        replace: 'if (scalars) return scalars;',
      },
    ],
    campaign: 'epochs',
    settings: { ...SECRET_SHARING, banks: 5, strategies: ['forge-stats'], disputed: 0 },
    alarm: /^(agreement|result):/,
  },
  {
    name: 'release-under-other-header',
    fault: "releases a dealer's slice even if its header is not the agreed one",
    guarantee: 'integrity: an honest bank with slices of an equivocating dealer is suspected',
    edits: [
      {
        file: 'protocol/dispersal/slice-reconstructor.ts',
        find: 'return mine && equalBytes(mine.accepted.root, root) ? [{ dealer, fragment: mine.fragment }] : [];',
        replace: 'void root; return mine ? [{ dealer, fragment: mine.fragment }] : [];',
      },
    ],
    campaign: 'epochs',
    settings: { ...SECRET_SHARING, banks: 7, strategies: ['split-slices'], disputed: 0 },
    alarm: /^integrity: .*suspects honest/,
  },
  {
    name: 'n-minus-2f-fragments',
    fault: 'encodes so that n − 2f fragments are needed, although the attestations promise only q − f',
    guarantee: 'termination: Byzantine holders that release nothing keep a dispersal closed',
    edits: [
      {
        file: 'protocol/slices/slice-check.ts',
        find: 'k: quorum - faults,',
        replace: 'k: size - 2 * faults,',
      },
    ],
    campaign: 'epochs',
    settings: { banks: 6, faults: 1, strategies: ['hoarder'], disputed: 0.5 },
    alarm: /^termination:/,
  },
  {
    name: 'attestations-from-fewer',
    fault: 'counts a dispersal as available when one attester fewer than a quorum lists it',
    guarantee: 'termination: Byzantine holders that release nothing keep a dispersal closed',
    edits: [
      {
        file: 'protocol/draft/draft.ts',
        find: '.filter(({ count }) => count >= manifest.quorum)',
        replace: '.filter(({ count }) => count >= manifest.quorum - 1)',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['stingy-hoarder'], disputed: 0.5 },
    alarm: /^termination:/,
  },
  {
    name: 'summed-from-fewer',
    fault: 'adds up the statistics of dealers whose shares are not all held by f + 1 honest banks',
    guarantee: 'termination: too few banks can release a share of the sum',
    edits: [
      {
        file: 'protocol/draft/draft.ts',
        find: '.filter(({ count }) => count >= manifest.quorum)',
        replace: '.filter(({ count }) => count >= manifest.faults + 1)',
      },
      {
        file: 'protocol/draft/draft.ts',
        find: 'const holders = held.slice(0, manifest.quorum);',
        replace: 'const holders = held.slice(0, manifest.faults + 1);',
      },
    ],
    campaign: 'epochs',
    settings: { ...SECRET_SHARING, strategies: ['stingy-hoarder'], disputed: 0 },
    alarm: /^termination:/,
  },
  {
    name: 'claims-unchecked',
    fault: "opens records that differ from their dealer's claims in the conflict table",
    guarantee: 'result: a Byzantine bank opens a version other than the one it is listed with',
    edits: [
      {
        file: 'protocol/slices/slice-payload.ts',
        find: "if (!entries.every(asClaimed)) return { verdict: 'contradicts-claims' };",
        replace: 'void asClaimed;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['false-attestation'], disputed: 0.5 },
    alarm: /^result:/,
  },
  {
    name: 'header-of-other-dispersal',
    fault: 'accepts any header that the dealer signed as the agreed one',
    guarantee: 'termination: slices that match no header open nothing',
    edits: [
      {
        file: 'protocol/dispersal/slice-reconstructor.ts',
        find: 'if (!equalBytes(slicesRoot(header), dispersal.root)) continue;',
        replace: 'void slicesRoot;',
      },
    ],
    campaign: 'epochs',
    settings: { ...SECRET_SHARING, strategies: ['split-slices', 'other-header'], disputed: 0 },
    alarm: /^(termination|integrity|result):/,
  },
];
