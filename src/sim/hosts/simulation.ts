import { toHex } from '../../crypto/encoding/bytes.js';
import { oprfElementBytes } from '../../data/oprf/wire-record.js';
import type { Dataset } from '../../data/records/dataset.js';
import { Bank } from '../../protocol/bank.js';
import type { BankOptions } from '../../protocol/bank-options.js';
import { type ChainState, genesisChain } from '../../protocol/config/chain.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { type Consortium, createConsortium } from '../../protocol/local/consortium.js';
import {
  beginRecord,
  countsAsDelay,
  type EpochRecord,
  endRecord,
  type RunningEpoch,
  recordDelivery,
  recordOutput,
} from '../../protocol/local/epoch-record.js';
import { memoisedSuite } from '../../protocol/local/memoised-suite.js';
import { dryRunProofTerms, ProofHost } from '../../protocol/local/proof-host.js';
import { Random } from '../../protocol/local/random.js';
import { reconcileFunctionOf } from '../../protocol/local/result-rules.js';
import { sketchKeyOf } from '../../protocol/proposal/commitment.js';
import { differenceLimit } from '../../protocol/proposal/draft.js';
import type { ReconfigurationSignature } from '../../protocol/reconfiguration/reconfiguration.js';
import { countingSuite, type SignatureCounts } from '../../protocol/signing/counting-suite.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Output } from '../../protocol/wire/effects.js';
import { messageTypeOf } from '../../protocol/wire/message-codec.js';
import type { Message } from '../../protocol/wire/messages.js';
import { INCARNATION_LENGTH } from '../../protocol/wire/requests.js';
import { createAttackTools } from '../adversaries/adversary.js';
import type { PrivacyFacts } from '../invariants/facts.js';
import { InvariantChecker } from '../invariants/invariant-checker.js';
import { createMessageReader } from '../network/message-reader.js';
import { healedAtMs, isTimely } from '../network/network.js';
import { TraceDigest } from '../network/trace.js';
import { type NodeEffects, observeNode, World } from '../network/world.js';
import { BankNode } from './bank-node.js';
import type { CrashPoint } from './crash-point.js';
import { OprfRounds } from './oprf-rounds.js';
import type { SimulationOptions } from './simulation-options.js';
import { withVoteRoute } from './vote-route.js';

export type { SimulationOptions };

/** Simulated milliseconds after which an epoch that has not ended counts as stuck, in Δ. */
const DEFAULT_PATIENCE = 2000;
/** Events of one epoch, at most, for each pair of banks. */
const MAX_EVENTS_PER_PAIR = 20_000;

/**
 * A consortium in a box: the real banks with real cryptography on a simulated network, under adversaries and with the
 * oracle watching. One seed decides everything: the same options give the same trace, byte for byte.
 */
export class Simulation {
  /** The manifest and everybody's secrets. */
  readonly consortium: Consortium;
  /** What watches the run, and holds what it found broken. */
  readonly checker: InvariantChecker;
  readonly #nodes: readonly BankNode[];
  readonly #world: World;
  readonly #work: readonly SignatureCounts[];
  readonly #trace = new TraceDigest();
  readonly #read: (bytes: Uint8Array) => Message | null;
  readonly #random: Random;
  readonly #oprfRounds: OprfRounds | null;
  /** The epoch that this simulation began with. */
  readonly #firstEpoch: number;
  #epoch: number;
  #current!: RunningEpoch;
  /** Which honest bank has told its host that which epoch is sealed. */
  readonly #reportedSeals = new Set<string>();
  /** What the last bank that was asked signed of a succession. */
  #reconfigurationSignature: ReconfigurationSignature | null = null;

  /**
   * Sets up the banks, which buy their first tags; nothing else is sent before the first {@link Simulation.runEpoch}.
   * @param previous the simulation of the manifest before, from which banks keep their witnesses and counts
   */
  constructor(
    private readonly options: SimulationOptions,
    previous?: Simulation,
  ) {
    const { schema, banks, faults, adversaries, network, seed } = options;
    this.#random = new Random(seed);
    const suite = memoisedSuite(options.suite);
    const consortium =
      options.consortium ??
      createConsortium({
        name: schema.name,
        ids: banks.map(({ id }) => id),
        faults,
        schema,
        suite,
        random: this.#random.fork('consortium'),
        parameters: { delta: network.deltaMs, ...options.parameters },
        keys: options.keys,
        guessing: options.oprf,
        proofs: options.proofs && dryRunProofTerms(options.proofs, schema, network.deltaMs),
      });
    this.consortium = { ...consortium, manifest: withVoteRoute(consortium.manifest, options.voteRoute) };
    const { manifest, secrets } = this.consortium;
    const chain = options.chain ?? genesisChain(manifest);
    this.#firstEpoch = chain.epoch;
    this.#epoch = chain.epoch;
    this.checker = new InvariantChecker({
      ids: banks.map(({ id }) => id),
      faults,
      schema,
      rateLimit: manifest.disclosureRateLimit,
      profile: manifest.profile,
      provenRows: manifest.proofs?.maxRows,
      maxDifferences: differenceLimit(manifest),
      decides: options.reconcile ? 'host' : options.decide || options.functions ? 'functions' : 'schema',
      privacy: privacyFacts(options, manifest),
      honest: this.#honest(),
      clock: {
        deltaMs: network.deltaMs,
        provingMs: manifest.proofs?.provingTime ?? 0,
        now: () => this.#world?.now ?? 0,
        slowestMs: () => this.#world?.slowestMs ?? 0,
      },
      timely:
        isTimely(network) && !options.crashes?.length && !options.outages?.length && !options.oprf?.maySitOut,
    });
    this.#oprfRounds =
      manifest.oprf &&
      new OprfRounds({
        ...options,
        consortium: this.consortium,
        random: this.#random.fork('tags'),
        epoch: chain.epoch,
        previous: previous ? previous.#oprfRounds : null,
        violations: this.checker.violations,
        onTrace: this.#trace.record,
      });
    this.#work = banks.map(() => ({ signatures: 0, verifications: 0 }));
    const watched = withDealingReports(suite, this.checker);
    const counted = this.#work.map((work) => countingSuite(watched, work));
    const incarnations = this.#random.fork('lives');
    const create = (index: number, restart?: Pick<BankOptions, 'log' | 'chain'>): Bank =>
      new Bank({
        manifest,
        index,
        secrets: secrets[index]!,
        suite: counted[index]!,
        initialSymbols: options.initialSymbols,
        chain,
        // A liar does not stop when it meets its own signatures.
        ...(!adversaries.has(index) && { incarnation: incarnations.bytes(INCARNATION_LENGTH) }),
        ...restart,
      });
    this.#beginEpoch(banks.map(({ dataset }) => dataset));
    this.#read = createMessageReader(manifest.size);
    const reconcile = reconcileFunctionOf(options);
    const proofs = new ProofHost(manifest, options.proofs, this.#random.fork('proofs'));
    this.#nodes = secrets.map((secret, index) => {
      const adversary = adversaries.get(index) ?? null;
      return new BankNode({
        create: (restart) => create(index, restart),
        manifest,
        chain,
        keepEpochs: options.keepEpochs,
        crashes: (adversary ? [] : (options.crashes ?? [])).filter(({ bank }) => bank === index),
        dataset: this.#current.datasets[index]!,
        sitsOut: this.#sittingOut.includes(index),
        adversary,
        reconcile,
        prove: (request) => proofs.answer(index, request, this.#current.proofCosts[index]!),
        tools: adversary && {
          index,
          manifest,
          secrets: secret,
          suite,
          accomplices: [...adversaries.keys()],
          random: this.#random.fork(`attack/${index}`),
          ...createAttackTools(manifest, secret, suite),
        },
        now: () => this.#world.now,
        onOutput: (from, output) => this.#onOutput(from, output),
        onCrash: (crash, torn) => this.#onCrash(crash, torn),
      });
    });
    this.#world = new World({
      nodes: this.#nodes.map((node, index) => observeNode(node, (effects) => this.#observe(index, effects))),
      network,
      random: this.#random.fork('network'),
      label: messageTypeOf,
      countsAsDelay,
      startAt: (index) => options.startsMs?.[index] ?? 0,
      onTrace: (event) => {
        this.#trace.record(event);
        options.onTrace?.(event);
        if (event.kind === 'restart') this.checker.onRestart(event.to);
        if (event.kind === 'deliver') this.#onDeliver(event.from, event.to, this.#read(event.bytes));
      },
    });
  }

  /** Simulated milliseconds since the beginning. */
  get now(): number {
    return this.#world.now;
  }

  /** SHA-256 over every delivery and timer so far, hex: two runs with the same trace did the same. */
  get traceDigest(): string {
    return toHex(this.#trace.digest);
  }

  /** Runs one epoch to its end: until all honest banks sealed, and what is on the way has arrived. */
  runEpoch(datasets?: readonly Dataset[]): EpochRecord {
    if (datasets) {
      this.#beginEpoch(datasets);
      this.#world.resetDepths();
      for (const i of this.#nodes.keys())
        this.#world.after(this.options.startsMs?.[i], () => this.#startBank(i));
    }
    const { banks, network, crashesUntilMs = Infinity, patience = DEFAULT_PATIENCE } = this.options;
    const began = this.#world.now;
    const provingMs = this.consortium.manifest.proofs?.provingTime ?? 0;
    const limit = began + patience * (network.deltaMs + provingMs) + healedAtMs(network);
    const maxEvents = MAX_EVENTS_PER_PAIR * banks.length ** 2;
    const until = (): boolean => {
      for (const node of this.#nodes) node.crashesDisabled = this.#world.now >= crashesUntilMs;
      this.#stopBanks(this.#world.now - began);
      return this.#isOver();
    };
    this.#world.run({ until, maxTimeMs: limit, maxEvents });
    const tookMs = this.#world.now - began;
    this.#stopBanks(Infinity);
    for (const node of this.#nodes) node.crashesDisabled = true;
    if (this.#isOver()) this.#followSeal(limit, maxEvents);
    // Let what is under way arrive: a straggler's seal, evidence, a liar's late message.
    this.#world.run({ maxTimeMs: this.#world.now + 4 * network.deltaMs, maxEvents });
    this.checker.endEpoch();
    this.#epoch++;
    return endRecord(this.#current, {
      complete: this.#isOver(),
      tookMs,
      traffic: this.#world.traffic,
      work: this.#work,
      evidence: this.#nodes.map(({ bank }) => [...bank.evidence]),
    });
  }

  /**
   * Lets banks begin an epoch that need not end, and lets things happen for so long.
   * @returns the honest banks that sealed it
   */
  attemptEpoch(datasets: readonly Dataset[], forMs: number): number[] {
    this.#beginEpoch(datasets);
    for (const bank of this.#nodes.keys()) this.#startBank(bank);
    const maxEvents = MAX_EVENTS_PER_PAIR * datasets.length ** 2;
    this.#world.run({ maxTimeMs: this.#world.now + forMs, maxEvents });
    return this.#honest().filter((bank) => this.#current.finished.has(bank));
  }

  /** Where a bank's chain goes on: with the epoch after the last one that it knows to be sealed. */
  chainOf(bank: number): ChainState {
    return this.#nodes[bank]!.bank.next;
  }

  /** What a bank's host answers to whoever asks what was sealed from the first epoch on, encoded. */
  sealedEpochs(bank: number): readonly Uint8Array[] {
    return this.#nodes[bank]!.historyPage(this.#firstEpoch);
  }

  /**
   * Asks an honest bank to sign that another manifest succeeds this one from an epoch on.
   * @throws `WAL_CONFLICT` when the bank has signed what contradicts that
   */
  signReconfiguration(bank: number, successor: Manifest, epoch: number): ReconfigurationSignature | null {
    this.#reconfigurationSignature = null;
    this.#world.inject(bank, this.#observe(bank, this.#nodes[bank]!.signReconfiguration(successor, epoch)));
    return this.#reconfigurationSignature;
  }

  /** Whether all honest banks have done what they owe in this epoch. */
  #isOver(): boolean {
    return this.#honest().every((bank) => this.#current.finished.has(bank) || this.checker.isExcused(bank));
  }

  /** Tells a bank to begin the epoch; one that is back begins with what it missed. */
  #startBank(bank: number): void {
    const dataset = this.#current.datasets[bank]!;
    const node = this.#nodes[bank]!;
    const outages = (this.options.outages ?? []).filter((each) => each.bank === bank);
    const place = this.#epoch - this.#firstEpoch;
    if (this.#absent(1).has(bank) || this.#sittingOut.includes(bank)) return;
    if (!this.#world.isDown(bank)) {
      this.#world.inject(bank, this.#observe(bank, node.startEpoch(this.#epoch, dataset)));
      return;
    }
    node.provideDataset(this.#epoch, dataset);
    if (outages.some(({ until }) => until === place)) this.#world.restart(bank, 0);
  }

  /** Takes down banks whose outage begins, so many milliseconds into the epoch. */
  #stopBanks(elapsed: number): void {
    for (const { bank, from, afterMs } of this.options.outages ?? []) {
      if (from !== this.#epoch - this.#firstEpoch || elapsed < afterMs || this.#current.stopped.has(bank))
        continue;
      this.#current.stopped.add(bank);
      this.#world.stop(bank);
    }
  }

  #honest(): number[] {
    return this.options.banks.map((_, i) => i).filter((i) => !this.options.adversaries.has(i));
  }

  #beginEpoch(datasets: readonly Dataset[]): void {
    const { adversaries } = this.options;
    const common = this.#random.fork(`accomplices/${this.#epoch}`);
    const committed = datasets.map((dataset, index) => {
      const adversary = adversaries.get(index);
      if (!adversary?.records) return dataset;
      const random = this.#random.fork(`records/${this.#epoch}/${index}`);
      return adversary.records(dataset, {
        index,
        accomplices: [...adversaries.keys()],
        random,
        sharedRandom: common,
        datasets,
        ...(this.consortium.manifest.proofs && { requiresProofs: true }),
        ...(this.#oprfRounds && { isPrivate: true }),
      });
    });
    const tagged = this.#oprfRounds?.run(
      this.#epoch,
      committed,
      (bank) => this.#absent(1).has(bank),
      this.#maxSittingOut(),
    );
    const absent = new Set([...this.#absent(), ...(tagged?.tags.sittingOut ?? [])]);
    this.checker.beginEpoch(this.#epoch, tagged?.datasets ?? committed, absent);
    this.#current = beginRecord({
      epoch: this.#epoch,
      datasets: committed,
      ...(tagged && { datasets: tagged.datasets, oprf: tagged.tags }),
      before: this.#world?.traffic ?? null,
      work: this.#work,
    });
  }

  /** Honest banks that lack tags, and so only serve others and follow the seal of this epoch. */
  get #sittingOut(): readonly number[] {
    return this.#current.oprf?.sittingOut ?? [];
  }

  /** Lets the banks that sit out fetch the seal of this epoch. */
  #followSeal(maxTimeMs: number, maxEvents: number): void {
    const banks = this.#sittingOut;
    if (banks.length === 0) return;
    for (const bank of banks)
      if (!this.#world.isDown(bank))
        this.#world.inject(bank, this.#observe(bank, this.#nodes[bank]!.catchUp()));
    const until = () => banks.every((bank) => this.chainOf(bank).epoch > this.#epoch);
    this.#world.run({ until, maxTimeMs, maxEvents });
  }

  /** How many banks may sit out. They count towards f, like Byzantine banks and those that go down or lose their disk. */
  #maxSittingOut(): number {
    const { oprf: guessing, faults, adversaries, outages = [], crashes = [] } = this.options;
    if (!guessing?.maySitOut || outages.length > 0) return 0;
    return Math.max(0, faults - adversaries.size - crashes.filter(({ disk }) => disk).length);
  }

  /** Banks that are down in this epoch, and went down at least so many epochs before it. */
  #absent(ago = 0): Set<number> {
    const place = this.#epoch - this.#firstEpoch;
    const outages = (this.options.outages ?? []).filter(
      ({ from, until }) => from + ago <= place && place < until,
    );
    return new Set(outages.map(({ bank }) => bank));
  }

  #onOutput(bank: number, output: Output): void {
    this.checker.onOutput(bank, output);
    this.options.onOutput?.(bank, output);
    const isHonest = !this.options.adversaries.has(bank);
    if (output.type === 'reconfiguration-signed') this.#reconfigurationSignature = output.signed;
    if (output.type === 'sealed' && isHonest) this.#noteSealed(bank, output.epoch);
    if (output.type === 'sealed' && isHonest) this.#oprfRounds?.learn(bank, output.outcome?.learnedElements);
    // Who was away, or is behind, still speaks of earlier ones.
    if ('epoch' in output && output.epoch !== this.#epoch) return;
    recordOutput(this.#current, { bank, isHonest, delays: this.#world.depthOf(bank) }, output);
  }

  /** Who learns of an earlier epoch only now was down when it was sealed. */
  #noteSealed(bank: number, epoch: number): void {
    const name = `${bank}/${epoch}`;
    if (epoch !== this.#epoch && !this.#reportedSeals.has(name) && !this.checker.isExcused(bank))
      this.#current.caughtUp.add(bank);
    this.#reportedSeals.add(name);
  }

  /** The bank has the epoch to finish once more. */
  #onCrash({ bank, disk }: CrashPoint, torn: boolean): void {
    this.#current.finished.delete(bank);
    this.#current.crashes++;
    if (torn) this.#current.torn++;
    if (disk !== 'lost') return;
    this.#current.lost++;
    this.checker.onStorageLoss(bank);
    this.#oprfRounds?.loseStorage(bank);
  }

  /** Shows the oracle messages as they are sent: what a bank may say depends on what it knows then. */
  #observe(index: number, effects: NodeEffects): NodeEffects {
    for (const { to, bytes } of effects.send) {
      this.options.onSend?.(index, to, bytes);
      const message = this.#read(bytes);
      if (message) this.checker.onMessage(index, to, message);
      if (message?.type === 'proof') this.#current.proofCosts[index]!.bytes = bytes.length;
    }
    if (!this.options.adversaries.has(index))
      for (const byzantine of this.options.adversaries.keys())
        this.checker.onBuffered(index, byzantine, this.#nodes[index]!.bank.unverifiedBytes(byzantine));
    return effects;
  }

  #onDeliver(from: number, to: number, message: Message | null): void {
    recordDelivery(this.#current, { from, isToHonest: !this.options.adversaries.has(to) }, message);
  }
}

/** The facts for checking the promises of `private`, or undefined if the run is not held to them. */
function privacyFacts(options: SimulationOptions, manifest: Manifest): PrivacyFacts | undefined {
  if (!(options.checkPrivacy ?? manifest.profile === 'private')) return undefined;
  // The choice is read from the options, not from the manifest, so that a wrong default is found.
  const chosen = options.consortium ? manifest.statistics : options.parameters?.statistics;
  return {
    opensStatistics: (chosen ?? 'none') !== 'none' || options.proofs !== undefined,
    oprfElementBytes: oprfElementBytes(manifest),
    viewKey: (saltProof) => sketchKeyOf(manifest, options.suite.vrf.proofToHash(saltProof)),
  };
}

/** Wraps a suite so that the oracle is told of each dealing header that a bank decodes. */
function withDealingReports(suite: Suite, oracle: InvariantChecker): Suite {
  const dealing: Suite['dispersal']['dealing'] = (...header) => {
    const accepted = suite.dispersal.dealing(...header);
    oracle.onDealing(accepted);
    return accepted;
  };
  return { ...suite, dispersal: { ...suite.dispersal, dealing } };
}
