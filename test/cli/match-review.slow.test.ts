import { mkdirSync, readdirSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { LedgerBreak } from '../../src/node/ledger/contract.js';
import { concordat, refusal } from './built.js';
import type { Folder } from './folder.js';
import { linesOf, MATCH, startReview, threeDays } from './review-fixture.js';

let matched: Folder;
beforeAll(async () => {
  matched = await threeDays();
});
afterAll(() => matched.remove());

function copy() {
  const folder = matched.copy();
  const umask = process.umask(0o022);
  onTestFinished(() => {
    process.umask(umask);
    folder.remove();
  });
  return { folder, run: (...args: string[]) => concordat(folder.path, ...args) };
}

describe('concordat match --review', () => {
  it('serves only the holder of its token, takes a decision once, and keeps it if it is killed', async () => {
    const { folder, run } = copy();
    const schema = JSON.parse(folder.text('nostro.json'));
    schema.fields.information.sensitive = true;
    folder.write('nostro.json', schema);
    const { url, child, exited } = await startReview(folder);
    const query = { party: 0, list: 'proposals', search: '', skip: 0, ticked: [] };
    const breaks = async (...args: string[]) =>
      JSON.parse((await run('breaks', ...args, '--state', 'state/ledger', '--json')).stdout);
    const listed: LedgerBreak[] = (await breaks('list')).breaks;
    const proposalOf = (row: string) =>
      listed.find((each) => each.class === 'proposal' && each.key.endsWith(row))!.id;
    const decision = { party: 0, decision: 'match', ids: [proposalOf('L210')], by: 'nora', reason: 'other' };
    const post = (path: string, body: object, headers = {}) =>
      fetch(new URL(path, url), {
        method: 'POST',
        headers: { authorization: `Bearer ${url.hash.slice(1)}`, ...headers },
        body: JSON.stringify(body),
      });
    expect(url.hostname).toBe('127.0.0.1');
    expect(await (await fetch(url)).text()).not.toMatch(new RegExp(`correspondent|${url.hash.slice(1)}`));
    for (const path of ['/view', '/decide', '/finish']) {
      expect((await post(path, decision, { authorization: 'Bearer other' })).status).toBe(401);
      expect((await post(path, decision, { origin: 'http://example.org' })).status).toBe(403);
    }
    const view = await (await post('/view', query)).text();
    expect(view).toContain('PYA900445');
    expect(view).not.toMatch(/miller/i);
    expect(await (await post('/view', { ...query, search: 'Miller' })).text()).toContain('There are none');
    for (const wrong of [
      { decision: 'withdrawal' },
      { ids: ['unknown'] },
      { ids: [] },
      { party: 2 },
      { by: '' },
      { reason: 'whim' },
    ])
      expect((await post('/decide', { ...decision, ...wrong })).status).toBe(409);
    const twice = await Promise.all([post('/decide', decision), post('/decide', decision)]);
    expect(twice.map(({ status }) => status).sort()).toEqual([200, 409]);
    // The page and the command write one record, and each sees what the other has decided.
    await breaks('reject', proposalOf('L211'), '--by', 'nils', '--reason', 'other');
    expect(await breaks('show', proposalOf('L210'))).toMatchObject({
      status: 'approved',
      acts: [{ type: 'propose', effect: 'match', by: 'nora', reason: 'other' }],
    });
    const shown = async (list: string) => (await post('/view', { ...query, list })).text();
    expect(await shown('decided')).toContain('A rejection by nils, as other');
    expect(await shown('open')).not.toMatch(/PYA900445|PAY900445/);
    expect(await shown('open')).toContain('LOAN-77');
    expect((await run(...MATCH)).stderr).toContain(`process ${child.pid}`);

    child.kill('SIGKILL');
    await exited;
    expect(await run(...MATCH)).toMatchObject({ code: 0 });
    expect(linesOf(folder, 'matched.csv')).toEqual([expect.stringContaining('manual')]);
    expect(folder.text('out/ledger/proposals.csv')).not.toContain('LOAN-77');
  });

  it('refuses a node’s folder and any other that is not its own, and leaves it as it was', async () => {
    const { folder, run } = copy();
    mkdirSync(folder.at('node/state/matching'), { recursive: true });
    for (const file of ['node/node.json', 'node/state/matching/book.sqlite']) folder.write(file, '');
    const refused = async (state: string) => refusal(await run(...MATCH, '--review', '--state', state), 2);
    expect(await refused('node')).toContain('a node’s folder');
    expect(await refused('node/state')).toContain('a node’s folder');
    expect(await refused('node/state/matching')).toContain('has other files');
    expect(await refused('state/ledger')).toContain('inside a state folder');
    expect(readdirSync(folder.at('node'), { recursive: true })).toHaveLength(4);
  });
});

describe('a state folder', () => {
  it('refuses a party under another name, and other fields', async () => {
    const { folder, run } = copy();
    folder.write('monday.sta', folder.text('correspondent.sta'));
    const renamed = MATCH.map((word) => word.replace('correspondent', 'monday'));
    expect(refusal(await run(...renamed), 2)).toContain('no file is named after correspondent');
    folder.write('nostro.json', folder.text('nostro.json').replace('"scale": 3', '"scale": 2'));
    expect(refusal(await run(...MATCH), 2)).toContain('other fields');
  });

  it('takes the decisions of two people through a change of rules, and then refuses those of one', async () => {
    const { folder, run } = copy();
    const breaks = async (...args: string[]) => {
      const { code, stdout, stderr } = await run('breaks', ...args, '--state', 'state/ledger', '--json');
      expect(code, stderr).toBe(0);
      return JSON.parse(stdout);
    };
    const people = [];
    for (const name of ['nora', 'nils']) {
      const { stdout } = await run('breaks', 'person', `${name}.pem`);
      people.push({ name, key: stdout.trim(), may: ['propose', 'approve'] });
    }
    await breaks('policy', folder.write('people.json', people));
    const listed: LedgerBreak[] = (await breaks('list')).breaks;
    const idOf = (kind: string, row: string) =>
      listed.find((each) => each.class === kind && each.key.endsWith(row))!.id;
    const decide = async (command: string, id: string) => {
      await breaks(command, id, '--reason', 'other', '--key', 'nora.pem');
      await breaks('resolve', id, '--approve', '--key', 'nils.pem');
    };
    await decide('confirm', idOf('proposal', 'L210'));
    await decide('reject', idOf('proposal', 'L211'));
    await decide('write-off', idOf('unpaired', 'L214'));
    for (const text of ['INV-1001', 'Reversal'])
      await decide('unmatch', (await breaks('matches', text)).matches[0].id);
    folder.alter('nostro.json', { version: 2 });

    expect(refusal(await run(...MATCH, '--review'), 2)).toContain('decisions take two people');
    const alone = ['write-off', idOf('with-differences', ''), '--by', 'nora', '--reason', 'other'];
    expect((await run('breaks', ...alone, '--state', 'state/ledger')).stderr).toContain(
      'with the key of nora',
    );
    expect(await run(...MATCH)).toMatchObject({ code: 0 });
    expect(linesOf(folder, 'matched.csv')).toEqual([expect.stringContaining('PYA900445')]);
    expect(linesOf(folder, 'withdrawn.csv')).toEqual([expect.stringContaining('INV-1001')]);
    expect(linesOf(folder, 'cleared.csv')).toEqual([expect.stringContaining('Postage')]);
    expect(folder.text('out/ledger/proposals.csv')).not.toContain('LOAN-77');
    expect(folder.text('out/ledger/breaks.csv')).toContain('Reversal');
    expect(await breaks('verify')).toMatchObject({ seals: 0, statements: 11, missing: 0 });
  });

  it('lets nobody get around a policy by emptying it, or through the other party', async () => {
    const { folder, run } = copy();
    const breaks = (party: string, ...args: string[]) => run('breaks', ...args, '--state', `state/${party}`);
    const proposalOf = async (party: string): Promise<string> =>
      JSON.parse((await breaks(party, 'list', '--json')).stdout).breaks[0].id;
    const alone = ['--by', 'Mallory', '--reason', 'other'];
    // A decision that was carried out before the policy stands.
    await breaks('correspondent', 'reject', await proposalOf('correspondent'), ...alone);
    await run(...MATCH);
    await breaks('ledger', 'policy', folder.write('people.json', []));
    expect(await run(...MATCH)).toMatchObject({ code: 0 });
    const own = await breaks('ledger', 'confirm', await proposalOf('ledger'), ...alone);
    expect(own.stderr).toContain('Mallory is not in the bank’s policy');

    const id = await proposalOf('correspondent');
    await breaks('correspondent', 'confirm', id, ...alone);
    expect(refusal(await run(...MATCH), 2)).toContain('one person has decided for correspondent');
    await breaks('correspondent', 'reopen', id, '--by', 'Nora');
    expect(await run(...MATCH)).toMatchObject({ code: 0 });
    expect(linesOf(folder, 'matched.csv')).toEqual([]);
  });
});
