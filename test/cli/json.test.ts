import { expect, it } from 'vitest';
import { concordat, ROOT } from './built.js';

/** The help of a command and of all below it, of those that do something themselves. */
async function helps(...words: string[]): Promise<[command: string, help: string][]> {
  const { stdout } = await concordat(ROOT, ...words, '--help');
  const listed = stdout.match(/^(Commands|For .*):\n( .*\n)+/gm)?.join('') ?? '';
  const names = [...listed.matchAll(/^ {2}(?!help)([\w-]+)/gm)].map(([, name]) => name!);
  if (names.length === 0) return [[words.join(' '), stdout]];
  const all = [];
  for (const name of names) all.push(...(await helps(...words, name)));
  return all;
}

it('every command takes --json', async () => {
  const all = await helps();
  expect(all.map(([command]) => command)).toEqual(expect.arrayContaining(['simulate', 'log verify']));
  expect(all.filter(([, help]) => !/^ +--json /m.test(help)).map(([command]) => command)).toEqual([]);
});
