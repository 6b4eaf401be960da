import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { equalBytes, toHex } from '../crypto/encoding/bytes.js';
import { decode, encode } from '../crypto/encoding/encoding.js';
import { unlessRefused } from '../crypto/encoding/error.js';
import type { BankSecrets } from '../crypto/keys/keys.js';
import { reconcileOutcome } from '../data/outcome/outcome.js';
import type { Dataset } from '../data/records/dataset.js';
import { Timers } from '../node/host/awaited.js';
import { type Channel, decodeFrame, encodeFrame } from '../node/host/channels.js';
import { nodeClock } from '../node/host/transport.js';
import { readRecords } from '../node/service/data-source.js';
import { decodeBarrierStatus, encodeBarrierStatus, StartBarrier } from '../node/service/start-barrier.js';
import type { NodeSetup } from '../node/service/types.js';
import type { LinkOptions, PeerTransport } from '../node/transport/contract.js';
import { Bank } from '../protocol/bank.js';
import type { ChainState } from '../protocol/config/chain.js';
import type { Manifest } from '../protocol/config/manifest.js';
import { type Evidence, evidenceName } from '../protocol/evidence/evidence.js';
import { type DryRunProver, ProofHost } from '../protocol/local/proof-host.js';
import { Random } from '../protocol/local/random.js';
import type { Seal } from '../protocol/seal/seal.js';
import { extendChain, sealedEpochCodec } from '../protocol/seal/sealed-epoch.js';
import type { Suite } from '../protocol/signing/suite.js';
import { selectCheckpoint } from '../protocol/sync/checkpoints.js';
import { messageCodec } from '../protocol/wire/message-codec.js';
import type { Message } from '../protocol/wire/messages.js';
import { INCARNATION_LENGTH } from '../protocol/wire/requests.js';
import type { CheckpointOffer } from '../protocol/wire/settling-messages.js';
import { type Adversary, createAttackTools } from '../sim/adversaries/adversary.js';
import { BankNode } from '../sim/hosts/bank-node.js';
import { EquivocationChecker } from '../sim/invariants/equivocation.js';
import { createMessageReader } from '../sim/network/message-reader.js';
import type { NodeEffects } from '../sim/network/world.js';

/** What a sparring partner is to do. */
export interface Plan {
  readonly adversary: Adversary;
  /** Indices of all hostile banks, this one among them. */
  readonly accomplices: readonly number[];
  readonly seed: number;
  readonly epochs: number;
  /** For one epoch, from its beginning. */
  readonly patienceMs: number;
  readonly say: (line: string) => void;
}

/** An epoch that it played in, as the verified seal has it. */
interface Played {
  readonly epoch: number;
  readonly root: string;
  readonly views: number;
  readonly inputs: readonly string[];
  readonly durationMs: number;
}

const TURN_MS = 25;

/** The simulator's driver of a Byzantine bank, with real links and timers. It joins the epochs that the others ask for. */
export class AttackRun {
  readonly #manifest: Manifest;
  readonly #links: PeerTransport;
  readonly #roll: StartBarrier;
  readonly #referee: Referee;
  readonly #statements: EquivocationChecker;
  readonly #read: ReturnType<typeof createMessageReader>;
  readonly #timers = new Timers(nodeClock, (id) => this.#step((node) => node.timer(id)));
  readonly #played: Played[] = [];
  readonly #violations = new Set<string>();
  readonly #proven = new Map<string, string>();
  #node: BankNode | null = null;
  #round: { readonly epoch: number; readonly dataset: Dataset; beganAt?: number } | null = null;
  #firstAt: number | undefined;
  #asked = { epoch: -1, again: 0 };
  #said = '';
  #failure: unknown = null;

  constructor(
    private readonly setup: NodeSetup,
    private readonly secrets: BankSecrets,
    makeLinks: (options: LinkOptions) => PeerTransport,
    private readonly plan: Plan,
  ) {
    const { manifest, chain } = setup.consortium;
    const { bank, listen, peers } = setup.config;
    const ids = manifest.banks.map(({ id }) => id);
    this.#manifest = manifest;
    this.#roll = new StartBarrier(manifest);
    this.#read = createMessageReader(manifest.size);
    this.#referee = new Referee(manifest, setup.suite, chain, (seal) => this.#onSealed(seal));
    this.#statements = new EquivocationChecker({ ids }, (guarantee, text) =>
      this.#violations.add(`${guarantee}: ${text}`),
    );
    this.#links = makeLinks({
      manifest,
      bank,
      listen,
      identity: secrets,
      peers: Object.fromEntries(Object.entries(peers).filter(([id]) => ids.includes(id))),
      onEvent: (event) => {
        if (event.type === 'refused') return;
        this.#said = '';
        plan.say(`link ${event.type}: ${event.bank}`);
      },
    });
  }

  /** Until it has played its epochs, one is overdue, or it is stopped. @throws what links and the reader of records do */
  async run(signal: AbortSignal) {
    const { epochs, patienceMs } = this.plan;
    await this.#links.start((from, bytes) => this.#receive(from, bytes));
    try {
      for (; !signal.aborted && this.#played.length < epochs; await sleep(TURN_MS)) {
        if (this.#failure) throw this.#failure;
        await this.#turn();
        if (performance.now() - (this.#round?.beganAt ?? Infinity) <= patienceMs) continue;
        this.#violations.add(`termination: no seal of epoch ${this.#round!.epoch} within ${patienceMs} ms`);
        break;
      }
    } finally {
      this.#node = null;
      this.#timers.clear();
      await this.#links.stop();
    }
    return {
      epochs: this.#played,
      unfinished: this.#round?.epoch ?? null,
      proven: Object.fromEntries(this.#proven),
      violations: [...this.#violations],
      peers: this.#links.status().peers.map(({ bank, sent, received, connects, dropped }) => ({
        bank,
        sent,
        received,
        connects,
        dropped,
      })),
    };
  }

  async #turn(): Promise<void> {
    const [roll, { chain }, now] = [this.#roll, this.#referee, performance.now()];
    const { epoch } = chain;
    const { delta } = this.#manifest.parameters;
    if (this.#round?.epoch !== epoch) this.#round = null;
    if (roll.epoch > epoch) {
      // Its own core may be about to seal.
      if (this.#asked.epoch !== epoch) this.#asked = { epoch, again: now + (this.#round ? delta / 4 : 0) };
      if (now < this.#asked.again) return;
      this.#asked.again = now + 4 * delta;
      this.#tellAll('epochs', this.#referee.question);
      return;
    }
    if (!this.#round && roll.isWanted(epoch)) await this.#prepare(chain);
    const round = this.#round;
    const call = { epoch, stage: round ? 'go' : 'idle', due: 0, served: 0, consent: null } as const;
    roll.statuses.set(this.#manifest.indexOf(this.setup.config.bank), call);
    if (this.#said !== `${epoch} ${call.stage}`) this.#tellAll('start-barrier', encodeBarrierStatus(call));
    this.#said = `${epoch} ${call.stage}`;
    if (!round || round.beganAt !== undefined || !roll.mayBegin(epoch)) return;
    round.beganAt = performance.now();
    this.#firstAt ??= round.beganAt;
    this.#step((node) => node.startEpoch(epoch, round.dataset));
  }

  /** Reads and falsifies the records. A core that has not come so far is replaced, and the strategy begins anew. */
  async #prepare(chain: ChainState): Promise<void> {
    const { config, suite, proving } = this.setup;
    const { adversary, accomplices, seed } = this.plan;
    const [manifest, secrets, { epoch }] = [this.#manifest, this.secrets, chain];
    const index = manifest.indexOf(config.bank);
    const fork = (label: string): Random => new Random(seed).fork(label);
    const { dataset: books } = await readRecords(config, manifest, epoch);
    const lying = {
      index,
      accomplices,
      random: fork(`records/${epoch}/${index}`),
      sharedRandom: fork(`accomplices/${epoch}`),
    };
    const dataset = adversary.records?.(books, lying) ?? books;
    this.#round = { epoch, dataset };
    if (this.#node?.bank.next.epoch === epoch) return;
    // What `openProver` gives proves synchronously as well.
    const prover = proving.prover as DryRunProver | undefined;
    const proofs = new ProofHost(manifest, prover && { prover }, fork('proofs'));
    this.#timers.clear();
    this.#node = new BankNode({
      manifest,
      chain,
      dataset,
      adversary,
      create: (restart) => new Bank({ manifest, index, secrets, suite, chain, ...restart }),
      tools: {
        index,
        manifest,
        secrets,
        suite,
        accomplices,
        random: fork(`attack/${epoch}/${index}`),
        ...createAttackTools(manifest, secrets, suite),
      },
      reconcile: reconcileOutcome,
      prove: (request) => ({
        ...proofs.answer(index, request, { proofs: 0, bytes: 0, provingMs: 0, verifyingMs: 0 }),
        after: 0,
      }),
      now: () => (this.#firstAt === undefined ? 0 : Math.round(performance.now() - this.#firstAt)),
      onOutput: (_, output) => {
        if (output.type === 'sealed') this.#referee.take(output.seal);
        if (output.type === 'evidence') this.#onEvidence(output.evidence);
      },
      crashes: [],
      onCrash: () => {},
    });
  }

  #receive(from: number, frame: Uint8Array): void {
    const { channel, message } = decodeFrame(frame);
    const call = channel === 'start-barrier' && decodeBarrierStatus(message);
    if (call) this.#roll.statuses.set(from, call);
    else if (channel === 'epochs') this.#onMessage(from, message);
    else if (!channel && !this.plan.accomplices.includes(from))
      this.#violations.add(`integrity: ${this.#name(from)} sent a frame of no channel`);
  }

  #onMessage(from: number, bytes: Uint8Array): void {
    const message = this.#read(bytes);
    if (!this.plan.accomplices.includes(from)) {
      if (message) this.#statements.onMessage(from, message);
      const isAnswer = message && unlessRefused(() => this.#referee.hear(from, message));
      if (isAnswer === null)
        this.#violations.add(`integrity: ${this.#name(from)} sent a false seal, or what is no message`);
      if (isAnswer !== false) return;
    }
    this.#step((node) => node.message(from, bytes));
  }

  #step(act: (node: BankNode) => NodeEffects): void {
    if (!this.#node) return;
    try {
      const { send, timers } = act(this.#node);
      for (const { to, bytes } of send) this.#links.send(to, encodeFrame('epochs', bytes));
      for (const { id, after } of timers) this.#timers.set(id, after);
    } catch (error) {
      this.#failure ??= error;
    }
  }

  #onSealed({ header, commit, root, evidence }: Seal): void {
    const { epoch, beganAt } = this.#round ?? {};
    if (epoch !== header.epoch || beganAt === undefined) return;
    this.#round = null;
    for (const each of evidence) this.#onEvidence(each);
    const [views, durationMs] = [commit.slot.view + 1, Math.round(performance.now() - beganAt)];
    const inputs = header.inputs.map((bank) => this.#name(bank));
    this.#played.push({ epoch, root: toHex(root), views, inputs, durationMs });
    this.plan.say(
      `epoch ${epoch} sealed after ${durationMs} ms; views: ${views}; inputs: ${inputs.join(', ')}`,
    );
  }

  #onEvidence(evidence: Evidence): void {
    const [name, kind] = [this.#name(evidence.accused), evidenceName(evidence)];
    if (!this.#proven.has(name)) this.plan.say(`proven faulty: ${name} (${kind})`);
    this.#proven.set(name, kind);
    if (!this.plan.accomplices.includes(evidence.accused))
      this.#violations.add(`integrity: ${name} is proven faulty`);
  }

  #tellAll(channel: Channel, bytes: Uint8Array): void {
    for (const { index, state } of this.#links.status().peers)
      if (state === 'up') this.#links.send(index, encodeFrame(channel, bytes));
  }

  #name(bank: number): string {
    return this.#manifest.banks[bank]!.id;
  }
}

/** Follows the chain by verified seals, apart from the hostile core: a strategy may stop that, or make it deaf. */
export class Referee {
  readonly #incarnation = new Uint8Array(randomBytes(INCARNATION_LENGTH));
  readonly #offers = new Map<number, CheckpointOffer>();

  /** @param chain the first epoch not known to be sealed */
  constructor(
    private readonly manifest: Manifest,
    private readonly suite: Suite,
    public chain: ChainState,
    private readonly onSealed: (seal: Seal) => void,
  ) {}

  /** Asks a bank what was sealed since. */
  get question(): Uint8Array {
    return encode(messageCodec(this.manifest.size), {
      type: 'history-request',
      epoch: this.chain.epoch,
      incarnation: this.#incarnation,
    });
  }

  /** @returns whether this was an answer to it @throws what `extendChain` does, or an encoding error */
  hear(from: number, message: Message): boolean {
    if (message.type !== 'history-response' && message.type !== 'pruned') return false;
    if (!equalBytes(message.incarnation, this.#incarnation)) return false;
    const { size, faults } = this.manifest;
    if (message.type === 'history-response')
      for (const bytes of message.epochs) this.take(decode(sealedEpochCodec(size), bytes).seal);
    else {
      this.#offers.set(from, message);
      this.chain = selectCheckpoint([...this.#offers.values()], faults, this.chain.epoch) ?? this.chain;
    }
    return true;
  }

  /** Goes on after this seal, if it is of the next epoch. @throws what `extendChain` does */
  take(seal: Seal): void {
    const { manifest, suite, chain } = this;
    if (seal.header.epoch !== chain.epoch) return;
    this.chain = extendChain({ manifest, suite, chain }, { seal });
    this.onSealed(seal);
  }
}
