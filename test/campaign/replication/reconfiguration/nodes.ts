/** The simulated nodes of banks that belong to several manifests, each with its own keys, indexes and links. */

import { concatBytes, equalBytes } from '../../../../src/crypto/encoding/bytes.js';
import { encode, list } from '../../../../src/crypto/encoding/encoding.js';
import { isConcordatError } from '../../../../src/errors/error.js';
import type { HostEffects } from '../../../../src/extensions/replication/core/hosted/hosted-replica.js';
import type { Successor } from '../../../../src/extensions/replication/core/hosted/reconfiguration.js';
import type { LogConfiguration } from '../../../../src/extensions/replication/core/operations/configuration.js';
import type { ReplicaSetup } from '../../../../src/extensions/replication/core/setup.js';
import { type AuditAnchor, anchorCodec } from '../../../../src/extensions/replication/core/state/layout.js';
import type { CrashPoint } from '../../../../src/virtual/process.js';
import type { Random } from '../../../../src/virtual/random.js';
import { NO_EFFECTS, type NodeEffects, type SimNode } from '../../../../src/virtual/world.js';
import type { CampaignBehavior } from '../campaign-attacker.js';
import { CrashingReplica, type CrashingReplicaOptions } from '../crashing-replica.js';
import type { VoteChecker } from '../vote-checker.js';
import type { ManifestChecker } from './checker.js';

/** One manifest of a run. */
export interface SimulatedManifest {
  /** The node of each bank, by index. */
  readonly nodes: readonly number[];
  readonly configuration: LogConfiguration;
  readonly checker: ManifestChecker;
  readonly engineChecker: VoteChecker;
  setupOf(node: number): Omit<ReplicaSetup, 'engineWork'>;
}

/** The manifest on whose links each message in flight travels. */
const links = new WeakMap<Uint8Array, SimulatedManifest>();

function addressed(manifest: SimulatedManifest, { to, bytes }: NodeEffects['send'][number]) {
  const own = (links.get(bytes) ?? manifest) === manifest ? bytes : bytes.slice();
  links.set(own, manifest);
  return { to: manifest.nodes[to]!, bytes: own };
}

/** The ticket of the `reconfigure` inputs. No caller has it. */
const TICKET = Number.MAX_SAFE_INTEGER;

/** An honest bank's process, with an operator who consents to each manifest in turn. */
export class MemberNode extends CrashingReplica {
  /** The number of the manifest under which the operator opens the replica. */
  position: number;
  /** The number of times that the replica got the final checkpoint from a peer while its own log was open. */
  overtaken = 0;
  #hasConsented = false;
  /** The number of steps since the replica's log closed or it began to join, or null outside a change. */
  #stepsInChange: number | null = null;
  #wasClosed = false;

  constructor(
    private readonly node: number,
    private readonly manifests: readonly SimulatedManifest[],
    common: Pick<CrashingReplicaOptions, 'random' | 'interval' | 'taskMs' | 'crashes' | 'mayCrash'>,
    private readonly crashesInChanges: CrashPoint[],
  ) {
    const position = manifests.findIndex(({ nodes }) => nodes.includes(node));
    super({ ...common, ...manifests[position]!.setupOf(node), checker: null });
    this.position = position;
  }

  /** Opens the replica. If a crash has hidden that its log moved on, the store says so. */
  override start(): NodeEffects {
    this.#moveTo(this.position);
    try {
      return super.start();
    } catch (error) {
      if (!isConcordatError(error, 'STORE_FOREIGN')) throw error;
      this.#moveTo(this.position + 1);
      return super.start();
    }
  }

  #moveTo(position: number): void {
    const { checker, engineChecker, setupOf } = this.manifests[position]!;
    this.position = position;
    this.options = { ...this.options, ...setupOf(this.node), checker, engineChecker };
    this.#hasConsented = false;
  }

  /** Consents to the next manifest, once for each start of the replica. */
  consent(): NodeEffects {
    if (this.#hasConsented) return NO_EFFECTS;
    this.#hasConsented = true;
    const { nodes, configuration, setupOf } = this.manifests[this.position + 1]!;
    const setup = nodes.includes(this.node) ? setupOf(this.node) : undefined;
    return this.enqueue({ type: 'reconfigure', ticket: TICKET, successor: { ...configuration, setup } });
  }

  /** Stops the replica, and opens it under a later manifest. */
  reopen(position: number): NodeEffects {
    this.position = position;
    return this.shutDown();
  }

  override message(from: number, bytes: Uint8Array): NodeEffects {
    const { nodes, configuration } = links.get(bytes)!;
    return this.enqueue({ type: 'message', from: nodes.indexOf(from), bytes, manifest: configuration.id });
  }

  protected override countStep(): CrashPoint | undefined {
    const planned = super.countStep();
    if (this.#stepsInChange === null) return planned;
    const step = this.#stepsInChange++;
    const at = this.crashesInChanges.findIndex((crash) => crash.step === step);
    return at < 0 ? planned : this.crashesInChanges.splice(at, 1)[0];
  }

  protected override route(effects: HostEffects): HostEffects {
    const { successor, joining, stable } = this.replica.status;
    const send = [];
    for (const event of effects.output) {
      if (event.type === 'reconfigured') {
        if (!this.#wasClosed) this.overtaken++;
        this.#moveTo(this.position + 1);
        this.manifests[this.position]!.checker.started(this.node, stable);
      } else if (event.type === 'to-successor') {
        const manifest = this.manifests.find(({ configuration }) =>
          equalBytes(configuration.id, event.manifest),
        );
        send.push(addressed(manifest!, event));
      } else if (event.type === 'rejected' && event.ticket === TICKET && !this.replica.isStopped)
        this.options.checker!.stopped(this.options.index, event.error);
    }
    if ((successor && !this.#wasClosed) || (joining && this.#stepsInChange === null)) this.#stepsInChange = 0;
    this.#wasClosed = successor !== null;
    const inForce = this.manifests[this.position]!;
    return { ...effects, send: [...effects.send.map((message) => addressed(inForce, message)), ...send] };
  }
}

/** The honest core of a Byzantine replica under one manifest. It never moves on, and may consent to anything. */
export class ByzantineCore extends CrashingReplica {
  constructor(
    options: CrashingReplicaOptions,
    private readonly successor: Successor | null,
  ) {
    super(options);
  }

  override start(): NodeEffects {
    const started = super.start();
    const { successor } = this;
    return successor
      ? merged([started, this.enqueue({ type: 'reconfigure', ticket: TICKET, successor })])
      : started;
  }
}

const merged = (all: readonly NodeEffects[]): NodeEffects => ({
  send: all.flatMap(({ send }) => send),
  timers: all.flatMap(({ timers }) => timers),
});

/** A Byzantine bank. It runs a replica under each of its manifests from the start, and never retires a key. */
export class ByzantineMember implements SimNode {
  readonly #replicas: readonly (readonly [SimulatedManifest, SimNode])[];

  constructor(replicas: ReadonlyMap<SimulatedManifest, SimNode>) {
    this.#replicas = [...replicas];
  }

  start(): NodeEffects {
    return merged(this.#replicas.map(([, replica], i) => this.#route(i, replica.start())));
  }

  message(from: number, bytes: Uint8Array): NodeEffects {
    const i = this.#replicas.findIndex(([manifest]) => manifest === links.get(bytes));
    const [manifest, replica] = this.#replicas[i]!;
    return this.#route(i, replica.message(manifest.nodes.indexOf(from), bytes));
  }

  timer(id: string): NodeEffects {
    const i = Number(id[0]);
    return this.#route(i, this.#replicas[i]![1].timer(id.slice(1)));
  }

  #route(i: number, { send, timers }: NodeEffects): NodeEffects {
    return {
      send: send.map((message) => addressed(this.#replicas[i]![0], message)),
      timers: timers.map(({ id, after }) => ({ id: i + id, after })),
    };
  }
}

/** Returns whether a frame is the host's own, which the adversaries of engines and logs cannot read. */
const isHostFrame = (bytes: Uint8Array): boolean => bytes[0]! >= 2;

/** Lets the host's own frames pass an adversary. */
export const exceptHostFrames = ({ send, onMessage, ...behavior }: CampaignBehavior): CampaignBehavior => ({
  ...behavior,
  ...(send && { send: (outbound) => (isHostFrame(outbound.bytes) ? [outbound] : send(outbound)) }),
  ...(onMessage && { onMessage: (from, bytes) => (isHostFrame(bytes) ? [] : onMessage(from, bytes)) }),
});

/**
 * Answers requests for final checkpoints with false ones: a certified checkpoint that does not close the log, the
 * same relabelled as final, or a list that lacks a manifest.
 * @param known returns a stable checkpoint that the bank has under each predecessor, if it has one
 */
export function falseFinals(
  { id, predecessors }: LogConfiguration,
  known: () => readonly (AuditAnchor | null)[],
  random: Random,
): CampaignBehavior {
  const forge = (anchor: AuditAnchor, i: number): AuditAnchor =>
    random.chance(0.5)
      ? anchor
      : { ...anchor, header: { ...anchor.header, successor: predecessors[i + 1]?.id ?? id } };
  return {
    onMessage(from, bytes) {
      if (bytes.length !== 1 || bytes[0] !== 2) return [];
      const anchors = known().flatMap((anchor, i) => (anchor ? [forge(anchor, i)] : []));
      const shown = random.chance(0.2) ? anchors.slice(0, -1) : anchors;
      return [{ to: from, bytes: concatBytes(bytes, encode(list(anchorCodec, 8, 'anchors'), shown)) }];
    },
  };
}
