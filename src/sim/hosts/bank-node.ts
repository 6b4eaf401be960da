import type { Dataset } from '../../data/records/dataset.js';
import type { Bank } from '../../protocol/bank.js';
import type { BankOptions } from '../../protocol/bank-options.js';
import type { ChainState } from '../../protocol/config/chain.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { Reconcile } from '../../protocol/local/result-rules.js';
import type { Effects, Input, Output, TimerRequest } from '../../protocol/wire/effects.js';
import { messageTypeOf } from '../../protocol/wire/message-codec.js';
import type { Message } from '../../protocol/wire/messages.js';
import type { ProofAnswer, ProofRequest } from '../../protocol/wire/proof-messages.js';
import type { AdversarialSend, Adversary, AttackContext, ByzantineCore } from '../adversaries/adversary.js';
import { wholeDraft } from '../adversaries/toolkit/drafts.js';
import { createMessageReader } from '../network/message-reader.js';
import type { NodeEffects, SimNode } from '../network/world.js';
import type { CrashPoint } from './crash-point.js';
import { SimulatedStore } from './simulated-store.js';

/** What a simulated host does for its bank and what it reports. */
export interface BankNodeOptions {
  /** Makes the bank's core; after a crash from what its host had stored. */
  readonly create: (restart?: Pick<BankOptions, 'log' | 'chain'>) => Bank;
  /** Where an honest bank crashes, each once. */
  readonly crashes: readonly CrashPoint[];
  readonly manifest: Manifest;
  /** Where the first epoch is in the chain. */
  readonly chain: ChainState;
  /** Sealed epochs that hosts keep for banks that are away, from 2; all when left out. */
  readonly keepEpochs?: number | undefined;
  /** The records of the first epoch. */
  readonly dataset: Dataset;
  /** Whether the bank takes no part in the first epoch. */
  readonly sitsOut?: boolean;
  readonly adversary: Adversary | null;
  /** Computes the result when the core asks for it. */
  readonly reconcile: Reconcile;
  /** Proves or verifies, and says after how many simulated milliseconds the bank hears of it. */
  readonly prove: (request: ProofRequest) => { readonly answer: ProofAnswer; readonly after: number };
  /** Everything of an {@link AttackContext} that this node does not know by itself; null for an honest bank. */
  readonly tools: Omit<
    AttackContext,
    'bank' | 'dataset' | 'input' | 'received' | 'step' | 'now' | 'memory' | 'stop'
  > | null;
  readonly now: () => number;
  readonly onOutput: (bank: number, output: Output) => void;
  /** Is told of a crash, and whether it tore an entry of the log. */
  readonly onCrash: (crash: CrashPoint, torn: boolean) => void;
}

/** The driver of one bank in a simulation: store, adversary and reconcile function between the core and the network. */
export class BankNode implements SimNode {
  /** Written to before anything of the same step is sent. */
  readonly #store: SimulatedStore;
  /** The records of each epoch that this bank is to take part in. */
  readonly #books = new Map<number, Dataset>();
  readonly #memory = new Map<string, unknown>();
  readonly #late = new Map<string, AdversarialSend>();
  /** Work on proofs that is under way, by the timer at which it is done. */
  readonly #answers = new Map<string, ProofAnswer>();
  readonly #read: (bytes: Uint8Array) => Message | null;
  /** What an adversary has put in the place of the bank's core. */
  readonly #replaced: ByzantineCore | undefined;
  readonly #crashes = new Map<number, CrashPoint>();
  #bank: Bank;
  /** The last epoch that this bank was told to begin. */
  #started: number;
  #dataset: Dataset;
  #steps = 0;
  #calm = false;
  #stopped = false;

  constructor(private readonly options: BankNodeOptions) {
    const { create, tools, adversary, crashes, manifest, chain, dataset } = options;
    this.#dataset = dataset;
    this.#store = new SimulatedStore(manifest, chain, options.keepEpochs);
    this.#bank = create();
    this.#started = chain.epoch - 1;
    for (const crash of crashes) this.#crashes.set(crash.step, crash);
    this.#replaced = (tools && adversary?.core?.({ ...tools, bank: this.#bank, create })) ?? undefined;
    this.#read = options.tools ? createMessageReader(manifest.size) : () => null;
  }

  /** The bank's core; another one after a crash. */
  get bank(): Bank {
    return this.#bank;
  }

  /** Whether nothing crashes for now; what would have crashed meanwhile does not later on. */
  set crashesDisabled(calm: boolean) {
    this.#calm = calm;
  }

  /** Begins the first epoch. */
  start(): NodeEffects {
    if (this.options.sitsOut) return this.#carryOut([]);
    return this.startEpoch(this.options.chain.epoch, this.options.dataset);
  }

  /** Begins an epoch with these records, at once or when the ones before are over. */
  startEpoch(epoch: number, dataset: Dataset): NodeEffects {
    this.provideDataset(epoch, dataset);
    if (!this.#replaced) return this.#carryOut([]);
    this.#dataset = dataset;
    return this.#carryOut([{ type: 'start', dataset }]);
  }

  /** Has the records of an epoch ready for a bank that is down. */
  provideDataset(epoch: number, dataset: Dataset): void {
    this.#books.set(epoch, dataset);
  }

  /**
   * Goes on from what is stored: asks the others what was sealed meanwhile, and starts the epoch that was under way again,
   * with the records it had.
   */
  restart(): NodeEffects {
    const stored = this.#store.recover();
    this.#answers.clear();
    this.#bank = this.options.create(stored);
    this.#started = stored.chain.epoch - 1;
    return this.#carryOut([{ type: 'catch-up' }]);
  }

  /** Asks the others what they have sealed, as a node does that hears of a later epoch at the start barrier. */
  catchUp(): NodeEffects {
    return this.#carryOut([{ type: 'catch-up' }]);
  }

  /** The answer to whoever asks what was sealed from an epoch on. */
  historyPage(epoch: number): readonly Uint8Array[] {
    return this.#store.historyPage(epoch);
  }

  /** Signs that another manifest succeeds this one from an epoch on, if it may: see the output `succession`. */
  signReconfiguration(successor: Manifest, epoch: number): NodeEffects {
    return this.#carryOut([{ type: 'reconfigure', successor, epoch }]);
  }

  message(from: number, bytes: Uint8Array): NodeEffects {
    return this.#carryOut([{ type: 'message', from, bytes }]);
  }

  timer(id: string): NodeEffects {
    const answer = this.#answers.get(id);
    this.#answers.delete(id);
    if (answer) return this.#carryOut([answer]);
    const late = this.#late.get(id);
    if (!late) return this.#carryOut([{ type: 'timer', id }]);
    this.#late.delete(id);
    return { send: [late], timers: [] };
  }

  #carryOut(inputs: Input[]): NodeEffects {
    if (this.#stopped) return { send: [], timers: [] };
    const send: AdversarialSend[] = [];
    const timers: { id: string; after: number | null }[] = [];
    for (let next = inputs.shift() ?? this.#due(); next; next = inputs.shift() ?? this.#due()) {
      const context = this.#attackContext(next);
      if (context && this.options.adversary?.accepts?.(context) === false) continue;
      const effects = (this.#replaced ?? this.#bank).step(next);
      const crash = this.#crashes.get(this.#steps);
      if (crash && !this.#calm) return this.#crash(crash, effects, send);
      this.#store.save(effects, this.#bank.chain);
      send.push(...this.#tamper(context, effects));
      timers.push(...effects.timers, ...effects.output.flatMap((output) => this.#beginProof(output)));
      for (const output of effects.output) inputs.push(...this.#onOutput(output));
    }
    const prompt: AdversarialSend[] = [];
    for (const message of send) {
      if (!message.after) prompt.push(message);
      else {
        const id = `late/${this.#steps}.${this.#late.size}.${timers.length}`;
        this.#late.set(id, message);
        timers.push({ id, after: message.after });
      }
    }
    return { send: prompt, timers };
  }

  #beginProof(output: Output): TimerRequest[] {
    if (output.type !== 'prove' && output.type !== 'verify') return [];
    const { answer, after } = this.options.prove(output);
    this.#answers.set(output.job, answer);
    return [{ id: output.job, after }];
  }

  /** The next epoch, if this bank may begin it and its records are there. What replaces a core is told by others. */
  #due(): Input | null {
    if (this.#replaced || this.#bank.hasAmnesia) return null;
    if (this.#started >= Math.max(...this.#books.keys())) return null;
    const { epoch } = this.#bank.next;
    const dataset = this.#books.get(epoch);
    if (!dataset || epoch <= this.#started) return null;
    this.#started = epoch;
    this.#dataset = dataset;
    return { type: 'start', dataset };
  }

  /** @returns what the host owes the bank for it */
  #onOutput(output: Output): Input[] {
    this.options.onOutput(this.#bank.index, output);
    switch (output.type) {
      case 'reconcile':
        return [{ type: 'reconciled', epoch: output.epoch, outcome: this.options.reconcile(output.request) }];
      case 'history-request':
        return [this.#store.answerHistoryRequest(output.request)];
      case 'amnesia':
        this.#started = this.#bank.chain.epoch - 1;
        return [];
      default:
        return [];
    }
  }

  /** The host crashes while it carries out these effects. */
  #crash(crash: CrashPoint, effects: Effects, earlier: readonly AdversarialSend[]): NodeEffects {
    this.#crashes.delete(crash.step);
    const { sent, torn } = this.#store.crash(crash, effects, this.#bank.chain);
    // The host hears of nothing any more, but what left must be judged by what the core knew.
    if (sent.length > 0)
      for (const output of effects.output)
        if (output.type === 'agreed') this.options.onOutput(this.#bank.index, output);
    // The end of a recovery is in the log by then, so the restarted bank acts on it without reporting it again.
    if (crash.during === 'send')
      for (const output of effects.output)
        if (output.type === 'recovered') this.options.onOutput(this.#bank.index, output);
    this.options.onCrash(crash, torn);
    return { send: [...earlier, ...sent], timers: [], downMs: crash.downMs };
  }

  /** What the bank's adversary sees at this input; null for an honest bank. */
  #attackContext(input: Input): AttackContext | null {
    const { adversary, tools, now } = this.options;
    this.#steps++;
    if (!adversary || !tools) return null;
    const read = this.#read;
    return {
      ...tools,
      bank: this.#bank,
      dataset: this.#dataset,
      input,
      get received() {
        const message = input.type === 'message' ? read(input.bytes) : null;
        return message?.type === 'draft' ? { ...message, draft: wholeDraft(message.draft, this) } : message;
      },
      step: this.#steps,
      now: now(),
      memory: this.#memory,
      stop: () => {
        this.#stopped = true;
      },
    };
  }

  #tamper(context: AttackContext | null, effects: Effects): readonly AdversarialSend[] {
    const { adversary } = this.options;
    if (!adversary?.attack || !context) return effects.send;
    if (adversary.trigger && !adversary.trigger(context)) return effects.send;
    return adversary.attack(
      effects.send.map((send) => unabridged(send, context, effects)),
      context,
    );
  }
}

/** Strategies work on whole drafts and seals, which every bank takes as well. */
function unabridged(send: AdversarialSend, context: AttackContext, effects: Effects): AdversarialSend {
  if (messageTypeOf(send.bytes) === 'compact-seal')
    return { ...(effects.send.find(({ bytes }) => messageTypeOf(bytes) === 'seal') ?? send), to: send.to };
  const message = messageTypeOf(send.bytes) === 'draft' ? context.decode(send.bytes) : null;
  if (message?.type !== 'draft') return send;
  return { ...send, bytes: context.encode({ ...message, draft: wholeDraft(message.draft, context) }) };
}
