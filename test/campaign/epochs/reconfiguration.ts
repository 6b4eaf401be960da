import { type ChainState, chainCodec } from '../../../src/consortium/manifest/chain.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import {
  assembleReconfiguration,
  type Reconfiguration,
  type ReconfigurationSignature,
  reconfigurationStatement,
  signedEndOf,
} from '../../../src/consortium/reconfiguration/reconfiguration.js';
import { statementDigest } from '../../../src/consortium/signing/statement.js';
import type { Suite } from '../../../src/consortium/signing/suite.js';
import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { isConcordatError } from '../../../src/errors/error.js';
import { ConfigurationHistory } from '../../../src/protocol/model/seal/configuration-history.js';
import { sealedEpochCodec } from '../../../src/protocol/model/seal/sealed-epoch.js';
import { type BankKeys, type Consortium, createConsortium } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';
import type { CampaignConsortium } from './consortium.js';
import { networkOf } from './draw-scenario.js';
import { parametersOf } from './inputs.js';
import { successorPlan } from './owners.js';
import { honestOf, profileIn, type Scenario } from './scenario.js';

/** The banks of one manifest, with the scenario that they run. */
export interface Configuration {
  readonly scenario: Scenario;
  readonly ids: readonly string[];
  readonly keys: readonly BankKeys[];
  /** After a reconfiguration: the new consortium, and the chain state at its first epoch. */
  readonly consortium?: Consortium;
  readonly chain?: ChainState;
}

/** The time, in Δ, given to an epoch that may never complete. */
const ATTEMPT = 60;

/** Reconfigures a simulated consortium after its last epoch, and checks the guarantees of reconfiguration. */
export class ReconfigurationRun {
  readonly #old: Manifest;
  readonly #honest: readonly number[];
  readonly #next: Configuration & { readonly consortium: Consortium };
  /** A competing successor manifest, which the Byzantine banks also sign. */
  readonly #rival: Manifest;
  #reconfiguration: Reconfiguration | null = null;

  /**
   * @param genesisKeys the keys of the current banks
   * @param spare returns this many further keys, always the same ones
   */
  constructor(
    private readonly simulation: CampaignConsortium,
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

  /**
   * Has all honest banks sign the successor. Returns the new configuration, if a quorum signed, and any
   * violations.
   */
  agree(): { readonly term: Configuration | null; readonly faults: readonly string[] } {
    const { simulation } = this;
    const history = this.#historyOf(this.#honest[0]!);
    const { epoch } = history.chain;
    const faults = this.#honest
      .filter((bank) => !isSame(simulation.chainOf(bank), history.chain))
      .map((bank) => `agreement: bank-${bank} goes on elsewhere than its sealed epochs lead`);
    const signatures = this.#honest.flatMap((bank) => this.#requestSignature(bank, this.#successor, epoch));
    if (this.#honest.some((bank) => this.#requestSignature(bank, this.#rival, epoch).length > 0))
      faults.push('reconfiguration: an honest bank signs two successors');
    const needed = new Random(this.scenario.seed).fork('signers').shuffle(signatures);
    const signers = needed.slice(0, this.#old.quorum);
    if (this.#assembled(this.#rival, epoch, this.#byzantineSignatures(this.#rival, epoch)))
      faults.push('reconfiguration: Byzantine banks alone changed the manifest');
    this.#reconfiguration = this.#assembled(this.#successor, epoch, signers);
    if (!this.#reconfiguration)
      return { term: null, faults: [...faults, 'termination: no quorum for a successor'] };
    const base = this.#mustKeepTable() ? history.chain.base : null;
    history.reconfigure(this.#reconfiguration);
    if (!isSame(history.chain, { ...history.chain, base }))
      faults.push(`base: the successor ${base ? 'does not keep' : 'keeps'} the table`);
    return { term: { ...this.#next, chain: history.chain }, faults };
  }

  /**
   * Lets the `late` banks start the next epoch under the old manifest while the other honest banks have
   * already signed the successor. Byzantine banks sign everything. The epoch and the reconfiguration must not
   * both succeed.
   *
   * @returns the violations
   */
  contest(late: readonly number[], datasets: readonly Dataset[]): string[] {
    const { epoch } = this.simulation.chainOf(this.#honest[0]!);
    const early = this.#honest.filter((bank) => !late.includes(bank));
    const signatures = early.flatMap((bank) => this.#requestSignature(bank, this.#successor, epoch));
    const { deltaMs } = networkOf(this.scenario);
    const sealed = this.simulation.attemptEpoch(datasets, ATTEMPT * deltaMs);
    signatures.push(...late.flatMap((bank) => this.#requestSignature(bank, this.#successor, epoch)));
    signatures.push(...this.#byzantineSignatures(this.#successor, epoch));
    // The banks that signed the reconfiguration take no part, so a quorum may need Byzantine banks, whose
    // lists can omit honest dealers.
    const isBeyondTolerance = early.length + this.scenario.byzantine.length > this.scenario.faults;
    const isExcused = (violation: string): boolean =>
      isBeyondTolerance && new RegExp(`^proofs: epoch ${epoch}: honest \\S+ is unproven$`).test(violation);
    const faults = this.simulation.checker.violations.filter((violation) => !isExcused(violation));
    if (sealed.length > 0 && this.#assembled(this.#successor, epoch, signatures))
      faults.push(`reconfiguration: epoch ${epoch} is sealed under the old manifest and has a successor`);
    return faults;
  }

  /**
   * Checks that a joining bank, which replays the history from genesis, reaches the chain state of the
   * existing banks.
   */
  follow(next: CampaignConsortium): string[] {
    const history = this.#historyOf(this.#honest[0]!);
    history.reconfigure(this.#reconfiguration!);
    const { scenario } = this.#next;
    const [teller, ...others] = honestOf(scenario.banks, scenario.byzantine);
    this.#sealAll(history, next, teller!);
    return [teller!, ...others]
      .filter((bank) => !isSame(next.chainOf(bank), history.chain))
      .map((bank) => `agreement: ${this.#next.ids[bank]} goes on elsewhere than the line of manifests leads`);
  }

  /** Checks that no honest bank would serve a base of the old manifest, other than the inherited one. */
  checkOlderBases(next: CampaignConsortium, { base }: ChainState): string[] {
    const codec = sealedEpochCodec(this.#old.size);
    const older = this.simulation
      .sealedEpochs(this.#honest[0]!)
      .map((epoch) => decode(codec, epoch).seal.base.root)
      .filter((root) => !base || !equalBytes(root, base.root));
    return this.#next.ids
      .filter((id) => older.some((root) => next.basesOf(id)!.getForPeer(root)))
      .map((id) => `confidentiality: ${id} offers a base from before the inherited one`);
  }

  /** Restates the rule of inheritance from the plan. The schema never changes in a scenario. */
  #mustKeepTable(): boolean {
    const { emptyStart, leaving, profile } = this.scenario.reconfiguration!;
    const { oprf, faults } = this.#old;
    if (emptyStart || profile || leaving.length > faults) return false;
    if (profileIn(this.scenario) === 'shared') return true;
    const successor = this.#successor;
    if (successor.faults > faults) return false;
    if (oprf && this.#movesCode()) return false;
    return !oprf || equalBytes(oprf.commitments[0]!, successor.oprf!.commitments[0]!);
  }

  /** Returns whether a code that had an owner has another one under the successor, or none. */
  #movesCode(): boolean {
    const { scenario, ids } = this.#next;
    return (this.scenario.owners?.holders ?? []).some(
      (bank, code) => bank !== null && ids[scenario.owners!.holders[code] ?? -1] !== `bank-${bank}`,
    );
  }

  get #successor(): Manifest {
    return this.#next.consortium.manifest;
  }

  #nextConfiguration(): Configuration & { readonly consortium: Consortium } {
    const { scenario } = this;
    const { joining, leaving, rekeyed, profile, badRows, passesCode } = scenario.reconfiguration!;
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
    const { outages, reconfiguration, runs, undecidedViews, ...rest } = scenario;
    const banks = ids.length;
    const calm = { partitions: [], unstable: null, crashes: [], healsAtMs: 0 };
    const next: Scenario = {
      ...rest,
      ...calm,
      banks,
      faults: maxFaults(banks),
      byzantine,
      epochs: 1,
      ...(badRows !== undefined && { badRows }),
      ...(scenario.owners && { owners: successorPlan(scenario.owners, staying, { banks, passesCode }) }),
      ...(profile === 'guarded' && { guarded: true }),
      ...(profile === 'private' && { oprf: {} }),
    };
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
      protocol: scenario.protocol,
      ids,
      faults: scenario.faults,
      schema: this.#old.schema,
      suite: this.suite,
      random: new Random(scenario.seed).fork(name),
      parameters: { delta: networkOf(scenario).deltaMs, ...parametersOf(scenario, ids) },
      keys,
      profile: profileIn(scenario),
      oprf: scenario.oprf,
      before: this.simulation.consortium,
      newKey: this.scenario.reconfiguration!.newKey,
      emptyStart: this.scenario.reconfiguration!.emptyStart,
    });
  }

  /** Returns the bank's signature, or nothing if its log forbids it to sign. */
  #requestSignature(bank: number, successor: Manifest, epoch: number): ReconfigurationSignature[] {
    try {
      const signature = this.simulation.signReconfiguration(bank, successor, epoch);
      return signature ? [signature] : [];
    } catch (error) {
      if (isConcordatError(error, 'WAL_CONFLICT')) return [];
      throw error;
    }
  }

  #byzantineSignatures(successor: Manifest, epoch: number): ReconfigurationSignature[] {
    const end = signedEndOf(this.#old, this.#chainIn(epoch));
    const digest = statementDigest(this.#old.consortiumId, reconfigurationStatement(epoch, successor, end));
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
      return assembleReconfiguration(this.#old, successor, this.#chainIn(epoch), signatures, this.suite);
    } catch (error) {
      if (isConcordatError(error, 'RECONFIGURATION_TOO_FEW')) return null;
      throw error;
    }
  }

  /** Returns the state in which an honest bank has entered an epoch. */
  #chainIn(epoch: number): ChainState {
    const history = new ConfigurationHistory(this.#old, this.suite);
    const codec = sealedEpochCodec(this.#old.size);
    for (const sealed of this.simulation.sealedEpochs(this.#honest[0]!).slice(0, epoch)) {
      history.addEpoch(decode(codec, sealed));
    }
    return history.chain;
  }

  /** Replays, from genesis, all epochs that the bank's host has stored. */
  #historyOf(bank: number): ConfigurationHistory {
    const history = new ConfigurationHistory(this.#old, this.suite);
    this.#sealAll(history, this.simulation, bank);
    return history;
  }

  #sealAll(history: ConfigurationHistory, simulation: CampaignConsortium, bank: number): void {
    const codec = sealedEpochCodec(simulation.consortium.manifest.size);
    for (const epoch of simulation.sealedEpochs(bank)) history.addEpoch(decode(codec, epoch));
  }
}

const isSame = (a: ChainState, b: ChainState): boolean =>
  equalBytes(encode(chainCodec, a), encode(chainCodec, b));
