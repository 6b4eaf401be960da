import type { OutgoingMessage } from '../../../src/consortium/machine/effects.js';
import { concatBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import type { MessageInput, TimerInput } from '../../../src/host/host.js';
import type { Effects } from '../../../src/protocol/effects/effects.js';
import { messageTypeOf } from '../../../src/protocol/wire/message-codec.js';
import { PAYMENTS } from '../../../src/sim/datasets/generate.js';
import { EquivocationChecker } from '../../../src/sim/invariants/equivocation.js';
import { createMessageReader } from '../../../src/sim/network/message-reader.js';
import { healedAtMs, type NetworkModel } from '../../../src/virtual/network.js';
import {
  type CrashPoint,
  HostedProcess,
  type InputBatch,
  type SimulatedStep,
} from '../../../src/virtual/process.js';
import { Random } from '../../../src/virtual/random.js';
import {
  NO_EFFECTS,
  type NodeEffects,
  SILENT_NODE,
  type SimNode,
  World,
} from '../../../src/virtual/world.js';
import { violationOf } from '../campaign.js';
import { networkOf } from '../epochs/draw-scenario.js';
import { Coalition, lie } from './byzantine-node.js';
import { type ConsensusConsortium, consensusConsortium } from './consortium.js';
import { ConsensusCore } from './honest-node.js';
import type { ConsensusScenario, ConsensusStrategy } from './scenario.js';
import { simulatedSuite } from './signatures.js';

/** The result of one scenario. */
export interface ConsensusVerdict {
  readonly violations: readonly string[];
  /** The number of views that honest banks entered. */
  readonly views: number;
  readonly crashes: number;
  readonly torn: number;
}

/** A value that starts with this byte is invalid, and must never be decided. */
const INVALID = 0xff;
const PATIENCE = 100_000;
const MAX_EVENTS = 400_000;
/**
 * Limits how often a bank forgets its log. Otherwise two such banks would answer each other's restarts for
 * ever.
 */
const MOST_LOSSES = 20;
/** Addresses both instances of a pair of twins. */
const BOTH = 0xff;

/** Runs consensus alone, with {@link simulatedSuite} for cryptography. */
export class ConsensusCampaign {
  readonly #suite = simulatedSuite();
  readonly #known = new Map<string, ConsensusConsortium>();

  /** @param patience the time, in Δ, that consensus may take after the network has healed */
  constructor(private readonly patience = PATIENCE) {}

  /** Runs a scenario. An exception is reported as a violation. */
  run(scenario: ConsensusScenario): ConsensusVerdict {
    const run = new ConsensusRun(scenario, this.#consortiumOf(scenario));
    try {
      run.toTheEnd(this.patience);
    } catch (error) {
      run.violations.push(violationOf(error));
    }
    const { violations, views, hosts } = run;
    const crashes = hosts.reduce((sum, host) => sum + host.crashes, 0);
    const torn = hosts.reduce((sum, host) => sum + host.tornWrites, 0);
    return { violations, views, crashes, torn };
  }

  #consortiumOf({ banks, faults, ...rest }: ConsensusScenario): ConsensusConsortium {
    const { deltaMs } = networkOf({ banks, ...rest });
    const name = `${banks}/${faults}/${deltaMs}/${rest.votes}`;
    const known =
      this.#known.get(name) ?? consensusConsortium(this.#suite, banks, faults, deltaMs, rest.votes);
    this.#known.set(name, known);
    return known;
  }
}

/** One run, with its nodes and its invariant checks. */
class ConsensusRun {
  readonly violations: string[] = [];
  views = 0;
  readonly hosts: ConsensusHost[] = [];
  readonly #random: Random;
  readonly #network: NetworkModel;
  readonly #honest: ReadonlySet<number>;
  readonly #order: readonly number[];
  readonly #world: World;
  readonly #coalition: Coalition;
  readonly #sides = new Map<number, readonly number[]>();
  /** Honest banks that decided and have not crashed since. */
  readonly #finished = new Set<number>();
  #decided: string | null = null;

  constructor(
    private readonly scenario: ConsensusScenario,
    private readonly consortium: ConsensusConsortium,
  ) {
    const { manifest, secrets, suite } = consortium;
    this.#random = new Random(scenario.seed);
    this.#network = networkOf(scenario);
    const byzantine = new Map(scenario.byzantine.map(({ bank, strategy }) => [bank, strategy]));
    const banks = [...manifest.banks.keys()];
    this.#honest = new Set(banks.filter((bank) => !byzantine.has(bank)));
    this.#order = this.#random.fork('leaders').shuffle(banks);
    const keys = new Map([...byzantine.keys()].map((bank) => [bank, secrets[bank]!]));
    this.#coalition = new Coalition(manifest, suite, keys, this.#random.fork('cabal'));
    const read = createMessageReader(manifest.size);
    const ids = manifest.banks.map(({ id }) => id);
    const facts = {
      ids,
      faults: scenario.faults,
      schema: PAYMENTS,
      rateLimit: 0,
      honest: [...this.#honest],
      timely: false,
    };
    const watch = new EquivocationChecker(facts, (guarantee, what) =>
      this.violations.push(`${guarantee}: ${what}`),
    );
    const nodes = banks.map((bank): SimNode => {
      const strategy = byzantine.get(bank);
      return strategy ? this.#byzantineNode(bank, strategy) : this.#honestNode(bank);
    });
    this.#world = new World({
      nodes,
      network: this.#network,
      random: this.#random.fork('network'),
      label: messageTypeOf,
      observe: (bank, effects) => {
        if (this.#honest.has(bank)) for (const { bytes } of effects.send) watch.onMessage(bank, read(bytes)!);
        return effects;
      },
    });
  }

  toTheEnd(patience: number): void {
    const { healsAtMs } = this.scenario;
    const done = (): boolean =>
      this.violations.length > 0 || [...this.#honest].every((bank) => this.#finished.has(bank));
    const maxTimeMs = healsAtMs + healedAtMs(this.#network) + patience * this.#network.deltaMs;
    const end = this.#world.run({ until: done, maxTimeMs, maxEvents: MAX_EVENTS });
    if (end !== 'done') this.violations.push(`termination: ${end} in view ${this.views}`);
    // Messages in flight may still cause a different decision or an equivocation.
    this.#world.run({ maxTimeMs: this.#world.now + 20 * this.#network.deltaMs, maxEvents: MAX_EVENTS });
  }

  #leader = (view: number): number => this.#order[view % this.#order.length]!;

  #core(
    bank: number,
    random: Random,
    log?: readonly Uint8Array[],
    onView: (view: number) => void = () => {},
  ): ConsensusCore {
    const { manifest, secrets, suite } = this.consortium;
    const honest = this.#honest.has(bank);
    const options = {
      manifest,
      suite,
      secrets: secrets[bank]!,
      index: bank,
      schedule: this.#order,
      value: () => {
        const value = random.bytes(32);
        value[0]! &= 0x7f;
        return value;
      },
      valid: (value: Uint8Array) => value[0] !== INVALID,
      onDecided: (value: Uint8Array) => honest && this.#onDecided(bank, value),
      onView: (view: number) => {
        if (honest) this.views = Math.max(this.views, view + 1);
        onView(view);
      },
      onEvidence: ({ accused }: { readonly accused: number }) => {
        if (honest && this.#honest.has(accused))
          this.violations.push(`integrity: ${bank} accuses honest ${accused}`);
      },
    };
    return new ConsensusCore(options, log);
  }

  #onDecided(bank: number, value: Uint8Array): void {
    const name = toHex(value);
    this.#finished.add(bank);
    if (value[0] === INVALID) this.violations.push(`validity: ${bank} decided what no honest bank voted for`);
    if (this.#decided !== null && this.#decided !== name)
      this.violations.push(`agreement: ${bank} decided otherwise than others`);
    this.#decided = name;
  }

  /**
   * Returns, for each honest bank, which of two twins it talks to in a view. All pairs of twins split alike.
   */
  #sidesOf(view: number): readonly number[] {
    const known = this.#sides.get(view);
    if (known) return known;
    const random = this.#random.fork(`sides/${view}`);
    const drawn = this.#order.map(() => random.int(2));
    this.#sides.set(view, drawn);
    return drawn;
  }

  #honestNode(bank: number): SimNode {
    const random = this.#random.fork(`bank/${bank}`);
    const host = new ConsensusHost(
      this.scenario.banks,
      (log) => this.#core(bank, random, log),
      this.scenario.crashes.filter((each) => each.bank === bank),
      () => this.#world.now < this.scenario.healsAtMs,
      () => this.#finished.delete(bank),
    );
    this.hosts.push(host);
    return host;
  }

  #byzantineNode(bank: number, strategy: ConsensusStrategy): SimNode {
    if (strategy === 'silent') return SILENT_NODE;
    const random = this.#random.fork(`liar/${bank}`);
    const lies = strategy === 'equivocate' || strategy === 'equivocating-twins';
    const instances = strategy === 'twins' || strategy === 'equivocating-twins' ? 2 : 1;
    let view = 0;
    const moved = (entered: number): void => {
      view = Math.max(view, entered);
    };
    const cores = Array.from({ length: instances }, () => this.#core(bank, random, undefined, moved));
    const talks = (instance: number, other: number): boolean =>
      instances === 1 || !this.#honest.has(other) || this.#sidesOf(view)[other] === instance;
    // A message between Byzantine banks names the instance that sent it, so that each twin hears only its own
    // side.
    const withInstance = (instance: number, send: readonly OutgoingMessage[]): OutgoingMessage[] =>
      send.map(({ to, bytes }) => ({
        to,
        bytes: this.#honest.has(to)
          ? bytes
          : concatBytes(Uint8Array.of(instances === 1 ? BOTH : instance), bytes),
      }));
    const told = (instance: number, effects: Effects, heard: Parameters<typeof lie>[3]): NodeEffects => {
      const send = effects.send.filter(({ to }) => talks(instance, to));
      const timers = effects.timers.map(({ id, after }) => ({ id: `${instance}/${id}`, after }));
      const said = lies ? lie(this.#coalition, bank, this.#leader, heard, send) : send;
      return { send: withInstance(instance, said), timers };
    };
    let losses = strategy === 'amnesia' ? MOST_LOSSES : 0;
    const forget = (): NodeEffects => {
      if (losses === 0 || !random.chance(0.1)) return NO_EFFECTS;
      losses--;
      cores[0] = this.#core(bank, random);
      return told(0, cores[0].start(), null);
    };
    return {
      start: () => merged(cores.map((core, i) => told(i, core.start(), null))),
      message: (from, received) => {
        const forgotten = forget();
        const side = this.#honest.has(from) ? BOTH : received[0]!;
        const bytes = this.#honest.has(from) ? received : received.subarray(1);
        const heard = lies ? { from, message: this.#coalition.read(bytes) } : null;
        const hearing = [...cores.keys()].filter(
          (instance) => talks(instance, from) && (instances === 1 || side === BOTH || side === instance),
        );
        return merged([forgotten, ...hearing.map((i) => told(i, cores[i]!.message(from, bytes), heard))]);
      },
      timer: (id) => {
        const side = Number(id[0]);
        return told(side, cores[side]!.timer(id.slice(2)), null);
      },
    };
  }
}

const merged = (effects: readonly NodeEffects[]): NodeEffects => ({
  send: effects.flatMap(({ send }) => send),
  timers: effects.flatMap(({ timers }) => timers),
});

type ConsensusInput = { readonly type: 'start' } | MessageInput | TimerInput;

/** The simulated host of an honest bank that runs only consensus. */
class ConsensusHost extends HostedProcess<ConsensusInput, SimulatedStep> {
  #core: ConsensusCore;

  constructor(
    peers: number,
    private readonly create: (log: readonly Uint8Array[]) => ConsensusCore,
    crashPoints: readonly CrashPoint[],
    mayCrash: () => boolean,
    protected override readonly onCrash: () => void,
  ) {
    super({ peers, crashes: crashPoints, mayCrash });
    this.#core = create([]);
  }

  start(): NodeEffects {
    return this.enqueue({ type: 'start' });
  }

  protected override onRestart(log: readonly Uint8Array[]): NodeEffects {
    this.#core = this.create(log);
    return this.start();
  }

  protected step([input]: InputBatch<ConsensusInput>): SimulatedStep {
    return { ...this.#effectsOf(input), crash: this.countStep() };
  }

  /** The core reports to the checker itself. */
  protected report(): void {}

  #effectsOf(input: ConsensusInput): Effects {
    if (input.type === 'start') return this.#core.start();
    return input.type === 'timer' ? this.#core.timer(input.id) : this.#core.message(input.from, input.bytes);
  }
}
