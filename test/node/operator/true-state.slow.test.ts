import { expect, it } from 'vitest';
import { withoutRepeatedAdvice } from '../../../src/node/operator/repeated-advice.js';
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

it('names a bad export as the cause of an absence, also after a restart', async () => {
  const cluster = new ServedCluster();
  await cluster.sealRows(['100,x', '100,x', '100,x', '100,x']);
  await cluster.sealRows(['100,x', '100,x', '100,x', '1O0,x']);
  expect(levelsOf(await cluster.page('d'), 'records unreadable')).toEqual(['error']);

  cluster.kill('d');
  await cluster.start('d');
  const page = await cluster.page('d');
  expect(topOf(page)).toMatch(/Epoch 1 .* without this bank.* invalid row/);
  expect(topOf(page)).toContain('concordat node check');
  expect(textOf(page).match(/node check for the details/g)).toHaveLength(1);
  expect(page).not.toMatch(/offline|1O0/);
  expect(topOf(await cluster.page('a'))).not.toContain('without this bank');

  await cluster.sealRows(['100,x', '100,x', '100,x', '100,x']);
  expect(topOf(await cluster.page('d'))).not.toContain('invalid row');
  expect(await cluster.page('d', '?breaks=1')).toContain('invalid row');
});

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

/** Returns what a bank's page says, after checking that its badge agrees with the probe and with "Now". */
async function stateOf(cluster: ServedCluster, bank: string) {
  const markup = await cluster.page(bank);
  const probe = await cluster.get(bank, '/ready');
  const badge = /class="verdict \w+">([^<]+)/.exec(markup)![1];
  const now = textOf(/id="now-title".*?<p>(.*?)<\/p>/s.exec(markup)![1]!);
  expect(probe.status === 200, `${badge}: ${probe.body}`).toBe(badge === 'Ready');
  expect(/not ready|halted|out of service/.test(now), now).toBe(badge !== 'Ready');
  return { badge, now, toLookAt: Number(/to look at<\/dt><dd[^>]*>(\d+)/.exec(markup)![1]) };
}

const ROWS = '1,x\n2,x\n3,x\n4,x';
const HEALTHY = { badge: 'Ready', toLookAt: 0 };

it('follows an export through its faults and a restart, and is ready only once all are corrected', async () => {
  const cluster = new ServedCluster();
  await cluster.sealRows([ROWS, ROWS, ROWS, ROWS]);
  await cluster.sealRows([ROWS, ROWS, ROWS, `${ROWS}\nfive,x`]);
  cluster.kill('d');
  await cluster.start('d');
  await cluster.scheduler.advance(3000);
  expect((await stateOf(cluster, 'd')).now).toContain('line 6');

  for (const [text, words] of [
    [`k,v\n${ROWS}\n5,x\nsix,x\n`, 'line 7'],
    ['k,v\n1,x\n', 'has 1 row'],
    [`k,w\n${ROWS}\n`, 'lacks a column'],
  ]) {
    cluster.node('d').write('data.csv', text!);
    await cluster.scheduler.advance(3000);
    expect(await stateOf(cluster, 'd')).toMatchObject({ now: expect.stringContaining(words!), toLookAt: 1 });
  }
  cluster.node('d').write('data.csv', `k,v\n${ROWS}\n`);
  await cluster.scheduler.advance(3000);
  expect(await stateOf(cluster, 'd')).toMatchObject(HEALTHY);
});

it('tells the truth about a lone request, a stale export, a full disk, an outage and a change', async () => {
  const cluster = new ServedCluster({ config: { data: { source: 'data.csv', maxAgeSeconds: 20 } } });
  const sealAll = () => cluster.sealRows([ROWS, ROWS, ROWS, ROWS]);
  const d = cluster.node('d');
  await sealAll();

  await cluster.scheduler.advance(21_000);
  await cluster.node('a').handle!.requestEpoch();
  await cluster.scheduler.advance(500);
  expect((await stateOf(cluster, 'a')).now).toContain('b, c and d have not asked');
  await d.handle!.requestEpoch();
  await cluster.scheduler.advance(500);
  expect((await stateOf(cluster, 'd')).now).toMatch(/not ready.*too old/);
  for (const node of cluster.nodes.values()) node.write('data.csv', `k,v\n${ROWS}\n`);
  await cluster.until('abcd', (bank) => cluster.about(bank, 1));

  d.computer.isDiskFull = true;
  await cluster.request(2, 'abc');
  await cluster.until('abc', (bank) => cluster.about(bank, 2));
  expect((await stateOf(cluster, 'd')).badge).not.toBe('Ready');
  d.computer.isDiskFull = false;
  await cluster.until('d', () => cluster.about('d', 2));

  cluster.kill('d');
  for (const epoch of [3, 4]) await cluster.seal(epoch, 'abc');
  expect(cluster.lastLine('a', 'not compared')!.advice).toContain('d was not linked');
  await cluster.start('d');
  await cluster.seal(5);
  for (const bank of 'ad') expect(await stateOf(cluster, bank), bank).toMatchObject(HEALTHY);

  await cluster.change('abcd', { rotate: ['b'] });
  await cluster.seal(6);
  await cluster.seal(7);
  for (const bank of 'ad') expect(await stateOf(cluster, bank), bank).toMatchObject(HEALTHY);
});

it('a fact stays whole without its advice, although it quotes a name with a full stop', () => {
  const fact = 'the export has an invalid row at line 3, column “Acct. No”';
  const message = `${fact}. Run \`concordat node check\` for the details.`;
  expect(withoutRepeatedAdvice(message, [message])).toBe(`${fact}.`);
});

it('starts with the same token after a power failure that follows its first start', async () => {
  const cluster = new ServedCluster();
  await cluster.start('a');
  const token = cluster.node('a').read('token');
  cluster.node('a').computer.crash('power');
  await cluster.start('a');
  expect(cluster.node('a').read('token')).toBe(token);
});
