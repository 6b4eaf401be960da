/**
 * Checks the guarantees of a recovery from the banks' messages and files, without the rules that the commands apply:
 *
 * - A bank confirms at most one recovery of a manifest, and afterwards sends nothing under that manifest.
 * - The old manifest's votes from the recovery's first epoch on are no quorum, even with those of f more banks.
 * - Preparing a recovery changes no file that a node uses.
 * - Earlier results stay readable across the skipped epochs, and the whole history and the break ledger verify.
 */

import { basename, dirname, join } from 'node:path';
import type { VerifyInput } from '../../../src/cli/verifier.js';
import { verifyHistory } from '../../../src/cli/verify-history.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { getOrInsert } from '../../../src/data/maps.js';
import { Ledger } from '../../../src/extensions/ledger/ledger.js';
import { configurationAt, isSkipped } from '../../../src/protocol/model/seal/reconfiguration-document.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import type { Cluster, SimulatedNode } from '../../../src/testing/cluster.js';
import { syncEntry } from '../../../src/testing/disk.js';
import { awaitProcess } from '../../../src/testing/handle.js';
import { filesOf, readSimulatedNode } from './files.js';

/** The files that the second step may write. No node reads them, except for the share of a manifest in force. */
const ATTEMPT_FILES = /^(exchange|successors\/recover|shares\/.*(one-time|dealt|\.tmp-))|\block\b/;

const nameOf = (manifest: Manifest, bank: number): string => `${toHex(manifest.consortiumId)}/${bank}`;

export class RecoveryChecker {
  /** The signature that each honest bank has published on a recovery of each manifest. */
  readonly #confirmations = new Map<string, string>();
  /** The last epoch in which each honest bank has voted under each manifest. */
  readonly #lastVotes = new Map<string, number>();
  /** The seals that an auditor has collected, by the name of their folder. */
  readonly #seals = new Map<string, string>();

  constructor(
    private readonly cluster: Cluster,
    private readonly violate: (violation: string) => void,
  ) {}

  /** Checks a frame of an honest bank. `message` is its content, if it belongs to an epoch. */
  onSend(manifest: Manifest, bank: number, message: Message | null): void {
    const name = nameOf(manifest, bank);
    if (this.#confirmations.has(name))
      this.violate(`retirement: ${manifest.banks[bank]!.id} sends under the manifest that it has retired`);
    if (message?.type === 'vote')
      this.#lastVotes.set(name, Math.max(message.epoch, this.#lastVotes.get(name) ?? 0));
  }

  /** Checks the file of confirmations that an honest bank publishes for a recovery of this manifest. */
  onConfirmation(manifest: Manifest, id: string, text: string): void {
    const { signatures } = JSON.parse(text) as { signatures: { bank: number; signature: string }[] };
    const own = signatures.find(({ bank }) => bank === manifest.indexOf(id));
    if (
      own &&
      getOrInsert(this.#confirmations, nameOf(manifest, own.bank), () => own.signature) !== own.signature
    )
      this.violate(`uniqueness: ${id} confirms two recoveries of one manifest`);
  }

  /** Returns a function that checks that the files of these nodes are as they are now, apart from those of attempts. */
  watchFiles(nodes: readonly SimulatedNode[]): () => void {
    // A power cut would otherwise take back the nodes' own last writes.
    for (const { computer } of nodes) syncEntry(computer.disk);
    const snapshots = nodes.map((node) => ({ node, before: filesOf(node) }));
    return () => {
      for (const { node, before } of snapshots) {
        const after = filesOf(node);
        for (const path of new Set([...before.keys(), ...after.keys()])) {
          const old = before.get(path);
          const isHarmless = old ? after.get(path)?.equals(old) : path.endsWith('.share.json');
          if (!isHarmless && !ATTEMPT_FILES.test(path))
            this.violate(`attempt: preparing changes ${path} at ${node.name}`);
        }
      }
    };
  }

  /** Checks that the honest votes from a recovery's first epoch on are no quorum, even with those of f further banks. */
  checkOldVotes(old: Manifest, firstEpoch: number): void {
    const voters = old.banks.filter(
      (_, bank) => (this.#lastVotes.get(nameOf(old, bank)) ?? -1) >= firstEpoch,
    );
    if (voters.length + old.faults >= old.quorum)
      this.violate(
        `overlap: ${voters.map(({ id }) => id)} have voted in epoch ${firstEpoch} or later under a replaced manifest`,
      );
  }

  /** Collects the seals that the banks have now. */
  collectSeals(): void {
    for (const node of this.cluster.nodes.values())
      for (const [path, content] of filesOf(node, 'results'))
        if (/\/\d+\/seal\.json$/.test(path)) this.#seals.set(basename(dirname(path)), `${content}`);
  }

  /** Verifies all collected seals with a node's links, as `verify --history` does, and then that node's break ledger. */
  async checkHistory(node: SimulatedNode): Promise<void> {
    const { options, generations } = this.cluster;
    const { suite } = options;
    this.collectSeals();
    for (const [folder, seal] of this.#seals) node.write(join('audit', folder, 'seal.json'), seal);
    const input = { file: node.path('audit'), flags: { successors: node.path('successors') }, suite };
    try {
      node.computer.operate(() => verifyHistory(input as VerifyInput, generations[0]!.manifest));
      await auditLedger(this.cluster, node);
    } catch (error) {
      this.violate(`history: it does not verify at ${node.name}: ${error}`);
    }
  }
}

/** Reads and verifies a node's break ledger. */
export function auditLedger({ options }: Cluster, node: SimulatedNode) {
  const { config, consortium, suite } = readSimulatedNode(node, options.suite);
  const { process } = node.computer;
  const audit = async () => {
    const ledger = new Ledger({
      ...config,
      suite,
      manifestAt: (epoch) => configurationAt(consortium, epoch).manifest,
      isSkipped: (epoch) => isSkipped(consortium, epoch),
    });
    await ledger.refresh();
    return { ...ledger.verify(), breaks: ledger.breaks() };
  };
  return awaitProcess(process, process.enter(audit));
}
