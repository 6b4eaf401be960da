/**
 * Whole nodes that get this release under an older protocol, some of them in the middle of an epoch, and then move to the
 * newest. A node acts as the earlier release by counting every protocol as current.
 */

import { isDeepStrictEqual } from 'node:util';
import { OLDEST_PROTOCOL, PROTOCOL_VERSION } from '../../../src/consortium/manifest/protocol-version.js';
import { decodeFrame, encodeFrame } from '../../../src/host/transport/channels.js';
import { currentProtocols } from '../../../src/node/service/older-protocol.js';
import { decodeBarrierStatus, encodeBarrierStatus } from '../../../src/protocol/bank/barrier/status.js';
import type { Cluster } from '../../../src/testing/cluster.js';
import { Random } from '../../../src/virtual/random.js';
import { ensure } from '../../attacks/attack.js';
import { DELTA, FetchingWorld } from '../../node/fetching/world.js';
import { type Campaign, type Verdict, violationOf } from '../campaign.js';
import { restoreBackup } from '../nodes/restores.js';

export interface MigrationScenario {
  readonly protocol: number;
  readonly profile: 'shared' | 'guarded' | 'private';
  /** The number of epochs that the earlier release seals. */
  readonly sealed: number;
  /** Whether a rotation follows them, so that the manifest in force has sealed nothing. */
  readonly rotates: boolean;
  /** The banks that get this release before the last epoch of the earlier one is requested. */
  readonly early: string;
  /** The time after the first `go` of that epoch at which all banks lose power, or null if it is never requested. */
  readonly cutMs: number | null;
  /**
   * The trouble with bank d. If it is `needed`, it misses that epoch, and c stays away while the others finish it. With
   * `false-go`, it is Byzantine, and claims to have begun every epoch. With `old-backup`, it returns to a backup
   * of the earlier release after the change.
   */
  readonly trouble: 'needed' | 'restored' | 'old-backup' | 'false-go' | null;
  /** Whether the banks consent before they restart, so that the change races with an epoch that has begun. */
  readonly hurries: boolean;
  /** Whether all banks first consent to a successor that keeps the protocol, if the manifest has sealed nothing. */
  readonly hesitates: boolean;
  /** The banks in the order in which they consent to the newest protocol. */
  readonly consents: string;
}

const BANKS = 'abcd';
const ALL_PROTOCOLS = new Set([12, 13, 14, PROTOCOL_VERSION]);
/** The time in Δ in which a requested epoch would have begun. */
const START_DELTAS = 30;

/** Chooses the release with which these banks start from now on. */
export function installRelease(cluster: Cluster, banks: string, release: 'earlier' | 'this'): void {
  for (const bank of banks) {
    cluster.nodes.get(bank)!.onBoot = (process) => {
      if (release === 'earlier') process.substitute(currentProtocols, ALL_PROTOCOLS);
    };
  }
}

class Migration {
  readonly violations: string[] = [];
  readonly coverage = {
    'a refused epoch': false,
    'a finished epoch that one bank had not begun': false,
    'a first epoch after the consents': false,
    'a stop in a begun epoch': false,
  };
  /** The epochs in which a bank of the earlier release has announced `go`. */
  readonly #begunEarlier = new Set<number>();
  /** The banks that have begun each epoch under the older protocol. */
  readonly #begunBy = new Map<number, Set<string>>();
  readonly #upgraded = new Set<string>();
  #consents = 0;
  /** Whether any bank had sealed the interrupted epoch when the power failed. */
  #isSealed = false;

  constructor(
    private readonly world: FetchingWorld,
    private readonly scenario: MigrationScenario,
  ) {
    for (const bank of BANKS) this.#watchStatuses(bank);
    world.onLog = (bank, event, { epoch }) => {
      if (event === 'evidence') this.violations.push(`agreement: ${bank} accuses a bank`);
      if (event === 'epoch begun') this.#onBegun(bank, epoch as number);
    };
  }

  async run(): Promise<void> {
    const { world, scenario } = this;
    installRelease(world.cluster, BANKS, 'earlier');
    await world.start();
    await world.seal(scenario.sealed);
    if (scenario.rotates)
      await world.changeManifest(BANKS, { rotate: ['b'] }, { protocol: scenario.protocol });
    if (scenario.cutMs !== null) await this.#interrupt(scenario.cutMs);

    const backup = world.node('d').backUp();
    if (scenario.trouble === 'restored') restoreBackup(world.node('d'), backup);
    if (!scenario.hurries) {
      await this.#upgrade(scenario.trouble === 'needed' ? 'abd' : BANKS);
      await this.#finishBegunEpoch();
      if (scenario.trouble === 'needed') await this.#upgrade('c');
      await this.#requestInVain();
    }
    await this.#moveToNewest();
    if (scenario.trouble === 'old-backup') {
      restoreBackup(world.node('d'), backup);
      await world.start('d');
    }
    await this.#sealUnderNewest();
  }

  #watchStatuses(bank: string): void {
    this.world.node(bank).wrapLinks = (links) => {
      const isEarlier = !this.#upgraded.has(bank);
      const lies = !isEarlier && bank === 'd' && this.scenario.trouble === 'false-go';
      const send = links.send.bind(links);
      links.send = (to, frame) => {
        const { channel, message } = decodeFrame(frame);
        const status = channel === 'start-barrier' ? decodeBarrierStatus(message) : null;
        if (isEarlier && status?.stage === 'go') this.#begunEarlier.add(status.epoch);
        if (!status || !lies) return send(to, frame);
        return send(
          to,
          encodeFrame('start-barrier', encodeBarrierStatus({ ...status, stage: 'go' }, status.sentAt)),
        );
      };
      return links;
    };
  }

  /** Requires a reason for each epoch that a bank begins under the older protocol. */
  #onBegun(bank: string, epoch: number): void {
    const { cluster } = this.world;
    const { manifest } = cluster.generationAt(epoch);
    if (manifest.protocol === PROTOCOL_VERSION) return;
    this.#begunBy.set(epoch, new Set(this.#begunBy.get(epoch)).add(bank));
    if (this.#begunEarlier.has(epoch)) return;
    if (cluster.firstEpochs.includes(epoch) && this.#consents >= manifest.quorum) {
      this.coverage['a first epoch after the consents'] = true;
    } else this.violations.push(`older protocol: ${bank} begins epoch ${epoch}`);
  }

  async #upgrade(banks: string): Promise<void> {
    installRelease(this.world.cluster, banks, 'this');
    for (const bank of banks) this.#upgraded.add(bank);
    await this.world.start(banks);
  }

  /** Requests an epoch of both releases, and cuts the power of all banks soon after it may have begun. */
  async #interrupt(cutMs: number): Promise<void> {
    const { world, scenario } = this;
    await this.#upgrade(scenario.early);
    if (scenario.trouble === 'needed') world.crash('d');
    await world.wait(5);
    await this.#request();
    const end = world.now + START_DELTAS * DELTA;
    while (!this.#begunEarlier.has(world.day) && world.now < end) await world.cluster.scheduler.advance(5);
    await world.cluster.scheduler.advance(cutMs);
    this.#isSealed = [...BANKS].some((bank) => world.hasFile(bank, world.day));
    world.crash(BANKS);
  }

  /** Requires a seal without any consent if two banks, which are f + 1, have begun the epoch and kept their logs. */
  async #finishBegunEpoch(): Promise<void> {
    const { world, scenario } = this;
    const begun = new Set(this.#begunBy.get(world.day));
    if (!begun.has('a') || !begun.has('b') || this.#isSealed) return;
    await world.until('a begun epoch is not finished', () => world.hasFile('a', world.day));
    this.coverage['a finished epoch that one bank had not begun'] = scenario.trouble === 'needed';
  }

  /** Asks all running banks for their present epoch. */
  async #request(): Promise<void> {
    for (const node of this.world.cluster.nodes.values())
      if (node.isRunning) await node.handle!.requestEpoch();
  }

  async #requestInVain(): Promise<void> {
    const { world, scenario } = this;
    await world.wait(START_DELTAS);
    const epoch = this.#epochOf('a');
    if (scenario.hesitates && world.cluster.firstEpochs.includes(epoch) && !this.#begunEarlier.has(epoch)) {
      const successor = world.cluster.prepareSuccessor(
        {},
        { name: 'same protocol', protocol: scenario.protocol },
      );
      for (const bank of BANKS) world.node(bank).consentTo(successor);
      world.cluster.generations.pop();
    }
    await this.#request();
    await world.wait(START_DELTAS);
    this.coverage['a refused epoch'] = this.#epochOf('a') === epoch;
  }

  #epochOf(bank: string): number {
    return this.world.node(bank).handle!.status().epoch;
  }

  /** Requires the change once the banks consent. */
  async #moveToNewest(): Promise<void> {
    const { world, scenario } = this;
    const successor = world.cluster.prepareSuccessor({}, { protocol: PROTOCOL_VERSION });
    for (const bank of scenario.consents) {
      world.node(bank).consentTo(successor);
      this.#consents++;
      if (!scenario.hurries) await world.wait(5);
    }
    if (scenario.hurries) {
      await this.#upgrade(BANKS);
      await this.#request();
    }
    const hasMoved = (bank: string) => world.node(bank).handle!.status().protocol === PROTOCOL_VERSION;
    await world.until('the banks keep the older protocol', () => [...BANKS].every(hasMoved));
    this.coverage['a stop in a begun epoch'] = this.#begunEarlier.has(world.cluster.firstEpochs.at(-1)!);
  }

  /** Requires an epoch that compares all honest banks, and every table at each bank. */
  async #sealUnderNewest(): Promise<void> {
    const { world, scenario } = this;
    await world.wait(START_DELTAS);
    world.day = this.#epochOf('a');
    await world.seal(2);
    const { notCompared } = await world.result('a', world.day - 1);
    const leftOut = notCompared.filter(({ bank }) => bank !== 'd' || scenario.trouble !== 'false-go');
    ensure(leftOut.length === 0, `inclusion: the last epoch lacks ${leftOut[0]?.bank}`);
    await world.until('a bank lacks a table', async () => (await world.difference()) === null);
  }
}

/** Runs a scenario, and returns what it has violated and covered. */
export function runMigration(scenario: MigrationScenario): Promise<Verdict> {
  const { protocol, profile } = scenario;
  return FetchingWorld.run({ protocol, profile, hasFunction: false }, async (world) => {
    const migration = new Migration(world, scenario);
    await migration.run().catch((error) => migration.violations.push(violationOf(error)));
    return { violations: migration.violations, coverage: migration.coverage };
  });
}

function drawMigration(seed: number): MigrationScenario {
  const random = new Random(`migration ${seed}`);
  const sealed = random.int(3);
  const profile = random.pick(['shared', 'guarded', 'guarded', 'private'] as const);
  const trouble = random.pick([
    'needed',
    'needed',
    'needed',
    'restored',
    'old-backup',
    'false-go',
    null,
  ] as const);
  const isNeeded = trouble === 'needed';
  return {
    protocol: OLDEST_PROTOCOL + (seed % (PROTOCOL_VERSION - OLDEST_PROTOCOL)),
    profile,
    sealed,
    rotates: sealed > 0 && random.chance(0.3),
    // Without d, the earlier release begins an epoch only if all three others have it.
    early: isNeeded ? '' : random.pick(['', '', 'd', 'c', 'bc']),
    cutMs: isNeeded || random.chance(0.6) ? random.int(DELTA / 2) : null,
    trouble,
    hurries: random.chance(0.3),
    // The simulated banks have room for the shares of only one successor.
    hesitates: profile !== 'private' && random.chance(0.5),
    consents: random.shuffle([...BANKS]).join(''),
  };
}

export const migrationCampaign = (): Campaign<MigrationScenario> => ({
  draw: drawMigration,
  run: runMigration,
  smaller: (scenario) =>
    [{ rotates: false }, { early: '' }, { cutMs: null }, { trouble: null }, { hesitates: false }]
      .map((simpler) => ({ ...scenario, ...simpler }))
      .filter((each) => !isDeepStrictEqual(each, scenario)),
  maxShrinkRuns: 5,
  minCoverage: {
    'a refused epoch': 0.4,
    'a finished epoch that one bank had not begun': 0.05,
    'a first epoch after the consents': 0.1,
  },
});
