// The simulated banks and the assertions of the attacks on a recovery.

import { epochFolder } from '../../src/node/results/folders.js';
import { writeRetirement } from '../../src/node/service/reconfiguration.js';
import {
  prepareRecovery,
  type RecoveringNode,
  type RecoveryChange,
  startingPosition,
} from '../../src/node/setup/recovery.js';
import { asOption } from '../../src/node/setup/wording.js';
import { makeDirectory } from '../../src/system/output.js';
import { Cluster, type SimulatedNode } from '../../src/testing/cluster.js';
import { Random } from '../../src/virtual/random.js';
import { loadCryptography } from '../campaign/nodes/cryptography.js';
import { createRecoverable, RecoveryAttempt } from '../campaign/nodes/recovery-attempt.js';
import { SCHEMA, tableOf } from '../campaign/nodes/tables.js';

const cryptography = await loadCryptography();
const POLL_MS = 50;
const PATIENCE_MS = 60_000;

/** Rejects unless a command fails with this text: as `accepted` if it succeeds, and as `misreported` if it fails otherwise. */
export async function expectRefusal(command: Promise<unknown>, refusal: string): Promise<void> {
  const message = await command.then(
    () => null,
    (error: Error) => error.message,
  );
  if (message === null) throw new Error(`accepted: nothing says "${refusal}"`);
  if (!message.includes(refusal)) throw new Error(`misreported: ${message}`);
}

/** Throws the violation unless the condition holds. */
export function expectThat(condition: unknown, violation: string): void {
  if (!condition) throw new Error(`violated: ${violation}`);
}

/** Banks whose names are one letter each. Their nodes run only within a method. Bank a is the one under attack. */
export class RecoveryCluster extends Cluster {
  readonly attempt = new RecoveryAttempt(this);
  /** The fields of all log lines, as JSON. */
  readonly lines: string[] = [];
  /** The records of every bank. */
  table = tableOf(0);
  readonly a = this.node('a');

  constructor(
    readonly banks: string,
    schema: Cluster['options']['terms']['schema'] = SCHEMA,
  ) {
    super({
      ...cryptography(),
      banks: [...banks],
      deal: createRecoverable,
      random: new Random(1),
      startTime: Date.UTC(2030, 0, 1),
      terms: { schema, parameters: { delta: 200, statistics: 'none' } },
      configOf: () => ({ epochs: { gatherMs: 1000 } }),
      records: () => this.table,
      onLog: (_bank, _level, _event, fields) => this.lines.push(JSON.stringify(fields)),
    });
  }

  node(bank: string): SimulatedNode {
    return this.nodes.get(bank)!;
  }

  /** Starts these banks' nodes, does some work, and kills them. */
  async runNodes(banks: string, work = async (): Promise<void> => {}): Promise<void> {
    for (const bank of banks) await this.node(bank).start();
    await work();
    for (const bank of banks) this.node(bank).computer.crash('kill');
  }

  /** Lets time pass until a bank has a file. */
  async awaitFile(bank: string, name: string): Promise<void> {
    for (let waitedMs = 0; this.node(bank).read(name) === null; waitedMs += POLL_MS) {
      if (waitedMs > PATIENCE_MS) throw new Error(`${bank} never writes ${name}`);
      await this.scheduler.advance(POLL_MS);
    }
  }

  seal(epoch: number, banks = this.banks): Promise<void> {
    return this.runNodes(banks, async () => {
      for (const bank of banks) await this.node(bank).handle!.requestEpoch();
      for (const bank of banks) await this.awaitFile(bank, `${epochFolder('results', epoch)}/epoch.json`);
    });
  }

  /** Seals epoch 0, and signs an ordinary successor from epoch 1. */
  async changeManifest(): Promise<void> {
    await this.seal(0);
    const successor = this.prepareSuccessor({});
    for (const bank of this.banks) this.node(bank).consentTo(successor);
    await this.runNodes(this.banks, () => this.awaitFile('a', 'successors/1.succession.json'));
  }

  /** Runs a function as a command of bank a. */
  atA<T>(command: (node: RecoveringNode) => T | Promise<T>): Promise<T> {
    return this.attempt.run('a', async (node) => command(node));
  }

  /** Runs the first step at bank a. */
  position(): ReturnType<typeof startingPosition> {
    return this.atA(startingPosition);
  }

  /** Runs the second step at all banks that stay, and returns bank a's result. `viewOfA` alters how bank a sees its node. */
  async prepare(given: Partial<RecoveryChange> = {}, viewOfA = (node: RecoveringNode) => node) {
    const change = {
      add: {},
      remove: [],
      roles: [],
      settings: {},
      spell: asOption,
      recoverFrom: 5,
      ...given,
    };
    const commands = [...this.banks]
      .filter((bank) => !given.remove?.includes(bank))
      .map((bank) =>
        this.attempt.run(bank, (node) => prepareRecovery(bank === 'a' ? viewOfA(node) : node, change)),
      );
    await Promise.allSettled(commands);
    const prepared = await commands[0]!;
    return { ...prepared, file: `successors/recovery-${prepared.code}.json` };
  }

  /** Runs the third step at these banks, and ends as it does at the first. */
  async confirm(code: string, banks = 'a'): Promise<void> {
    const commands = [...banks].map((bank) => this.attempt.confirm(bank, code));
    await Promise.allSettled(commands);
    await commands[0];
  }

  /** Runs the second and third step, and returns the code. */
  async recover(): Promise<string> {
    const { code } = await this.prepare();
    await this.confirm(code, this.banks);
    return code;
  }

  /** Retires bank a's first manifest for a recovery from epoch 9 that is never completed. */
  retire(): Promise<void> {
    return this.atA(({ consortium, config }) => {
      makeDirectory(config.successors);
      writeRetirement(consortium.previous ?? consortium, config.successors, 9, '00'.repeat(32));
    });
  }

  /** Replaces members of one of bank a's JSON files. */
  alter(file: string, members: object): void {
    this.a.write(file, { ...JSON.parse(this.a.read(file)!), ...members });
  }
}
