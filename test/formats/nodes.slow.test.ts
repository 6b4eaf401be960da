import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { loadSqlite } from '../../src/host/storage/sqlite.js';
import { openBank } from '../../src/node/index.js';
import { withChecksum } from '../../src/node/ledger/files.js';
import { OWN_LABEL, readStateLabel } from '../../src/node/storage/state-version.js';
import { build, concordat, refusal } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { memoryTransports } from '../host/transport/memory-streams.js';
import { openBanks, PASSWORD, runEpoch, TABLE_BANKS, unpackFolders } from './banks.js';
import { RELEASES } from './releases.js';

beforeAll(() => build());

/** Returns a new folder with the nodes of a release, and a function that runs a command there. */
function nodesOf(release: string) {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  unpackFolders(readFileSync(join(release, 'nodes.zip')), folder.path);
  return { folder, run: (line: string) => concordat(folder.path, ...line.split(' ')) };
}

async function open(...args: Parameters<typeof openBanks>) {
  const banks = await openBanks(...args);
  onTestFinished(async () => void (await Promise.all(banks.map((bank) => bank.close({ force: true })))));
  return banks;
}

describe.each(RELEASES)('the nodes of release $version', ({ folder: release }) => {
  it('resume their table, log, decisions and ledger, and export the result', async () => {
    const { folder, run } = nodesOf(release);
    const rows = ['12.50', '7.00', '1.00'].map((balance, i) => ({ account: `${i + 1}`, balance }));
    const banks = await open(folder.path, TABLE_BANKS, () => rows);
    const north = banks[0]!;
    await runEpoch(banks, 2);
    expect(folder.text('north/results/000002/changes.csv')).toBe('change,account,balance\nadded,3,1.00\n');
    expect(await north.log.outcomeOf('first')).toMatchObject({ status: 'executed' });
    await banks[1]!.log.submit([{ kind: 'note', payload: Uint8Array.of(8) }]);
    expect([...(await banks[1]!.log.get('north'))!]).toEqual([7]);
    expect(await north.decisions.decided('fee')).toMatchObject({ outcome: 'approved' });
    await Promise.all(banks.map((bank) => bank.close()));

    expect((await run('export --config north/node.json --epoch 1 --out old')).code).toBe(0);
    expect(folder.text('old/reconciled.csv')).toBe(
      readFileSync(join(release, 'private/reconciled.csv'), 'utf8'),
    );
    expect((await run('export --config north/node.json --out new')).code).toBe(0);
    const verify = 'verify --manifest north/manifest.json --successors north/successors new/seal.json';
    expect((await run(`${verify} --result new/reconciled.csv`)).stdout).toContain('3 rows');
    expect((await run('breaks verify --config west/node.json')).code).toBe(0);
    const listed = await run('breaks list --status cleared --config west/node.json --json');
    expect(JSON.parse(listed.stdout).breaks).toMatchObject([{ owner: 'nora', first: 0, cleared: 2 }]);
  });

  it('are migrated only by a release with a new protocol version', () => {
    const { version, newestProtocol } = readStateLabel(nodesOf(release).folder.at('north/state'))!;
    expect(version === OWN_LABEL.version || newestProtocol < OWN_LABEL.newestProtocol).toBe(true);
  });
});

function raiseLayout(file: string): void {
  const database = new (loadSqlite().DatabaseSync)(file, { readOnly: false });
  database.exec(`PRAGMA user_version = ${99 * 0x0101}`);
  database.close();
}

describe('a node’s file of a newer version', () => {
  const { folder: release } = RELEASES[0]!;
  const NEWER = /version 99, and this release reads .*: upgrade Concordat/;

  it.each(['north.keystore.json', 'shares'])('keeps the node from starting: %s', async (name) => {
    const { folder } = nodesOf(release);
    const file = name === 'shares' ? `shares/${readdirSync(folder.at('north/shares'))[0]}` : name;
    folder.alter(`north/${file}`, { version: 99 });
    await expect(openBanks(folder.path, ['north'], () => [])).rejects.toThrow(NEWER);
  });

  it('is refused by `log verify`, and not reported as damaged', async () => {
    const { folder, run } = nodesOf(release);
    folder.write('north/state/version.json', withChecksum('{"version":99}'));
    const history = folder.at('north/state/from-0/history');
    const bytes = readFileSync(history);
    writeFileSync(history, bytes.with(200, bytes[200]! ^ 1));
    const command = 'log verify north/state/from-0 --manifest north/manifest.json --bank north';
    expect(refusal(await run(command), 2)).toMatch(NEWER);
  });

  it.each(['results/000001/observations.json', 'ledger/secret.json', 'ledger/journal/00000001.json'])(
    'is refused by `breaks`: %s',
    async (name) => {
      const { folder, run } = nodesOf(release);
      const { checksum, ...members } = folder.json(`west/${name}`);
      const text = JSON.stringify({ ...members, version: 99 });
      folder.write(`west/${name}`, checksum === undefined ? text : withChecksum(text));
      expect(refusal(await run('breaks list --config west/node.json'), 2)).toMatch(NEWER);
    },
  );

  it('is refused by `breaks`, if it is the history of observations', async () => {
    const { folder, run } = nodesOf(release);
    raiseLayout(folder.at('west/results/observations/node.sqlite'));
    expect(refusal(await run('breaks list --config west/node.json'), 2)).toMatch(NEWER);
  });

  it('keeps a node from starting, if it is its signature of a successor', async () => {
    const { folder } = nodesOf(release);
    folder.write('left/successors/2.signed.json', { version: 99 });
    const options = { password: PASSWORD, transport: memoryTransports()('left'), records: () => [] };
    await expect(openBank({ config: folder.at('left/node.json'), ...options })).rejects.toThrow(NEWER);
  });

  it('is refused by `export`, if it is a list of results or a database', async () => {
    const { folder, run } = nodesOf(release);
    const command = 'export --config north/node.json --out table';
    raiseLayout(folder.at('north/state/from-0/bases'));
    expect(refusal(await run(command), 2)).toMatch(NEWER);
    const list = 'north/results/000001/list.json';
    const { checksum: _, ...members } = folder.json(list);
    folder.write(list, withChecksum(JSON.stringify({ ...members, version: 99 })));
    expect(refusal(await run(command), 2)).toMatch(/list\.json: it has format version 99/);
  });
});
