import { join } from 'node:path';
import { toHex } from '../../crypto/encoding/bytes.js';
import { bytes, decode, encode, list, struct } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { StepEffects } from '../../protocol/wire/effects.js';
import { type Decision, proposeDecision } from '../../replication/decisions/decision.js';
import {
  committeeOf,
  type DecisionTerms,
  type DecisionVoter,
  termsCodec,
  termsDigest,
} from '../../replication/decisions/terms.js';
import type { DecisionInput, DecisionOptions, DecisionOutput } from '../../replication/decisions/types.js';
import { Timers } from '../host/clock.js';
import { signerError } from '../host/signer.js';
import { decisionRequestCodec, type VoteRequest } from '../host/signer-requests.js';
import { LogFile } from '../storage/log-file.js';
import { expectRecordIntact } from './replica-service.js';
import type { RunningService, ServiceContext, SignerService } from './service.js';

/**
 * The options of {@link decisionService}. `rule` and `rounds` apply to new decisions, and must be the same at
 * all banks.
 */
export interface DecisionServiceOptions extends Pick<DecisionOptions, 'rule' | 'rounds' | 'timeoutMs'> {
  /**
   * Decides whether the host may cast this vote for the bank. It must return `true` synchronously: a
   * `Promise` counts as a refusal.
   */
  readonly permit: (vote: VoteRequest) => boolean;
}

/**
 * The number of messages buffered from each bank for decisions that this bank has not voted in yet. Banks
 * resend those that are dropped.
 */
const MAX_EARLY = 64;
/** The maximum size of each such message. */
const MAX_EARLY_BYTES = 1 << 14;

const recordCodec = struct({ terms: termsCodec, entries: list(bytes(1 << 24, 'entry'), 1 << 16) });

/** A decision that this bank has voted in. Its state machine is restored from the log on first use. */
interface DecisionState {
  readonly terms: DecisionTerms;
  readonly log: Uint8Array[];
  decision?: Decision;
}

/**
 * Returns the signer service `decisions`. An id is permanently bound to its terms, so that no second question
 * is signed under it. Every decision stays in the log and in memory while the manifest is in force.
 */
export function decisionService(options: DecisionServiceOptions): SignerService {
  return {
    name: 'decisions',
    async open(context) {
      expectRecordIntact(context, 'decisions');
      const { fileSystem: fs, manifest, bank } = context;
      const path = join(context.directory, 'log');
      const identity = { kind: 'log', consortiumId: manifest.consortiumId, bank } as const;
      const records: Uint8Array[] = [];
      const file = (await fs.exists(path))
        ? (await LogFile.open(fs, path, identity, (record) => records.push(record))).log
        : await LogFile.create(fs, path, identity);
      try {
        context.resume(file.size);
        const service = new DecisionService(options, context, file, records);
        await context.transport.start((from, message) => service.receive(from, message));
        return service;
      } catch (error) {
        await file.close();
        throw error;
      }
    },
  };
}

class DecisionService implements RunningService {
  readonly #voter: DecisionVoter;
  readonly #byId = new Map<string, DecisionState>();
  readonly #byDigest = new Map<string, DecisionState>();
  readonly #timers: Timers;
  readonly #early: Uint8Array[][];
  #done: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(
    private readonly options: DecisionServiceOptions,
    private readonly context: ServiceContext,
    private readonly file: LogFile,
    records: readonly Uint8Array[],
  ) {
    const { manifest, index, secrets, suite } = context;
    const sign = (statement: Uint8Array) =>
      secrets.use('identity', (key) => suite.identity.sign(key, hash('decision', statement)));
    this.#voter = { ...committeeOf(manifest), bank: index, sign };
    this.#timers = new Timers(context.clock);
    this.#early = manifest.banks.map(() => []);
    for (const record of records) {
      const { terms, entries } = decode(recordCodec, record);
      (this.#byId.get(terms.id) ?? this.#add({ terms, log: [] })).log.push(...entries);
    }
  }

  position(): number {
    return this.file.size;
  }

  async call(bytes: Uint8Array): Promise<unknown> {
    const request = decode(decisionRequestCodec, bytes);
    if (request.type === 'vote') this.#vote(request);
    const state = this.#byId.get(request.id);
    // Reads the result before waiting, because a later result may include votes that are not durable yet.
    const result = state ? this.#restored(state).result : null;
    await this.#done;
    return result;
  }

  receive(from: number, bytes: Uint8Array): void {
    const state = this.#byDigest.get(toHex(bytes.subarray(0, 32)));
    const early = this.#early[from]!;
    if (state) this.#step(state, { type: 'message', from, bytes });
    else if (bytes.length <= MAX_EARLY_BYTES && early.push(bytes) > MAX_EARLY) early.shift();
  }

  settled(): Promise<void> {
    return this.#done;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timers.clear();
    await this.#done;
    await this.file.close();
  }

  #vote(vote: VoteRequest): void {
    const { id, subject } = vote;
    if (this.options.permit(vote) !== true)
      throw signerError({ code: 'SIGNER_REFUSED', what: 'vote' }, 'the signer does not permit this vote');
    const known = this.#byId.get(id);
    if (known && known.terms.subject !== subject)
      throw signerError(
        { code: 'SIGNER_REFUSED', what: 'subject' },
        'this id is already used for another question',
      );
    const decision = known
      ? this.#restored(known)
      : proposeDecision(this.#voter, { ...this.options, id, subject });
    const effects = decision.step({ ...vote, type: 'vote' });
    this.#perform(known ?? this.#add({ terms: decision.result.terms, log: [], decision }), effects);
    for (const [from, early] of this.#early.entries())
      for (const bytes of early.splice(0)) this.receive(from, bytes);
  }

  #add(state: DecisionState): DecisionState {
    this.#byId.set(state.terms.id, state);
    this.#byDigest.set(toHex(termsDigest(this.#voter, state.terms)), state);
    return state;
  }

  #restored(state: DecisionState): Decision {
    if (!state.decision) {
      const { terms, log } = state;
      const rule = { name: terms.rule, threshold: () => terms.threshold };
      state.decision = proposeDecision(this.#voter, { ...this.options, ...terms, rule, log });
      this.#step(state, { type: 'resume' });
    }
    return state.decision;
  }

  #step(state: DecisionState, input: DecisionInput): void {
    try {
      this.#perform(state, this.#restored(state).step(input));
    } catch (error) {
      this.context.onFailure(error);
    }
  }

  #perform(state: DecisionState, { persist, send, timers, output }: StepEffects<DecisionOutput>): void {
    const { transport, emit, onFailure } = this.context;
    const { terms } = state;
    const perform = async (): Promise<void> => {
      if (persist.length > 0) await this.file.append(encode(recordCodec, { terms, entries: [...persist] }));
      if (this.#isClosed) return;
      for (const { to, bytes } of send) transport.send(to, bytes);
      for (const { id, after } of timers)
        this.#timers.set(id, after, () => this.#step(state, { type: 'timer', id }));
      for (const event of output) emit({ ...event, id: terms.id });
    };
    this.#done = this.#done.then(perform).catch(onFailure);
  }
}
