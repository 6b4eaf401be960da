import { expect, it, vi } from 'vitest';
import { run } from '../../../src/cli/program.js';
import { Folder } from '../folder.js';
import { password, schema } from './setup-fixture.js';

it('node init names every file to be sent, also to the bank that is last in a round', async ({
  onTestFinished,
}) => {
  const folder = new Folder();
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
  const before = signals.flatMap((signal) => process.listeners(signal));
  onTestFinished(() => {
    for (const signal of signals)
      for (const each of process.listeners(signal)) if (!before.includes(each)) process.off(signal, each);
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
    folder.remove();
  });
  const banks = { a: '127.0.0.1:1', b: '127.0.0.1:2' };
  const data = folder.write('schema.json', schema);
  const terms = folder.write('consortium.json', { schema: 'schema.json', profile: 'shared', banks });
  vi.stubEnv('CONCORDAT_PASSWORD', password);
  const said: string[] = [];
  for (const stream of [process.stdout, process.stderr])
    vi.spyOn(stream, 'write').mockImplementation((text) => said.push(String(text)) > 0);

  const common = ['node', 'init', terms, '--data', data, '--exchange', folder.path, '--kdf-cost', '10'];
  const init = (bank: string) => run([...common, '--bank', bank, '--out', folder.at(bank)]);
  expect(await Promise.all(Object.keys(banks).map(init))).toEqual([0, 0]);
  for (const bank of Object.keys(banks))
    for (const kind of ['pub', 'reveal', 'signature'])
      expect(said.join('')).toContain(`send ${folder.at(`${bank}.${kind}.json`)} to all`);
});
