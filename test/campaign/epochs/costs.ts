import { decode } from '../../../src/crypto/encoding/encoding.js';
import { messageCodec } from '../../../src/protocol/wire/message-codec.js';
import type { EpochRecord } from '../../../src/virtual/epoch-record.js';
import type { TraceEvent } from '../../../src/virtual/trace.js';

/** The cost of some epochs to a set of banks. */
export interface Cost {
  /** Bytes that they sent, apart from the OPRF, parts of bases and the sketches in drafts, which have limits of their own. */
  readonly bytes: number;
  /** Simulated milliseconds until all honest banks had sealed. */
  readonly ms: number;
  /** Views of all epochs together. */
  readonly views: number;
}

/** The factor by which one Byzantine bank may raise the others' cost in each view. */
const MAX_COST_FACTOR = { bytes: 5, ms: 3 } as const;

/**
 * Returns the bytes of the sketch in a delivered draft. Only a draft that leaves a bank out has one. It has 256 symbols however
 * small the table is, so no multiple of an honest epoch bounds it. Other checks limit the number of copies.
 */
export function draftSketchBytes(
  { label, bytes }: Extract<TraceEvent, { kind: 'deliver' }>,
  banks: number,
): number {
  if (!['draft', 'forward', 'reproposal', 'draft-copy'].includes(label)) return 0;
  const message = decode(messageCodec(banks), bytes);
  if (message.type === 'draft') return message.draft.symbols.length;
  if (message.type === 'forward') return message.signedDraft.draft.symbols.length;
  return 'contents' in message ? message.contents.draft.symbols.length : 0;
}

/** @param sketchBytes the {@link draftSketchBytes} of all that these banks sent */
export function costOf(records: readonly EpochRecord[], banks: readonly number[], sketchBytes = 0): Cost {
  const sum = (figure: (record: EpochRecord) => number): number =>
    records.reduce((total, record) => total + figure(record), 0);
  return {
    bytes:
      sum(({ traffic }) => banks.reduce((total, bank) => total + traffic.sent[bank]!.bytes, 0)) -
      sum(({ startTraffic }) => banks.reduce((total, bank) => total + startTraffic!.sent[bank]!.bytes, 0)) -
      sum(({ traffic }) => traffic.byLabel['base-part']?.bytes ?? 0) -
      sketchBytes,
    ms: sum(({ tookMs }) => tookMs),
    views: sum(({ views }) => views),
  };
}

/**
 * Returns one violation for each cost that the Byzantine banks raised beyond {@link MAX_COST_FACTOR}.
 *
 * @param cost the cost with Byzantine banks
 * @param honest the cost of the same datasets when all banks are honest
 */
export function checkCost(cost: Cost, honest: Cost, byzantineCount: number): string[] {
  return (['bytes', 'ms'] as const).flatMap((unit) => {
    const times = (cost[unit] * honest.views) / (honest[unit] * cost.views);
    const most = 1 + (MAX_COST_FACTOR[unit] - 1) * byzantineCount;
    if (!(times > most)) return []; // nor when it is not known
    return [
      `cost: honest banks took ${times.toFixed(1)} times the ${unit} of a run with only honest banks, where ${most} suffice`,
    ];
  });
}
