import { decode } from '../../crypto/encoding/encoding.js';
import type { Register } from '../config/register.js';
import type { EpochContext } from '../context.js';
import { commitmentCodec } from '../proposal/commitment.js';
import { type Brought, registerIn, toBring } from '../proposal/overrides.js';
import type { LogEntry } from '../wire/write-ahead-log.js';

/** The overrides that a bank brings: of what its host offers and what was agreed last, and after a restart the same as before. */
export function selectOverrides(
  place: Pick<EpochContext, 'manifest' | 'suite' | 'chain' | 'lastAgreed'>,
  offered: readonly Register[],
  log: readonly LogEntry[],
): Brought {
  const last = place.lastAgreed && registerIn(place.lastAgreed.draft);
  const known = last ? [last, ...offered] : offered;
  if (known.length === 0) return {};
  const signed = log
    .flatMap((entry) => (entry.type === 'signed' ? [entry.statement] : []))
    .find(({ type, epoch }) => type === 'commitment' && epoch === place.chain.epoch);
  return toBring(place, known, signed && decode(commitmentCodec, signed.body));
}
