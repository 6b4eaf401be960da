import { describe, expect, it } from 'vitest';
import { concordat } from '../../cli/built.js';
import { followAdvice, type Round, type Settings } from './advice.js';
import { adviceOfCommand, adviceOfDryRun, adviceOfInference, adviceOfNodes } from './advice-surfaces.js';
import { drawNoisyFiles, type NoisyFiles } from './noisy-files.js';

it.each([
  ['a dry run', 7, adviceOfDryRun],
  ['the command on a database', 1, (files: NoisyFiles) => adviceOfCommand(files, concordat)],
  ['inference', 2, (files: NoisyFiles) => adviceOfInference(files, concordat)],
  ['the reports of nodes', 3, adviceOfNodes],
])('the advice of %s keeps the planted error of seed %i', async (_, seed, follow) => {
  const { violations, followed } = await follow(drawNoisyFiles(seed));
  expect(violations).toEqual([]);
  expect(followed).not.toEqual([]);
});

describe('advice after which the planted error has no break', () => {
  const files = drawNoisyFiles(2);
  const violationsOf = async (text: string, breaks: Round['breaks']) => {
    const run = async ({ ignored }: Settings) =>
      ignored.size > 0 ? { texts: [], breaks: [] } : { texts: [text], breaks };
    return (await followAdvice(files, run)).violations.join();
  };

  it('fails the campaign if it was given on a result, even with a warning', async () => {
    expect(await violationsOf('--ignore amount: it is not compared', [files.error])).toContain(
      'has no break',
    );
  });

  it('fails the campaign if a refusal gave it without a warning', async () => {
    expect(await violationsOf('add --ignore amount', null)).toContain('has no break');
  });

  it('passes if a refusal has said what it loses', async () => {
    expect(await violationsOf('--ignore amount: it is not compared', null)).toBe('');
  });
});
