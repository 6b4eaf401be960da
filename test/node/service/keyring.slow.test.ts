import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { formatProblem } from '../../../src/node/service/config.js';
import { withoutAbsentFiles } from '../../../src/node/service/keyring.js';
import { concordat } from '../../cli/built.js';
import { PASSWORD, World } from './world.js';

const world = new World();
beforeAll(async () => {
  await world.configure();
  world.alter('a/node.json', { keys: { keystore: 'keystore.json', passwordFile: 'absent' } });
});
afterEach(() => vi.unstubAllEnvs());
afterAll(() => world.remove());

const typing = (password: string | null) => ({
  askPassword: async () => password,
  askPin: async () => null,
  showProgress: () => () => {},
});

async function problemsOf(bank: string, variable: string, terminal?: ReturnType<typeof typing>) {
  vi.stubEnv('CONCORDAT_PASSWORD', variable);
  const { problems } = await inspectNode(world.at(`${bank}/node.json`), { log: 'new' }, terminal);
  return problems.map(formatProblem).join();
}

describe('if the configured password file is absent', () => {
  it('a command uses the variable, or else the prompt', async () => {
    expect(await problemsOf('a', PASSWORD, typing('wrong'))).toBe('');
    expect(await problemsOf('a', '', typing(PASSWORD))).toBe('');
  });

  it('a command that has neither names the file and the variable', async () => {
    expect(await problemsOf('a', '', typing(null))).toMatch(
      /absent, which is not there\. Set CONCORDAT_PASSWORD/,
    );
  });

  it('a program is refused', async () => {
    expect(await problemsOf('a', PASSWORD)).toMatch(/keys.passwordFile.*absent is not there/);
  });

  it('node check passes, and warns', async () => {
    vi.stubEnv('CONCORDAT_PASSWORD', PASSWORD);
    const run = await concordat(world.at('a'), 'node', 'check', '--log', 'new');
    expect(run).toMatchObject({ code: 0, stderr: expect.stringContaining('absent is not there') });
  });

  it('breaks policy uses the variable, but not in place of --password-file', async () => {
    vi.stubEnv('CONCORDAT_PASSWORD', PASSWORD);
    world.write('a/people.json', []);
    const policy = (...args: string[]) =>
      concordat(world.at('a'), 'breaks', 'policy', 'people.json', ...args);
    expect((await policy('--password-file', 'absent')).stderr).toContain('no such file');
    // The ledger is asked only once the keystore is open.
    expect((await policy()).stderr).toContain('no epoch is sealed yet');
  });
});

it('a password file that exists takes precedence over the variable', async () => {
  expect(await problemsOf('b', 'wrong', typing('wrong'))).toBe('');
});

it('a command uses a configured PIN file only if it exists', () => {
  const pinFileOf = (name: string) => withoutAbsentFiles({ keystore: '', pinFile: world.at(name) }).pinFile;
  expect(['password', 'absent'].map(pinFileOf)).toEqual([world.at('password'), undefined]);
});
