import { cpSync, rmSync } from 'node:fs';
import { readSheet } from 'read-excel-file/node';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { exportBreaks } from '../../../../src/extensions/ledger/export.js';
import { Ledger } from '../../../../src/extensions/ledger/ledger.js';
import { breakDialog } from '../../../../src/extensions/ledger/node/break-dialog.js';
import { ledgerPanel } from '../../../../src/extensions/ledger/node/panel.js';
import { loadPersonKey } from '../../../../src/extensions/ledger/person-keys.js';
import { signStatement } from '../../../../src/extensions/ledger/statements.js';
import { serveOperator } from '../../../../src/node/operator/server.js';
import { createTestManifest } from '../../../../src/sim/simulate/test-manifest.js';
import { build, concordat } from '../../../cli/built.js';
import { Folder } from '../../../cli/folder.js';
import { World } from '../../../node/service/world.js';
import { ledgerAt, worked } from './breaks-fixture.js';

describe('ten epochs, three teams, 40 breaks', () => {
  let [folder, printed] = [undefined as unknown as Folder, ''];
  beforeAll(() => {
    build();
    ({ folder, printed } = worked());
  });
  afterAll(() => folder.remove());
  const verified = (path: string) => concordat(path, 'breaks', 'verify', '--json');
  const copyOf = (bank: string) => {
    const copy = new Folder();
    cpSync(folder.at(`o/${bank}`), copy.path, { recursive: true });
    onTestFinished(() => copy.remove());
    return copy;
  };

  it('end with none, and every statement verifies', async () => {
    expect(
      [...printed.matchAll(/(\d+) left, P-139 is (\w+)/g)].map(([, n, status]) => `${n} ${status}`).join(),
    ).toBe('40 open,34 open,28 open,22 open,16 open,10 open,4 open,1 open,1 resolved,0 cleared');
    for (const [bank, statements] of Object.entries({ north: 43, south: 43, east: 40 })) {
      const found = JSON.parse((await verified(folder.at(`o/${bank}`))).stdout);
      expect(found).toMatchObject({
        valid: true,
        seals: 10,
        statements,
      });
    }
  });

  const entry = 'ledger/journal/00000002.json';
  const edit = (copy: Folder, file: string, from: string, to: string) =>
    copy.write(file, copy.text(file).replace(from, to));
  it.each<[string, string, (copy: Folder) => unknown]>([
    ['not that of nora', 'north', (copy) => edit(copy, entry, 'keying-error', 'late-booking')],
    ['does not follow the last', 'north', (copy) => rmSync(copy.at(entry))],
    ['of another bank', 'north', (copy) => copy.write(entry, folder.text(`o/south/${entry}`))],
    ['secret.json is missing', 'north', (copy) => rmSync(copy.at('ledger/secret.json'))],
  ])('do not verify when tampered with: %s', async (said, bank, tamper) => {
    const copy = copyOf(bank);
    tamper(copy);
    expect(await verified(copy.path)).toMatchObject({ code: 1, stderr: expect.stringContaining(said) });
  });

  it('show no sensitive value in the commands or on the page', async () => {
    const ledger = await ledgerAt(folder.at('o/north/node.json'));
    const { id } = ledger.breaks().find(({ sides }) => sides.some(({ value }) => value === '***'))!;
    const shown = [breakDialog(ledger, id).markup];
    for (const line of [`show ${id}`, 'list --status cleared --json'])
      shown.push((await concordat(folder.at('o/north'), 'breaks', ...line.split(' '))).stdout);
    for (const text of shown) {
      expect(text).toContain('***');
      expect(text).not.toContain('Customer');
    }
  });

  it('take no unsigned action or policy', async () => {
    const ledger = await ledgerAt(copyOf('north').at('node.json'));
    const unsigned = () => new Uint8Array();
    const comment = { type: 'comment', by: 'nora', break: ledger.breaks()[0]!.id } as const;
    expect(() => ledger.act(comment, unsigned)).toThrow('not that of nora');
    expect(() => ledger.act({ type: 'policy', people: [] }, unsigned)).toThrow('not that of north');
  });

  it('take a policy under a successor, but not under a manifest that is not in force', async () => {
    const { manifest, options } = await ledgerAt(copyOf('north').at('node.json'));
    const next = await createTestManifest({ banks: ['north', 'south'], schema: manifest.schema, seed: 2 });
    const withSuccessorFrom = (first: number) =>
      new Ledger({ ...options, manifestAt: (epoch) => (epoch < first ? manifest : next.manifest) }).refresh();
    const ledger = await withSuccessorFrom(10);
    ledger.act({ type: 'policy', people: [] }, (message) =>
      next.secrets[0]!.sign(message, options.suite.identity),
    );
    expect((await withSuccessorFrom(10)).verify()).toMatchObject({ seals: 10, statements: 44 });
    await expect(withSuccessorFrom(11)).rejects.toThrow('of another consortium');
  });

  it('are exported without a sensitive value or a formula', async () => {
    const lines = (await ledgerAt(folder.at('o/north/node.json'))).breaks();
    expect(lines.length).toBe(40);
    expect(lines[0]).toMatchObject({
      key: 'P-139',
      first: 0,
      last: 8,
      age: 9,
      proposer: 'nora',
      approver: 'nils',
    });
    lines[0]!.comment = '=A1&"<b>"';
    const [csv, json] = [String(await exportBreaks(lines, 'csv')), String(await exportBreaks(lines, 'json'))];
    const sheet = await readSheet(Buffer.from(await exportBreaks(lines, 'xlsx')));
    expect(csv).toContain(`"'=A1&`);
    expect(sheet[1]).toEqual(expect.arrayContaining(['=A1&"<b>"', 9]));
    for (const text of [csv, json, sheet.join()])
      expect([text.includes('***'), text.includes('Customer')]).toEqual([true, false]);
  });
});

it('nodes seal a correction, and resolutions take two people', async () => {
  const world = new World();
  await world.configure({ epochs: { gatherMs: 30_000 } });
  onTestFinished(async () => {
    await world.halt();
    world.remove();
  });
  const attempt = (bank: string, line: string) =>
    concordat(world.path, 'breaks', ...line.split(' '), ...(bank ? ['--config', `${bank}/node.json`] : []));
  const said = async (bank: string, line: string) => {
    const { stdout, stderr } = await attempt(bank, line);
    expect(stderr).toBe('');
    return stdout;
  };
  const refusal = async (line: string, why: string) =>
    expect((await attempt('a', line)).stderr).toContain(why);
  /** Returns why a limit fails, or an empty text if it holds. */
  const excess = async (bank: string, limit: number, filter = '') => {
    const { code, stdout, stderr } = await attempt(
      bank,
      `list --json --max-breaks ${limit} ${filter}`.trim(),
    );
    const [reason = ''] = JSON.parse(stdout).beyondLimits;
    expect([code, stderr]).toEqual(reason ? [1, `concordat: ${reason}\n`] : [0, '']);
    return reason;
  };
  const epoch = async (number: number) => {
    world.request('ab');
    expect(new Set(await world.sealed('abcd', number))).toEqual(new Set(['complete']));
    return world.table('c', number);
  };
  const writeDataset = (bank: string, second: string) =>
    world.write(`${bank}/data.csv`, `k,v\n1,${bank < 'c' ? 'x' : 'y'}\n2,${second}\n`);
  for (const bank of 'abcd') writeDataset(bank, bank === 'a' ? '<i>' : 'z');
  expect(await excess('a', 9)).toContain('has no readable result');
  await world.start('abcd', { log: 'new' });
  expect(await epoch(0)).toContain('1,,v\n');
  expect([await excess('a', 1), await excess('a', 2)]).toEqual([
    '--max-breaks 1 fails because of 2 breaks',
    '',
  ]);
  expect(await excess('a', 0, '--min-age 2')).toBe('');

  const people = [];
  for (const [name, may] of Object.entries({ ann: ['propose', 'approve'], bob: ['approve'], cy: [] }))
    people.push({ name, may, key: (await said('', `person ${name}.pem`)).trim() });
  await refusal(
    `policy ${world.write('people.json', [people[0], { ...people[0], name: 'twin' }])}`,
    'two people have the same key',
  );
  await said('a', `policy ${world.write('people.json', people)}`);
  const [split, own] = JSON.parse(await said('a', 'list --json')).breaks.map(({ id }: { id: string }) => id);
  await said('a', `assign ${own} --to ann --key cy.pem`);
  await refusal(`resolve ${own} --approve --key bob.pem`, 'no proposal');
  await refusal(`resolve ${own} --reason timing --key bob.pem`, 'may not propose');
  await refusal(`resolve ${own} --reason whim --key ann.pem`, 'the reason must be one of');
  await said('a', `resolve ${own} --reason timing --key ann.pem`);
  expect(await excess('a', 1)).toContain('2 breaks');
  await refusal(`resolve ${own} --approve --key ann.pem`, 'cannot approve it');
  await refusal(`resolve ${own} --approve --key cy.pem`, 'may not approve');
  await said('a', `resolve ${own} --approve --key bob.pem`);

  expect(await excess('a', 1)).toBe('');

  const ledger = await ledgerAt(world.at('a/node.json'));
  const token = 'a1'.repeat(32);
  const server = await serveOperator({
    host: '127.0.0.1',
    port: 0,
    token,
    results: world.at('a/results'),
    monitor: world.nodes.get('a')!.service.monitor,
    panels: [...world.nodes.get('a')!.service.panels, ledgerPanel(ledger)],
    requestEpoch: () => ({ epoch: 0 }),
  });
  onTestFinished(() => server.close());
  const metrics = await (await fetch(`${server.url}/metrics`)).text();
  expect(metrics).toContain('concordat_ledger_breaks{status="open"} 1\n');
  const headers = { authorization: `Bearer ${token}` };
  const post = async (body: unknown) =>
    (await fetch(`${server.url}/ledger`, { method: 'POST', headers, body: JSON.stringify(body) })).status;
  const act = {
    ...ledger.statementHeader(),
    previous: ledger.journal.head,
    type: 'comment',
    by: 'cy',
    break: own,
    facts: ledger.row(own).facts,
    comment: '<i>',
  };
  const { sign: pen } = loadPersonKey(ledger, world.at('cy.pem'));
  for (const bad of [
    null,
    signStatement({ ...act, by: 'bob' }, pen),
    signStatement({ ...act, facts: 'old' }, pen),
  ])
    expect(await post(bad)).toBe(409);
  expect([
    await post(signStatement(act, pen)),
    await post(signStatement(act, pen)),
    await post('x'.repeat(2 ** 14)),
  ]).toEqual([201, 409, 413]);
  for (const path of [`/ledger/${own}`, '/ledger.csv'])
    expect((await fetch(server.url + path)).status).toBe(401);
  expect(await (await fetch(`${server.url}/ledger/${own}`, { headers })).text()).toMatch(
    /^(?!.*<i>).*cy: comment/,
  );

  expect(await epoch(1)).toContain('1,,v\n');
  expect(await said('a', `show ${own}`)).toContain('divergent, resolved');
  const run = (line: string) => concordat(world.path, ...line.split(' '), '--manifest', 'd/manifest.json');
  expect((await run('receipt d/results/000001 --key 2')).stderr).toBe('');
  expect(await run('verify --receipt receipt.json')).toMatchObject({ code: 0, stderr: '' });
  const exportTo = (out: string) => concordat(world.path, 'export', '--config', 'd/node.json', '--out', out);
  expect((await exportTo('d/results/000000')).stderr).toContain('would be overwritten');
  const exported = await exportTo('table');
  expect([exported.stderr, world.text('table/reconciled.csv')]).toEqual(['', world.table('d', 1)]);
  expect((await run('verify table/seal.json --result table/reconciled.csv')).code).toBe(0);

  await world.halt();
  await world.start('abcd');
  writeDataset('a', 'worse');
  expect(await epoch(2)).toContain('1,,v\n');
  expect(await said('a', `show ${own}`)).toContain('divergent, open');
  for (const bank of 'cd') world.write(`${bank}/data.csv`, 'k,v\n1,x\n2,z\n');
  expect(await epoch(3)).toContain('1,x\n');
  expect(await said('a', `show ${split}`)).toContain('unresolved, cleared');
  expect(await said('a', 'verify')).toContain('4 seals');
  await said('a', 'export all.csv');
  expect(world.text('all.csv')).toContain(`${own},open,2,v,divergent,0,3,4,`);

  // A bank that stays away has fixed nothing.
  await world.halt();
  for (const bank of 'bcd') world.alter(`${bank}/node.json`, { epochs: { gatherMs: 0 } });
  await world.start('bcd');
  world.request('bc');
  await world.sealed('bcd', 4);
  expect(JSON.parse(await said('c', 'list --json')).breaks).toContainEqual(
    expect.objectContaining({ key: '2', last: 3, age: 5 }),
  );

  expect(await excess('c', 9)).toContain('records were not compared');
  expect(await excess('c', 9, '--min-age 2')).toBe('');

  // The wrong row leaves all exports.
  await world.halt();
  for (const bank of 'abcd') {
    world.alter(`${bank}/node.json`, { epochs: { gatherMs: 600_000 } });
    world.write(`${bank}/data.csv`, 'k,v\n1,x\n');
  }
  await world.start('abcd');
  world.request('bc');
  await world.sealed('abcd', 5);
  expect(await said('a', 'list')).toContain(`${own} │ lapsed`);
  expect(await said('a', 'list')).toMatch(/lapsed │ epoch 4 │ \(left out\).*concordat export --epoch N/s);
  expect(await said('a', 'verify')).toContain('This bank lacks the breaks of 1 epoch.');
  expect(await said('c', 'list')).toMatch(/ 0 listed.*\n\d lapsed/);
  expect(await excess('a', 9)).toContain('this bank lacks the breaks of epoch 4');
  expect(await excess('c', 0)).toBe('');
  world.alter('a/node.json', { masterTable: true });
  expect(await said('a', 'list')).toMatch(/ 0 listed.*\n"masterTable" is set/);
  expect(world.lines.filter(({ msg }) => /^evidence/.test(String(msg)))).toEqual([]);

  // Only one bank has this key, so the others cannot list its break.
  world.write('d/data.csv', 'k,v\n1,x\n3,x\n');
  await epoch(6);
  expect([await excess('c', 0), await excess('c', 1)]).toEqual([
    '--max-breaks 0 fails because of 1 break',
    '',
  ]);
});
