/** The simulated host of one party. Its book's store is all that survives a crash. */

import { MatchingBank, type MatchingEffects, type MatchingInput } from '../../../src/matching/core/bank.js';
import type { ChainOptions } from '../../../src/matching/core/pair/chain.js';
import type { Random } from '../../../src/protocol/local/random.js';
import {
  type CrashPoint,
  HostedProcess,
  type InputBatch,
  type SimulatedStep,
} from '../../../src/virtual/process.js';
import type { NodeEffects } from '../../../src/virtual/world.js';

/** Stands between a host and its `MatchingBank`. An observer calls `step` and looks, and an adversary may do otherwise. */
export type StepFilter = (input: MatchingInput, step: () => MatchingEffects) => MatchingEffects;

/** The options of a {@link MatchingNode}. */
export interface MatchingNodeOptions {
  readonly bank: Omit<ChainOptions, 'incarnation'>;
  readonly filter: StepFilter;
  readonly random: Random;
  readonly crashes: readonly CrashPoint[];
  readonly mayCrash: (() => boolean) | undefined;
}

type MatchingStep = MatchingEffects & SimulatedStep;

export const NO_EFFECTS: MatchingEffects = { persist: [], send: [], timers: [], output: [] };

/** One party's process. */
export class MatchingNode extends HostedProcess<MatchingInput, MatchingStep> {
  bank!: MatchingBank;
  /** The reading on which the bank is still at work, which a real host finds on its disk after a crash. */
  #unfinished: MatchingInput | null = null;
  #isUp = false;

  constructor(private readonly options: MatchingNodeOptions) {
    super({ peers: options.bank.manifest.size, crashes: options.crashes, mayCrash: options.mayCrash });
  }

  /** Whether the party has done all it can for its latest reading. */
  get isDone(): boolean {
    return this.#isUp && this.#unfinished === null;
  }

  start(): NodeEffects {
    this.reopen();
    return this.run();
  }

  /** Replaces the state machine with one that knows only what is in the store. */
  reopen(): void {
    this.#isUp = true;
    this.bank = new MatchingBank({ ...this.options.bank, incarnation: this.options.random.bytes(32) });
    this.host.add({ type: 'resend' });
    if (this.#unfinished) this.host.add(this.#unfinished);
  }

  /** Tells the party that its book has changed, also if it is down. Pass the effects to `World.inject`. */
  onReading(day: number): NodeEffects {
    this.#unfinished = { type: 'reading', day };
    return this.#isUp ? this.enqueue(this.#unfinished) : this.run();
  }

  protected onRestart(): NodeEffects {
    return this.start();
  }

  protected step([input]: InputBatch<MatchingInput>): MatchingStep {
    const { bank } = this;
    const crash = input.type === 'timer' ? undefined : this.countStep();
    // A step is one transaction, so a crash while it is written leaves nothing of it.
    if (crash?.during === 'persist') return { ...NO_EFFECTS, crash };
    const effects = this.options.filter(input, () => bank.step([input]));
    if (input.type !== 'resend' && !bank.isBusy) this.#unfinished = null;
    return { ...effects, crash };
  }

  protected report(): void {}

  protected onCrash(): void {
    this.#isUp = false;
  }
}
