/**
 * One bank's part in bilateral matching, as a state machine without IO. It runs one period after another (`period/`),
 * and in each a session with every other bank (`pair/`). docs/reference/matching.md specifies both.
 */

import { Outbox } from '../../consortium/machine/effects.js';
import { joinBytes } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { decodeOrCode } from '../../replication/core/engine/engine.js';
import type { OperationInput } from '../../replication/core/operations/operation.js';
import type { CoSignedResult } from './pair/result.js';
import { mergeProgress, NO_PROGRESS, type Progress, TICK } from './period/clock.js';
import { needsLog, periodOperation } from './period/machine.js';
import {
  type Entry,
  envelopeCodec,
  type PeriodEffects,
  type PeriodMessage,
  recordCodec,
} from './period/messages.js';
import { Period } from './period/period.js';
import { Sealer } from './period/sealer.js';
import { expectSameManifest, PeriodState, recordsLost } from './period/state.js';
import type {
  MatchingBankOptions,
  MatchingEffects,
  MatchingInput,
  MatchingOutput,
  MatchingStatus,
  PeriodError,
} from './period/types.js';

const TICK_TIMER = 'period/tick';
const TURN_TIMER = 'period/turn';

function setupFault({ manifest, log }: MatchingBankOptions): string | null {
  if (!manifest.schema.matching) return 'the schema has no "matching"';
  if (manifest.size < 2) return 'the consortium has only one bank';
  return needsLog(manifest) && !log ? 'three or more banks need a replicated log' : null;
}

/**
 * The state machine that a host drives. For each input, the host calls {@link MatchingBank.step}, makes `persist`
 * durable, and then carries out the other effects. After a crash it creates a new bank from the records.
 */
export class MatchingBank {
  readonly #outbox = new Outbox<MatchingOutput>();
  readonly #envelopes;
  readonly #records;
  readonly #layout: PeriodState;
  /** The latest progress of each bank that is ahead of this one. */
  readonly #ahead = new Map<number, { readonly period: number; readonly progress: Progress }>();
  readonly #entries: Entry[] = [];
  readonly #submit: OperationInput[] = [];
  #period: Period;

  /** @throws {@link PeriodError}, or an encoding error if a record is corrupt */
  constructor(private readonly options: MatchingBankOptions) {
    const { manifest } = options;
    const reason = setupFault(options);
    if (reason)
      throw new ConcordatError<PeriodError>(
        { code: 'MATCHING_SETUP', reason },
        `matching cannot run: ${reason}`,
      );
    this.#envelopes = envelopeCodec(manifest.size);
    this.#records = recordCodec(manifest.size);
    this.#layout = new PeriodState(manifest);

    // The entries depend on the number of banks, so the manifest is checked before they are decoded.
    for (const record of options.records) expectSameManifest(manifest, record.subarray(0, 32));
    const entries = options.records.flatMap((record) => decode(this.#records, record.subarray(32)));
    const entered = entries.findLast((entry) => entry.type === 'entered');
    this.#period = this.#create(entered?.period ?? 1, entered?.previous ?? manifest.banks.map(() => null));
    this.#period.restore(entered ? entries.slice(entries.indexOf(entered)) : entries);
    this.options = { ...options, records: [] };
  }

  /** The bank's current position. */
  get status(): MatchingStatus {
    return this.#period.status;
  }

  /**
   * Handles one input and returns its effects. A peer cannot make it throw, unless it proves that records are lost.
   * @throws {@link PeriodError}
   */
  step(input: MatchingInput): MatchingEffects {
    this.#dispatch(input);
    this.#period.advance();
    return this.#takeEffects();
  }

  #dispatch(input: MatchingInput): void {
    const period = this.#period;
    switch (input.type) {
      case 'start':
        this.#readLog();
        period.resume();
        this.#reportIdle();
        return;
      case 'begin':
        if (input.period === period.number) period.begin(input.pairs);
        return;
      case 'message':
        this.#onMessage(input.from, input.bytes);
        return;
      case 'timer':
        if (input.id === TICK_TIMER) period.onTick();
        else period.onTurn();
        return;
      case 'log':
        this.#readLog();
        return;
      case 'stored':
        if (input.period === period.end?.period) this.#enterNext(period.end.confirmed);
    }
  }

  #create(number: number, previous: readonly (CoSignedResult | null)[]): Period {
    const options = { ...this.options, records: [] };
    const { manifest, log } = options;
    const effects: PeriodEffects = {
      persist: (entry) => void this.#entries.push(entry),
      send: (to, message) => this.#send(to, number, message),
      submit: (operation) => void this.#submit.push(periodOperation(manifest.size, operation)),
      output: (output) => this.#outbox.output(output),
      scheduleTick: () => this.#outbox.timer(TICK_TIMER, TICK * manifest.parameters.delta),
      scheduleTurn: () => this.#outbox.timer(TURN_TIMER, 0),
    };
    const sealer =
      log && needsLog(manifest) ? new Sealer({ ...options, log }, this.#layout, number, effects) : null;
    return new Period(options, number, previous, sealer, effects);
  }

  #send(to: number, period: number, message: PeriodMessage): void {
    this.#outbox.send(to, encode(this.#envelopes, { period, message }));
  }

  #reportIdle(): void {
    const { period, phase } = this.status;
    if (phase === 'idle') this.#outbox.output({ type: 'idle', period });
  }

  #onMessage(from: number, bytes: Uint8Array): void {
    if (from === this.options.index || !this.options.manifest.banks[from]) return;
    const envelope = decodeOrCode(this.#envelopes, bytes);
    if (typeof envelope === 'string') {
      this.#outbox.output({ type: 'refused', from, code: envelope });
      return;
    }
    const { period, message } = envelope;
    const current = this.#period;
    current.onHeard(from);
    if (period === current.number) current.onMessage(from, message);
    else if (message.type !== 'progress') return;
    else if (period > current.number) this.#noteAhead(from, period, message);
    else if (!current.sealer) {
      // The other party may have missed this bank's signature, or not know that this bank gave up.
      const last = current.previous[from];
      this.#send(from, period, { type: 'left', result: last && last.result.period >= period ? last : null });
    }
  }

  #noteAhead(from: number, period: number, progress: Progress): void {
    const known = this.#ahead.get(from);
    if (known && known.period > period) return;
    const before = known?.period === period ? known.progress : NO_PROGRESS;
    this.#ahead.set(from, { period, progress: mergeProgress(before, progress) });
  }

  /** A replica that is catching up may show an earlier period than this bank's, which says nothing about it. */
  #readLog(): void {
    const { log, index } = this.options;
    const period = this.#period;
    if (!log || !period.sealer || period.end) return;
    const head = this.#layout.head(log);
    if (head.period === period.number) period.onHead(head);
    if (head.period <= period.number) return;
    const latest = this.#layout.latest(log)[index]!;
    if (latest > period.number) recordsLost(latest);
    period.finish(this.#layout.seal(log, period.number));
  }

  /** Enters the next period, or the log's open one if that is later. This bank had no part in those in between. */
  #enterNext(confirmed: readonly (CoSignedResult & { readonly peer: number })[]): void {
    const { log } = this.options;
    const previous = [...this.#period.previous];
    for (const { peer, result, signatures } of confirmed) previous[peer] = { result, signatures };
    const open = log && this.#period.sealer ? this.#layout.head(log).period : 0;
    const period = Math.max(this.#period.number + 1, open);
    this.#entries.push({ type: 'entered', period, previous });
    this.#outbox.timer(TICK_TIMER, null);
    this.#period = this.#create(period, previous);
    this.#readLog();
    this.#reportIdle();
    for (const [from, ahead] of this.#ahead)
      if (ahead.period === period)
        this.#period.onMessage(from, { type: 'progress', ...ahead.progress, asks: false });
  }

  #takeEffects(): MatchingEffects {
    const entries = this.#entries.splice(0);
    if (entries.length > 0)
      this.#outbox.persist(joinBytes([this.options.manifest.consortiumId, encode(this.#records, entries)]));
    return {
      ...this.#outbox.take(),
      supersedes: entries[0]?.type === 'entered',
      submit: this.#submit.splice(0),
    };
  }
}
