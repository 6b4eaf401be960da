import { toHex } from '../../../crypto/encoding/bytes.js';
import { decode } from '../../../crypto/encoding/encoding.js';
import { ORDER } from '../../../crypto/groups/babyjubjub.js';
import { figuresOf } from '../../../crypto/proofs/chunk.js';
import { proveEqual } from '../../../crypto/proofs/equal-openings.js';
import { chunkCount, contextOf, statisticsProofCodec } from '../../../crypto/proofs/statistics-proof.js';
import { commit } from '../../../crypto/sharing/pedersen.js';
import { Dataset } from '../../../data/records/dataset.js';
import { columnStatistics, statisticsFields } from '../../../data/records/statistics.js';
import type { DecodedDraft } from '../../../protocol/proposal/reading.js';
import { proofMessage } from '../../../protocol/statistics/proof-exchange.js';
import { ownRows, proofSubjectOf } from '../../../protocol/statistics/rows.js';
import { messageTypeOf } from '../../../protocol/wire/message-codec.js';
import type { Message, MessageOf } from '../../../protocol/wire/messages.js';
import { restateField } from '../../datasets/falsify.js';
import { type Adversary, type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { decodeDraft, ownData, trackDrafts } from '../strategy/redealing.js';

/** For a book in which one number was altered: by how much its statistics exceed the true ones. */
const excesses = new WeakMap<Dataset, readonly bigint[]>();

/**
 * Alters a number of one record and keeps that record's digest: sketch and table are those of the true book, and the statistics
 * that the bank commits to are not. Does nothing unless proofs are required.
 * @param where `common`: a record that all hold; `row`: one that some hold, as few as there are, and not this bank alone
 */
export const falsifyStatistics =
  (where: 'common' | 'row'): NonNullable<Adversary['records']> =>
  (dataset, { datasets = [], requiresProofs: isProven, random }) => {
    if (!isProven) return dataset;
    const { schema, entries } = dataset;
    const held = datasets.map((data) => new Set(data.entries.map(({ digest }) => toHex(digest))));
    const [chosen] = entries
      .map((entry, place) => ({
        entry,
        place,
        holders: held.filter((all) => all.has(toHex(entry.digest))).length,
      }))
      .filter(({ holders }) => holders > 1 && (holders === datasets.length) === (where === 'common'))
      .sort((a, b) => a.holders - b.holders);
    const field = statisticsFields(schema).find(({ min, max }) => min === undefined || min !== max);
    if (!chosen || !field) return dataset;
    const values = restateField(schema, chosen.entry.values, schema.fields.indexOf(field), random);
    const lie = { ...Dataset.fromRecords(schema, [values]).entries[0]!, digest: chosen.entry.digest };
    const data = Dataset.unchecked(schema, entries.with(chosen.place, lie));
    const truth = columnStatistics(dataset);
    excesses.set(
      data,
      columnStatistics(data).map((figure, i) => figure - truth[i]!),
    );
    return data;
  };

/** A proof that passes all but the pairings: true rows, and chunks that hide whatever makes the false statistics add up. */
function forgeProofMessage(message: MessageOf<'proof'>, read: DecodedDraft, context: AttackContext): Message {
  const { manifest, index, dataset, sign } = context;
  const own = ownData(context);
  const subject = proofSubjectOf(manifest, read, index, own);
  const width = subject.columns.length;
  const rows = ownRows(own, read, index);
  const proof = decode(statisticsProofCodec(rows.length, width), message.proof);
  if (rows.length === 0) return message;
  const figures = figuresOf(rows, width).map(
    (x, i) => (x + ORDER + (excesses.get(dataset.oprf?.plain ?? dataset)?.[i] ?? 0n)) % ORDER,
  );
  const each = chunkCount(rows.length, 1);
  // The first chunk of a pair of columns has all its figures; every blinding is 1.
  const commitments = proof.commitments.map((_, chunk) =>
    commit(
      Array.from({ length: 6 }, (_, i) =>
        chunk % each === 0 ? (figures[(6 * chunk) / each + i] ?? 0n) : 0n,
      ),
      1n,
    ),
  );
  const blindings = new Array<bigint>(chunkCount(1, width)).fill(BigInt(each));
  const opening = [...figures, own.statistics('aggregate').blinding, ...blindings];
  const link = proveEqual(contextOf(subject, proof.rows), 3 * width, opening, subject.binding);
  return proofMessage(subject, read, { ...proof, commitments, link }, sign);
}

/** Only the pairings stand between this lie and the totals. */
export const forgeProof = defineAdversary({
  name: 'forge-proof',
  description: 'with proofs: commits to false statistics, and signs proofs of the true ones as theirs',
  records: falsifyStatistics('common'),
  attack: (outgoing, context) => {
    const drafts = trackDrafts(outgoing, context);
    const made = new Map<string, Uint8Array>();
    return outgoing.map((send) => {
      const message = context.decode(send.bytes);
      if (message.type !== 'proof') return send;
      const name = toHex(message.draft);
      const read = drafts.has(name) && !made.has(name) && decodeDraft(context, drafts.get(name)!);
      if (read) made.set(name, context.encode(forgeProofMessage(message, read, context)));
      return { ...send, bytes: made.get(name) ?? send.bytes };
    });
  },
});

/** Its proof is true of what it commits to: only who has the record can tell. */
export const falseRowCommitment = defineAdversary({
  name: 'false-row-commitment',
  description:
    'with proofs: commits to another amount than its version of a row has, and proves statistics with it',
  records: falsifyStatistics('row'),
});

/** Deals false statistics in good order, and hopes that nobody asks. */
export const withholdProof = defineAdversary({
  name: 'withhold-proof',
  description: 'with proofs: commits to false statistics, deals them, and sends no proof',
  records: falsifyStatistics('common'),
  attack: (outgoing) => outgoing.filter(({ bytes }) => messageTypeOf(bytes) !== 'proof'),
});
