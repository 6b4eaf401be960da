// `node tools/vectors/fetch.mjs [FOLDER]`: fetches the published test vectors with Git, by default into .vectors/, where the
// tests find them. It writes nothing unless every file has its recorded hash, and fetches nothing that is already there.
//
// This script has been tested against local repositories only. It has never run against GitHub.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { SOURCES } from './sources.mjs';

const GIT_TIMEOUT_MS = 300_000;

const [given, ...surplus] = process.argv.slice(2);
if (given === '' || given?.startsWith('-') || surplus.length > 0) {
  console.error('usage: node tools/vectors/fetch.mjs [FOLDER]');
  process.exit(2);
}
const folder = resolve(given ?? join(import.meta.dirname, '../../.vectors'));
const clones = mkdtempSync(join(tmpdir(), 'concordat-vectors-'));

const hashOf = (content) => createHash('sha256').update(content).digest('hex');

const isPresent = ({ name, sha256 }) =>
  existsSync(join(folder, name)) && hashOf(readFileSync(join(folder, name))) === sha256;

const git = (...args) =>
  execFileSync('git', args, {
    encoding: 'utf8',
    stdio: 'pipe',
    timeout: GIT_TIMEOUT_MS,
    env: { ...process.env, GIT_TERMINAL_PROMPT: '0' },
  });

/**
 * Clones a repository, and gives access to one commit. Git downloads a larger file only when it is read. Nothing is checked
 * out, because Windows forbids some of the names.
 */
function openTree(repository, commit) {
  const clone = join(clones, repository);
  git('clone', '--quiet', '--bare', '--filter=blob:limit=2k', `https://github.com/${repository}.git`, clone);
  return {
    read: (path) => git('--git-dir', clone, 'cat-file', 'blob', `${commit}:${path}`),
    list: (...folders) =>
      git('--git-dir', clone, 'ls-tree', '-rz', '--name-only', commit, ...folders)
        .split('\0')
        .slice(0, -1),
  };
}

/** Returns the checked contents of a source's files that are missing or damaged. */
function fetchMissing({ repository, commit, files }) {
  const missing = files.filter((file) => !isPresent(file));
  if (missing.length === 0) return [];
  const tree = openTree(repository, commit);
  return missing.map(({ name, sha256, make }) => {
    const content = make(tree);
    if (hashOf(content) !== sha256)
      throw new Error(`${name} from ${repository}@${commit} has the hash ${hashOf(content)}, not ${sha256}`);
    return { path: join(folder, name), content };
  });
}

try {
  const fetched = SOURCES.flatMap(fetchMissing);
  for (const { path, content } of fetched) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
  }
  console.log(`The vectors in ${folder} are complete. Files fetched: ${fetched.length}.`);
} catch (error) {
  const lacksGit = error.code === 'ENOENT' && error.path === 'git';
  console.error(lacksGit ? 'This script needs Git, which is not on the PATH.' : error.message);
  process.exitCode = 1;
} finally {
  rmSync(clones, { recursive: true, force: true });
}
