import type { ChainState } from '../../src/consortium/manifest/chain.js';
import type { Manifest } from '../../src/consortium/manifest/manifest.js';
import type { ReconfigurationSignature } from '../../src/consortium/reconfiguration/reconfiguration.js';
import type { Claims } from '../../src/data/base/claims.js';
import { Dataset } from '../../src/data/records/dataset.js';
import { channelTransport } from '../../src/host/transport/channels.js';
import type { Transport } from '../../src/host/transport/transport.js';
import { Node, type NodeOptions } from '../../src/node/epochs/node.js';
import type { StartOutput } from '../../src/protocol/bank/machine/effects.js';
import type { Output, SealedOutput } from '../../src/protocol/effects/effects.js';

/** The options of a node, with links that deliver plain bytes. */
export type CalledNodeOptions = Omit<NodeOptions, 'transport'> & { readonly transport: Transport };

/** Ends a call if this output answers it. */
type Listener = (
  output: Output | StartOutput | { readonly type: 'stopped'; readonly error: unknown },
) => void;

/** A node without a start barrier, whose epochs a test begins and awaits. */
export class CalledNode {
  private constructor(
    readonly node: Node,
    private readonly listeners: Set<Listener>,
  ) {}

  /** Opens and starts a node. */
  static async open(options: CalledNodeOptions): Promise<CalledNode> {
    const listeners = new Set<Listener>();
    const tell: Listener = (output) => {
      for (const listener of listeners) listener(output);
    };
    const node = await Node.open({
      ...options,
      transport: channelTransport(options.transport),
      onOutput(output) {
        options.onOutput?.(output);
        tell(output);
      },
      onStart(outputs) {
        options.onStart?.(outputs);
        outputs.forEach(tell);
      },
      onFailure(error) {
        options.onFailure?.(error);
        tell({ type: 'stopped', error });
      },
    });
    await node.start().catch(async (error) => {
      await node.close();
      throw error;
    });
    return new CalledNode(node, listeners);
  }

  get bank() {
    return this.node.machine.parts.bank;
  }

  /** The chain state of the first unsealed epoch. */
  get next(): ChainState {
    return this.bank.next;
  }

  /** The epoch in progress, or else the next one to start. */
  get epoch(): number {
    return this.bank.chain.epoch;
  }

  get failure(): unknown {
    return this.node.failure;
  }

  settled(): Promise<void> {
    return this.node.settled();
  }

  async close(): Promise<void> {
    await this.node.close();
    for (const listener of this.listeners) listener({ type: 'stopped', error: this.failure });
  }

  /** Takes part in a run of the first unsealed epoch with plain records, and waits for the epoch's seal. */
  reconcile(records: Dataset | Claims, { run = 0, epoch = this.next.epoch } = {}): Promise<SealedOutput> {
    return this.#await(
      'start',
      (output) => (output.type === 'sealed' && output.epoch >= epoch ? output : null),
      () => {
        const snapshot = {
          claims:
            records instanceof Dataset
              ? { base: this.node.bases.empty, records, removed: new Uint32Array(0) }
              : records,
          expiresAt: null,
          isCurrent: () => true,
        };
        this.node.provide({ type: 'records', epoch, run, snapshot });
      },
    );
  }

  /** Signs that `successor` replaces the manifest from `epoch` on. */
  signReconfiguration(successor: Manifest, epoch: number): Promise<ReconfigurationSignature> {
    return this.#await(
      'reconfigure',
      (output) => (output.type === 'reconfiguration-signed' ? output.signed : null),
      () => this.node.add({ type: 'reconfigure', successor, epoch }),
    );
  }

  #await<T>(
    task: 'start' | 'reconfigure',
    answerIn: (output: Output) => T | null,
    ask: () => void,
  ): Promise<T> {
    if (this.failure) return Promise.reject(this.failure);
    let listener!: Listener;
    return new Promise<T>((resolve, reject) => {
      listener = (output) => {
        if (output.type === 'stopped' || (output.type === 'declined' && output.task === task))
          reject(output.error);
        const answer = answerIn(output as Output);
        if (answer) resolve(answer);
      };
      this.listeners.add(listener);
      ask();
    }).finally(() => this.listeners.delete(listener));
  }
}
