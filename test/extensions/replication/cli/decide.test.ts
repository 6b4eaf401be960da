import { afterAll, describe, expect, it } from 'vitest';
import { concordat, refusal } from '../../../cli/built.js';
import { Folder } from '../../../cli/folder.js';

const folder = new Folder();
afterAll(() => folder.remove());
const run = (line: string) => concordat(folder.path, ...line.split(' '));
const VERIFY = 'verify --manifest out/manifest.json --decision out/decision.json';

describe('concordat decide', () => {
  it('writes a certificate and proofs that verify, until their summary is changed', async () => {
    const { code, stdout } = await run(
      'decide whether --banks 4 --adversary bank-04=change-vote --reason bank-01=a=\u001b[2J --out out --json',
    );
    expect([code, JSON.parse(stdout)]).toMatchObject([
      0,
      { outcome: 'approved', final: true, violations: [] },
    ]);
    expect(JSON.parse((await run(`${VERIFY} --json`)).stdout)).toMatchObject({
      valid: true,
      subject: 'whether',
      faulty: ['bank-04'],
    });
    expect((await run(VERIFY)).stdout).toContain('bank-01: a=\ufffd[2J');
    expect(refusal(await run(VERIFY.replace(' --decision', '')), 2)).toContain('not a seal');
    folder.alter('out/decision.json', { outcome: 'rejected' });
    expect(refusal(await run(VERIFY), 1)).toContain('"outcome"');
  });

  it('ends with 1 when nothing is final, and leaves nothing that verifies', async () => {
    expect(await run('decide --votes approve=2,reject=2 --out out')).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('! blocked'),
    });
    expect(refusal(await run(VERIFY), 1)).toContain('neither a certificate nor a proof');
  });

  it('shows a majority losing agreement to one Byzantine bank, and verify refuses such a certificate by default', async () => {
    const { code, stdout } = await run(
      'decide --rule raft --votes approve=2,reject=3 --adversary bank-05=two-faced --out out',
    );
    expect([code, stdout]).toEqual([1, expect.stringContaining('agreement: ')]);
    expect(refusal(await run(VERIFY), 1)).toContain('weak');
    expect(await run(`${VERIFY} --allow-weak-rule`)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('Not safe'),
    });
  });

  it.each([
    ['--rounds 2', '--rounds'],
    ['--faults 3', 'at most 2'],
    ['--votes yes', 'approve, reject'],
    ['--votes absent=4', 'Nobody votes'],
    ['--banks 7 --votes approve=5', 'but there are 7'],
    ['--percent 80', '--rule quorum'],
    ['--adversary bank-08=silent', 'bank-07'],
    ['--adversary bank-01=nice', 'two-faced'],
    ['--banks 1 --adversary bank-01=silent', 'no honest bank'],
    ['--banks 1 --id=', 'the id'],
  ])('refuses %s in one line', async (flags, said) => {
    expect(refusal(await run(`decide ${flags}`), 2)).toContain(said);
  });
});
