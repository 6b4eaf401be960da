import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import iconv from 'iconv-lite';
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isSingleByte } from '../../src/sources/encodings/encodings.js';
import {
  type AuditCase,
  onDemandCases,
  ordinaryCases,
  runningCases,
} from '../protocol/model/seal/audit-cases.js';
import { type Bundle, bundle, gzippedSize } from './bundler.js';
import { textOf } from './documents.js';
import { Installed } from './installed.js';

/** The limits in bytes, gzipped. */
const MAX_VERIFY_LOADED = 90_000;
const MAX_VERIFY_IN_ONE_FILE = 120_000;
const MAX_VERIFY_SEAL_IN_ONE_FILE = 96_000;
const MAX_READ_CSV = 70_000;
const MAX_SHAMIR = 15_000;

const TREE_BUILDER = /node_modules\/(merkletreejs|buffer)\//;

const project = new Installed();
afterAll(() => project.remove());

/** A directory outside the project, so that a bundle finds no package at run time. */
let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'concordat-bundle-'));
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** Runs a program beside the bundle, and returns the JSON that it prints. */
async function run(program: string): Promise<unknown> {
  writeFileSync(join(directory, 'run.js'), program);
  const { stdout } = await promisify(execFile)(process.execPath, ['run.js'], { cwd: directory });
  return JSON.parse(stdout);
}

const reference = textOf('docs/reference/library.md#what-to-import');

/** Returns the entry points in the passages of the reference that match a pattern, and throws if there are none. */
function entryPointsIn(passage: RegExp): string[] {
  const names = reference
    .match(passage)
    ?.join()
    .match(/(?<=`)concordat[/\w]*(?=`)/g);
  if (!names) throw new Error(`the reference names no entry point in ${passage}`);
  return names;
}

const nodeOnly = entryPointsIn(/except .* also runs in a browser/);

it.each(entryPointsIn(/^\| `\S+/gm).filter((entry) => !nodeOnly.includes(entry)))(
  '%s bundles for a browser without configuration or warning, and loads',
  async (entry) => {
    const { warnings, outputs } = await bundle(project, `export * from '${entry}';`, directory);
    expect(warnings).toEqual([]);
    expect(outputs.get('main.js')!.imports).toEqual([]);
    expect(await run(`console.log(Object.keys(await import('./main.js')).length);`)).toBeGreaterThan(0);
  },
);

describe('a bundle for Node.js', () => {
  const importing = (entries: readonly string[]): string =>
    entries.map((entry, i) => `export * as entry${i} from '${entry}';`).join('\n');

  it('loads the entry points that the reference lists, and reconciles, with no package installed', async () => {
    const program = `${importing(entryPointsIn(/.* can be bundled for Node/))}
      import { defineSchema, reconcile } from 'concordat';
      const fields = { id: { type: 'string' } };
      const schema = defineSchema({ name: 'ids', version: 1, absence: 'vote', key: ['id'], fields });
      const held = [{ id: 'x' }];
      reconcile({ schema, datasets: { a: held, b: held, c: held, d: [] } })
        .then(({ rows }) => console.log(JSON.stringify(rows)));`;
    const { warnings } = await bundle(project, program, directory, { platform: 'node', format: 'cjs' });
    expect(warnings).toEqual([]);
    writeFileSync(join(directory, 'package.json'), '{ "type": "commonjs" }');
    expect(await run(`require('./main.js');`)).toEqual([{ id: 'x' }]);
  });

  it.each([
    ['cjs', 'commonjs'],
    ['esm', 'module'],
  ] as const)(
    'loads the other entry points as %s if Concordat is installed beside it',
    async (format, type) => {
      const entries = entryPointsIn(/.* cannot be bundled.*/);
      const program = `${importing(entries)}
      import { openBank } from 'concordat/node';
      console.log(JSON.stringify(typeof openBank));`;
      await bundle(project, program, directory, { platform: 'node', format, external: ['concordat'] });
      writeFileSync(join(directory, 'package.json'), JSON.stringify({ type }));
      symlinkSync(join(project.directory, 'node_modules'), join(directory, 'node_modules'), 'dir');
      expect(await run(`import('./main.js');`)).toBe('function');
    },
  );
});

describe('concordat/verify', async () => {
  const program = `export * from 'concordat/verify';`;
  const ordinary = await ordinaryCases();
  const onDemand = await onDemandCases();
  const resultsOf = (cases: readonly AuditCase[]) =>
    run(`import * as verify from './main.js';\nconsole.log(JSON.stringify(${runningCases(cases)}));`);
  const expectedOf = (cases: readonly AuditCase[]) => cases.map(({ expected }) => expected);

  /** Returns the files that every verification loads: the entry point, the seal's verifier, and their static imports. */
  function alwaysLoaded({ outputs }: Bundle): Set<string> {
    const files = new Set([...outputs.keys()].filter((file) => /^(main|seal-verifier-\w+)\.js$/.test(file)));
    for (const file of files)
      for (const { kind, path } of outputs.get(file)!.imports)
        if (kind === 'import-statement') files.add(path);
    return files;
  }

  it('verifies an ordinary seal and a receipt with at most 90 kB, and skips nothing if the rest is missing', async () => {
    const split = await bundle(project, program, directory, { splitting: true });
    const loaded = alwaysLoaded(split);
    expect(gzippedSize(directory, loaded)).toBeLessThanOrEqual(MAX_VERIFY_LOADED);
    for (const file of split.outputs.keys()) if (!loaded.has(file)) rmSync(join(directory, file));
    expect(await resultsOf(ordinary)).toMatchObject(expectedOf(ordinary));
    expect(await resultsOf(onDemand)).toEqual(
      onDemand.map(() => ({ failed: expect.stringMatching(/full-verifier|check-receipt|table-verifier/) })),
    );
  });

  it('verifies everything from one file, and imports neither merkletreejs nor buffer', async () => {
    const { inputs } = await bundle(project, program, directory);
    expect(inputs.filter((file) => TREE_BUILDER.test(file))).toEqual([]);
    expect(gzippedSize(directory, ['main.js'])).toBeLessThanOrEqual(MAX_VERIFY_IN_ONE_FILE);
    const cases = [...ordinary, ...onDemand];
    expect(await resultsOf(cases)).toMatchObject(expectedOf(cases));
  });

  it.each(['concordat', 'concordat/verify'])(
    'verifySeal of %s takes at most 96 kB in one file',
    async (entry) => {
      await bundle(project, `export { isConcordatError, verifySeal } from '${entry}';`, directory);
      expect(gzippedSize(directory, ['main.js'])).toBeLessThanOrEqual(MAX_VERIFY_SEAL_IN_ONE_FILE);
      const cases = [...ordinary, ...onDemand].filter(({ call }) => call === 'verifySeal');
      expect(await resultsOf(cases)).toMatchObject(expectedOf(cases));
    },
  );
});

it('`readCsv` bundles without the tables that a browser has, and reads every kind of encoding', async () => {
  const program = `export { defineSchema } from 'concordat';
    export { defineDialect, readCsv } from 'concordat/sources';`;
  await bundle(project, program, directory);
  expect(gzippedSize(directory, ['main.js'])).toBeLessThanOrEqual(MAX_READ_CSV);

  // Each file has those of these letters that its encoding can write. Node.js's decoders agree with a
  // browser's on them.
  const encodings = [
    ...['utf-8', 'utf-16', 'utf-16le', 'utf-16be', 'iso-8859-1', 'iso-8859-2', 'iso-8859-15', 'macintosh'],
    ...[1250, 1251, 1252, 1253, 1254, 1255, 1256, 1257].map((page) => `windows-${page}`),
    ...[437, 737, 775, 850, 852, 855, 857, 858, 860, 861, 862, 863, 865, 866].map((page) => `ibm${page}`),
    ...['shift_jis', 'euc-jp', 'euc-kr', 'big5', 'gb18030', 'gbk'],
  ];
  const files = encodings.map((encoding) => {
    const letters = [...(isSingleByte(encoding) ? 'éŁЖλש' : 'λ中')].filter(
      (each) => iconv.decode(iconv.encode(each, encoding), encoding) === each,
    );
    const name = letters.join('');
    return { encoding, name, bytes: [...iconv.encode(`name\n${name}`, encoding)] };
  });
  const names = await run(`import { defineDialect, defineSchema, readCsv } from './main.js';
    const fields = { name: { type: 'string' } };
    const schema = defineSchema({ name: 'names', version: 1, absence: 'vote', key: ['name'], fields });
    const read = ({ encoding, bytes }) =>
      readCsv(schema, Uint8Array.from(bytes), { file: encoding, dialect: defineDialect({ encoding }) });
    console.log(JSON.stringify(${JSON.stringify(files)}.map((file) => read(file).dataset.toObjects()[0].name)));`);
  expect(names).toEqual(files.map(({ name }) => name));
});

it('Shamir alone takes at most 15 kB, without merkletreejs or buffer', async () => {
  const { outputs } = await bundle(project, `export { shamir } from 'concordat/crypto';`, directory);
  expect(Object.keys(outputs.get('main.js')!.inputs).filter((file) => TREE_BUILDER.test(file))).toEqual([]);
  expect(gzippedSize(directory, ['main.js'])).toBeLessThanOrEqual(MAX_SHAMIR);
  const combined = await run(`import { shamir } from './main.js';
    const shares = shamir.split(Uint8Array.of(1, 2, 3), { shares: 5, threshold: 3 });
    console.log(JSON.stringify([...shamir.combine(shares.slice(2))]));`);
  expect(combined).toEqual([1, 2, 3]);
});
