/** Runs the steps of `concordat node recover` on simulated computers, and carries the exchanged files between them. */

import { basename } from 'node:path';
import * as v from 'valibot';
import { Manifest, manifestDigest } from '../../../src/consortium/manifest/manifest.js';
import { BankSecrets } from '../../../src/crypto/keys/keys.js';
import { sideJobs } from '../../../src/node/extensions.js';
import { readShare } from '../../../src/node/oprf/share-file.js';
import { keystoreFile } from '../../../src/node/service/config.js';
import { POLL_MS } from '../../../src/node/setup/exchange.js';
import { acceptInvitation, type Newcomer } from '../../../src/node/setup/join.js';
import { fingerprintOf } from '../../../src/node/setup/membership.js';
import {
  confirmRecovery,
  prepareRecovery,
  type RecoveringNode,
  startingPosition,
} from '../../../src/node/setup/recovery.js';
import { asOption } from '../../../src/node/setup/wording.js';
import { readJson } from '../../../src/system/input.js';
import { deferSignals } from '../../../src/system/signals.js';
import { type Cluster, SimulatedNode } from '../../../src/testing/cluster.js';
import { awaitProcess } from '../../../src/testing/handle.js';
import {
  type Consortium,
  type ConsortiumOptions,
  createConsortium,
} from '../../../src/virtual/consortium.js';
import { filesOf, readSimulatedNode } from './files.js';

/** The time after which an operator stops a command that still waits. */
const PATIENCE_MS = 10_000;

/** Creates a consortium whose manifest is not marked as a dry run, because the setup of a recovery never makes such a one. */
export function createRecoverable(options: ConsortiumOptions): Consortium {
  const consortium = createConsortium(options);
  const body = { ...consortium.manifest.body, dryRun: false };
  const signatures = consortium.secrets.map((own) => own.sign(manifestDigest(body), options.suite.identity));
  return { ...consortium, manifest: Manifest.assemble(body, signatures, options.suite) };
}

/** Returns a simulated bank as `concordat node join` would describe it. Its keys have the bank's name. */
export function newcomerOf(
  { cluster, ids }: RecoveryAttempt,
  bank: string,
  node: Pick<RecoveringNode, 'exchange' | 'onStatus' | 'progress'>,
): Newcomer {
  const { suite, machine } = cluster.options;
  return {
    ...node,
    bank,
    suite,
    secrets: cluster.keysOf(bank).secrets,
    machine: machine && 'machine.mjs',
    expected: ids,
    settingsShape: v.strictObject({}),
    onTerms() {},
    allowanceFor: async () =>
      cluster.generations.findLast(({ manifest }) => manifest.oprf)!.manifest.oprf!.allowances[0]!,
  };
}

/** One file on its way between two banks. `kind` is the middle of its name, such as `position`. */
export interface Delivery {
  readonly from: string;
  readonly to: string;
  readonly kind: string;
  readonly text: string;
}

/** The options of the second step. */
export interface RecoveryTerms {
  readonly from: number;
  readonly add?: readonly string[];
  readonly remove?: readonly string[];
  /** Whether the operator gives `--end-log`; true by default. */
  readonly endLog?: boolean;
}

/** The commands that use one exchange folder. Each rejects with its own error, or with its last line if it waits too long. */
export class RecoveryAttempt {
  /** Returns the text that arrives, or null if none does. */
  deliver = ({ text }: Delivery): string | null => text;
  /** Called after a power cut, before the operator repeats the command. */
  onReboot = async (_node: SimulatedNode): Promise<void> => {};
  /** For each bank, the number of the change to its disk at which its next command loses power. */
  readonly powerCuts = new Map<string, number>();
  /** The number of power cuts that have struck. */
  interruptions = 0;
  /** The ids that a member's command has last printed for a newcomer, which refuses every invitation until then. */
  readonly ids = { consortiumId: '', genesisId: '' };

  constructor(
    readonly cluster: Cluster,
    readonly folder = 'exchange',
  ) {
    // The setup would otherwise print a command's last words when a campaign's process is stopped.
    deferSignals(() => '');
  }

  /** Runs the first step at these banks, and returns the greatest of their least or proposed first epochs. */
  async firstEpoch(banks: Iterable<string>, choice: 'least' | 'proposed' = 'least'): Promise<number> {
    const positions = await Promise.all([...banks].map((bank) => this.run(bank, startingPosition)));
    return Math.max(...positions.map((position) => position[choice]));
  }

  /** Runs the second step, and returns the code. */
  async prepare(
    bank: string,
    { from, add = [], remove = [], endLog = true }: RecoveryTerms,
  ): Promise<string> {
    const fingerprints = add.map((id) => [id, fingerprintOf(id, this.cluster.keysOf(id).publicKeys)]);
    const change = {
      add: Object.fromEntries(fingerprints),
      remove,
      roles: [],
      settings: {},
      spell: asOption,
      recoverFrom: from,
      endLog,
    };
    return (await this.run(bank, (node) => prepareRecovery(node, change))).code;
  }

  /** Runs the third step. */
  async confirm(bank: string, code: string): Promise<void> {
    await this.run(bank, (node) => confirmRecovery(node, code));
  }

  /** Sets up a newcomer's computer, and runs `concordat node join` until the bank has signed. */
  async join(bank: string): Promise<void> {
    const { cluster } = this;
    const own = cluster.nodes.get(bank) ?? new SimulatedNode(cluster, bank, bank);
    cluster.nodes.set(bank, own);
    const folder = { path: own.path(''), options: { bank } };
    await this.run(bank, (node) =>
      acceptInvitation({ ...folder, dialect: null }, newcomerOf(this, bank, node)),
    );
  }

  /** Adds the manifest that a bank has installed to the cluster's generations, and gives the links to the newcomers. */
  adopt(bank: string): void {
    const { nodes, generations, options } = this.cluster;
    const { manifest, previous } = readSimulatedNode(nodes.get(bank)!, options.suite).consortium;
    while (Buffer.compare(generations.at(-1)!.manifest.consortiumId, previous!.manifest.consortiumId))
      generations.pop();
    const before = generations.at(-1)!.keyNames;
    const keyNames = new Map(manifest.banks.map(({ id }) => [id, before.get(id) ?? id]));
    const secrets = [...keyNames.values()].map((name) => this.cluster.keysOf(name).secrets);
    const members = manifest.banks.map(({ id }) => nodes.get(id)!);
    const shareOf = (node: SimulatedNode, i: number) =>
      node.computer.operate(() => readShare(node.path('shares'), manifest, node.name, secrets[i]!));
    generations.push({
      manifest,
      secrets,
      keyNames,
      after: previous!.chain.epoch,
      ...(manifest.oprf && { shares: members.map(shareOf) }),
    });
    for (const node of members) if (!before.has(node.name)) node.copyReconfigurations(nodes.get(bank)!);
  }

  /** Runs a command, and repeats it after a power cut. */
  async run<T>(bank: string, command: (node: RecoveringNode) => Promise<T>): Promise<T> {
    const node = this.cluster.nodes.get(bank)!;
    const { computer } = node;
    const { onDiskChange } = computer;
    let changesLeft = this.powerCuts.get(bank) ?? Number.POSITIVE_INFINITY;
    this.powerCuts.delete(bank);
    computer.onDiskChange = () => {
      if (--changesLeft > 0) return;
      // The others may have copied a file that is not durable yet.
      this.#send(node);
      computer.crash('power');
    };
    try {
      return await this.#runOnce(node, command);
    } catch (error) {
      if (changesLeft > 0) throw error;
    } finally {
      computer.onDiskChange = onDiskChange;
    }
    this.interruptions++;
    await this.onReboot(node);
    return this.#runOnce(node, command);
  }

  async #runOnce<T>(node: SimulatedNode, command: (node: RecoveringNode) => Promise<T>): Promise<T> {
    const { cluster } = this;
    const { process } = node.computer;
    const stopped = readSimulatedNode(node, cluster.options.suite);
    let awaited = '';
    const recovering: RecoveringNode = {
      ...stopped,
      keyring: {
        async secretsOf(consortium) {
          const { crypto } = readJson(keystoreFile(stopped.config, consortium)) as { crypto: string };
          return new BankSecrets(cluster.keysOf(crypto).secrets);
        },
      },
      exchange: node.path(this.folder),
      onStatus: (line) => {
        Object.assign(
          this.ids,
          /--consortium-id (?<consortiumId>\w+) --genesis-id (?<genesisId>\w+)/.exec(line)?.groups,
        );
        awaited = /waiting .*/.exec(line)?.[0] ?? awaited;
      },
      progress: { show() {}, clear() {} },
    };
    const result = awaitProcess(
      process,
      process.enter(async () => command(recovering)),
    );
    let hasEnded = false;
    void Promise.allSettled([result]).then(() => {
      hasEnded = true;
    });
    for (let waitedMs = 0; !hasEnded && waitedMs < PATIENCE_MS; waitedMs += POLL_MS) {
      await cluster.scheduler.advance(POLL_MS);
      // The third step imports these modules, which takes real time.
      await cluster.scheduler.hold(sideJobs);
      this.#send(node);
    }
    if (hasEnded) return result;
    node.computer.crash('kill');
    throw new Error(awaited);
  }

  /** Copies a bank's own files and its invitations to all other computers. */
  #send(sender: SimulatedNode): void {
    for (const [path, content] of filesOf(sender, this.folder)) {
      const [owner, kind = ''] = basename(path).split('.');
      if (!path.endsWith('.json') || (owner !== sender.name && owner !== 'invitation')) continue;
      for (const receiver of this.cluster.nodes.values()) {
        if (receiver === sender) continue;
        const text = this.deliver({ from: sender.name, to: receiver.name, kind, text: `${content}` });
        if (text !== null && receiver.read(path) !== text) receiver.write(path, text);
      }
    }
  }
}
