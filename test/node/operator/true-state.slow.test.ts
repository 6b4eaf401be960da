import { expect, it } from 'vitest';
import { ServedCluster } from '../bank/served-cluster.js';

const textOf = (markup: string) => markup.replaceAll(/(<[^>]*>|\s)+/g, ' ');
const topOf = (markup: string) => textOf(markup.split('<nav')[0]!);

/** Returns the level of each notice that has this text. */
const levelsOf = (markup: string, text: string) =>
  markup
    .slice(markup.indexOf('id="notices"'))
    .split('<tr')
    .filter((row) => row.includes(text))
    .map((row) => /<\/span>(\w+)<\/b>/.exec(row)![1]);

it.each([12, 13])(
  'names a bad export as the cause of an absence, also after a restart (protocol %i)',
  async (protocol) => {
    const cluster = new ServedCluster({ protocol });
    await cluster.sealRows(['100,x', '100,x', '100,x', '100,x']);
    await cluster.sealRows(['100,x', '100,x', '100,x', '1O0,x']);
    expect(levelsOf(await cluster.page('d'), 'records unreadable')).toEqual(['error']);

    cluster.kill('d');
    await cluster.start('d');
    const page = await cluster.page('d');
    expect(topOf(page)).toMatch(/Epoch 1 .* without this bank.* invalid row.* concordat node check/);
    expect(page).not.toMatch(/offline|1O0/);
    expect(topOf(await cluster.page('a'))).not.toContain('without this bank');

    await cluster.sealRows(['100,x', '100,x', '100,x', '100,x']);
    expect(topOf(await cluster.page('d'))).not.toContain('invalid row');
    expect(await cluster.page('d', '?breaks=1')).toContain('invalid row');
  },
);

it('shows a halt and its cause as over once the epoch is sealed', async () => {
  const cluster = new ServedCluster();
  await cluster.start();
  await cluster.seal(0);
  await cluster.request(1, 'ab');
  for (const bank of 'cd') cluster.node(bank).write('data.csv', 'k,v\n1O0,x\n');
  await cluster.until('c', () => cluster.lastLine('c', 'epoch halted'));
  const halted = await cluster.page('c');
  expect(topOf(halted)).toContain('is halted');
  expect(levelsOf(halted, 'epoch halted')).toEqual(['error']);

  await cluster.seal(1, 'cd');
  const sealed = await cluster.page('c');
  expect(topOf(sealed)).not.toMatch(/halted|Not ready/);
  expect(levelsOf(sealed, 'epoch halted')).toEqual(['over']);
  expect(levelsOf(sealed, 'records unreadable')).toEqual(['over']);
  expect(sealed).not.toContain('class="bad"');
});
