/** Real nodes in this process, whose operators run the real commands, several at a time. */

import { existsSync, rmSync } from 'node:fs';
import { expect, onTestFinished, vi } from 'vitest';
import { run } from '../../../src/cli/program.js';
import { addFingerprints } from '../../cli/fingerprints.js';
import { freeAddresses, PASSWORD, until, World } from '../service/world.js';

const amount = { type: 'decimal', scale: 2 };
const fields = { id: { type: 'integer' }, balance: amount };
/** The next schema drops `fee` and adds `tax`. Exports have both in cents, so neither dialect can serve the other schema. */
export const SCHEMA = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { ...fields, fee: amount },
};
export const NEXT_SCHEMA = { ...SCHEMA, version: 2, fields: { ...fields, tax: amount } };
export const DIALECT = { impliedDecimals: { balance: 2, fee: 2 } };
export const NEXT_DIALECT = { impliedDecimals: { balance: 2, tax: 2 } };

/** Returns the table that the export of an epoch means, under the first schema or the next. */
export function expectedTable(epoch: number, { isNext = false, ids = [1, 2] } = {}): string {
  const rows = ids.map((id) => `${id},${epoch + 1}.25,${isNext ? '0.75' : '1.50'}\n`);
  return `id,balance,${isNext ? 'tax' : 'fee'}\n${rows.join('')}`;
}

/** A consortium that ends with its test. In a command, `./` stands for its folder. */
export class OperatedWorld extends World {
  /** All that commands have printed, on one line. */
  printed = '';

  /** @param files further files that the terms name, by their names */
  static async create(
    banks: string,
    terms: object = {},
    files: Record<string, object> = {},
  ): Promise<OperatedWorld> {
    const world = new OperatedWorld();
    vi.stubEnv('CONCORDAT_PASSWORD', PASSWORD);
    for (const stream of [process.stdout, process.stderr])
      vi.spyOn(stream, 'write').mockImplementation((text) => {
        world.printed += String(text).replace(/\s+/g, ' ');
        return true;
      });
    onTestFinished(async () => {
      await world.halt();
      vi.restoreAllMocks();
      vi.unstubAllEnvs();
      world.remove();
    });
    const addresses = await freeAddresses(banks.length);
    world.write('schema.json', { ...SCHEMA, dialects: { '*': DIALECT } });
    world.write('next.json', { ...NEXT_SCHEMA, dialects: { '*': NEXT_DIALECT } });
    for (const [name, json] of Object.entries(files)) world.write(name, json);
    world.write('terms.json', {
      schema: 'schema.json',
      profile: 'shared',
      statistics: 'none',
      delta: 300,
      epochs: { gatherMs: 120_000 },
      banks: Object.fromEntries([...banks].map((bank, i) => [bank, addresses[i]])),
      ...terms,
    });
    await addFingerprints(world.at('terms.json'), PASSWORD);
    world.exportFor(0);
    const init = 'node init ./terms.json --data ./export.csv --exchange ./exchange --kdf-cost 10';
    await Promise.all([...banks].map((bank) => world.command(`${init} --bank ${bank} --out ./${bank}`)));
    return world;
  }

  /** Starts a command, and resolves with its exit code. */
  async spawn(line: string): Promise<number> {
    const code = await run(line.split(' ').map((word) => (word.startsWith('./') ? this.at(word) : word)));
    process.exitCode = undefined;
    return code;
  }

  /** Runs a command, checks its exit code, and returns what it prints. */
  async command(line: string, code = 0): Promise<string> {
    const from = this.printed.length;
    expect(await this.spawn(line), this.printed.slice(from)).toBe(code);
    return this.printed.slice(from);
  }

  exportFor(epoch: number): void {
    this.write('export.csv', `id,balance,fee,tax\n1,${epoch + 1}25,150,75\n2,${epoch + 1}25,150,75\n`);
  }

  /** Runs `node …` for these nodes until each has consented. The commands go on waiting, until `ended`. */
  async propose(nodes: readonly string[], change: string): Promise<{ ended: Promise<number[]> }> {
    const from = this.printed.length;
    const ended = Promise.all(
      nodes.map((node) => this.spawn(`node ${change} --exchange ./exchange --config ./${node}/node.json`)),
    );
    const haveConsented = () => this.printed.slice(from).split('to withdraw, delete').length > nodes.length;
    await Promise.race([ended, until(haveConsented)]);
    expect(haveConsented(), this.printed.slice(from)).toBe(true);
    return { ended };
  }

  /** Makes a node's next keys, and returns their fingerprint. */
  async nextKeys(node: string, ...options: string[]): Promise<string> {
    const line = [`node next-keys --config ./${node}/node.json --kdf-cost 10 --json`, ...options].join(' ');
    return /"fingerprint": "(\w+)"/.exec(await this.command(line))![1]!;
  }

  /** Gives bank a new keys, up to the consent of all these nodes. The first is a's own. */
  async proposeRotation(nodes: readonly string[]): Promise<{ ended: Promise<number[]> }> {
    return this.propose(nodes, `change --rotate a --fingerprint ${await this.nextKeys(nodes[0]!)}`);
  }

  /** Deletes the file that the last command of a bank named for a withdrawal. Returns a function that puts it back. */
  withdraw(bank: string): () => void {
    const named = this.printed.match(/(?<=to withdraw, delete )\S+/g)!;
    const file = named.findLast((path) => path.startsWith(this.at(bank)))!.slice(this.path.length);
    const consent = this.text(file);
    rmSync(this.at(file));
    return () => void this.write(file, consent);
  }

  hasSwitched(node: string, epoch: number): boolean {
    return existsSync(this.at(`${node}/successors/${epoch}.succession.json`));
  }

  async sealedTable(node: string, epoch: number): Promise<string> {
    await this.command(`export --config ./${node}/node.json --epoch ${epoch} --out ./sealed`);
    return this.text('sealed/reconciled.csv');
  }

  /** Runs stopped nodes for one epoch with a fresh export, as `--once` does. */
  async runOnce(nodes: readonly string[], epoch: number): Promise<void> {
    this.exportFor(epoch);
    await this.start(nodes, { once: true });
    await Promise.all(nodes.map((node) => this.nodes.get(node)!.ended));
  }
}
