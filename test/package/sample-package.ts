import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../cli/built.js';

/** A small built package named `sample` in a temporary folder, on which the API tools are tested. */
export class SamplePackage {
  readonly root = realpathSync(mkdtempSync(join(tmpdir(), 'concordat-sample-')));

  /** @param entries the modules that are entry points; `index` is the root */
  constructor(entries: readonly string[]) {
    const exports = Object.fromEntries(
      entries.map((name) => [name === 'index' ? '.' : `./${name}`, { types: `./dist/${name}.d.ts` }]),
    );
    writeFileSync(
      join(this.root, 'package.json'),
      JSON.stringify({ name: 'sample', type: 'module', exports }),
    );
    for (const folder of ['src', 'dist']) mkdirSync(join(this.root, folder));
    copyFileSync(join(ROOT, 'tsdoc.json'), join(this.root, 'tsdoc.json'));
    symlinkSync(join(ROOT, 'node_modules'), join(this.root, 'node_modules'), 'dir');
  }

  /** Writes a module's declarations, both as its source and as its output. */
  declare(name: string, declarations: string): void {
    writeFileSync(join(this.root, 'src', `${name}.ts`), declarations);
    writeFileSync(join(this.root, 'dist', `${name}.d.ts`), declarations);
  }

  remove(): void {
    rmSync(this.root, { recursive: true, force: true });
  }
}
