import { expect, it } from 'vitest';
import { volatileHost } from '../../src/dry-run/volatile-host.js';

it('takes one input in each turn, so that a dry run can pause, and throws the error of its machine', () => {
  let reports = 0;
  const step = (input: unknown) => {
    if (input instanceof Error) throw input;
    return { send: [], timers: [] };
  };
  const { host, environment } = volatileHost(step, () => reports++);
  for (const input of ['first', new Error('a custom rule failed'), 'last']) host.add(input);
  environment.runTurn();
  expect(reports).toBe(1);
  expect(() => environment.run()).toThrow('a custom rule failed');
  expect(reports).toBe(1);
});
