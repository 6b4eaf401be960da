// Asks any verifier for its verdict, and puts our own behind the interface that conformance/README.md describes.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ChainState, genesisChain } from '../../src/consortium/manifest/chain.js';
import {
  loadManifest,
  loadSuite,
  type Manifest,
  manifestDocument,
  type ReceiptDocument,
  type Reconfiguration,
} from '../../src/protocol/index.js';
import { readSeal } from '../../src/protocol/model/seal/documents.js';
import {
  claimedEpoch,
  configurationsUpTo,
  extendHistory,
  followReconfiguration,
  isSkipped,
  SealChainVerifier,
} from '../../src/protocol/model/seal/reconfiguration-document.js';
import { verifySealedTable } from '../../src/report/files/tree-file.js';
import { verifyPartitions, verifyReceipt, verifySeal } from '../../src/verify.js';
import type { Kind, Question } from './vectors.js';

/** A verifier. Each function returns the facts or a promise of them, and throws to refuse. */
export interface Verifier {
  verifyManifest(manifest: unknown): object;
  verifySeal(manifest: unknown, seal: unknown, links?: readonly unknown[]): object;
  verifyHistory(manifest: unknown, links: readonly unknown[], seals: readonly unknown[]): object;
  verifyReceipt(manifest: unknown, receipt: unknown, links?: readonly unknown[]): object;
  verifyTable(manifest: unknown, seal: unknown, tree: Uint8Array, table: Uint8Array): object;
  verifyPartitions(manifest: unknown, partitions: unknown, links?: readonly unknown[]): object;
}

export type Verdict =
  { readonly valid: true; readonly facts: object } | { readonly valid: false; readonly error: unknown };

const FACTS: Record<Kind, readonly string[]> = {
  manifest: ['consortiumId', 'protocol', 'name', 'faults', 'quorum', 'profile', 'dryRun', 'banks'],
  seal: [
    'epoch',
    'run',
    'value',
    'resultRoot',
    'parent',
    'next',
    'totals',
    'inputs',
    'signers',
    'executors',
    'pendingOwners',
    'skipped',
  ],
  history: ['seals', 'lastEpoch', 'reconfigurations', 'recoveries', 'skippedEpochs'],
  receipt: ['epoch', 'run', 'resultRoot', 'key', 'claim', 'undecidedFields', 'signers', 'skipped'],
  table: ['epoch', 'resultRoot', 'rows', 'undecidedKeys'],
  partitions: ['epoch', 'cut', 'root', 'totals', 'skipped'],
};

/** Returns a verifier's verdict, with only those facts that every verifier must report. */
export async function verdictOf(verifier: Verifier, { kind, input }: Question): Promise<Verdict> {
  const { manifest, seal, links, seals, receipt, tree, table, partitions } = JSON.parse(
    JSON.stringify(input),
  );
  const calls = {
    manifest: () => verifier.verifyManifest(manifest),
    seal: () => verifier.verifySeal(manifest, seal, links),
    history: () => verifier.verifyHistory(manifest, links, seals),
    receipt: () => verifier.verifyReceipt(manifest, receipt, links),
    table: () => verifier.verifyTable(manifest, seal, Buffer.from(tree, 'hex'), Buffer.from(table)),
    partitions: () => verifier.verifyPartitions(manifest, partitions, links),
  };
  let reported: object;
  try {
    reported = await calls[kind]();
  } catch (error) {
    return { valid: false, error };
  }
  return {
    valid: true,
    facts: Object.fromEntries(FACTS[kind].map((name) => [name, Reflect.get(reported, name)])),
  };
}

interface Configuration {
  readonly manifest: Manifest;
  readonly chain: ChainState;
  readonly link?: Reconfiguration;
  readonly previous?: this;
}

/** Runs the checks of `concordat verify --history` without files. vectors.test.ts also runs the command itself. */
async function verifyHistory(trusted: unknown, links: readonly unknown[], seals: readonly unknown[]) {
  const suite = await loadSuite();
  const genesis = await loadManifest(trusted);
  let latest: Configuration = { manifest: genesis, chain: genesisChain(genesis) };
  for (const link of links)
    latest = extendHistory<Configuration>(latest, link, (previous) => ({
      ...followReconfiguration(previous, link, suite),
      previous,
    }));
  const followed = configurationsUpTo(latest).slice(1);

  const verifier = new SealChainVerifier(latest, suite);
  for (const seal of seals) {
    verifier.advanceTo(claimedEpoch(seal));
    verifier.addSeal(seal);
  }
  verifier.advanceTo(Infinity);
  return {
    seals: seals.length,
    lastEpoch: claimedEpoch(seals.at(-1)),
    reconfigurations: followed.map(({ chain }) => chain.epoch),
    recoveries: followed.filter(({ link }) => link?.recovery).map(({ chain }) => chain.epoch),
    skippedEpochs: seals.map(claimedEpoch).filter((epoch) => isSkipped(latest, epoch)),
  };
}

/** Runs the checks of `concordat verify --result`, which reads files. */
async function verifyTable(trusted: unknown, seal: unknown, tree: Uint8Array, table: Uint8Array) {
  const verified = await verifySeal(trusted, seal);
  const manifest = await loadManifest(trusted);
  const folder = mkdtempSync(join(tmpdir(), 'concordat-table-'));
  try {
    const file = join(folder, 'reconciled.csv');
    writeFileSync(file, table);
    writeFileSync(join(folder, 'tree.bin'), tree);
    return { ...verified, ...verifySealedTable(manifest, readSeal(seal, manifest), file) };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export const ours: Verifier = {
  async verifyManifest(document) {
    const manifest = await loadManifest(document);
    return { ...manifestDocument(manifest), banks: manifest.banks.map(({ id }) => id) };
  },
  verifySeal: (manifest, seal, successors = []) =>
    verifySeal(manifest, seal, { successors, allowSkipped: true, allowRetired: true }),
  verifyTable,
  verifyPartitions: (manifest, partitions, successors = []) =>
    verifyPartitions(manifest, partitions, { successors, allowSkipped: true, allowRetired: true }),
  verifyHistory,
  async verifyReceipt(manifest, receipt, successors = []) {
    const verified = await verifyReceipt(manifest, receipt, {
      successors,
      allowSkipped: true,
      allowRetired: true,
    });
    // The library returns typed values, whereas the facts have the verified texts.
    const { key, claim } = receipt as ReceiptDocument;
    return { ...verified, key, claim };
  },
};
