import { decode } from '../../crypto/encoding/encoding.js';
import type { OverrideSet } from '../config/override-set.js';
import type { EpochContext } from '../context.js';
import { commitmentCodec } from '../proposal/commitment.js';
import { type OverrideOffer, overrideSetIn, selectOverrideOffer } from '../proposal/overrides.js';
import type { LogEntry } from '../wire/write-ahead-log.js';

/** The overrides that a bank brings: of what its host offers and what was agreed last, and after a restart the same as before. */
export function selectOverrides(
  place: Pick<EpochContext, 'manifest' | 'suite' | 'chain' | 'lastAgreed'>,
  offered: readonly OverrideSet[],
  log: readonly LogEntry[],
): OverrideOffer {
  const last = place.lastAgreed && overrideSetIn(place.lastAgreed.draft);
  const known = last ? [last, ...offered] : offered;
  if (known.length === 0) return {};
  const signed = log
    .flatMap((entry) => (entry.type === 'signed' ? [entry.statement] : []))
    .find(({ type, epoch }) => type === 'commitment' && epoch === place.chain.epoch);
  return selectOverrideOffer(place, known, signed && decode(commitmentCodec, signed.body));
}
