/**
 * The operators of all banks during a recovery. They know which member is gone, but not which one is Byzantine: they go on
 * without a bank only if their commands name it, or if they find that it has sent them different files.
 */

import { basename } from 'node:path';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { isConcordatError } from '../../../src/errors/error.js';
import {
  type ConsortiumConfiguration,
  consentFile,
  suspendedFile,
} from '../../../src/node/service/reconfiguration.js';
import { startingPosition } from '../../../src/node/setup/recovery.js';
import type { Cluster, SimulatedNode } from '../../../src/testing/cluster.js';
import type { DeadEnd } from './dead-end.js';
import { filesOf, loseFiles, readSimulatedNode } from './files.js';
import { RecoveryAttempt } from './recovery-attempt.js';
import type { RecoveryChecker } from './recovery-checker.js';
import { dealBadly, SABOTAGE, signPosition } from './sabotage.js';

/** The name of the bank that takes the place of a removed one. */
export const NEWCOMER = 'substitute';
/** The time for which a node runs if it is started between two steps. */
const RESTART_MS = 1500;

interface Prepared {
  readonly attempt: RecoveryAttempt;
  readonly code: string;
}

export class RecoveryOperators {
  readonly attempts: RecoveryAttempt[] = [];
  /** The bank that the successor leaves out. */
  removed: string | null;
  readonly #members: readonly SimulatedNode[];
  readonly #honest: readonly SimulatedNode[];

  constructor(
    private readonly cluster: Cluster,
    private readonly deadEnd: DeadEnd,
    private readonly checker: RecoveryChecker,
  ) {
    const banks = [...cluster.generations.at(-1)!.keyNames.keys()];
    this.removed = deadEnd.gone;
    this.#members = banks.filter((bank) => bank !== deadEnd.gone).map((bank) => cluster.nodes.get(bank)!);
    this.#honest = this.#members.filter(({ name }) => name !== deadEnd.saboteur?.bank);
  }

  /** Stops the nodes and runs the three steps. Returns the new configuration, or rejects if an honest bank cannot finish. */
  async recover(): Promise<ConsortiumConfiguration> {
    const { abandonsAttempt, saboteur } = this.deadEnd;
    await Promise.all(this.#members.map(({ handle }) => handle!.close()));
    for (const node of this.#members) {
      node.computer.crash('kill');
      // The first step tells operators to check that all have one manifest.
      for (const other of this.#honest) node.copyReconfigurations(other);
    }
    const abandoned = abandonsAttempt && (await this.#prepare());
    const { attempt, code } = await this.#prepare();
    const first = this.#honest[0]!.name;
    if (abandoned) {
      // One operator tires of waiting for the others, and tries the earlier code.
      await attempt.confirm(first, code).catch(() => {});
      await abandoned.attempt.confirm(first, abandoned.code).catch(() => {});
    }
    this.#armPowerCuts(attempt, 'confirm');
    const runsOn = saboteur?.sabotage === 'runs-on' || this.removed !== null;
    const sabotage =
      saboteur &&
      (runsOn ? this.cluster.nodes.get(saboteur.bank)!.start() : attempt.confirm(saboteur.bank, code));
    await Promise.all([
      sabotage?.catch(() => {}),
      ...this.#honest.map(({ name }) => attempt.confirm(name, code)),
    ]);
    attempt.adopt(first);
    return this.#inForce;
  }

  get #inForce(): ConsortiumConfiguration {
    return readSimulatedNode(this.#honest[0]!, this.cluster.options.suite).consortium;
  }

  /** Runs the first two steps in an empty folder. If that fails, it runs them once more without the bank that is to blame. */
  async #prepare(): Promise<Prepared> {
    const { manifest } = this.#inForce;
    const attempt = new RecoveryAttempt(this.cluster, `exchange-${this.attempts.length}`);
    this.attempts.push(attempt);
    const staying = this.#members.filter(({ name }) => name !== this.removed);
    await Promise.all(staying.map((node) => this.#withdrawUnsignedConsent(attempt, node)));
    const checkFiles = this.checker.watchFiles(this.#honest);
    // A wide gap would hide a least epoch that is too low, so only some operators take it.
    const choice = this.deadEnd.damage === 'restored-backup' ? 'proposed' : 'least';
    const from = await attempt.firstEpoch(
      this.#honest.map(({ name }) => name),
      choice,
    );
    this.#interceptFiles(attempt, manifest, from);
    const terms = { from, add: this.removed ? [NEWCOMER] : [], remove: this.removed ? [this.removed] : [] };
    this.#armPowerCuts(attempt, 'prepare');
    const { saboteur } = this.deadEnd;
    const dealWell = saboteur?.sabotage === 'bad-dealing' ? dealBadly(saboteur.bank) : null;
    const joining = Promise.allSettled(terms.add.map((bank) => attempt.join(bank)));
    const all = await Promise.allSettled(staying.map(({ name }) => attempt.prepare(name, terms)));
    await joining;
    dealWell?.();
    checkFiles();
    const outcomes = all.filter((_, i) => this.#honest.includes(staying[i]!));
    const errors = outcomes.flatMap((each) => (each.status === 'rejected' ? [each.reason as Error] : []));
    const codes = new Set(outcomes.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : [])));
    if (this.deadEnd.restartsNodes) {
      await Promise.all(this.#members.map((node) => this.#runBriefly(node)));
      attempt.onReboot = (node) => this.#runBriefly(node);
    }
    if (errors.length === 0 && codes.size === 1) return { attempt, code: [...codes][0]! };
    const blamed = this.#twoFacedBank(attempt) ?? bankNamedBy(errors);
    if (this.removed || !blamed || blamed !== saboteur?.bank)
      throw new Error(
        `the second step gives ${codes.size} codes, and blames ${blamed}: ${errors.join('; ')}`,
      );
    this.removed = blamed;
    return this.#prepare();
  }

  /** Withdraws a consent that the second step would refuse. */
  async #withdrawUnsignedConsent(attempt: RecoveryAttempt, node: SimulatedNode): Promise<void> {
    const consent = consentFile('successors', this.#inForce);
    const files = [consent, suspendedFile(consent)].filter((file) => node.read(file));
    if (files.length === 0 || !(await attempt.run(node.name, startingPosition)).hasUnsignedConsent) return;
    for (const file of files) loseFiles(node, RegExp(`^${file}$`));
  }

  /** Shows the honest banks' confirmations to the checker, and lets the saboteur alter its own files. */
  #interceptFiles(attempt: RecoveryAttempt, old: Manifest, epoch: number): void {
    const { cluster } = this;
    const { saboteur } = this.deadEnd;
    const { keyNames } = cluster.generations.at(-1)!;
    attempt.deliver = (delivery) => {
      const { from, to, kind, text } = delivery;
      if (from !== saboteur?.bank) {
        if (kind === 'confirmation') this.checker.onConfirmation(old, from, text);
        return text;
      }
      const sent = SABOTAGE[saboteur.sabotage](delivery, to === this.#honest[0]!.name);
      if (kind !== 'position' || sent === null || sent === text) return sent;
      const { secrets } = cluster.keysOf(keyNames.get(from)!);
      const { suite } = cluster.options;
      return signPosition(sent, epoch, { manifest: old, suite, bank: old.indexOf(from), secrets });
    };
  }

  #armPowerCuts(attempt: RecoveryAttempt, step: 'prepare' | 'confirm'): void {
    for (const cut of this.deadEnd.powerCuts)
      if (cut.step === step) attempt.powerCuts.set(cut.bank, cut.change);
  }

  /** Starts a node as a service manager would, and kills it again. Only a retired manifest may keep it from starting. */
  async #runBriefly(node: SimulatedNode): Promise<void> {
    await node.start().catch((error) => {
      if (!`${error}`.includes('has retired its manifest')) throw error;
    });
    await this.cluster.scheduler.advance(RESTART_MS);
    node.computer.crash('kill');
  }

  /** Returns the bank of which two operators hold different positions, if there is one. */
  #twoFacedBank({ folder }: RecoveryAttempt): string | undefined {
    const [own, ...others] = this.#honest.map((node) => filesOf(node, folder));
    const differing = [...own!].find(
      ([path, content]) =>
        path.endsWith('.position.json') && others.some((files) => files.get(path)?.equals(content) === false),
    );
    return differing && basename(differing[0]).split('.')[0];
  }
}

/** Returns the bank that a command has refused, or else the one for which it has waited. */
function bankNamedBy(errors: readonly Error[]): string | undefined {
  for (const error of errors) if (isConcordatError(error)) return (error.detail as { bank?: string }).bank;
  return /waiting for (\w+) /.exec(`${errors}`)?.[1];
}
