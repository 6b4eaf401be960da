import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { concordat, refusal } from '../built.js';

let cwd: string;
beforeAll(() => {
  cwd = mkdtempSync(`${tmpdir()}/concordat-simulate-`);
});
afterAll(() => rmSync(cwd, { recursive: true, force: true }));

const SMALL = ['simulate', '--banks', '4', '--records', '60'];

describe('simulate', () => {
  it('prints a summary in 80 columns without colour on a pipe', async () => {
    const { code, stdout, stderr } = await concordat(cwd, ...SMALL, '--verbose');
    expect([code, stderr]).toEqual([0, '']);
    expect(stdout).toMatch(
      /✔ agreed.*No attacker was simulated.*--adversary.*than naive broadcast.*bank-1 │ honest │ = agreed +│ [0-9a-f]{8} .*Traffic.*Rounds/s,
    );
    expect(stdout).not.toContain('\u001b');
    for (const line of stdout.split('\n')) expect([...line].length).toBeLessThanOrEqual(80);
    expect(readdirSync(cwd)).toEqual([]);
  });

  it('takes -n and -f, and does not show a bank that falsified a few records as agreed', async () => {
    const options = ['-n', '7', '-f', '1', '--records', '100', '--adversary', 'falsify'];
    const { code, stdout } = await concordat(cwd, 'simulate', ...options);
    expect(code).toBe(0);
    expect(stdout).toContain('7 banks, of which 1 may be Byzantine');
    expect(stdout).toMatch(/“falsify”: alters 5% of its records.*It was outvoted on/s);
  });

  it('refuses a strategy if no bank is Byzantine', async () => {
    const { code, stderr } = await concordat(cwd, ...SMALL, '-f', '0', '--adversary', 'falsify');
    expect([code, stderr]).toEqual([
      2,
      expect.stringContaining('--adversary names 1 strategy for 0 Byzantine'),
    ]);
  });

  it('changes datasets between epochs, and reports the rounds to the seal and the compressed baseline', async () => {
    const { stdout } = await concordat(
      cwd,
      ...SMALL,
      '--epochs',
      '2',
      '--churn',
      '0.1',
      '--compress',
      '--json',
    );
    const report = JSON.parse(stdout);
    expect(report).toMatchObject({
      agreement: true,
      accuracy: 1,
      violations: [],
      parameters: { churn: 0.1 },
    });
    for (const { rounds, roundsToSeal } of report.byEpoch) expect(roundsToSeal).toBeGreaterThan(rounds);
    expect(report.naive.compressedBytes).toBeLessThan(report.naive.bytes);
  });

  it('prints the report as one JSON document with --json, equal for equal seeds but for the duration', async () => {
    const figures = async (seed: string): Promise<unknown> => {
      const { code, stdout, stderr } = await concordat(
        cwd,
        ...SMALL,
        '--seed',
        seed,
        '--adversary',
        'falsify',
        '--json',
      );
      expect([code, stderr]).toEqual([0, '']);
      const { durationMs, processorTime, ...report } = JSON.parse(stdout);
      expect(durationMs).toBeGreaterThan(0);
      expect(processorTime.perBankMs).toHaveLength(4);
      return report;
    };
    const report = await figures('3');
    expect(report).toMatchObject({
      version: 2,
      protocol: 'concordat',
      seed: 3,
      banks: 4,
      faults: 1,
      quorum: 3,
      agreement: true,
    });
    expect(await figures('3')).toEqual(report);
    expect(await figures('4')).not.toEqual(report);
  });

  it('writes a page with every parameter and the command that reproduces the run', async () => {
    const { code } = await concordat(
      cwd,
      ...SMALL,
      '--network',
      'wan',
      '--adversary',
      'silent',
      '--report',
      'report.html',
    );
    expect(code).toBe(0);
    expect(readdirSync(cwd)).toEqual(['report.html']);
    const page = readFileSync(join(cwd, 'report.html'), 'utf8');
    const command = /<pre>npx --no concordat (.*)<\/pre>/.exec(page)?.[1]?.split(' ') ?? [];
    expect(command).toEqual(
      expect.arrayContaining(['simulate', '--banks', '4', '--network', 'wan', '--seed', '1', '--report']),
    );
    const again = JSON.parse((await concordat(cwd, ...command, '--json')).stdout);
    expect(page).toContain(again.resultRoot);
    expect(page).not.toContain('What to do next');
    const more = ['maxDifferences', 'delta', 'schema', 'schemaDigest', 'absence'];
    const defaults = ['disputed', 'noise', 'latencyMs'];
    for (const name of [...Object.keys({ ...again.network, ...again.parameters }), ...more, ...defaults])
      expect(page).toContain(`<td>${name}</td>`);
  });

  it('decides disputed keys and noisy amounts, and tells how many', async () => {
    const { isTTY } = process.stderr;
    process.stderr.isTTY = true;
    const { code, stdout, stderr } = await concordat(
      cwd,
      ...SMALL,
      '--disputed',
      '0.2',
      '--noise',
      '0.1',
      '--disclosure-rate-limit',
      '100',
    ).finally(() => {
      process.stderr.isTTY = isTTY;
    });
    expect(code).toBe(0);
    // An epoch of four banks has fewer than a hundred messages: a terminal is told long before its end.
    expect(stderr).toMatch(/epoch 1 of 1, \d+ messages delivered/);
    expect(stdout).toMatch(/▒ disputed 1\d\n {2}Dispute /);
    expect(stdout).toMatch(/Accuracy +100\.0 %/);
    const bounded = await concordat(
      cwd,
      ...SMALL,
      '--divergence',
      '0',
      '--disputed',
      '0.2',
      '--disclosure-rate-limit',
      '2',
      '--json',
    );
    expect(bounded.code).toBe(0);
    const report = JSON.parse(bounded.stdout);
    expect(report).toMatchObject({ quota: 2, parameters: { disputed: 0.2, quota: 2 } });
    expect(report.keys.unresolved).toBeGreaterThan(0);
    // The rate limit keeps some disputed keys closed, so the function never sees them.
    expect(report.reconcileCalls).toBeLessThan(report.keys.disputed);
    for (const { disclosed } of report.perBank) expect(disclosed).toBeLessThanOrEqual(2);
  });

  it('lists the strategies on request, and not in its help', async () => {
    const { code, stdout } = await concordat(cwd, 'simulate', '--list-adversaries');
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^withhold-slices +\S/m)]);
    const { adversaries } = JSON.parse(
      (await concordat(cwd, 'simulate', '--list-adversaries', '--json')).stdout,
    );
    expect(adversaries).toContainEqual({
      name: 'falsify',
      description: expect.any(String),
      target: 'the data and its comparison',
    });
    expect((await concordat(cwd, 'simulate', '--help')).stdout).not.toContain('withhold-slices');
  });

  it('opens statistics as it is told, and says what each mode does', async () => {
    const shown = async (mode: string): Promise<string> =>
      (await concordat(cwd, ...SMALL, '--statistics', mode)).stdout.replace(/\s+/g, ' ');
    expect(await shown('none')).not.toContain('Statistics');
    expect(await shown('on')).toMatch(
      /totals of 4 banks, as declared by the banks amount: 240 values, sum [\d,]+\.\d\d, mean/,
    );
    const help = (await concordat(cwd, 'simulate', '--help')).stdout.replace(/\s+/g, ' ');
    expect(help).toContain('over all banks: on or none');
  });

  it.each([
    [['--disputed', '1.5'], /--disputed.*from 0 to 1/],
    [['--disputed', '1'], /^--disputed and the divergence add up to more than 1$/],
    [['--disputed', '0.1', '--banks', '1'], /^--disputed needs two banks/],
    [['--noise', '-1'], /--noise.*from 0 to 1/],
    [['--disclosure-rate-limit', '-1'], /--disclosure-rate-limit.*from 0 to 4294967295/],
    [['--disclosure-rate-limit', '1.5'], /--disclosure-rate-limit/],
    [['--banks', '257'], /--banks.*from 1 to 256/],
    [['--statistics', 'all'], /--statistics.*one of none, on/],
  ])('refuses %j with one line', async (options, reason) => {
    expect(refusal(await concordat(cwd, 'simulate', ...options), 2)).toMatch(reason);
  });

  it('ends with 1 and says so when agreement is not reached', async () => {
    const run = await concordat(cwd, ...SMALL, '--actual-faults', '2', '--adversary', 'silent', '--json');
    expect(run.code).toBe(1);
    expect(JSON.parse(run.stdout).agreement).toBe(false);
    expect(run.stderr).toBe(
      'concordat: agreement was not reached: 2 banks are Byzantine but the consortium tolerates 1, so no guarantee applies\n',
    );
  });

  it('calls the function of --function-module, shows its error, and names it in the page’s command', async () => {
    const module = join(cwd, 'failing.mjs');
    writeFileSync(
      module,
      "export default { name: 'failing', version: 1, run() { throw new Error('no rates'); } };",
    );
    const args = [...SMALL, '--disputed', '0.1', '--function-module', module];
    const { stdout } = await concordat(cwd, ...args, '--report', 'failing.html');
    expect(stdout.replace(/\s+/g, ' ')).toMatch(/rows unresolved.* Error .*no rates/);
    expect(readFileSync(join(cwd, 'failing.html'), 'utf8')).toMatch(/--function-module \S*failing\.mjs/);
    expect(refusal(await concordat(cwd, ...args, '--protocol', 'naive'), 2)).toBe(
      '--function-module cannot go with naive broadcast',
    );
  });

  it.each([
    ['--protocol naive --adversary equivocate', ['--disputed 0.01']],
    ['--epochs 2 --churn 0.01 --noise 0.02', ['--noise 0.02', '--churn 0.01']],
    ['--churn 0.01 --divergence 0.01', ['--divergence 0.01']],
  ])('names the chosen shares that round to no key: %s', async (options, shares) => {
    const { stdout } = await concordat(cwd, ...`simulate -n 4 --records 10 ${options}`.split(' '));
    const notices = stdout.replace(/\s+/g, ' ').matchAll(/setting “(.+?)” rounds to no key/g);
    expect([...notices].map(([, share]) => share)).toEqual(shares);
  });

  it('gives equivocation against naive broadcast close votes and says so, unless --disputed is given', async () => {
    const args = ['simulate', '--protocol', 'naive', '--adversary', 'equivocate'];
    const split = await concordat(cwd, ...args, '--report', 'split.html');
    expect(split.code).toBe(1);
    expect(split.stdout).toMatch(/Naive broadcast +✘.*different tables.*--disputed 0.01 by default/s);
    const page = readFileSync(join(cwd, 'split.html'), 'utf8');
    expect(page).toMatch(/<h1>Naive broadcast.*--disputed 0.01/s);
    expect(page).not.toMatch(/sealed|views without/);
    const { stdout } = await concordat(cwd, ...args, '--disputed', '0');
    expect(stdout).toContain('! agreed, without guarantees');
    expect(stdout).not.toContain('by default');
  });

  it('runs the naive baseline alone', async () => {
    const { code, stdout } = await concordat(cwd, ...SMALL, '--protocol', 'naive', '--json');
    expect(code).toBe(0);
    const report = JSON.parse(stdout);
    expect(report.protocol).toBe('naive');
    expect(report.bytes.total).toBe(report.naive.bytes);
  });
});
