// Runs a scenario's CSV exports through whole nodes in virtual time, and judges each bank's ledger after each epoch.

import { loadSqlite } from '../../../src/host/storage/sqlite.js';
import { defineSchema } from '../../../src/index.js';
import { type BankStatus, type BreakLedger, type LedgerBreak, openLedger } from '../../../src/node/index.js';
import { epochFolder } from '../../../src/node/results/folders.js';
import { Cluster, type SimulatedNode } from '../../../src/testing/cluster.js';
import { Random } from '../../../src/virtual/random.js';
import { type Campaign, type Verdict, violationOf } from '../campaign.js';
import { type Cryptography, loadCryptography } from '../nodes/cryptography.js';
import { isAboutLastRead } from '../nodes/problems.js';
import { withheldUntouched } from '../nodes/restores.js';
import { judgeWork, OnceOracle } from './once-oracle.js';
import { judgeMissedEpochs, KeyOracle, UNRESOLVED } from './oracle.js';
import { drawScenario, MISSING, type Scenario, smallerScenarios } from './scenario.js';
import { workOn } from './staff.js';
import { CORRECTION_BESIDE_LACK, OUTAGE_BESIDE_BREAK, SurplusOracle } from './surplus-oracle.js';

const PATIENCE_MS = 600_000;
/** A row that all banks hold alike, so that every export has a key in common with the others. */
const COMMON_ROW = '-1,x';
/** The number of keys that have a twin with the same cells. People work only on the twins. */
const TWINS = 16;
/** The distance from a key to its twin. */
const TWIN_OFFSET = 1000;
const PROPOSAL_IN_OUTAGE = 'a proposal on a break that an epoch shows in another form';

/** One bank's oracles, one of each kind for each key, and the last epoch that they have taken. */
interface Reader {
  epoch: number;
  readonly oracles: KeyOracle[];
  readonly surplusOracles: SurplusOracle[];
  readonly onceOracles: OnceOracle[];
  /** The key that each entry had when somebody last worked on it, by its id. */
  readonly worked: Map<string, string>;
}

class Run {
  readonly violations: string[] = [];
  /** The statuses that any ledger has shown for a key. */
  readonly statuses = new Set<string>();
  hasProposalInOutage = false;
  readonly cluster: Cluster;
  readonly #banks: string[];
  readonly #readers = new Map<string, Reader>();

  constructor(
    private readonly scenario: Scenario,
    cryptography: Cryptography,
  ) {
    const { absence, profile, outages, keys } = scenario;
    const banks = [...'abcdef'].slice(0, outages.split(' ')[0]!.length);
    const fields = { k: { type: 'integer' }, v: { type: 'string' } } as const;
    this.#banks = banks;
    this.cluster = new Cluster({
      banks,
      ...cryptography(),
      random: new Random(1),
      startTime: Date.UTC(2030, 0, 1),
      terms: {
        schema: defineSchema({ name: 'table', version: 1, absence, key: ['k'], fields }),
        parameters: { delta: 200, statistics: 'none' },
        profile,
        ...(profile === 'private' && { oprf: { allowances: banks.map(() => 100_000) } }),
      },
      configOf: () => ({ data: { source: 'export.csv' }, minRows: 0, epochs: { gatherMs: 2000 } }),
    });
    // The scenario expects a restored bank to abstain for three epochs, so another one withholds its answer.
    const restored = scenario.outages
      .split(' ')
      .find((cells) => cells.includes('r'))
      ?.indexOf('r');
    if (restored !== undefined)
      this.cluster.nodes.get(banks.at(restored - 1)!)!.adversary = withheldUntouched;
    for (const bank of banks) {
      const oracles = keys.map(() => new KeyOracle(scenario, banks, bank));
      const surplusOracles = keys.map(() => new SurplusOracle(absence, banks, bank));
      const onceOracles = keys.map(() => new OnceOracle(absence));
      this.#readers.set(bank, { epoch: -1, oracles, surplusOracles, onceOracles, worked: new Map() });
    }
  }

  /** Returns whether any ledger has been judged in a situation. */
  hasJudged(situation: string): boolean {
    const oracles = [...this.#readers.values()].flatMap(({ surplusOracles }) => surplusOracles);
    return oracles.some(({ situations }) => situations.has(situation));
  }

  async runEpoch(epoch: number): Promise<void> {
    const { outages, keys } = this.scenario;
    const nodes = [...this.cluster.nodes.values()];
    for (const node of nodes) {
      const outage = this.#cell(outages, epoch, node.name);
      const rows = keys
        .flatMap((history, key) =>
          [key, ...this.#twinsOf(key)].map((each) => `${each},${this.#cell(history, epoch, node.name)}`),
        )
        .filter((row) => !row.endsWith(MISSING));
      if (outage === 'u') rows.push('no number,x');
      node.write('export.csv', `${['k,v', ...(outage === 'e' ? [] : [COMMON_ROW, ...rows])].join('\n')}\n`);
      if (outage === 'd') node.computer.crash('power');
      else if (!node.isRunning) await node.start();
    }
    const running = nodes.filter(({ isRunning }) => isRunning);
    const restored = running.filter(({ name }) => this.#cell(outages, epoch, name) === 'r');
    const backups = new Map(restored.map((node) => [node, node.backUp()]));
    const statuses = () => running.map(({ handle }) => handle!.status());
    const isReady = ({ bank, problems }: BankStatus) =>
      problems.every(isAboutLastRead) || this.#cell(outages, epoch, bank) === 'a';
    await this.#until(() => statuses().every((each) => each.epoch === epoch && isReady(each)));
    for (const { handle } of running) await handle!.requestEpoch();
    await this.#until(() =>
      running.every((node) => node.read(`${epochFolder('results', epoch)}/epoch.json`)),
    );
    for (const [node, backup] of backups) node.replaceDisk(backup);
    for (const node of running.filter((each) => !backups.has(each))) {
      await this.#informOracles(node, epoch);
      await this.#judgeLedger(node, epoch);
    }
  }

  #twinsOf(key: number): number[] {
    const { keys, work } = this.scenario;
    return work !== undefined && key >= keys.length - TWINS ? [key + TWIN_OFFSET] : [];
  }

  #cell(history: string, epoch: number, bank: string): string {
    return history.split(' ')[epoch]![this.#banks.indexOf(bank)]!;
  }

  async #until(holds: () => unknown): Promise<void> {
    const { scheduler } = this.cluster;
    for (const end = scheduler.now + PATIENCE_MS; !holds(); await scheduler.advance(100))
      if (scheduler.now > end) throw new Error('an epoch does not end');
  }

  /** Gives a bank's oracles its new results, also those of epochs that it has missed. */
  async #informOracles(node: SimulatedNode, last: number): Promise<void> {
    const { outages, keys } = this.scenario;
    const reader = this.#readers.get(node.name)!;
    for await (const result of node.handle!.results({ after: reader.epoch })) {
      const { epoch } = result;
      const inputs = this.#banks.filter((bank) => '.er'.includes(this.#cell(outages, epoch, bank)));
      const empty = inputs.filter((bank) => this.#cell(outages, epoch, bank) === 'e');
      const away = this.#banks.filter((bank) => !inputs.includes(bank) || empty.includes(bank));
      if (`${[...result.seal.inputs].sort()}` !== `${inputs}`)
        this.violations.push(`inputs: epoch ${epoch} has ${result.seal.inputs}, and not ${inputs}`);
      if (result.state === 'complete') {
        const sealed = new Map(result.partialRows.map(({ k }) => [Number(k), UNRESOLVED]));
        for await (const { k, v } of result.rows) sealed.set(Number(k), String(v));
        for (const [key, history] of keys.entries()) {
          if (result.isFetched) {
            reader.oracles[key]!.addFetched(sealed.get(key) ?? MISSING);
            continue;
          }
          const cells = new Map(inputs.map((bank) => [bank, this.#cell(history, epoch, bank)]));
          // An empty export votes against every row, or else says as little as an absent bank.
          for (const bank of empty)
            if (this.scenario.absence === 'vote') cells.set(bank, MISSING);
            else cells.delete(bank);
          reader.oracles[key]!.add(epoch, cells, sealed.get(key) ?? MISSING);
          const facts = { epoch, cells, away, sealed: sealed.get(key) ?? MISSING };
          reader.surplusOracles[key]!.add(facts);
          const exportOf = (bank: string) =>
            empty.includes(bank) ? MISSING : this.#cell(history, epoch, bank);
          reader.onceOracles[key]!.add(facts, new Map(this.#banks.map((bank) => [bank, exportOf(bank)])));
        }
      }
      reader.epoch = epoch;
      if (epoch === last) return;
    }
  }

  async #judgeLedger(node: SimulatedNode, epoch: number): Promise<void> {
    const { masterTable, work } = this.scenario;
    const options = {
      bank: node.name,
      results: node.path('results'),
      ledger: node.path('ledger'),
      masterTable,
      suite: this.cluster.options.suite,
      manifestAt: () => this.cluster.generations[0]!.manifest,
    };
    let ledger: BreakLedger | undefined;
    void node.computer.operate(async () => {
      ledger = await openLedger(options);
    });
    await this.#until(() => ledger);
    const breaks = ledger!.breaks();
    this.#judgeEntries(node.name, epoch, breaks);
    if (work === undefined) return;

    const { suite } = options;
    const secrets = this.cluster.generations[0]!.secrets[this.#banks.indexOf(node.name)]!;
    const staff = {
      random: new Random(`work ${work} ${node.name} ${epoch}`),
      suite,
      signAsBank: (message: Uint8Array) => secrets.sign(message, suite.identity),
    };
    const entries = breaks.filter(({ key, advice }) => advice || Number(key) >= TWIN_OFFSET);
    const { worked } = this.#readers.get(node.name)!;
    for (const { id, key } of node.computer.operate(() => workOn(ledger!, entries, staff)))
      worked.set(id, key);
    this.#judgeEntries(node.name, epoch, ledger!.breaks());
  }

  #judgeEntries(bank: string, epoch: number, breaks: readonly LedgerBreak[]): void {
    const { masterTable, keys, outages } = this.scenario;
    const { oracles, surplusOracles, onceOracles, worked } = this.#readers.get(bank)!;
    for (const { status, advice } of breaks) if (!advice) this.statuses.add(status);
    const own = Array.from({ length: epoch + 1 }, (_, each) => this.#cell(outages, each, bank));
    for (const violation of judgeMissedEpochs(own, masterTable, breaks, worked))
      this.violations.push(`${violation} (at ${bank} after epoch ${epoch})`);
    const entriesOf = (key: number) => breaks.filter((each) => each.key === `${key}`);
    for (const [key, history] of keys.entries()) {
      const entries = entriesOf(key);
      const violations = [oracles, surplusOracles, onceOracles].flatMap((each) => [
        ...each[key]!.judge(entries),
      ]);
      for (const twin of this.#twinsOf(key).map(entriesOf)) {
        violations.push(...judgeWork(twin, entries), ...onceOracles[key]!.judge(twin));
        this.hasProposalInOutage ||= twin.some(
          ({ proposer, field }) => proposer && !entries.some((each) => each.field === field),
        );
      }
      for (const violation of violations)
        this.violations.push(`${violation} (${history}, at ${bank} after epoch ${epoch})`);
    }
  }
}

let simulatedSignatures: Cryptography | undefined;

export async function runScenario(scenario: Scenario): Promise<Verdict> {
  loadSqlite();
  simulatedSignatures ??= await loadCryptography();
  const run = new Run(scenario, simulatedSignatures);
  try {
    for (const epoch of scenario.outages.split(' ').keys()) await run.runEpoch(epoch);
  } catch (error) {
    run.violations.push(violationOf(error));
  } finally {
    await run.cluster.close();
  }
  const coverage = {
    'a lapsed break': run.statuses.has('lapsed'),
    'a cleared break': run.statuses.has('cleared'),
    'an outage': /[du]/.test(scenario.outages),
    'a restore': scenario.outages.includes('r'),
    [PROPOSAL_IN_OUTAGE]: run.hasProposalInOutage,
    [CORRECTION_BESIDE_LACK]: run.hasJudged(CORRECTION_BESIDE_LACK),
    [OUTAGE_BESIDE_BREAK]: run.hasJudged(OUTAGE_BESIDE_BREAK),
  };
  return { violations: run.violations, coverage };
}

export const ledgerCampaign = (): Campaign<Scenario> => ({
  draw: drawScenario,
  run: runScenario,
  smaller: smallerScenarios,
  maxShrinkRuns: 10,
  minCoverage: {
    'a lapsed break': 0.3,
    'a cleared break': 0.7,
    'an outage': 0.5,
    'a restore': 0.1,
    [PROPOSAL_IN_OUTAGE]: 0.2,
    [CORRECTION_BESIDE_LACK]: 0.08,
    [OUTAGE_BESIDE_BREAK]: 0.15,
  },
});
