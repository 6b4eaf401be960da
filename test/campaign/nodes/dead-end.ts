/**
 * The dead ends of the campaign of nodes: more than f lost logs or OPRF shares, a table that every bank has lost, split results,
 * or a member that is gone. One strikes after the scenario's ordinary faults have been overcome. Simulated operators recover only
 * if a node advises it. The honest banks must then seal the true table again, and no evidence may accuse one of them.
 */

import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { Bank } from '../../../src/protocol/bank/bank.js';
import type { Cluster } from '../../../src/testing/cluster.js';
import type { DiskDirectory } from '../../../src/testing/disk.js';
import { Random } from '../../../src/virtual/random.js';
import { loseFiles } from './files.js';
import { SABOTAGE, type SabotageName } from './sabotage.js';
import { type NodeScenario, PERIOD_MS } from './scenario.js';

export interface DeadEnd {
  /** The damage to each victim. */
  readonly damage: 'lost-disk' | 'restored-backup' | 'lost-base' | 'lost-share' | 'false-result';
  readonly victims: readonly string[];
  /** The member that is gone for good. If there are no victims, the others can replace it without a recovery. */
  readonly gone: string | null;
  /** The banks that have just consented to an ordinary successor. */
  readonly consenting: readonly string[];
  /** The delay of the damage. It strikes earlier, `afterLinkMs` after a bank begins to store that successor's link. */
  readonly afterMs: number;
  readonly afterLinkMs: number;
  readonly saboteur: { readonly bank: string; readonly sabotage: SabotageName } | null;
  /** Whether the operators prepare a recovery that they never confirm, before the one that they do. */
  readonly abandonsAttempt: boolean;
  /** Whether the nodes are started between the steps, and whenever power returns. */
  readonly restartsNodes: boolean;
  /** The power cuts, each just before a command's n-th change to the disk. */
  readonly powerCuts: readonly {
    readonly bank: string;
    readonly step: 'prepare' | 'confirm';
    readonly change: number;
  }[];
}

/**
 * Gives three scenarios in ten a dead end. Of the others, every tenth seed gets one that aims to void a successor, because
 * chance alone yields too few of those. For the same reason, every fiftieth seed only loses a member. A quorum of the banks
 * is always honest, and one of those keeps its log.
 */
export function withDeadEnd(scenario: NodeScenario): NodeScenario {
  const { seed, banks, changes, byzantine } = scenario;
  const profile = scenario.nextProfile ?? scenario.profile;
  const random = new Random(seed).fork('dead end');
  const onlyLosesMember = seed % 50 === 25;
  const isDrawn = random.chance(0.3) || onlyLosesMember;
  if (!isDrawn && seed % 10 !== 0) return scenario;
  const removed = changes.flatMap(({ remove = [] }) => remove);
  const members = [...banks, ...changes.flatMap(({ add = [] }) => add)].filter(
    (bank) => !removed.includes(bank),
  );
  const faults = maxFaults(members.length);
  const faulty = members.find((bank) => bank === byzantine?.bank) ?? random.pick(members);
  const honest = random.shuffle(members.filter((bank) => bank !== faulty));
  const isGone = onlyLosesMember || (isDrawn && random.chance(0.25));
  const losses = ['lost-disk', 'restored-backup'] as const;
  const privateLoss = profile === 'private' ? 'lost-share' : 'restored-backup';
  const damage = random.pick(
    isGone ? losses : ([...losses, 'lost-base', 'false-result', privateLoss] as const),
  );
  let victims = honest.slice(0, members.length - 2 * faults);
  if (damage === 'lost-base') victims = members;
  if (isGone) victims = onlyLosesMember || random.chance(0.3) ? [] : honest.slice(0, faults);
  const isChanging = victims.length > 0 && random.chance(0.4);
  const names = Object.keys(SABOTAGE) as SabotageName[];
  const sabotage = random.pick(names.filter((name) => name !== 'bad-dealing' || profile === 'private'));
  const deadEnd: DeadEnd = {
    damage,
    victims,
    gone: isGone ? faulty : null,
    consenting: isChanging ? random.pick([members, members, honest.slice(-2)]) : [],
    afterMs: random.int(PERIOD_MS),
    afterLinkMs: random.pick([0, 0, 1, 50]),
    saboteur:
      !isGone && (faulty === byzantine?.bank || random.chance(0.6)) ? { bank: faulty, sabotage } : null,
    abandonsAttempt: random.chance(0.25),
    restartsNodes: random.chance(0.4),
    powerCuts: honest
      .flatMap((bank) =>
        (['prepare', 'confirm'] as const).map((step) => ({ bank, step, change: 1 + random.int(80) })),
      )
      .filter(() => random.chance(0.25)),
  };
  return { ...scenario, deadEnd: isDrawn ? deadEnd : { ...deadEnd, consenting: members, afterLinkMs: 0 } };
}

/** Makes the banks with these indices each compute a root of its own from an epoch on. Returns a function that repairs them. */
export function miscompute(indices: readonly number[], firstEpoch: number): () => void {
  const { step } = Bank.prototype;
  Bank.prototype.step = function (this: Bank, input) {
    if (input.type !== 'reconciled' || input.epoch < firstEpoch || !indices.includes(this.index))
      return step.call(this, input);
    const root = { value: new Uint8Array(32).fill(this.index) };
    return step.call(this, { ...input, outcome: Object.create(input.outcome, { root }) });
  };
  return () => {
    Bank.prototype.step = step;
  };
}

/** Damages the victims' files, which stops their nodes. */
export function damageFiles(
  { nodes }: Cluster,
  { damage, victims }: Pick<DeadEnd, 'damage' | 'victims'>,
  backups?: ReadonlyMap<string, DiskDirectory>,
): void {
  for (const bank of victims) {
    const node = nodes.get(bank)!;
    if (damage === 'lost-disk') node.replaceDisk();
    if (damage === 'restored-backup') node.replaceDisk(backups?.get(bank) ?? node.backUp());
    if (damage === 'lost-base') loseFiles(node, /^state\/from-\d+\/bases/);
    if (damage === 'lost-share') loseFiles(node, /^shares/);
  }
}

/** Gives the consents that precede a dead end, and calls `strike` once, when its time has come. */
export function scheduleDeadEnd(cluster: Cluster, deadEnd: DeadEnd, strike: () => void): void {
  const { nodes, scheduler } = cluster;
  let hasStruck = false;
  const strikeOnce = (): void => {
    if (hasStruck) return;
    hasStruck = true;
    strike();
  };
  scheduler.after(deadEnd.afterMs, strikeOnce);
  if (deadEnd.consenting.length === 0) return;
  const successor = cluster.prepareSuccessor({});
  for (const bank of deadEnd.consenting) {
    const node = nodes.get(bank)!;
    node.consentTo(successor);
    node.computer.onDiskChange = (path) => {
      if (hasStruck || !path.includes('.succession.json')) return;
      if (deadEnd.afterLinkMs > 0) return void scheduler.after(deadEnd.afterLinkMs, strikeOnce);
      // A quorum has signed for the successor, and nobody keeps its link.
      for (const { computer } of nodes.values()) computer.crash('power');
      strikeOnce();
    };
  }
}
