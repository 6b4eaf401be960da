/** The invariants of matching that need an honest bank's steps, or the messages on its links. */

import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import { matchingRules } from '../../../src/data/schema/matching/compile.js';
import { pairRecordCodec, revealCodec, signedOfferCodec } from '../../../src/matching/core/pair/messages.js';
import { DEFAULT_PAIR_LIMITS } from '../../../src/matching/core/pair/session.js';
import { PERIOD_KIND, periodOperationCodec } from '../../../src/matching/core/period/machine.js';
import { recordCodec } from '../../../src/matching/core/period/messages.js';
import type { MatchingEffects, MatchingInput } from '../../../src/matching/core/period/types.js';
import type { StepFilter } from '../../../src/matching/sim/matching-node.js';
import { CHANNELS, Wire } from '../../../src/matching/sim/wire.js';
import type { TraceEvent } from '../../../src/sim/network/trace.js';
import { PrivacyChecker } from './privacy.js';

/** Watches the links and the honest banks of one run. */
export class Observer {
  readonly violations = new Set<string>();
  readonly privacy = new PrivacyChecker();
  /** The last period that the host of an honest bank has asked for. */
  asked = 0;
  /** Whether an honest bank has sent its statement to all. */
  hasRelayed = false;
  /** The results that honest banks have signed. */
  readonly signed: { readonly bank: number; readonly peer: number; readonly period: number }[] = [];
  readonly #wire: Wire;
  /** The payload of each numbered message that has arrived from an honest bank. */
  readonly #payloads = new Map<string, string>();
  /** The links and periods on which an offer within the limits has arrived. */
  readonly #offers = new Set<string>();

  /** @param censored the bank whose statements the log never gets, if any */
  constructor(
    private readonly manifest: Manifest,
    private readonly honest: readonly number[],
    private readonly censored: number | null,
  ) {
    this.#wire = new Wire(manifest.size);
  }

  readonly onTrace = (event: TraceEvent): void => {
    if (event.kind !== 'deliver') return;
    const { from, to, bytes } = event;
    this.privacy.addSeen(to, bytes);
    const read = bytes[0] === CHANNELS.matching ? this.#wire.read(bytes.subarray(1)) : null;
    this.hasRelayed ||= read?.message.type === 'relay';
    if (read?.pair?.type !== 'numbered') return;
    const { period, pair } = read;
    if (
      pair.index === 0 &&
      decode(signedOfferCodec, pair.payload).offer.commitment.count <= DEFAULT_PAIR_LIMITS.rows
    )
      this.#offers.add(`${period} ${from} ${to}`);
    if (!this.honest.includes(from)) return;
    const name = `message ${pair.index} of bank ${from} to bank ${to} in period ${period}`;
    const payload = toHex(pair.payload);
    if ((this.#payloads.get(name) ?? payload) !== payload)
      this.violations.add(`equivocation: ${name} changes`);
    this.#payloads.set(name, payload);
    if (pair.index !== 1) return;
    this.privacy.addSecret('a seed', decode(revealCodec, pair.payload).seed, [from, to]);
    if (!this.#offers.has(`${period} ${to} ${from}`))
      this.violations.add(`limits: ${name} reveals a seed without an offer within the limits`);
  };

  /** Returns the filter of an honest bank's steps. */
  readonly observe = (bank: number): StepFilter => {
    /** The number of times that each numbered message has been sent since the bank's last tick or start. */
    const sent = new Map<string, number>();
    let period = 1;
    return {
      step: (input: MatchingInput, effects: MatchingEffects) => {
        if (input.type === 'start' || (input.type === 'timer' && input.id === 'period/tick')) sent.clear();
        if (input.type === 'begin') period = input.period;
        for (const { to, bytes } of effects.send) {
          const read = this.#wire.read(bytes);
          if (read?.pair?.type !== 'numbered') continue;
          const name = `message ${read.pair.index} to bank ${to} in period ${read.period}`;
          sent.set(name, (sent.get(name) ?? 0) + 1);
          if (sent.get(name)! > 2) this.violations.add(`amplification: bank ${bank} keeps sending ${name}`);
        }
        for (const record of effects.persist) this.#onRecord(bank, period, record);
        for (const output of effects.output)
          if (output.type === 'started' && output.period > this.asked)
            this.violations.add(`start: period ${output.period} starts before any honest bank has asked`);
        return bank === this.censored ? this.#withoutStatements(effects) : effects;
      },
    };
  };

  #onRecord(bank: number, period: number, record: Uint8Array): void {
    const { size, schema } = this.manifest;
    this.privacy.addSeen(bank, record);
    for (const entry of decode(recordCodec(size), record.subarray(32)))
      if (
        entry.type === 'pair' &&
        decode(pairRecordCodec(matchingRules(schema), ''), entry.body).type === 'signed'
      )
        this.signed.push({ bank, peer: entry.peer, period });
  }

  #withoutStatements(effects: MatchingEffects): MatchingEffects {
    const codec = periodOperationCodec(this.manifest.size);
    const submit = effects.submit.filter(
      ({ kind, payload }) => kind !== PERIOD_KIND || decode(codec, payload).type !== 'statement',
    );
    return { ...effects, submit };
  }
}
