// Asks any verifier for its verdict, and puts our own behind the interface that conformance/README.md describes.
import { type ChainState, genesisChain } from '../../src/consortium/manifest/chain.js';
import {
  loadManifest,
  loadSuite,
  type Manifest,
  manifestDocument,
  type ReceiptDocument,
  type Reconfiguration,
} from '../../src/protocol/index.js';
import {
  claimedEpoch,
  configurationsUpTo,
  extendHistory,
  followReconfiguration,
  isSkipped,
  SealChainVerifier,
} from '../../src/protocol/seal/reconfiguration-document.js';
import { verifyReceipt, verifySeal } from '../../src/verify.js';
import type { Kind, Question } from './vectors.js';

/** A verifier. Each function returns the facts or a promise of them, and throws to refuse. */
export interface Verifier {
  verifyManifest(manifest: unknown): object;
  verifySeal(manifest: unknown, seal: unknown): object;
  verifyHistory(manifest: unknown, links: readonly unknown[], seals: readonly unknown[]): object;
  verifyReceipt(manifest: unknown, receipt: unknown): object;
}

export type Verdict =
  | { readonly valid: true; readonly facts: object }
  | { readonly valid: false; readonly error: unknown };

const FACTS: Record<Kind, readonly string[]> = {
  manifest: ['consortiumId', 'protocol', 'name', 'faults', 'quorum', 'profile', 'dryRun', 'banks'],
  seal: ['epoch', 'value', 'resultRoot', 'parent', 'next', 'totals', 'inputs', 'signers', 'executors'],
  history: ['seals', 'lastEpoch', 'reconfigurations', 'recoveries', 'skippedEpochs'],
  receipt: ['epoch', 'resultRoot', 'key', 'claim', 'undecidedFields', 'signers'],
};

/** Returns a verifier's verdict, with only those facts that every verifier must report. */
export async function verdictOf(verifier: Verifier, { kind, input }: Question): Promise<Verdict> {
  const { manifest, seal, links, seals, receipt } = JSON.parse(JSON.stringify(input));
  const calls = {
    manifest: () => verifier.verifyManifest(manifest),
    seal: () => verifier.verifySeal(manifest, seal),
    history: () => verifier.verifyHistory(manifest, links, seals),
    receipt: () => verifier.verifyReceipt(manifest, receipt),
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

export const ours: Verifier = {
  async verifyManifest(document) {
    const manifest = await loadManifest(document);
    return { ...manifestDocument(manifest), banks: manifest.banks.map(({ id }) => id) };
  },
  verifySeal,
  verifyHistory,
  async verifyReceipt(manifest, receipt) {
    const verified = await verifyReceipt(manifest, receipt);
    // The library returns typed values, whereas the facts have the verified texts.
    const { key, claim } = receipt as ReceiptDocument;
    return { ...verified, key, claim };
  },
};
