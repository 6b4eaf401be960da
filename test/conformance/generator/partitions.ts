// The summaries are computed here by section 7.5 of the specification, and not by Concordat's own code.
import { parentOf } from '../../../src/consortium/manifest/chain.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import { partition } from '../../../src/data/schema/partition.js';
import { manifestDocument, sealDocument } from '../../../src/protocol/index.js';
import type { Consortium } from '../../../src/virtual/consortium.js';
import { ACCOUNTS, bytesOf, consortiumOf, four, solo } from '../signing.js';
import { spliced, vectorsOf } from './describe.js';
import { linked } from './histories.js';
import { resolvedBy, sealOf } from './seal-builder.js';

const { vectors, valid, wellSigned, damaged } = vectorsOf('partitions');
export const partitionsVectors = vectors;

const CUT = 1_767_225_600_000;

const halvesOf = (letter: string, bound: string) =>
  partition(ACCOUNTS, 2, [bound]).map((schema) =>
    consortiumOf('halves', letter, { schema, parameters: four.manifest.parameters }),
  ) as [Consortium, Consortium];
const [lower, upper] = halvesOf('a', '10');
const otherBounds = halvesOf('a', '20');

const part = (consortium: Consortium, header: object = { run: CUT }, changes: object = {}) => ({
  manifest: consortium.manifest,
  seal: sealOf(consortium, { header, ...changes }),
});

/** Combines seals into one document, which is verified with the manifest of the upper half. */
function combined(parts: ReturnType<typeof part>[], changes: object = {}) {
  const partitions = parts.map(({ manifest, seal }) => ({
    manifest: manifestDocument(manifest),
    seal: sealDocument(manifest, seal),
  }));
  const digests = parts.flatMap(({ seal }) => [
    seal.consortiumId,
    parentOf(seal.header.epoch, seal.commit.value, seal.root),
  ]);
  const totals: Record<string, number> = {};
  for (const { seal } of partitions)
    for (const [name, count] of Object.entries(seal.totals)) totals[name] = (totals[name] ?? 0) + count;
  return {
    manifest: manifestDocument(upper.manifest),
    partitions: {
      format: 'concordat-partitions',
      version: 1,
      epoch: parts[0]!.seal.header.epoch,
      cut: CUT,
      root: toHex(hash('partitions', ...digests)),
      totals,
      partitions,
      ...changes,
    },
  };
}

const first = part(lower);
const second = part(upper);
const plain = combined([first, second]);
const withSecond = (...args: Parameters<typeof part>) => combined([first, part(...args)]);
const withSummary = (changes: object) => combined([first, second], changes);
const items = plain.partitions.partitions;
const withItem = (changes: object) => withSummary({ partitions: [items[0], { ...items[1], ...changes }] });
const withHeaders = (header: object, halves = [lower, upper]) => halves.map((half) => part(half, header));
const afterLink = (halves: Consortium[]) => ({
  ...combined(withHeaders({ run: CUT, epoch: 1 }, halves)),
  links: [linked(upper, otherBounds[1]).document],
});

for (const [name, description, input] of [
  ['plain', 'Two partitions have the same epoch and cut.', plain],
  ['retry', 'One partition was sealed in the last possible retry.', withSecond(upper, { run: CUT + 499 })],
  [
    'resolved',
    'A resolution changes the totals, but not the root.',
    withSecond(upper, { run: CUT }, resolvedBy([0])),
  ],
  ['after-link', 'A link has changed the bounds.', afterLink(otherBounds)],
] as const)
  valid(name, description, input, 'partitions');

const MALFORMED = 'PARTITIONS_MALFORMED';
const FOREIGN = 'PARTITION_FOREIGN';
for (const [name, code, reason, input] of [
  [
    'whole-table',
    MALFORMED,
    'The manifest has no partition.',
    { ...combined([part(solo)]), manifest: manifestDocument(solo.manifest) },
  ],
  ['missing', 'PARTITIONS_INCOMPLETE', 'The last partition is missing.', combined([first])],
  [
    'surplus',
    'PARTITIONS_INCOMPLETE',
    'A third item follows.',
    withSummary({ partitions: [...items, items[1]] }),
  ],
  ['repeated', FOREIGN, 'One partition takes the place of the other.', combined([second, second])],
  ['swapped', FOREIGN, 'The partitions are out of order.', combined([second, first])],
  ['other-bounds', FOREIGN, 'The partitions overlap.', combined([part(otherBounds[0]), second])],
  [
    'other-bank',
    FOREIGN,
    'A stranger has sealed a partition.',
    combined([part(halvesOf('b', '10')[0]), second]),
  ],
  [
    'retired-keys',
    FOREIGN,
    'The old manifests seal an epoch of their successors.',
    afterLink([lower, upper]),
  ],
  ['other-epoch', 'PARTITION_EPOCH', 'The epochs differ.', withSecond(upper, { run: CUT, epoch: 1 })],
  ['other-cut', 'PARTITION_CUT', 'The cuts differ by a second.', withSecond(upper, { run: CUT + 1000 })],
  ['requested-run', 'PARTITION_CUT', 'The runs were requested.', combined(withHeaders({ run: CUT + 500 }))],
  ['no-run', 'PARTITION_CUT', 'The seals have no run.', combined(withHeaders({}), { cut: 0 })],
] as const)
  wellSigned(name, code, reason, input, 'partitions');

const { manifest } = items[1]!;
const unsigned = spliced(
  manifest,
  manifest.canonical.length / 2 - 64,
  64,
  toHex(lower.manifest.signatures[0]!),
);
const forged = { ...second, seal: { ...second.seal, root: bytesOf('other') } };
for (const [name, code, reason, input] of [
  [
    'false-manifest',
    'MANIFEST_SIGNATURE_INVALID',
    'A manifest has the signature of the other.',
    withItem({ manifest: unsigned }),
  ],
  ['false-seal', 'SEAL_RESULT_INVALID', 'The root of a seal is changed.', combined([first, forged])],
  ['item-member', MALFORMED, 'An item has an unknown member.', withItem({ note: 'audited' })],
  ['unsigned-member', MALFORMED, 'The document has an unknown member.', withSummary({ note: 'audited' })],
  ['format', MALFORMED, 'The format is that of a seal.', withSummary({ format: 'concordat-seal' })],
  ['version-0', 'VERSION_UNSUPPORTED', 'The version is 0.', withSummary({ version: 0 })],
  ['version-2', 'VERSION_UNSUPPORTED', 'The version is 2.', withSummary({ version: 2 })],
] as const)
  damaged(name, code, reason, input, 'partitions');

const falseMembers = { epoch: 1, cut: CUT + 1000, root: toHex(bytesOf('other')), totals: first.seal.totals };
for (const [member, value] of Object.entries(falseMembers))
  damaged(
    `summary-${member}`,
    MALFORMED,
    `The member ${member} is false.`,
    withSummary({ [member]: value }),
    'partitions',
  );
