/**
 * All banks of a consortium in one virtual world, with the record of their current epoch. A dry run uses them as they are,
 * and the simulator adds adversaries, crashes and invariant checks.
 *
 * Each bank is one `EpochMachine`, and the traffic of its three channels is counted together. Unlike real nodes, banks
 * that have passed the start barrier wait for the last one and then begin run 0 together. The checker thus knows all
 * datasets before the first commitment, and a seed gives the same seal with and without the barrier.
 */

import { type ChainState, genesisChain } from '../consortium/manifest/chain.js';
import { countingSuite, type SignatureCounts } from '../consortium/signing/counting-suite.js';
import type { Suite } from '../consortium/signing/suite.js';
import type { Dataset } from '../data/records/dataset.js';
import { Bank } from '../protocol/bank.js';
import type { Consortium } from '../protocol/local/consortium.js';
import {
  beginRecord,
  countsAsDelay,
  type EpochRecord,
  endRecord,
  type RunningEpoch,
  recordDelivery,
  recordOutput,
} from '../protocol/local/epoch-record.js';
import { type DryRunProofs, ProofHost } from '../protocol/local/proof-host.js';
import { trafficBetween } from '../protocol/local/traffic.js';
import type { Output } from '../protocol/wire/effects.js';
import { messageTypeOf } from '../protocol/wire/message-codec.js';
import type { Message } from '../protocol/wire/messages.js';
import { INCARNATION_LENGTH } from '../protocol/wire/statements.js';
import type { BankProcess, BankProcessOptions } from './bank-process.js';
import type { TraceEvent } from './trace.js';
import { World, type WorldOptions } from './world.js';

/** The options of {@link VirtualBanks}. */
interface VirtualBanksOptions extends Pick<WorldOptions, 'network' | 'random' | 'observe' | 'onTrace'> {
  readonly consortium: Consortium;
  readonly suite: Suite;
  readonly proofs?: DryRunProofs | undefined;
  /** The chain state at the first epoch. The default is the consortium's genesis. */
  readonly chain?: ChainState;
  readonly initialSymbols?: number | undefined;
  /** The Byzantine banks, by index. */
  readonly adversaries?: ReadonlyMap<number, unknown>;
  /** Decodes a message, or returns null if it is malformed. */
  readonly read: (bytes: Uint8Array) => Message | null;
  readonly createProcess: (bank: number, options: Omit<BankProcessOptions, 'bases'>) => BankProcess;
  readonly onOutput: (bank: number, output: Output) => void;
}

/** The types of the messages whose contents the record needs. */
const RECORDED_TYPES = ['draft', 'proposal', 'reproposal', 'proof'];

/** The processes of all banks, their world, and the record of their current epoch. */
export class VirtualBanks {
  readonly nodes: readonly BankProcess[];
  readonly world: World;
  record!: RunningEpoch;
  /** The banks that are at the start barrier. */
  readonly waiting = new Set<number>();
  readonly #work: readonly SignatureCounts[];
  #startDelays = 0;
  #oprfRounds = 0;

  constructor(private readonly options: VirtualBanksOptions) {
    const { manifest, secrets } = options.consortium;
    const { random, adversaries, chain = genesisChain(manifest) } = options;
    const incarnations = random.fork('lives');
    const proofs = new ProofHost(manifest, options.proofs, random.fork('proofs'));
    this.#work = secrets.map(() => ({ signatures: 0, verifications: 0 }));
    this.nodes = secrets.map((secret, index) =>
      options.createProcess(index, {
        manifest,
        chain,
        create: (stored) =>
          new Bank({
            manifest,
            index,
            secrets: secret,
            suite: countingSuite(options.suite, this.#work[index]!),
            initialSymbols: options.initialSymbols,
            chain,
            // A Byzantine bank gets no incarnation (the nonce for recovery from amnesia), so it does not stop
            // when it sees signatures of its own that its log lacks.
            ...(!adversaries?.has(index) && { incarnation: incarnations.bytes(INCARNATION_LENGTH) }),
            ...stored,
          }),
        prove: (request) => proofs.answer(index, request, this.record.proofCosts[index]!),
        onOutput: (bank, output) => this.#onOutput(bank, output),
      }),
    );
    this.world = new World({
      ...options,
      nodes: this.nodes,
      random: random.fork('network'),
      label: messageTypeOf,
      countsAsDelay,
      onTrace: (event) => this.#onTrace(event),
    });
  }

  /** Begins the record of an epoch. The faults that are planned for the epochs wait until {@link endStart}. */
  beginStart(epoch: number, datasets: readonly Dataset[]): void {
    this.record = beginRecord({ epoch, datasets, before: this.world.traffic, work: this.#work });
    this.#startDelays = 0;
    this.world.resetDepths();
    this.world.isScenarioPaused = true;
  }

  /** Opens the OPRF's channel anew, so that the network's partitions and instability recur on it. */
  openOprfChannel(): void {
    const { network, random } = this.options;
    this.world.openChannel('oprf', network, random.fork('oprf').fork(`network/${++this.#oprfRounds}`));
  }

  /** Has these banks ask for the epoch at the start barrier. Its channel is reliable and ordered, as a node's links are. */
  enterBarrier(banks: readonly number[]): void {
    const { world, record } = this;
    const { unstable: _, ...model } = this.options.network;
    const reliable = { ...model, partitions: [], loss: 0, duplicate: 0, reorder: 0 };
    world.openChannel('start-barrier', reliable, this.options.random.fork(`barrier/${record.epoch}`));
    for (const bank of banks) {
      this.waiting.add(bank);
      this.nodes[bank]!.enterBarrier({
        dataset: record.datasets[bank]!,
        linked: banks.filter((other) => other !== bank),
        now: () => world.now,
        onPassed: () => {
          this.waiting.delete(bank);
          this.#startDelays = Math.max(this.#startDelays, world.depthOf(bank));
        },
      });
      this.wake(bank);
    }
  }

  /** Steps a bank's machine, so that it acts on a change that was made to one of its parts. */
  wake(bank: number): void {
    this.world.inject(bank, this.nodes[bank]!.enqueue({ type: 'decide' }));
  }

  /** Records the cost of the start, after which the caller has the banks begin. */
  endStart(): void {
    const { world, record } = this;
    record.start = { delays: this.#startDelays, traffic: trafficBetween(record.before, world.traffic) };
    this.waiting.clear();
    world.resetDepths();
    world.isScenarioPaused = false;
  }

  /** Completes the record of the epoch. */
  endEpoch(complete: boolean, tookMs: number): EpochRecord {
    const { traffic } = this.world;
    const evidence = this.nodes.map(({ bank }) => [...bank.evidence]);
    return endRecord(this.record, { complete, tookMs, traffic, work: this.#work, evidence });
  }

  #onOutput(bank: number, output: Output): void {
    this.options.onOutput(bank, output);
    // A bank that was down or is behind still reports on earlier epochs.
    if ('epoch' in output && output.epoch !== this.record.epoch) return;
    const isHonest = !this.options.adversaries?.has(bank);
    recordOutput(this.record, { bank, isHonest, delays: this.world.depthOf(bank) }, output);
  }

  #onTrace(event: TraceEvent): void {
    const { onTrace, adversaries, read } = this.options;
    onTrace?.(event);
    if (event.kind !== 'deliver' || event.label === 'oprf' || event.label === 'start-barrier') return;
    const { from, to, label, bytes } = event;
    const message = RECORDED_TYPES.includes(label) ? read(bytes) : null;
    recordDelivery(this.record, { from, isToHonest: !adversaries?.has(to) }, message);
    if (message?.type === 'proof') this.record.proofCosts[from]!.bytes = bytes.length;
  }
}
