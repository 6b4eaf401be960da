import { equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { isConcordatError } from '../../../src/crypto/encoding/error.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { type ChainState, chainCodec } from '../../../src/protocol/config/chain.js';
import type { Manifest } from '../../../src/protocol/config/manifest.js';
import { MIN_DIFFERENCES, type ProtocolParameters } from '../../../src/protocol/config/parameters.js';
import { maxFaults } from '../../../src/protocol/config/quorum.js';
import { type BankKeys, type Consortium, createConsortium } from '../../../src/protocol/local/consortium.js';
import { Random } from '../../../src/protocol/local/random.js';
import {
  assembleReconfiguration,
  ConfigurationHistory,
  type Reconfiguration,
  type ReconfigurationSignature,
  reconfigurationStatement,
} from '../../../src/protocol/reconfiguration/reconfiguration.js';
import { sealedEpochCodec } from '../../../src/protocol/seal/sealed-epoch.js';
import { statementDigest } from '../../../src/protocol/signing/statement.js';
import type { Suite } from '../../../src/protocol/signing/suite.js';
import { type GeneratedDatasets, generate, generateEpochs } from '../../../src/sim/datasets/generate.js';
import type { Simulation } from '../../../src/sim/hosts/simulation.js';
import { networkOf } from './draw-scenario.js';
import { honestOf, type Scenario } from './scenario.js';

/** Banks under one manifest, and what they go through. */
export interface Configuration {
  readonly scenario: Scenario;
  readonly ids: readonly string[];
  readonly keys: readonly BankKeys[];
  /** Under a successor: the manifest, and where its first epoch is in the chain. */
  readonly consortium?: Consortium;
  readonly chain?: ChainState;
}

/** How long an epoch that may never end is given, in Δ. */
const ATTEMPT = 60;

/** The names of the founding banks. */
export const idsOf = (banks: number): string[] => Array.from({ length: banks }, (_, i) => `bank-${i}`);

/** What the manifests of a scenario have beside the defaults. */
export const parametersOf = (scenario: Scenario): Partial<ProtocolParameters> => ({
  // Under `private` this is the default, which is left to the protocol so that the oracle checks it.
  ...(!(scenario.oprf && scenario.statistics === 'none') && { statistics: scenario.statistics }),
  ...(scenario.rateLimit === null ? {} : { disclosureRateLimit: scenario.rateLimit }),
  ...(scenario.differenceMargin === undefined
    ? {}
    : { maxDifferences: boundOf(scenario, scenario.differenceMargin) }),
});

/** As many keys as the honest banks' books of any epoch differ in, and `room` more; no fewer than a manifest may name. */
function boundOf(scenario: Scenario, room: number): number {
  const { epochs, banks, byzantine } = scenario;
  const honest = honestOf(banks, byzantine);
  const counts = Array.from({ length: epochs + 1 }, (_, epoch) => {
    const { datasets } = datasetsOf(scenario, epoch);
    return countDifferingKeys(honest.map((bank) => datasets[bank]!));
  });
  return Math.max(MIN_DIFFERENCES, ...counts.map((count) => count + room));
}

/** Keys on which not all of these books are the same. */
function countDifferingKeys(books: readonly Dataset[]): number {
  const versions = new Map<string, Set<string>>();
  const holders = new Map<string, number>();
  for (const { entries } of books)
    for (const { keyDigest, digest } of entries) {
      const key = toHex(keyDigest);
      versions.set(key, (versions.get(key) ?? new Set()).add(toHex(digest)));
      holders.set(key, (holders.get(key) ?? 0) + 1);
    }
  return [...versions].filter(([key, seen]) => seen.size > 1 || holders.get(key)! < books.length).length;
}

/** The books of an epoch. */
export function datasetsOf(scenario: Scenario, epoch: number): GeneratedDatasets {
  const { banks, faults, records, divergence, disputed, noise, seed, absence = 'vote' } = scenario;
  const random = new Random(seed).fork(`data/${epoch}`);
  const honest = honestOf(banks, scenario.byzantine);
  const options = { banks, faults, records, divergence, disputed, noise, absence, random, honest };
  const generated = scenario.oprf
    ? generateEpochs({ ...options, random: new Random(seed), epochs: epoch + 1, change: 0.3 })[epoch]!
    : generate(options);
  return scenario.scattered ? scatter(generated, scenario.scattered, random.fork('scattered')) : generated;
}

/** Leaves each of this share of the keys with only some banks, so that keys have every number of holders. */
function scatter(generated: GeneratedDatasets, share: number, random: Random): GeneratedDatasets {
  const { truth, datasets } = generated;
  const removed = datasets.map((): Uint8Array[] => []);
  for (const { keyDigest } of truth.entries) {
    if (!random.chance(share)) continue;
    const holders = 1 + random.int(datasets.length);
    for (const bank of random.shuffle([...datasets.keys()]).slice(holders))
      if (datasets[bank]!.get(keyDigest)) removed[bank]!.push(keyDigest);
  }
  return {
    ...generated,
    datasets: datasets.map((dataset, bank) => dataset.update({ removed: removed[bank]! })),
  };
}

/** The change of a consortium's manifest after its last epoch, and what must hold of it. */
export class ReconfigurationRun {
  readonly #old: Manifest;
  readonly #honest: readonly number[];
  readonly #next: Configuration & { readonly consortium: Consortium };
  /** Another successor, which liars sign as well. */
  readonly #rival: Manifest;
  #reconfiguration: Reconfiguration | null = null;

  /**
   * @param genesisKeys keys of the banks there are
   * @param spare so many other keys, always the same ones
   */
  constructor(
    private readonly simulation: Simulation,
    private readonly scenario: Scenario,
    private readonly suite: Suite,
    private readonly genesisKeys: readonly BankKeys[],
    private readonly spare: (count: number) => readonly BankKeys[],
  ) {
    this.#old = simulation.consortium.manifest;
    this.#honest = honestOf(scenario.banks, scenario.byzantine);
    this.#next = this.#nextConfiguration();
    const { ids, keys } = this.#next;
    this.#rival = this.#createConsortium(ids, keys, this.#next.scenario, 'rival').manifest;
  }

  /** All honest banks sign. @returns the term of the successor, if there is one, and what did not hold */
  agree(): { readonly term: Configuration | null; readonly faults: readonly string[] } {
    const { simulation } = this;
    const lineage = this.#historyOf(this.#honest[0]!);
    const { epoch } = lineage.chain;
    const faults = this.#honest
      .filter((bank) => !isSame(simulation.chainOf(bank), lineage.chain))
      .map((bank) => `agreement: bank-${bank} goes on elsewhere than its sealed epochs lead`);
    const signatures = this.#honest.flatMap((bank) => this.#requestSignature(bank, this.#successor, epoch));
    if (this.#honest.some((bank) => this.#requestSignature(bank, this.#rival, epoch).length > 0))
      faults.push('succession: an honest bank signs two successors');
    const needed = new Random(this.scenario.seed).fork('signers').shuffle(signatures);
    const signers = needed.slice(0, this.#old.quorum);
    if (this.#assembled(this.#rival, epoch, this.#byzantineSignatures(this.#rival, epoch)))
      faults.push('succession: liars alone changed the manifest');
    this.#reconfiguration = this.#assembled(this.#successor, epoch, signers);
    if (!this.#reconfiguration)
      return { term: null, faults: [...faults, 'termination: no quorum for a successor'] };
    lineage.reconfigure(this.#reconfiguration);
    return { term: { ...this.#next, chain: lineage.chain }, faults };
  }

  /**
   * Some honest banks begin the next epoch under the old manifest, and the others have signed that it is the successor's.
   * Liars sign whatever there is.
   * @returns what did not hold
   */
  contest(late: readonly number[], datasets: readonly Dataset[]): string[] {
    const { epoch } = this.simulation.chainOf(this.#honest[0]!);
    const early = this.#honest.filter((bank) => !late.includes(bank));
    const signatures = early.flatMap((bank) => this.#requestSignature(bank, this.#successor, epoch));
    const { deltaMs } = networkOf(this.scenario);
    const sealed = this.simulation.attemptEpoch(datasets, ATTEMPT * deltaMs);
    signatures.push(...late.flatMap((bank) => this.#requestSignature(bank, this.#successor, epoch)));
    signatures.push(...this.#byzantineSignatures(this.#successor, epoch));
    // The banks that signed the succession take no part, so a quorum may need Byzantine banks, whose lists can omit honest dealers.
    const isBeyondTolerance = early.length + this.scenario.byzantine.length > this.scenario.faults;
    const isExcused = (violation: string): boolean =>
      isBeyondTolerance && new RegExp(`^proofs: epoch ${epoch}: honest \\S+ is unproven$`).test(violation);
    const faults = this.simulation.checker.violations.filter((violation) => !isExcused(violation));
    if (sealed.length > 0 && this.#assembled(this.#successor, epoch, signatures))
      faults.push(`succession: epoch ${epoch} is sealed under the old manifest and has a successor`);
    return faults;
  }

  /** A bank that joins follows the line from the founding on: it must lead to where those go on who are there. */
  follow(next: Simulation): string[] {
    const lineage = this.#historyOf(this.#honest[0]!);
    lineage.reconfigure(this.#reconfiguration!);
    const { scenario } = this.#next;
    const [teller, ...others] = honestOf(scenario.banks, scenario.byzantine);
    this.#sealAll(lineage, next, teller!);
    return [teller!, ...others]
      .filter((bank) => !isSame(next.chainOf(bank), lineage.chain))
      .map((bank) => `agreement: ${this.#next.ids[bank]} goes on elsewhere than the line of manifests leads`);
  }

  get #successor(): Manifest {
    return this.#next.consortium.manifest;
  }

  #nextConfiguration(): Configuration & { readonly consortium: Consortium } {
    const { scenario } = this;
    const { joining, leaving, rekeyed } = scenario.reconfiguration!;
    const staying = [...Array(scenario.banks).keys()].filter((bank) => !leaving.includes(bank));
    const spare = this.spare(joining + rekeyed.length);
    const added = Array.from({ length: joining }, (_, i) => scenario.banks + i);
    const ids = [...staying, ...added].map((bank) => `bank-${bank}`);
    const keys = [...staying, ...added].map((bank) => {
      const place = rekeyed.indexOf(bank);
      return place < 0 ? (this.genesisKeys[bank] ?? spare[bank - scenario.banks]!) : spare[joining + place]!;
    });
    const byzantine = scenario.byzantine
      .filter(({ bank }) => staying.includes(bank))
      .map((each) => ({ ...each, bank: staying.indexOf(each.bank) }));
    const { outages, reconfiguration: succession, ...rest } = scenario;
    const banks = ids.length;
    const calm = { partitions: [], unstable: null, crashes: [], healsAtMs: 0 };
    const next: Scenario = { ...rest, ...calm, banks, faults: maxFaults(banks), byzantine, epochs: 1 };
    return { scenario: next, ids, keys, consortium: this.#createConsortium(ids, keys, next, 'successor') };
  }

  #createConsortium(
    ids: readonly string[],
    keys: readonly BankKeys[],
    scenario: Scenario,
    name: string,
  ): Consortium {
    return createConsortium({
      name,
      ids,
      faults: scenario.faults,
      schema: this.#old.schema,
      suite: this.suite,
      random: new Random(scenario.seed).fork(name),
      parameters: { delta: networkOf(scenario).deltaMs, ...parametersOf(scenario) },
      keys,
      guessing: scenario.oprf,
      before: this.simulation.consortium,
      newKey: this.scenario.reconfiguration!.newKey,
    });
  }

  /** A bank's signature, if it may sign. */
  #requestSignature(bank: number, successor: Manifest, epoch: number): ReconfigurationSignature[] {
    try {
      const signature = this.simulation.signReconfiguration(bank, successor, epoch);
      return signature ? [signature] : [];
    } catch (error) {
      if (isConcordatError(error, 'WAL_CONFLICT')) return [];
      throw error;
    }
  }

  /** The signatures of all liars. */
  #byzantineSignatures(successor: Manifest, epoch: number): ReconfigurationSignature[] {
    const digest = statementDigest(this.#old.consortiumId, reconfigurationStatement(epoch, successor));
    return this.scenario.byzantine.map(({ bank }) => {
      const { identity } = this.simulation.consortium.secrets[bank]!;
      return { bank, signature: this.suite.identity.sign(identity, digest) };
    });
  }

  #assembled(
    successor: Manifest,
    epoch: number,
    signatures: readonly ReconfigurationSignature[],
  ): Reconfiguration | null {
    try {
      return assembleReconfiguration(this.#old, successor, epoch, signatures, this.suite);
    } catch (error) {
      if (isConcordatError(error, 'RECONFIGURATION_TOO_FEW')) return null;
      throw error;
    }
  }

  /** The line from the founding through all epochs that a bank's host tells of. */
  #historyOf(bank: number): ConfigurationHistory {
    const lineage = new ConfigurationHistory(this.#old, this.suite);
    this.#sealAll(lineage, this.simulation, bank);
    return lineage;
  }

  #sealAll(lineage: ConfigurationHistory, simulation: Simulation, bank: number): void {
    const codec = sealedEpochCodec(simulation.consortium.manifest.size);
    for (const epoch of simulation.sealedEpochs(bank)) lineage.addEpoch(decode(codec, epoch));
  }
}

const isSame = (a: ChainState, b: ChainState): boolean =>
  equalBytes(encode(chainCodec, a), encode(chainCodec, b));
