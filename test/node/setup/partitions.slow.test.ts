import { chmodSync, existsSync, rmSync } from 'node:fs';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { backUpNode } from '../../../src/node/backup/backup.js';
import { restoreNode } from '../../../src/node/backup/restore.js';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { readNode } from '../../../src/node/jobs/read-node.js';
import { expectPortRanges } from '../../../src/node/setup/partitions.js';
import { build, concordat, refusal } from '../../cli/built.js';
import { addFingerprints } from '../../cli/fingerprints.js';
import { textOf } from '../../package/documents.js';
import { concurrently } from '../../runner/bundled-cli.js';
import { freeAddresses, World } from '../service/world.js';

const BANKS = { north: 'north:7400', south: 'south:7400', east: 'east:7400', west: '[::1]:7400' };

function consortium(terms: object) {
  const folder = new World();
  onTestFinished(() => folder.remove());
  folder.write('schema.json', textOf('examples/partitions/schema.json'));
  folder.write('consortium.json', { schema: 'schema.json', profile: 'private', banks: BANKS, ...terms });
  chmodSync(folder.write('password', 'correct horse battery'), 0o600);
  const options = '--data part-{partition}.csv --password-file password --kdf-cost 10 --json'.split(' ');
  const init = (bank: string) =>
    [folder.path, 'node', 'init', 'consortium.json', '--bank', bank, ...options] as const;
  /** Makes the keys of all banks, and runs `node init` at each. */
  async function initAll() {
    await addFingerprints(folder.at('consortium.json'), 'correct horse battery');
    return Promise.all(Object.keys(BANKS).map((bank) => concurrently(...init(bank))));
  }
  return { folder, init, initAll };
}

beforeAll(() => build());

describe('node init with partitions', { timeout: 120_000 }, () => {
  it('creates a valid node for each range under the private profile, whose check names a long row, and never replaces a lost log', async () => {
    const { folder, init, initAll } = consortium({ partitions: ['100', '200'] });
    const fields = { id: { type: 'integer' }, note: { type: 'string', maxLength: 9000 } };
    folder.write('schema.json', { name: 'notes', version: 1, absence: 'vote', key: ['id'], fields });
    for (const { stdout } of await initAll())
      expect(JSON.parse(stdout)).toMatchObject({ profile: 'private' });
    const { setup, problems } = await inspectNode(folder.at('north/partitions/2/node.json'), {});
    expect(problems).toEqual([]);
    expect(await setup!.keyring.shareOf(setup!.consortium)).toHaveLength(32);
    expect(setup!.consortium.manifest.schema.partition).toEqual({
      index: 2,
      count: 3,
      bounds: ['100', '200'],
    });
    expect(setup!.config).toMatchObject({
      listen: 'north:7402',
      peers: { west: '[::1]:7402' },
      data: { source: expect.stringMatching(/part-2\.csv$/) },
    });
    // Such a node would be a second copy of partition 0.
    expect(existsSync(folder.at('north/node.json'))).toBe(false);

    folder.write('part-2.csv', `id,note\n201,x\n202,${'x'.repeat(9000)}\n`);
    expect(await concordat(folder.at('north/partitions/2'), 'node', 'check')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/no schedule$/m),
      stderr: expect.stringMatching(/the row with the key "?202/),
    });

    for (const name of ['partitions.json', 'partitions/1/state'])
      rmSync(folder.at(`north/${name}`), { recursive: true });
    expect(refusal(await concordat(...init('north')), 2)).toContain('has a manifest and no log');
  });

  it('proposes the OPRF allowance of the largest partition, names those that it cannot read, and allows a top-up', async () => {
    const { folder, initAll } = consortium({ partitions: ['100', '5000'] });
    const rows = Array.from({ length: 1200 }, (_, i) => `${100 + i},1.00\n`);
    folder.write('part-0.csv', 'id,amount\n1,1.00\n');
    folder.write('part-1.csv', `id,amount\n${rows.join('')}`);
    for (const { stderr } of await initAll())
      expect(stderr.replace(/\s+/g, ' ')).toMatch(/for partition 2: .* more than 1,200 rows.* --rows/);
    const { consortium: inForce } = await readNode(folder.at('north/partitions/0/node.json'));
    expect(inForce.manifest.oprf!.allowances).toEqual([1200, 1200, 1200, 1200]);

    // A partition that has outgrown it names a top-up that works as it is written.
    const grown = Array.from({ length: 2500 }, (_, i) => `${100 + i},1.00\n`);
    folder.write('part-1.csv', `id,amount\n${grown.join('')}`);
    const inBankFolder = (line: string) => concordat(folder.at('north'), ...line.split(' '));
    const { stdout, stderr } = await inBankFolder('node check --config partitions/1/node.json');
    const [, topUp] = /`concordat (node top-up .*?)`/.exec((stdout + stderr).replace(/\s+/g, ' '))!;
    expect(await inBankFolder(topUp!)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('partition 1'),
    });
  });

  it('creates hash partitions under guarded, and warns of guessing', async () => {
    const { folder, initAll } = consortium({ profile: 'guarded', partitions: 2 });
    for (const { stderr } of await initAll())
      expect(stderr).toMatch(/balances by IBAN are not protected.*profile\.md/s);
    const { setup, problems } = await inspectNode(folder.at('north/partitions/1/node.json'), {});
    expect([problems, setup!.consortium.manifest.profile]).toEqual([[], 'guarded']);
  });

  it('creates partitions that start from a backup without --log lost, and show the loss on their pages', async () => {
    const { folder, init } = consortium({ profile: 'shared', partitions: 2, banks: { north: BANKS.north } });
    expect(await concordat(...init('north'))).toMatchObject({ code: 0 });
    await backUpNode(folder.at('north/partitions.json'), folder.at('north.tgz'));
    await restoreNode(folder.at('north.tgz'), folder.at('restored'));
    for (const [node, store] of [
      ['north/partitions/0', 'no loss declared'],
      ['restored/partitions/0', 'lost or restored'],
      ['restored/partitions/1', 'lost or restored'],
    ] as const) {
      const [listen] = await freeAddresses(1);
      folder.alter(`${node}/node.json`, { listen });
      await folder.start([node]);
      const page = await folder.pageOf(node).finally(() => folder.halt());
      expect(page).toContain(store);
    }
  });

  it('refuses hash partitions under the private profile before it writes anything, and says why', async () => {
    const { folder, init } = consortium({ partitions: 8 });
    expect(refusal(await concordat(...init('north')), 2)).toContain('rule out all but 1 in 8 guesses');
    expect(existsSync(folder.at('north'))).toBe(false);
  });

  it('refuses ranges of ports that overlap or are too high', () => {
    expectPortRanges({ a: 'host:7400', b: 'host:7408', c: 'other:7401' }, 8);
    expect(() => expectPortRanges({ a: 'host:7407', b: 'host:7400' }, 8)).toThrow('include that of a');
    expect(() => expectPortRanges({ a: 'host:65529' }, 8)).toThrow('the highest port');
  });
});
