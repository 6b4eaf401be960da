// Git is redirected from GitHub to local repositories. These are rebuilt from the vectors, in the layout of the originals.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { SOURCES } from '../../tools/vectors/sources.mjs';
import { ROOT } from '../cli/built.js';
import { describeWithVectors, readVectors } from '../vectors/published.js';

type Source = (typeof SOURCES)[number];
type Original = [path: string, text: string];

const goFunction = (name: string, literals: string[]): string =>
  `func ${name}() {\n${literals.map((hex) => `\thd("${hex}"),\n`).join('')}}\n`;

/** Returns the files of a repository from which one file of vectors is made. */
function originalsOf({ name, make }: Source['files'][number]): Original[] {
  const text = readVectors(name);
  if (name.endsWith('probes.json'))
    return JSON.parse(text).probes.map(({ name: path, ...probe }: { name: string }) => [
      `testdata/${path}`,
      JSON.stringify(probe),
    ]);
  if (name.endsWith('roots.derived.json')) {
    const { leafInputs, rootHashesFromSize0: roots } = JSON.parse(text);
    const functions = [
      goFunction('LeafInputs', leafInputs),
      goFunction('RootHashes', roots.slice(1)),
      goFunction('EmptyRootHash', roots.slice(0, 1)),
    ];
    return [['testonly/constants.go', functions.join('\n')]];
  }
  // Any other file is a copy, so a tree that answers with the path reveals its origin.
  return [[make({ read: (path) => path, list: () => [] }), text]];
}

it.each([
  ['prints its usage if it is given an option', '--help', 2, 'usage:'],
  ['says so if Git is missing', join(tmpdir(), 'concordat-no-vectors'), 1, 'needs Git'],
])('the script %s', (_, argument, status, message) => {
  const options = { cwd: ROOT, encoding: 'utf8', env: { PATH: ROOT } } as const;
  const result = spawnSync(process.execPath, ['tools/vectors/fetch.mjs', argument], options);
  expect(result).toMatchObject({ status, stderr: expect.stringContaining(message) });
});

describeWithVectors('the script that fetches the vectors', () => {
  let folder: string;

  /** Creates a repository in which a tag stands for the recorded commit, and a later commit deletes all files. */
  function publish(host: string, { repository, commit }: Source, originals: Original[]): void {
    const cwd = join(folder, host, `${repository}.git`);
    for (const [path, text] of originals) {
      mkdirSync(dirname(join(cwd, path)), { recursive: true });
      writeFileSync(join(cwd, path), text);
    }
    const identity = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com'];
    const env = { ...process.env, GIT_CONFIG_GLOBAL: '/dev/null' };
    const commands = [
      'init',
      'config uploadpack.allowFilter true',
      'add .',
      'commit -m add',
      `tag ${commit}`,
      'rm -r .',
      'commit -m delete',
    ];
    for (const command of commands)
      execFileSync('git', [...identity, ...command.split(' ')], { cwd, env, stdio: 'pipe' });
  }

  const fetchFrom = (host: string, target: string) =>
    spawnSync(process.execPath, [join(ROOT, 'tools/vectors/fetch.mjs'), join(folder, target)], {
      encoding: 'utf8',
      env: {
        ...process.env,
        GIT_CONFIG_COUNT: '1',
        GIT_CONFIG_KEY_0: `url.${pathToFileURL(join(folder, host))}/.insteadOf`,
        GIT_CONFIG_VALUE_0: 'https://github.com/',
      },
    });

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'concordat-test-'));
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it('fetches all files at their commits, and later only a damaged one', () => {
    for (const source of SOURCES) publish('honest', source, source.files.flatMap(originalsOf));
    expect(fetchFrom('honest', 'all')).toMatchObject({ status: 0, stderr: '' });
    expect(fetchFrom('absent', 'all').stdout).toContain('Files fetched: 0.');

    const path = join(folder, 'all/bls-eth/sign.txt');
    writeFileSync(path, 'damaged');
    expect(fetchFrom('honest', 'all').stdout).toContain('Files fetched: 1.');
    expect(readFileSync(path, 'utf8')).toBe(readVectors('bls-eth/sign.txt'));
  });

  it('fails and writes nothing if a file has another hash', () => {
    publish('forged', SOURCES[0]!, [['vectors.json', '{}']]);
    const { status, stderr } = fetchFrom('forged', 'none');
    expect(status).toBe(1);
    expect(stderr).toMatch(/^bip-0039\/vectors.json from .* has the hash/);
    expect(existsSync(join(folder, 'none'))).toBe(false);
  });

  it('fails if a repository cannot be reached', () => {
    expect(fetchFrom('absent', 'none')).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('git clone'),
    });
  });
});
