import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';

it('the measurement of attacks keeps its bounds, and `base-beggar` draws nearly all that it may', () => {
  const program = ['tools/run.mjs', 'tools/measurements/attack-costs.ts'];
  const options = ['--only', 'base-beggar,beggar,silent', '--records', '100', '--seeds', '1'];
  // The program exits with 1, and so this call throws, if a strategy exceeds a bound.
  const table = execFileSync(process.execPath, [...program, ...options], { encoding: 'utf8' });
  const cells = table.split('\n').map((row) => row.split('|').map((cell) => cell.trim()));
  const tables = cells.find(([, name]) => name === '`base-beggar`')![cells[0]!.indexOf('tables drawn')];
  expect(Number(tables)).toBeGreaterThan(2.5);
});
