// Checks the packed package with publint (exports and files) and attw (types, for ES modules and bundlers; the
// package has no CommonJS entry). Run after `npm run build` and `node tools/ci-packages/install.mjs`.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '..');
const folder = mkdtempSync(join(tmpdir(), 'concordat-package-'));
const run = (command, args, stdio = 'inherit') =>
  execFileSync(command, args, { cwd: root, encoding: 'utf8', stdio });
const tool = (path, ...args) => run(process.execPath, [join(root, 'node_modules', path), ...args]);

try {
  const flags = ['--json', '--ignore-scripts', '--loglevel', 'error', '--pack-destination', folder];
  const [{ filename, size, unpackedSize, entryCount }] = JSON.parse(run('npm', ['pack', ...flags], 'pipe'));
  console.log(`${filename}: ${entryCount} files, ${size} bytes, unpacked ${unpackedSize}`);
  tool('publint/src/cli.js', join(folder, filename), '--strict');
  tool('@arethetypeswrong/cli/dist/index.js', join(folder, filename), '--profile', 'esm-only');
} catch (error) {
  // publint and attw print their own findings. Only the output of npm is captured.
  if (error.stderr) console.error(error.stderr);
  process.exitCode = 1;
} finally {
  rmSync(folder, { recursive: true });
}
