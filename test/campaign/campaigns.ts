import { defaultSuite } from '../../src/consortium/signing/suite.js';
import { loadBls } from '../../src/crypto/bls/load.js';
import { loadRistretto } from '../../src/crypto/oprf/ristretto-load.js';
import { withLinearStart } from './barrier/linear-start.js';
import { MIN_COVERAGE, runBarrier } from './barrier/run.js';
import {
  type BarrierScenario,
  drawBarrierScenario,
  smallerBarrierScenarios,
  withChange,
  withWriteCrash,
} from './barrier/scenario.js';
import { budgetCampaign } from './budget/run.js';
import type { Campaign } from './campaign.js';
import { ConsensusCampaign } from './consensus/run.js';
import { type ConsensusScenario, drawConsensusScenario } from './consensus/scenario.js';
import {
  type DecisionScenario,
  drawDecisionScenario,
  runDecision,
  smallerDecisionScenarios,
} from './decisions/run.js';
import { MIN_PLACEHOLDER_COVERAGE, placeholderCoverage } from './epochs/bad-rows.js';
import { type BaseSituation, MIN_BASE_COVERAGE } from './epochs/base-coverage.js';
import { drawEpochScenario, VARIANTS, variantOf } from './epochs/draw-scenario.js';
import { MIN_NEWER_VALUE_COVERAGE, newerValueCoverage } from './epochs/newer-values.js';
import { MIN_OWNER_COVERAGE, ownerCoverage } from './epochs/owners.js';
import { EpochCampaign } from './epochs/run.js';
import type { Scenario } from './epochs/scenario.js';
import { ledgerCampaign } from './ledger/run.js';
import { migrationCampaign } from './migration/run.js';
import { withBadRows } from './nodes/bad-rows.js';
import { loadCryptography, speedUpKeyGeneration } from './nodes/cryptography.js';
import { withDeception } from './nodes/deceiver.js';
import { withOwners } from './nodes/owners.js';
import { withRestore } from './nodes/restores.js';
import { drawFullScenario, MIN_GUARDED_COVERAGE, MIN_NODE_COVERAGE, runNodes } from './nodes/run.js';
import {
  type NodeScenario,
  smallerNodeScenarios,
  withAbsenceAtChange,
  withCalmStart,
  withRetiredKeys,
} from './nodes/scenario.js';
import { withWeek } from './nodes/week-scenario.js';
import { ENGINES } from './replication/engines.js';
import { runReconfiguration } from './replication/reconfiguration/run.js';
import { type ReconfiguringScenario, withManifests } from './replication/reconfiguration/scenario.js';
import { drawScenarioFor, runReplication } from './replication/run.js';
import type { CampaignEngine } from './replication/scenario.js';
import { smallerReplicationScenarios } from './replication/scenario.js';
import { withStoreLoss } from './replication/store-loss.js';
import { resolutionCampaign } from './resolution/run.js';
import { smallerConsensusScenarios, smallerScenarios } from './shrink.js';
import { drawSize, largeSize } from './sizes.js';
import { VERDICT_CAMPAIGNS } from './verdicts/run.js';

/**
 * Creates each campaign, by the name that `npm run campaign` takes. Only `epochs`, `nodes` and `barrier` take a number of
 * banks. The first two can be restricted to the `guarded` profile.
 */
export const CAMPAIGNS: Readonly<
  Record<string, (banks?: number, isGuarded?: boolean) => Campaign<unknown> | Promise<Campaign<unknown>>>
> = {
  epochs,
  resolution: resolutionCampaign,
  nodes,
  migration: migrationCampaign,
  consensus,
  decisions,
  barrier,
  budget: budgetCampaign,
  ...VERDICT_CAMPAIGNS,
  ledger: ledgerCampaign,
  ...Object.fromEntries(Object.entries(ENGINES).map(([name, engine]) => [name, () => replication(engine)])),
};

/** Whole epochs in every protocol variant, with real cryptography. */
async function epochs(banks?: number, isGuarded = false): Promise<Campaign<Scenario>> {
  const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
  return {
    draw: (seed) => drawEpochScenario(seed, banks, isGuarded),
    run(scenario) {
      const verdict = campaign.run(scenario);
      const { oprf } = verdict;
      const privateCoverage = {
        'a crash in an OPRF round': oprf.some(({ crashes }) => crashes > 0),
        'an exhausted budget': oprf.some(
          ({ daysWaited, sittingOut }) => daysWaited > 0 || sittingOut.length > 0,
        ),
        'an OPRF server named for a wrong answer': oprf.some(({ suspicions }) => suspicions.length > 0),
        'a reconfiguration under private': verdict.reconfigured,
      };
      const situations = Object.keys(MIN_BASE_COVERAGE) as BaseSituation[];
      const baseCoverage = Object.fromEntries(situations.map((name) => [name, verdict.situations.has(name)]));
      const coverage = {
        ...placeholderCoverage(verdict.placeholders),
        ...newerValueCoverage(scenario, verdict),
        ...ownerCoverage(scenario, verdict.owners),
        'a change that adds or removes unreadable rows':
          verdict.reconfigured &&
          !scenario.badRows !== !(scenario.reconfiguration!.badRows ?? scenario.badRows),
        'the private profile': Boolean(scenario.oprf),
        'the guarded profile': Boolean(scenario.guarded),
        'a change of profile': verdict.reconfigured && Boolean(scenario.reconfiguration!.profile),
        'a view change': verdict.viewChanged,
        ...crashCoverage(verdict),
        'a lost disk': verdict.lost > 0,
        'a history sync': verdict.caughtUp > 0,
        'a reconfiguration': verdict.reconfigured,
        'a stop in a begun epoch': verdict.stoppedBegunEpoch,
        'an attack on a reconfiguration': verdict.reconfigured && verdict.acted.has('forge-stop'),
        'disputed keys': verdict.disputed,
        'a seal of a later run': verdict.laterRun,
        'a locked value of an earlier run': verdict.earlierRun,
        ...(scenario.oprf && oprf.length > 0 && privateCoverage),
        ...(scenario.history && baseCoverage),
        ...(verdict.reconfigured &&
          !scenario.reconfiguration!.profile &&
          scenario.absence !== 'abstain' && {
            'a kept table': verdict.keptTable,
            'a kept table and a new bank': verdict.keptTable && scenario.reconfiguration!.joining > 0,
          }),
      };
      return { ...verdict, coverage };
    },
    smaller: smallerScenarios,
    maxShrinkRuns: 60,
    minCoverage: {
      ...MIN_PLACEHOLDER_COVERAGE,
      // Among a fixed number of banks, a clear majority may leave no room for f + 1 others.
      ...(banks === undefined && MIN_NEWER_VALUE_COVERAGE),
      'a change that adds or removes unreadable rows': 0.05,
      ...(!isGuarded && { 'the private profile': 0.15 }),
      'the guarded profile': 0.1,
      'a view change': 0.3,
      'a crash and restart': 0.2,
      'a reconfiguration': 1 / 3,
      'a stop in a begun epoch': 0.03,
      'an attack on a reconfiguration': 0.08,
      'disputed keys': 0.2,
      'a seal of a later run': 0.05,
      'a locked value of an earlier run': 0.01,
      'a crash in an OPRF round': 0.2,
      'an exhausted budget': 0.15,
      'an OPRF server named for a wrong answer': 0.15,
      'a reconfiguration under private': 0.1,
      'a kept table': 0.2,
      'a kept table and a new bank': 0.1,
      ...MIN_BASE_COVERAGE,
      owners: 0.05,
      ...MIN_OWNER_COVERAGE,
    },
    variants: { names: VARIANTS.filter((name) => !isGuarded || name.startsWith('guarded/')), of: variantOf },
  };
}

/** Whole nodes on simulated computers, with simulated signatures. */
async function nodes(banks?: number, isGuarded = false): Promise<Campaign<NodeScenario>> {
  await speedUpKeyGeneration();
  const cryptography = await loadCryptography();
  return {
    draw(seed) {
      const drawn = drawFullScenario(seed, banks ?? largeSize(seed) ?? drawSize(seed, 0.4), isGuarded);
      const withOldKeys = withDeception(withRetiredKeys(withAbsenceAtChange(withCalmStart(drawn))));
      return withOwners(withRestore(withBadRows(withWeek(withOldKeys))));
    },
    run: (scenario) => runNodes(scenario, cryptography),
    smaller: smallerNodeScenarios,
    maxShrinkRuns: 15,
    minCoverage: isGuarded ? MIN_GUARDED_COVERAGE : MIN_NODE_COVERAGE,
  };
}

/** Consensus alone, on opaque values and with simulated signatures. */
function consensus(): Campaign<ConsensusScenario> {
  const campaign = new ConsensusCampaign();
  return {
    draw: drawConsensusScenario,
    run(scenario) {
      const verdict = campaign.run(scenario);
      return { ...verdict, coverage: { 'a view change': verdict.views > 1, ...crashCoverage(verdict) } };
    },
    smaller: smallerConsensusScenarios,
    maxShrinkRuns: 2000,
    minCoverage: { 'a view change': 0.3, 'a crash and restart': 0.2 },
  };
}

/** Signed decisions on one question. */
function decisions(): Campaign<DecisionScenario> {
  return {
    draw: (seed) => drawDecisionScenario(seed),
    run(scenario) {
      const { violations, facts } = runDecision(scenario);
      return { violations, coverage: facts };
    },
    smaller: smallerDecisionScenarios,
    maxShrinkRuns: 100,
    minCoverage: { 'a second attempt': 0.3, 'a crash and restart': 0.3, 'a vote bound by a lock': 0.05 },
  };
}

/** The start barrier and the reconfiguration handshake, in whole nodes with simulated signatures. */
async function barrier(banks?: number): Promise<Campaign<BarrierScenario>> {
  const cryptography = await loadCryptography();
  return {
    draw: (seed) =>
      withLinearStart(
        withChange(
          withWriteCrash(drawBarrierScenario(seed, banks ?? largeSize(seed) ?? drawSize(seed, 0.25))),
        ),
      ),
    run: (scenario) => runBarrier(scenario, cryptography),
    smaller: smallerBarrierScenarios,
    maxShrinkRuns: 15,
    minCoverage: MIN_COVERAGE,
  };
}

/** The replicated log on one engine. */
function replication(engine: CampaignEngine): Campaign<ReconfiguringScenario> {
  return {
    draw: (seed) => withStoreLoss(withManifests(drawScenarioFor(engine, seed), engine), engine),
    run(scenario) {
      const reconfigured = scenario.manifests && runReconfiguration(scenario, engine);
      const verdict = reconfigured ?? runReplication(scenario, engine);
      const { storeLoss } = scenario;
      const coverage = {
        'a view change': verdict.views > (engine.firstView ?? 0),
        'evidence against a replica': verdict.proven.length > 0,
        ...crashCoverage(verdict),
        'a state transfer': verdict.restored > 0,
        'a reconfiguration': reconfigured !== undefined,
        'a new member': (reconfigured?.joined ?? 0) > 0,
        'a final checkpoint from a peer': (reconfigured?.overtaken ?? 0) > 0,
        'a lost disk': storeLoss?.backupAtMs === null,
        'a restored backup': typeof storeLoss?.backupAtMs === 'number',
        'an undeclared loss': storeLoss?.declared === false,
        'a lost store and a reconfiguration': storeLoss !== undefined && reconfigured !== undefined,
        'a replica that stops on a rolled-back store': verdict.noticedLoss,
        'a rejoined replica whose vote is needed': verdict.votedAgain,
      };
      return { ...verdict, coverage };
    },
    smaller: smallerReplicationScenarios,
    maxShrinkRuns: 1000,
    minCoverage: {
      'a view change': 0.3,
      'a crash and restart': 0.3,
      'a state transfer': 0.1,
      'a reconfiguration': 0.15,
      'a new member': 0.05,
      'a lost disk': 0.05,
      'a restored backup': 0.05,
      'an undeclared loss': 0.04,
      'a rejoined replica whose vote is needed': 0.05,
    },
  };
}

function crashCoverage({ crashes, torn }: { readonly crashes: number; readonly torn: number }) {
  return { 'a crash and restart': crashes > 0, 'a torn log': torn > 0 };
}
