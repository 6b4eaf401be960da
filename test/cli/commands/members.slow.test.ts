import { existsSync, rmSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { Api, COUNTING_MACHINE } from '../../extensions/replication/node/ledger-api.js';
import { freeAddresses, PASSWORD } from '../../node/service/world.js';
import { blocksOf, textOf } from '../../package/documents.js';
import { build } from '../built.js';
import { addFingerprints } from '../fingerprints.js';
import { openShell, outputOf, type Run, said, withCarriedFiles } from '../shell.js';

const FOUNDERS = ['north', 'south', 'east', 'west'];
const SCHEMA = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'integer' } },
};
const shell = openShell();
const { folder, variables } = shell;

const start = (line: string, bank?: string) => shell.start(`npx concordat ${line}`, bank);
const expectDone = (runs: readonly Run[]) => Promise.all(runs.map((run) => outputOf(run)));
const refusal = (line: string) => outputOf(start(line), 2);

/** Runs these banks' nodes until the epoch is sealed, and returns the banks whose records it has. */
async function seal(banks: readonly string[], epoch: number): Promise<string[]> {
  const nodes = banks.map((bank) => start(`node --config ${bank}/node.json --until ${epoch}`));
  await expectDone(nodes);
  const lines = nodes[0]!.output
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  return lines.findLast(({ msg }) => msg === 'epoch sealed').inputs.sort();
}

const [keygenLine, addLine, joinLine, , removeLine, , changeLine] = blocksOf(
  withCarriedFiles(textOf('docs/guides/changes.md#change-the-members-or-the-schema')),
)
  .filter(({ language }) => language === 'sh')
  .map(({ code }) => code.trim().replace('npx concordat ', '')) as [
  string,
  string,
  string,
  string,
  string,
  string,
  string,
];

beforeAll(async () => {
  build();
  const addresses = await freeAddresses(5);
  variables.ADDRESS = addresses[4]!;
  folder.write('schema.json', SCHEMA);
  folder.write('export.csv', 'account,balance\n1,10\n2,20\n');
  const banks = Object.fromEntries(FOUNDERS.map((bank, i) => [bank, addresses[i]]));
  folder.write('consortium.json', {
    schema: 'schema.json',
    profile: 'private',
    banks,
    delta: 1000,
    epochs: { gatherMs: 600_000 },
  });
  await addFingerprints(folder.at('consortium.json'), PASSWORD);
  await expectDone(
    FOUNDERS.map((bank) =>
      start('node init consortium.json --bank $BANK --data export.csv --kdf-cost 10', bank),
    ),
  );
});

describe('the guide to changing members and terms, under the private profile', () => {
  it('refuses changes that cannot work, before it writes anything', async () => {
    const add = `node add-bank central --config north/node.json --fingerprint ${'0'.repeat(64)}`;
    const before = folder.text('north/node.json');
    expect(await refusal('node change --config north/node.json')).toContain('Name what is to change');
    expect(await refusal(removeLine)).toContain('the private profile needs four banks');
    expect(await refusal(removeLine.replace('west', 'nobody'))).toContain('nobody is not a member');
    expect(await refusal(`${add} --address $ADDRESS --role payer`)).toContain('It has no roles');
    expect(await refusal(`${add.replace('central', 'west')} --address $ADDRESS`)).toContain(
      'already a member',
    );
    folder.write(
      'north/reconcile-function.mjs',
      "export default { name: 'model', version: 1, run: () => [] };",
    );
    expect(await refusal('node change --config north/node.json --reconcile-function model@2')).toContain(
      'has model@1, but the manifest names model@2',
    );
    rmSync(`${folder.path}/north/reconcile-function.mjs`);
    expect(folder.text('north/node.json')).toBe(before);
  });

  it('adds a bank with one command at each bank, and only under its own keys', {
    timeout: 300_000,
  }, async () => {
    const { fingerprint } = JSON.parse(
      await outputOf(start(`${keygenLine} --kdf-cost 10 --json 2>/dev/null`)),
    );
    variables.FINGERPRINT = '0'.repeat(64);
    const misled = start(addLine, 'north');
    await said([misled], 'waiting for');
    const [, consortiumId, genesisId] = /--consortium-id\s+(\w+)\s+--genesis-id\s+(\w+)/.exec(misled.output)!;
    Object.assign(variables, { CONSORTIUM_ID: consortiumId, GENESIS_ID: genesisId });
    const joining = start(joinLine);
    await said([misled], 'do not have the fingerprint');
    expect(misled.output).toContain('the sealed table is kept: central will fetch every row');
    misled.child.kill();
    await misled.ended;
    expect(existsSync(folder.at('exchange/add-central/north.reveal.json'))).toBe(false);

    variables.FINGERPRINT = fingerprint;
    const adding = FOUNDERS.map((bank) => start(addLine, bank));
    await said(adding, 'for the node to switch');
    const nodes = FOUNDERS.map((bank) => start('node --config $BANK/node.json --until 1', bank));
    await expectDone([...adding, joining]);
    expect(joining.output).toMatch(/unsigned in the invitation.*epochs \{.*"timezone":"UTC"/);
    expect(joining.output).toContain(folder.json('north/successors/after-0.manifest.json').consortiumId);
    expect(folder.json('north/successors/after-0.manifest.json').oprf).toMatchObject({ version: 1 });
    nodes.push(start('node --config central/node.json --until 1'));
    await expectDone(nodes);
    expect(folder.text('central/results/000001/changes.csv')).toContain('2,20');
    await expectDone([
      start(
        'verify --manifest central/manifest.json --successors central/successors central/results/000001/seal.json',
      ),
      start(addLine, 'north'),
    ]);
  });

  it('removes a bank that is not running, and can be run again', {
    tags: 'long',
    timeout: 300_000,
  }, async () => {
    const staying = ['central', 'east', 'north', 'south'];
    const first = staying.map((bank) => start(removeLine, bank));
    await said(first, 'for the node to switch');
    for (const { child } of first) child.kill();
    await Promise.all(first.map(({ ended }) => ended));
    const second = staying.map((bank) => start(removeLine, bank));
    await said(second, 'for the node to switch');
    expect(await seal(staying, 2)).toEqual(staying);
    await expectDone(second);
    expect(folder.json('north/successors/after-1.manifest.json').banks).toHaveLength(4);
    expect(folder.json('north/successors/after-1.manifest.json').oprf).toMatchObject({ version: 2 });
    expect(existsSync(folder.at('north/successors/2.succession.json'))).toBe(true);
  });

  it('adds a column with one command at each bank, and lists only the row that changed', {
    tags: 'long',
    timeout: 300_000,
  }, async () => {
    const banks = ['central', 'east', 'north', 'south'];
    const line = changeLine;
    const fields = { ...SCHEMA.fields, branch: { type: 'string', optional: true } };
    folder.write('next-schema.json', { ...SCHEMA, version: 2, fields });
    folder.write('export.csv', 'account,balance,branch\n1,10,\n2,20,\n');
    const mistyped = start(`${line} --delta 999`, 'north');
    await said([mistyped], 'waiting for');
    mistyped.child.kill();
    await mistyped.ended;

    const changing = banks.map((bank) => start(line, bank));
    await said(changing, 'the node to switch');
    expect(changing[0]!.output).toMatch(/table starts empty.* two OPRF evaluations .* only real changes/);
    folder.write('export.csv', 'account,balance,branch\n1,10,\n2,20,Leeds\n');
    await seal(banks, 3);
    await expectDone(changing);
    expect(folder.text('north/results/000003/changes.csv')).toBe(
      '#change,account,balance,branch\nchanged,2,20,Leeds\n',
    );
    expect(changing[0]!.output).toContain('version 3');
    // A repeated command finds its terms in force.
    await expectDone([start(line, 'north')]);
  });
});

describe('a consortium with a replicated log and no table', { tags: 'long' }, () => {
  it('removes a bank, and takes it back with new keys and an empty store', { timeout: 300_000 }, async () => {
    const [http, ...addresses] = await freeAddresses(5);
    const banks = Object.fromEntries([...'abcd'].map((bank, i) => [bank, addresses[i]]));
    folder.write('machine.mjs', COUNTING_MACHINE);
    folder.write('log.json', { name: 'counts', banks, replication: { machine: 'machine.mjs' } });
    await addFingerprints(folder.at('log.json'), PASSWORD);
    const staying = [...'abc'];
    const init = 'node init log.json --bank $BANK --exchange log-exchange --kdf-cost 10';
    await expectDone([...staying.map((bank) => start(init, bank)), start(`${init} --http ${http}`, 'd')]);
    const run = 'node --config $BANK/node.json';
    const nodes = staying.map((bank) => start(run, bank));

    /** Starts the node of bank d, submits one operation there, and stops it again. */
    const submitAtD = async (id: string) => {
      const node = start(run, 'd');
      await said([node], 'in service');
      const { body } = await new Api(`http://${http}`, folder.text('d/token').trim()).count(id);
      node.child.kill();
      await node.ended;
      return body;
    };
    expect(await submitAtD('before')).toEqual({ outcomes: [{ type: 'done', value: 1 }] });

    await expectDone(staying.map((bank) => start('node remove-bank d --config $BANK/node.json', bank)));
    rmSync(folder.at('d'), { recursive: true });
    const { fingerprint } = JSON.parse(
      await outputOf(start('node keygen --bank d --kdf-cost 10 --json 2>/dev/null')),
    );
    const add = `node add-bank d --config $BANK/node.json --address ${banks.d} --fingerprint ${fingerprint}`;
    const adding = staying.map((bank) => start(add, bank));
    await said(adding, 'waiting for');
    const [ids] = /--consortium-id \w+ --genesis-id \w+/.exec(adding[0]!.output.replaceAll(/\s+/g, ' '))!;
    const joining = start(`node join --bank d --machine machine.mjs --http ${http} ${ids}`);
    await expectDone([joining, ...adding]);
    expect(await submitAtD('after')).toEqual({ outcomes: [{ type: 'done', value: 2 }] });
    for (const { output } of nodes) expect(output).not.toContain('epochs skipped');
  });
});
