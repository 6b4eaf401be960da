/**
 * Strategies that falsify secret-shared statistics or their zero-knowledge proofs.
 */

import type { StatisticsMode } from '../../../consortium/manifest/parameters.js';
import { toHex } from '../../../crypto/encoding/bytes.js';
import { decode } from '../../../crypto/encoding/encoding.js';
import { ORDER } from '../../../crypto/groups/babyjubjub.js';
import { figuresOf } from '../../../crypto/proofs/chunk.js';
import { proveEqualOpenings } from '../../../crypto/proofs/equal-openings.js';
import { chunkCount } from '../../../crypto/proofs/limits.js';
import { contextOf, statisticsProofCodec } from '../../../crypto/proofs/statistics-proof.js';
import * as pedersen from '../../../crypto/sharing/pedersen.js';
import { commit } from '../../../crypto/sharing/pedersen.js';
import { Dataset } from '../../../data/records/dataset.js';
import { columnStatistics, statisticsFields } from '../../../data/records/statistics.js';
import type { StatisticsOpening } from '../../../protocol/model/commitment/commitment.js';
import type { DecodedDraft } from '../../../protocol/model/draft/decoded-draft.js';
import { ownRows, proofSubjectOf } from '../../../protocol/steps/shared/column-totals/rows.js';
import type { Message, MessageOf } from '../../../protocol/wire/messages.js';
import { restateField } from '../../datasets/falsify.js';
import { type Adversary, type AttackContext, defineAdversary } from '../adversary.js';
import { otherScalar, remember, rewriteMessages, withhold } from '../toolkit/attack-steps.js';
import { dealFrom, replaceDealing } from '../toolkit/dealing.js';
import { decodeDraft, ownData, ownDataPlace, trackDrafts } from '../toolkit/drafts.js';

/** The amounts by which the statistics of each falsified dataset exceed the true ones. */
const excesses = new WeakMap<Dataset, readonly bigint[]>();

/**
 * Creates a `records` hook that changes a number in one record but keeps the record's digest. The sketch and
 * the conflict table then match the true dataset, but the committed statistics do not. It does nothing unless
 * proofs are required.
 * @param where `common` picks a record that all banks hold. `row` picks one with as few holders as possible,
 * but at least two.
 */
const falsifyStatistics =
  (where: 'common' | 'row'): NonNullable<Adversary['records']> =>
  (dataset, { datasets = [], requiresProofs, random }) => {
    if (!requiresProofs) return dataset;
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

/**
 * Forges a proof that passes every check except the pairings. Its rows are true, and its chunk commitments
 * are chosen so that the false statistics add up.
 */
function forgeProofMessage(
  message: MessageOf<'proof'>,
  decoded: DecodedDraft,
  context: AttackContext,
): Message {
  const { manifest, index, dataset, sign } = context;
  const own = ownData(context);
  const subject = proofSubjectOf(manifest, decoded, index, own);
  const width = subject.columns.length;
  const rows = ownRows(own, decoded, index);
  const proof = decode(statisticsProofCodec(rows.length, width), message.proof);
  if (rows.length === 0) return message;
  const figures = figuresOf(rows, width).map(
    (x, i) => (x + ORDER + (excesses.get(dataset.oprf?.plain ?? dataset)?.[i] ?? 0n)) % ORDER,
  );
  const each = chunkCount(rows.length, 1);
  // The first chunk of each pair of columns holds all their figures. Every blinding factor is 1.
  const commitments = proof.commitments.map((_, chunk) =>
    commit(
      Array.from({ length: 6 }, (_, i) =>
        chunk % each === 0 ? (figures[(6 * chunk) / each + i] ?? 0n) : 0n,
      ),
      1n,
    ),
  );
  const blindings = new Array<bigint>(chunkCount(1, width)).fill(BigInt(each));
  const opening = [...figures, own.statistics('on').blinding, ...blindings];
  const link = proveEqualOpenings(contextOf(subject, proof.rows), 3 * width, opening, subject.binding);
  return context.protocol.proofMessage(subject, decoded, { ...proof, commitments, link }, sign);
}

/** Tries to falsify the totals with a proof that only the pairing check can reject. */
export const forgeProof = defineAdversary({
  name: 'forge-proof',
  description:
    'with proofs: commits to false statistics, and passes off proofs of the true ones as proofs of these',
  records: falsifyStatistics('common'),
  attack: (outgoing, context) => {
    const drafts = trackDrafts(outgoing, context);
    const forged = new Map<string, Message>();
    return rewriteMessages(outgoing, context, (message) => {
      if (message.type !== 'proof') return message;
      const name = toHex(message.draftDigest);
      const decoded = drafts.has(name) && !forged.has(name) && decodeDraft(context, drafts.get(name)!);
      if (decoded) forged.set(name, forgeProofMessage(message, decoded, context));
      return forged.get(name) ?? message;
    });
  },
});

/**
 * Commits to a false amount in one row, and gives a valid proof of the statistics that use it. Only a bank
 * that holds the record can detect the lie.
 */
export const falseRowCommitment = defineAdversary({
  name: 'false-row-commitment',
  description:
    'with proofs: commits to a different amount than its version of a row has, and proves statistics that use it',
  records: falsifyStatistics('row'),
});

/** Deals false statistics correctly, in the hope that the missing proof goes unnoticed. */
export const withholdProof = defineAdversary({
  name: 'withhold-proof',
  description: 'with proofs: commits to false statistics, deals them, and sends no proof',
  records: falsifyStatistics('common'),
  attack: (outgoing) => withhold(outgoing, 'proof'),
});

const dealOtherFigures = replaceDealing((decoded, context) => {
  /** The bank's data with statistics that differ from the committed ones. */
  class OtherFigures extends context.protocol.OwnData {
    override statistics(mode: StatisticsMode): StatisticsOpening {
      const { values, blinding } = super.statistics(mode);
      return { values: values.map(otherScalar), blinding };
    }

    /** Returns the commitment to the true figures, which the altered ones do not open. */
    override statisticsCommitment(mode: StatisticsMode): Uint8Array {
      const { values, blinding } = super.statistics(mode);
      return pedersen.commit(values, blinding);
    }
  }

  const other = new OtherFigures(ownData(context).claims, context.secrets.vault, ownDataPlace(context));
  return dealFrom(other, decoded, context);
});

/**
 * Releases a wrong share of the summed statistics, so the others must reconstruct the sums without that
 * share. In half of the runs it also deals figures that it did not commit to, and its signature on them is
 * evidence.
 */
export const forgeStats = defineAdversary({
  name: 'forge-stats',
  description:
    'if totals are secret-shared: releases a wrong share of the totals, and may deal figures it did not commit to; with proofs, commits to false ones',
  records: falsifyStatistics('common'),
  attack: (outgoing, context) => {
    const dealsFalsely = remember(context, 'deals falsely', () => context.random.chance(0.5));
    const dealt = dealsFalsely ? dealOtherFigures(outgoing, context) : outgoing;
    return rewriteMessages(dealt, context, (message) =>
      message.type === 'release' && message.share
        ? { ...message, share: message.share.map(otherScalar) }
        : message,
    );
  },
});
