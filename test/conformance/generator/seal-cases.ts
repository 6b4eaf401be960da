// The seals that appear twice among the vectors: by themselves, and inside a receipt, where a verifier may check less.

import { genesisChain } from '../../../src/consortium/manifest/chain.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import type { Seal } from '../../../src/protocol/model/seal/seal.js';
import type { Consortium } from '../../../src/virtual/consortium.js';
import { basic, bytesOf, consortiumOf, four, pair, range, solo, ten, three } from '../signing.js';
import {
  ascending,
  leaders,
  resolvedBy,
  type SealChanges,
  sealOf,
  slices,
  UNSIGNED,
} from './seal-builder.js';

const { parameters } = three.manifest;
/** Six banks with the greatest f, which is 1. Their quorum is four, and they have five executors. */
const six = consortiumOf('six', 'abcdef', { parameters });
const sixTrusting = consortiumOf('six', 'abcdef', { faults: 0, parameters });
const tenLeaders = genesisChain(ten.manifest).schedule;

/** Valid seals whose signers are not the first executors: each has a name, a description, a consortium and its changes. */
export const UNUSUAL_QUORUMS: readonly (readonly [string, string, Consortium, SealChanges])[] = [
  [
    'three-quorums',
    'Three different quorums signed the commit, the result and the resolution, and the last leader is in two of them.',
    six,
    {
      commit: { signers: leaders(six, 0, 4) },
      executors: leaders(six, 2, 6),
      ...resolvedBy(ascending([...leaders(six, 0, 2), ...leaders(six, 4, 6)])),
    },
  ],
  [
    'last-leaders',
    'With f lowered to 0, the last four of six leaders signed the result and the resolution.',
    sixTrusting,
    { executors: leaders(sixTrusting, 2, 6), ...resolvedBy(leaders(sixTrusting, 2, 6)) },
  ],
  [
    'signers-no-inputs',
    'With f lowered to 1, six of ten banks are inputs, and the other four are among the signers.',
    ten,
    { header: { inputs: ascending(tenLeaders.slice(0, 6)) }, executors: ascending(tenLeaders.slice(4)) },
  ],
  [
    'all-sign',
    'All ten banks signed the result, although only seven are executors.',
    ten,
    { executors: range(10) },
  ],
];

/** Returns the bytes of a resolved seal in which the flag before the resolution is 2. */
export function withResolutionFlagOf2(canonical: string, { signature }: Seal): string {
  return canonical.replace(`${toHex(signature)}01`, `${toHex(signature)}02`);
}

/** A seal with exactly one fault. */
interface FaultySeal {
  readonly name: string;
  readonly code: string;
  readonly reason: string;
  /** Whether every signature in it is genuine. */
  readonly isWellSigned: boolean;
  readonly consortium: Consortium;
  readonly seal: Seal;
}

const HEADER = 'SEAL_HEADER_INVALID';
const COMMIT = 'SEAL_COMMIT_INVALID';
const RESULT = 'SEAL_RESULT_INVALID';
const RESOLUTION = 'SEAL_RESOLUTION_INVALID';
const other = bytesOf('other');

/** Returns a seal of epoch 0 for each way in which a header or a certificate can be invalid. All have this `resultRoot`. */
export function faultySeals(root: Uint8Array): FaultySeal[] {
  const seals: FaultySeal[] = [];
  /** Adds a seal that the banks sign with these changes. */
  function signed(name: string, code: string, reason: string, changes: SealChanges, consortium = four): void {
    const seal = sealOf(consortium, { root, ...changes });
    seals.push({ name, code, reason, isWellSigned: true, consortium, seal });
  }
  /** Adds a seal of `four` that was changed after signing. */
  function forged(name: string, code: string, reason: string, seal: Seal): void {
    seals.push({ name, code, reason, isWellSigned: false, consortium: four, seal });
  }
  const resolvedAmong = (signers: number[]) => ({
    root: bytesOf('unresolved'),
    ...resolvedBy(signers, root),
  });
  const plain = sealOf(four, { root });
  const resolved = sealOf(four, resolvedAmong([0, 1, 3]));
  const resolution = resolved.resolution!;

  signed('schedule-repeats', HEADER, 'The schedule lists a bank twice.', {
    header: { schedule: [0, 1, 2, 2] },
  });
  signed(
    'schedule-too-long',
    HEADER,
    'The schedule has every bank, and one more item.',
    { header: { schedule: [0, 0] } },
    solo,
  );
  signed('schedule-omits', HEADER, 'The schedule omits a bank that signed nothing.', {
    header: { schedule: [1, 2, 3, 3] },
  });
  signed('few-inputs', HEADER, 'The seal has fewer inputs than a quorum.', { header: { inputs: [0, 1] } });
  signed('dealer-no-input', HEADER, 'A dealer is not an input.', {
    header: { inputs: [0, 1, 2] },
    ...slices([3]),
  });
  signed('dealers-unordered', HEADER, 'The dealers are not ascending.', slices([1, 0]));
  signed('summed-no-dealer', HEADER, 'A summed bank is not a dealer.', slices(range(3), range(4)));
  signed('few-summed', HEADER, 'Fewer than f + 3 banks are summed.', slices(range(3), range(3)));
  signed(
    'summed-repeats',
    HEADER,
    'The summed banks are one bank, listed four times.',
    slices([0], [0, 0, 0, 0]),
  );

  signed('below-quorum', COMMIT, 'Two of four banks voted.', { commit: { signers: [0, 1] } });
  signed(
    'below-quorum-of-ten',
    COMMIT,
    'Five of ten banks voted, which exceeds 2f + 1 but is no quorum.',
    { commit: { signers: range(5) } },
    ten,
  );
  signed('prepare-phase', COMMIT, 'The certificate has prepare votes.', { commit: { phase: 'prepare' } });
  signed('attested', COMMIT, 'The commit votes name an electorate.', { commit: { attested: true } });
  signed('commit-epoch', COMMIT, 'The votes are for another epoch.', { commit: { epoch: 1 } });
  signed('commit-value', COMMIT, 'The votes are for another value.', { commit: { value: other } });
  forged(
    'commit-of-other-consortium',
    COMMIT,
    'The same banks voted for the same value under another manifest.',
    {
      ...plain,
      commit: sealOf(basic, { header: plain.header }).commit,
    },
  );
  forged('added-voter', COMMIT, 'The bitmap names a bank that did not vote.', {
    ...plain,
    commit: { ...plain.commit, signers: range(4) },
  });
  const slot = { view: 1, index: 0 };
  for (const [member, value] of Object.entries({
    phase: 'prepare',
    attested: true,
    epoch: 1,
    value: other,
    slot,
    signature: UNSIGNED,
  }))
    forged(`changed-commit-${member}`, COMMIT, `The certificate's "${member}" was changed after signing.`, {
      ...plain,
      commit: { ...plain.commit, [member]: value },
    });
  for (const [member, value] of Object.entries({
    run: 1_767_225_600_000,
    parent: other,
    commonRecords: 201,
  })) {
    forged(`changed-header-${member}`, COMMIT, `The header's "${member}" was changed after signing.`, {
      ...plain,
      header: { ...plain.header, [member]: value },
    });
  }
  const dealt = sealOf(four, { root, ...slices(range(4), range(4)) });
  forged('changed-holdings', COMMIT, 'The roots of the slices were changed after signing.', {
    ...dealt,
    agreed: { ...dealt.agreed, holdings: range(4).map((dealer) => ({ dealer, root: other })) },
  });
  forged('changed-summed', COMMIT, 'The summed banks were removed after signing.', {
    ...dealt,
    agreed: { ...dealt.agreed, summed: [] },
  });

  signed('few-executors', RESULT, 'Only f + 1 banks signed the result.', { executors: [0, 1] });
  for (const consortium of [pair, three, ten]) {
    const { size, quorum } = consortium.manifest;
    signed(
      `result-below-quorum-of-${size}`,
      RESULT,
      `Only ${quorum - 1} of ${size} banks signed the result, which reaches 2f + 1 but is no quorum.`,
      { executors: leaders(consortium, 0, quorum - 1) },
      consortium,
    );
  }
  signed('unopened-length', RESULT, 'The seal has three unopened counts for four inputs.', {
    unopened: [0, 0, 0],
  });
  forged('changed-root', RESULT, 'The root was changed after signing.', {
    ...sealOf(four, { root: other }),
    root,
  });
  forged('changed-base', RESULT, 'The base was changed after signing.', {
    ...plain,
    base: { ...plain.base, rows: 1 },
  });
  forged('changed-totals', RESULT, 'A key count was changed after signing.', {
    ...plain,
    totals: { ...plain.totals, unvouched: 0 },
  });
  forged('changed-unopened', RESULT, 'An unopened count was changed after signing.', {
    ...plain,
    unopened: [0, 1, 0, 0],
  });
  forged('added-executor', RESULT, 'The bitmap names a bank that did not sign the result.', {
    ...plain,
    executors: range(4),
  });
  forged('signature-at-infinity', RESULT, 'The signature of the result is the point at infinity.', {
    ...plain,
    signature: UNSIGNED,
  });
  forged(
    'false-result-with-resolution',
    RESULT,
    'The resolution is genuine, but the result has a false signature.',
    { ...resolved, signature: plain.signature },
  );

  signed('few-resolvers', RESOLUTION, 'Only f + 1 banks signed the resolution.', resolvedAmong([0, 1]));
  signed(
    'resolution-below-quorum',
    RESOLUTION,
    'One of three banks signed the resolution, which reaches 2f + 1 but is no quorum.',
    resolvedAmong(leaders(three, 0, 1)),
    three,
  );
  signed(
    'resolution-no-function',
    RESOLUTION,
    'The seal has a resolution, but the manifest names no function.',
    resolvedAmong([0, 1, 2]),
    basic,
  );
  signed('resolution-no-dispute', RESOLUTION, 'The seal has a resolution, but no disputed key.', {
    ...resolvedAmong([0, 1, 2]),
    totals: { ...plain.totals, disputed: 0, unresolved: 0 },
  });
  forged('moved-resolution', RESOLUTION, 'The resolution was signed for the seal of another root.', {
    ...sealOf(four, { root: other }),
    resolution,
  });
  const { signature } = sealOf(four, {
    root: resolved.root,
    ...resolvedBy(resolution.signers.slice(), other),
  }).resolution!;
  for (const [name, reason, changes] of [
    ['changed-resolution-root', 'The root of the resolution was changed after signing.', { signature }],
    [
      'changed-resolution-digest',
      'The digest of the resolution was changed after signing.',
      { claim: { ...resolution.claim, digest: other } },
    ],
    [
      'changed-resolution-count',
      'The count of the resolution was changed after signing.',
      { claim: { ...resolution.claim, unresolved: 0 } },
    ],
    ['added-resolver', 'The bitmap names a bank that did not sign the resolution.', { signers: range(4) }],
    [
      'resolution-at-infinity',
      'The signature of the resolution is the point at infinity.',
      { signature: UNSIGNED },
    ],
    [
      'resolution-by-nobody',
      'The resolution has no signers, and the point at infinity as their signature.',
      { signers: [], signature: UNSIGNED },
    ],
  ] as const)
    forged(name, RESOLUTION, reason, { ...resolved, resolution: { ...resolution, ...changes } });
  return seals;
}
