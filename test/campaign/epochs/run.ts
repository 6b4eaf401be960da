// Runs whole epochs with real cryptography. A seed chooses the protocol variant, Byzantine strategies, lost and reordered
// messages, partitions, crashes, lost disks, and changes of members or of the profile.
//
// The start barrier is left out, so that a scenario can choose when each bank begins. Each day's OPRF requests have a network
// of their own, so that the same faults strike both them and the epoch. In half of the scenarios, the Byzantine banks hold
// minority versions, which no honest bank deals for them, so that their attacks on slices can affect the rows.

import { genesisChain } from '../../../src/consortium/manifest/chain.js';
import type { Suite } from '../../../src/consortium/signing/suite.js';
import { type Bls, type ProvenKey, proveEach } from '../../../src/crypto/bls/bls.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { checkEvidence } from '../../../src/protocol/model/evidence/evidence.js';
import type { Evidence } from '../../../src/protocol/model/evidence/format.js';
import type { ReconcileRequest } from '../../../src/protocol/model/outcome/request.js';
import type { Adversary } from '../../../src/sim/adversaries/adversary.js';
import { type BankKeys, createConsortium, drawKeys } from '../../../src/virtual/consortium.js';
import type { EpochRecord, OprfRecord } from '../../../src/virtual/epoch-record.js';
import { Random } from '../../../src/virtual/random.js';
import { violationOf } from '../campaign.js';
import { forgeStop } from '../forge-stop.js';
import { ResolutionChecker, type ResolutionSituation } from '../resolution/checker.js';
import { slowestNetwork } from '../worst-case-networks.js';
import { FALSE_PLACEHOLDERS, type PlaceholderSituation, placeholderSituations } from './bad-rows.js';
import { BaseCoverage, type BaseSituation } from './base-coverage.js';
import type { CampaignConsortiumOptions } from './consortium.js';
import { CampaignConsortium } from './consortium.js';
import { checkCost, costOf, draftSketchBytes } from './costs.js';
import { networkOf, startsOf } from './draw-scenario.js';
import { hideDecision } from './hide-decision.js';
import { datasetsOf, idsOf, parametersOf } from './inputs.js';
import { disputesClearMajority } from './newer-values.js';
import { type OwnerSituation, ownerSituations, ownerTermsOf } from './owners.js';
import { type Configuration, ReconfigurationRun } from './reconfiguration.js';
import { plannedRuns } from './runs.js';
import { honestOf, profileIn, type Scenario, type StopPlan } from './scenario.js';
import { createTrackedAdversary } from './tracking.js';

/** The result of one scenario. */
export interface EpochVerdict {
  /** One message for each violated guarantee; empty if all held. */
  readonly violations: readonly string[];
  /** Whether some honest bank left the first view of an epoch. */
  readonly viewChanged: boolean;
  /** The number of crashes of honest banks. Each is followed by a restart. */
  readonly crashes: number;
  /** The number of crashes that tore a log entry. */
  readonly torn: number;
  /** The number of crashes that lost the whole disk. */
  readonly lost: number;
  /** The number of honest banks that fetched epochs which were sealed while they were down. */
  readonly caughtUp: number;
  /** Whether an epoch followed under another manifest. */
  readonly reconfigured: boolean;
  /** Whether the banks stopped for that manifest in an epoch that they had begun. */
  readonly stoppedBegunEpoch: boolean;
  /** Whether that epoch started from the table of the previous manifest. */
  readonly keptTable: boolean;
  /** Whether keys were disputed. */
  readonly disputed: boolean;
  /** Whether more than f banks disputed a key on which the others had a clear majority. */
  readonly disputedClearMajority: boolean;
  /** Whether an epoch was sealed with a later run than its first. */
  readonly laterRun: boolean;
  /** Whether an honest bank needed the stored records of a run that it had left. */
  readonly earlierRun: boolean;
  /** The situations of incremental epochs that occurred. */
  readonly situations: ReadonlySet<BaseSituation>;
  /** The situations of a reconcile function that occurred. */
  readonly resolutions: ReadonlySet<ResolutionSituation>;
  /** The situations of unreadable rows that occurred. */
  readonly placeholders: ReadonlySet<PlaceholderSituation>;
  /** The situations of owners that occurred. */
  readonly owners: ReadonlySet<OwnerSituation>;
  /** The OPRF rounds; empty except under the private profile. */
  readonly oprf: readonly OprfRecord[];
  /**
   * The strategies in the scenario. `acted` holds those that departed from honest behaviour at least once.
   */
  readonly strategies: ReadonlySet<string>;
  readonly acted: ReadonlySet<string>;
}

/**
 * The time, in Δ, that an epoch may take after the network has healed. It is long because view timeouts
 * grow.
 */
const PATIENCE = 50_000;

/**
 * Runs scenarios of whole epochs. The banks' keys are generated once, since that takes longer than an epoch.
 */
export class EpochCampaign {
  readonly #suite: Suite;
  readonly #keys: BankKeys[] = [];
  #reconfigured = false;
  #stoppedBegunEpoch = false;
  #keptTable = false;
  #earlierRun = false;
  #disputedClearMajority = false;
  #situations = new Set<BaseSituation>();
  #resolutions = new Set<ResolutionSituation>();
  #placeholders = new Set<PlaceholderSituation>();
  #owners = new Set<OwnerSituation>();
  /** The checker of the current simulation, if that has a reconcile function. */
  #resolutionChecker: ResolutionChecker | undefined;

  /**
   * @param suite the cryptography that the banks use
   * @param patience the time, in Δ, that an epoch may take after the network has healed
   * @param customStrategies strategies that scenarios may name besides the built-in ones
   * @param keysOf returns the keys that belong to a name
   */
  constructor(
    suite: Suite,
    private readonly patience = PATIENCE,
    private readonly customStrategies: Readonly<Record<string, Adversary>> = {
      'hide-decision': hideDecision,
      'forge-stop': forgeStop,
    },
    private readonly keysOf = (name: string): BankKeys => drawKeys(suite.bls, new Random(name)),
  ) {
    this.#suite = { ...suite, bls: provingOnce(suite.bls) };
  }

  /** Runs a scenario. An exception is reported as a violation. */
  run(scenario: Scenario): EpochVerdict {
    const records: EpochRecord[] = [];
    const acted = new Set<string>();
    this.#reconfigured = false;
    this.#stoppedBegunEpoch = false;
    this.#keptTable = false;
    this.#earlierRun = false;
    this.#disputedClearMajority = false;
    this.#situations = new Set();
    this.#resolutions = new Set();
    this.#placeholders = new Set();
    this.#owners = new Set();
    let violations: string[];
    try {
      violations = this.#check(scenario, records, acted);
    } catch (error) {
      violations = [violationOf(error)];
    }
    const sealed = records.flatMap((record) => record.sealed.find(Boolean) ?? []);
    return {
      violations,
      viewChanged: records.some(({ views }) => views > 1),
      crashes: records.reduce((sum, { crashes }) => sum + crashes, 0),
      torn: records.reduce((sum, { torn }) => sum + torn, 0),
      lost: records.reduce((sum, { lost }) => sum + lost, 0),
      caughtUp: new Set(records.flatMap(({ caughtUp }) => [...caughtUp])).size,
      disputed: sealed.some(({ seal }) => seal.totals.disputed > 0),
      disputedClearMajority: this.#disputedClearMajority,
      laterRun: sealed.some(({ epoch, seal }) => seal.header.run !== plannedRuns(scenario, epoch)[0]?.run),
      earlierRun: this.#earlierRun,
      situations: this.#situations,
      resolutions: this.#resolutions,
      placeholders: this.#placeholders,
      owners: this.#owners,
      oprf: records.flatMap(({ oprf }) => oprf ?? []),
      reconfigured: this.#reconfigured,
      stoppedBegunEpoch: this.#stoppedBegunEpoch,
      keptTable: this.#keptTable,
      strategies: new Set(scenario.byzantine.flatMap(({ strategies }) => strategies)),
      acted,
    };
  }

  #check(scenario: Scenario, records: EpochRecord[], acted: Set<string>): string[] {
    const { banks, epochs, reconfiguration } = scenario;
    const first: Configuration = { scenario, ids: idsOf(banks), keys: this.#genesisKeys(scenario) };
    const options = this.#optionsOf(first, acted);
    let sketchBytes = 0;
    const simulation = new CampaignConsortium({
      ...options,
      onTrace(event) {
        options.onTrace?.(event);
        if (scenario.compared && event.kind === 'deliver' && !options.adversaries.has(event.from))
          sketchBytes += draftSketchBytes(event, banks);
      },
    });
    const violations = this.#runEpochs(simulation, scenario, 0, epochs, records);
    if (scenario.compared && violations.length === 0)
      violations.push(...this.#compare(scenario, options, records, sketchBytes));
    if (!reconfiguration || !records.at(-1)!.complete || violations.length > 0) return violations;
    const spare = (count: number): BankKeys[] => this.#keysFor(banks + count).slice(banks);
    const change = new ReconfigurationRun(simulation, scenario, this.#suite, first.keys, spare);
    if (reconfiguration.late.length > 0) {
      const { datasets } = datasetsOf(scenario, epochs);
      return [...violations, ...change.contest(reconfiguration.late, datasets)];
    }
    if (reconfiguration.stop)
      violations.push(...this.#stop(simulation, scenario, reconfiguration.stop, records));
    if (violations.length > 0) return violations;
    const { term, faults } = change.agree();
    if (!term || faults.length > 0) return [...violations, ...faults];
    const next = new CampaignConsortium(this.#optionsOf(term, acted), simulation);
    violations.push(...this.#runEpochs(next, term.scenario, term.chain!.epoch, 1, records));
    this.#reconfigured = true;
    this.#keptTable = term.chain!.base !== null;
    return [...violations, ...change.follow(next), ...change.checkOlderBases(next, term.chain!)];
  }

  /** Lets the banks stop before their next epoch or, if a draft wins that one, before the one after it. */
  #stop(
    simulation: CampaignConsortium,
    scenario: Scenario,
    plan: StopPlan,
    records: EpochRecord[],
  ): string[] {
    const attempt = (epoch: number, begins: boolean) =>
      simulation.stopOrRunEpoch(datasetsOf(scenario, epoch).datasets, { ...plan, begins });
    const record = attempt(scenario.epochs, plan.begins);
    this.#stoppedBegunEpoch = plan.begins && !record;
    if (record) records.push(record);
    // No honest bank begins an epoch while it wants to stop, so no draft can win again.
    const hasStopped = !record || (record.complete && !attempt(scenario.epochs + 1, false));
    return [...(hasStopped ? [] : ['termination: the banks do not stop']), ...simulation.checker.violations];
  }

  /**
   * Checks what the Byzantine banks cost the others, against the same epochs with only honest banks on links
   * that take all of Δ.
   * @param options those of the attacked epochs
   */
  #compare(
    scenario: Scenario,
    options: CampaignConsortiumOptions,
    records: readonly EpochRecord[],
    sketchBytes: number,
  ): string[] {
    const { banks, byzantine, crashes, outages } = scenario;
    if (byzantine.length === 0 || crashes.length > 0 || outages) return [];
    const [first, ...later] = records.map(({ datasets }) => datasets);
    const twin = new CampaignConsortium({
      ...options,
      banks: options.banks.map(({ id }, i) => ({ id, dataset: first![i]! })),
      adversaries: new Map(),
      onOutput: () => {},
      network: slowestNetwork(options.network, banks),
    });
    const alone = [twin.runEpoch(), ...later.map((datasets) => twin.runEpoch(datasets))];
    const honest = honestOf(banks, byzantine);
    // Compare with the cost of all banks, because an honest bank repeats a Byzantine leader's work in the
    // next view.
    return checkCost(
      costOf(records, honest, sketchBytes),
      costOf(alone, honestOf(banks, [])),
      byzantine.length,
    );
  }

  #optionsOf(
    { scenario, ids, keys, consortium, chain }: Configuration,
    acted: Set<string>,
  ): CampaignConsortiumOptions {
    const { schema, datasets } = datasetsOf(scenario, chain?.epoch ?? 0);
    const coverage = new BaseCoverage(this.#situations);
    const requests = new Map<string, ReconcileRequest>();
    const checker =
      scenario.reconcileFunction && new ResolutionChecker(scenario, this.#suite, this.#resolutions);
    this.#resolutionChecker = checker;
    return {
      ...(checker && {
        callFunction: checker.callFunction,
        onSend: checker.onSend,
        onTrace: checker.onTrace,
      }),
      protocol: scenario.protocol,
      schema,
      banks: datasets.map((dataset, i) => ({ id: ids[i]!, dataset })),
      faults: scenario.faults,
      adversaries: new Map(
        scenario.byzantine.map(({ bank, strategies, trigger }) => {
          const resolved = strategies.map((name) => this.customStrategies[name] ?? name);
          return [bank, createTrackedAdversary({ strategies: resolved, trigger }, acted)];
        }),
      ),
      network: networkOf(scenario),
      ...(scenario.farLinks && { startsMs: startsOf(scenario) }),
      runs: scenario.runs && ((epoch) => plannedRuns(scenario, epoch)),
      undecidedViews: scenario.runs && scenario.undecidedViews,
      onOutput: (bank, output) => {
        if (scenario.byzantine.some((each) => each.bank === bank)) return;
        this.#earlierRun ||= output.type === 'records-request';
        this.#disputedClearMajority ||= disputesClearMajority(output);
        coverage.onOutput(bank, output);
        for (const situation of placeholderSituations(output, acted.has(FALSE_PLACEHOLDERS)))
          this.#placeholders.add(situation);
        if (output.type === 'reconcile-by-rules') requests.set(`${bank}/${output.epoch}`, output.request);
        if (output.type === 'sealed' && output.outcome) {
          const request = requests.get(`${bank}/${output.epoch}`);
          for (const situation of request ? ownerSituations(request, output.outcome) : [])
            this.#owners.add(situation);
        }
        checker?.onOutput(bank, output);
      },
      suite: this.#suite,
      seed: scenario.seed,
      keys,
      ...(consortium && { consortium }),
      ...(chain && { chain }),
      parameters: parametersOf(scenario, ids),
      voteRoute: scenario.votes,
      sharesStatistics: scenario.sharesStatistics,
      initialSymbols: scenario.initialSymbols,
      proofs: scenario.provenRows ? { prover: 'stand-in', maxRows: scenario.provenRows } : undefined,
      profile: profileIn(scenario),
      oprf: scenario.oprf,
      crashes: scenario.crashes,
      crashesUntilMs: scenario.healsAtMs,
      ...(scenario.outages && { outages: scenario.outages }),
      keepEpochs: scenario.keepEpochs,
      patience: this.patience,
    };
  }

  /** Runs epochs until one does not complete, and returns all violations of this simulation so far. */
  #runEpochs(
    simulation: CampaignConsortium,
    scenario: Scenario,
    from: number,
    count: number,
    records: EpochRecord[],
  ): string[] {
    const honest = honestOf(scenario.banks, scenario.byzantine);
    const judged: EpochRecord[] = [];
    const checker = this.#resolutionChecker;
    if (checker) checker.simulation = simulation;
    for (let epoch = from; epoch < from + count; epoch++) {
      judged.push(simulation.runEpoch(epoch === from ? undefined : datasetsOf(scenario, epoch).datasets));
      checker?.endEpoch(judged.at(-1)!);
      if (!judged.at(-1)!.complete) break;
    }
    records.push(...judged);
    return [
      ...simulation.checker.violations,
      ...(checker?.violations ?? []),
      ...judged.flatMap((record) => this.#checkEvidence(simulation, record, honest)),
    ];
  }

  /** Checks that the evidence held by honest banks verifies. */
  #checkEvidence(
    simulation: CampaignConsortium,
    { evidence }: EpochRecord,
    honest: readonly number[],
  ): string[] {
    const { manifest } = simulation.consortium;
    const held = new Map(
      honest.flatMap((bank) => evidence[bank]!.map((e): [number, Evidence] => [e.accused, e])),
    );
    return [...held.values()].flatMap((each) => {
      try {
        checkEvidence(manifest, each, this.#suite);
        return [];
      } catch (error) {
        return [`integrity: evidence against bank-${each.accused} does not verify: ${String(error)}`];
      }
    });
  }

  /** Returns the banks' keys, permuted so that `scenario.firstLeader` leads the first view. */
  #genesisKeys(scenario: Scenario): BankKeys[] {
    const { banks, faults, seed, firstLeader } = scenario;
    const keys = this.#keysFor(banks);
    if (firstLeader === undefined) return keys;
    const { schema } = datasetsOf(scenario, 0);
    const { manifest } = createConsortium({
      name: schema.name,
      protocol: scenario.protocol,
      ids: idsOf(banks),
      faults,
      schema,
      suite: this.#suite,
      random: new Random(seed).fork('consortium'),
      parameters: ownerTermsOf(scenario, idsOf(banks)),
      keys,
    });
    const [leader] = genesisChain(manifest).schedule as [number];
    return keys.with(leader, keys[firstLeader]!).with(firstLeader, keys[leader]!);
  }

  #keysFor(banks: number): BankKeys[] {
    while (this.#keys.length < banks) this.#keys.push(this.keysOf(`campaign/${this.#keys.length}`));
    return this.#keys.slice(0, banks);
  }
}

/** Checks each proof of possession once. */
function provingOnce(bls: Bls): Bls {
  const known = new Map<string, ProvenKey>();
  const proveKey: Bls['proveKey'] = (key, possession) => {
    const name = `${toHex(key)} ${toHex(possession)}`;
    const proven = known.get(name) ?? bls.proveKey(key, possession);
    known.set(name, proven);
    return proven;
  };
  return { ...bls, proveKey, proveKeys: (batch) => proveEach(batch, proveKey) };
}
