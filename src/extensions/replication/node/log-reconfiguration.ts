/**
 * Takes a node's replicated log to the next manifest. The node submits its consent once it holds the signed
 * reconfiguration, and stays under the old manifest until it has the log's final checkpoint. It gets that
 * from its own engine, or from banks that have moved on, over links under the successor. A consortium without
 * a table has no epochs to sign for, so there the log closes first, and its final checkpoint is the
 * reconfiguration.
 */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import { channelTransport, shareTransport } from '../../../host/transport/channels.js';
import type { NodeConfig } from '../../../node/service/config.js';
import type { NodeSetup, OpenJobOptions } from '../../../node/service/job.js';
import { describePendingChange } from '../../../node/service/pending-change.js';
import {
  type ConsortiumConfiguration,
  recoveredAt,
  writeReconfiguration,
} from '../../../node/service/reconfiguration.js';
import { lingerMs } from '../../../protocol/bank/sync/epoch-sync.js';
import { configurationsUpTo } from '../../../protocol/model/seal/reconfiguration-document.js';
import { monotonicTime } from '../../../system/time.js';
import { membershipFault, unfitSuccessor } from '../core/hosted/reconfiguration.js';
import { paceOf, type ReplicaSetup, replicaSetup } from '../core/setup.js';
import type { ReplicaHost } from './replica-host.js';
import { logReconfiguration } from './rules.js';

/** The parts of a node's setup that its log needs. */
type LogSetup = Pick<NodeSetup, 'config' | 'suite' | 'keyring'>;

/** Returns the epoch from which the present log has run. Every recovery begins a new one. */
export const logFirstEpoch = (
  consortium: ConsortiumConfiguration,
  { replication }: Pick<NodeConfig, 'replication'>,
): number => Math.max(replication?.firstEpoch ?? 0, recoveredAt(consortium));

/** Returns the manifests under which the log ran before this configuration, oldest first. */
function predecessorsOf(consortium: ConsortiumConfiguration, config: NodeConfig): Manifest[] {
  const firstEpoch = logFirstEpoch(consortium, config);
  const earlier = configurationsUpTo(consortium).slice(0, -1);
  return earlier.filter(({ chain }) => chain.epoch >= firstEpoch).map(({ manifest }) => manifest);
}

/** Returns whether this bank was removed from the log under an earlier manifest, and has been added again. */
export function wasReadmitted(consortium: ConsortiumConfiguration, config: NodeConfig): boolean {
  const wasMember = predecessorsOf(consortium, config).map((manifest) => manifest.indexOf(config.bank) >= 0);
  const first = wasMember.indexOf(true);
  return first >= 0 && wasMember.includes(false, first);
}

/** Returns the setup of a node's replica under a configuration. */
export function nodeReplicaSetup(
  { config, suite }: LogSetup,
  consortium: ConsortiumConfiguration,
  secrets: BankSecrets,
): ReplicaSetup {
  const { manifest } = consortium;
  return replicaSetup('linear', {
    manifest,
    predecessors: predecessorsOf(consortium, config),
    suite,
    secrets,
    index: manifest.indexOf(config.bank),
    pace: paceOf(manifest),
  });
}

/**
 * Checks that a successor is no earlier manifest, whose old votes would count again.
 * @throws `SUCCESSOR_UNFIT`
 */
export function expectNewManifest(consortium: ConsortiumConfiguration, successor: Manifest): void {
  for (const { manifest } of configurationsUpTo(consortium)) {
    if (equalBytes(manifest.consortiumId, successor.consortiumId)) {
      throw unfitSuccessor('the consortium has already run under it');
    }
  }
}

/**
 * Checks that the log could continue under a successor. A node does so before it signs the reconfiguration,
 * which cannot be taken back.
 * @throws `SUCCESSOR_UNFIT`
 */
export function expectLogCanFollow(consortium: ConsortiumConfiguration, successor: Manifest): void {
  const inForce = consortium.manifest;
  const idsOf = ({ banks }: Manifest): string[] => banks.map(({ id }) => id);
  const fault = membershipFault(idsOf(inForce), idsOf(successor), inForce.faults);
  if (fault) throw unfitSuccessor(fault);
}

/** A call of `ReplicaHost.reconfigure`, whose result the node's loop polls. */
class Attempt {
  /** The time of success on the monotonic clock, or null. */
  doneAt: number | null = null;
  failure: unknown = null;
  readonly startedAt = monotonicTime();

  constructor(call: Promise<void>, wake: () => void) {
    call
      .then(
        () => {
          this.doneAt = monotonicTime();
        },
        (failure) => {
          this.failure = failure;
        },
      )
      .finally(wake);
  }
}

/** The reconfiguration of the log in one session. */
export class LogReconfiguration {
  /** The operator's consent in a consortium without a table. */
  #proposal: { readonly manifest: Manifest; readonly attempt: Attempt } | null = null;
  #move: Attempt | null = null;

  constructor(
    private readonly node: Pick<OpenJobOptions, 'consortium' | 'links'> & { readonly setup: LogSetup },
    private readonly replica: ReplicaHost,
    private readonly wake: () => void,
  ) {}

  /**
   * In a consortium without a table, implements `Job.propose`, and writes the reconfiguration file once the
   * log is closed. A consent that is in the log can be replaced, but not withdrawn.
   * @throws the errors of `ReplicaHost.reconfigure`, or `OUTPUT_FAILED`
   */
  propose(successor: Manifest | null): string | null {
    const { manifest, chain } = this.node.consortium;
    if (this.#move) return null;
    if (successor && successor !== this.#proposal?.manifest) {
      this.#proposal = {
        manifest: successor,
        attempt: new Attempt(this.replica.reconfigure(successor), this.wake),
      };
    }
    if (successor && this.#proposal?.attempt.failure) throw this.#proposal.attempt.failure;
    if (this.#proposal && this.#proposal.attempt.doneAt !== null) {
      const reconfiguration = logReconfiguration(this.#proposal.manifest, this.replica.finalCheckpoint!);
      writeReconfiguration(this.node.setup.config.successors, chain.epoch + 1, reconfiguration);
    }
    return describePendingChange(manifest, this.replica.consents);
  }

  /**
   * Moves the log towards the configuration of a verified reconfiguration.
   * @param peers the addresses of the successor's banks
   * @returns whether the node may leave the old manifest
   * @throws the errors of the keyring, the links and `ReplicaHost.reconfigure`; the next call tries again
   */
  async follow(next: ConsortiumConfiguration, peers: NodeConfig['peers']): Promise<boolean> {
    const { bank } = this.node.setup.config;
    const { manifest } = next;
    const stays = manifest.indexOf(bank) >= 0;
    if (!this.#move) {
      const identity = stays ? await this.node.setup.keyring.secretsOf(next) : null;
      const options = identity && {
        ...nodeReplicaSetup(this.node.setup, next, identity),
        transport: shareTransport(channelTransport(this.node.links.linksFor({ manifest, identity }, peers)))
          .log,
      };
      this.#move = new Attempt(this.replica.reconfigure(manifest, options ?? undefined), this.wake);
    }
    const { startedAt, doneAt, failure } = this.#move;
    if (failure) {
      this.#move = null;
      throw failure;
    }
    const { manifest: old } = this.node.consortium;
    // Once an honest bank has left, the log is closed. Nobody sends the final checkpoint to a bank that was removed,
    // or under a successor that has been replaced in turn.
    if (doneAt === null) return this.node.links.isLeftBehind && monotonicTime() >= startedAt + lingerMs(old);
    // The session's end disconnects the callers, so their submissions get a moment to finish under the
    // successor.
    if (stays) {
      return this.replica.status.pending.batches === 0 || monotonicTime() >= doneAt + old.parameters.delta;
    }
    // A removed bank may be the only one that has the final checkpoint, so it stays for the others to get it.
    const isAlone = this.node.links.linked().length === 0;
    return isAlone || monotonicTime() >= doneAt + lingerMs(old);
  }
}
