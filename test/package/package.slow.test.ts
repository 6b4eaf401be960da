import { execFile, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { missingInstall } from '../ci-packages.js';
import { ROOT } from '../cli/built.js';
import {
  asModule,
  CONSUMERS,
  ENTRY_POINTS,
  GLOBALS,
  isForNode,
  packagesImportedBy,
  transpiled,
  typeErrors,
} from './consumer.js';
import { blocksOf, examplesIn, figuresIn, paragraphsOf, snippets, textOf } from './documents.js';
import { Installed, PACKAGE } from './installed.js';

const run = promisify(execFile);
let project: Installed;
beforeAll(() => {
  project = new Installed();
});
afterAll(() => project.remove());

describe('the packed package', () => {
  it('has every file that its exports and commands name', () => {
    const targets = Object.values(PACKAGE.exports).flatMap((target) =>
      typeof target === 'string' ? [target] : Object.values(target),
    );
    for (const target of [...targets, ...Object.values(PACKAGE.bin)])
      expect(project.files, target).toContain(target.replace('./', ''));
  });

  it('has nothing that is only for work on the project', () => {
    const wanted =
      /^(dist|circuits|conformance|examples|docs)\/|^(README|CHANGELOG|SECURITY)\.md$|^(LICENSE|package\.json)$/;
    expect(project.files.filter((file) => !wanted.test(file))).toEqual([]);
    expect(
      project.files.filter((file) =>
        /^docs\/api\/|tsbuildinfo|\.test\.|\.building|\.map$|\.zkey|(?<!\.d)\.ts$/.test(file),
      ),
    ).toEqual([]);
  });

  it('is not larger than docs/reference/compatibility.md says', () => {
    const [, opening] = paragraphsOf(textOf('docs/reference/compatibility.md#dependencies'));
    expect(figuresIn(opening!)).toContain('10');
    expect(project.unpackedSize).toBeLessThan(10_000_000);
  });

  it('has the conformance vectors', () => {
    for (const name of readdirSync(join(ROOT, 'conformance')))
      expect(project.files).toContain(`conformance/${name}`);
  });

  it('has the source of every circuit', () => {
    const circuits = readdirSync(join(ROOT, 'circuits')).filter((name) => name.endsWith('.circom'));
    expect(project.files).toEqual(expect.arrayContaining(circuits.map((name) => `circuits/${name}`)));
  });

  it('imports no package that it does not declare', () => {
    // Peers are not installed here, so the next test shows that no entry point needs one to load.
    const declared = Object.keys({ ...PACKAGE.dependencies, ...PACKAGE.peerDependencies });
    const used = new Set(
      project.files
        .filter((file) => /^dist\/.*\.(js|d\.ts)$/.test(file))
        .flatMap((file) => packagesImportedBy(join(project.root, file))),
    );
    expect([...used].filter((name) => !declared.includes(name))).toEqual([]);
  });

  it('can be imported and required at every entry point, and its manifest read', async () => {
    const program = ENTRY_POINTS.map(
      (entry) => `console.log('${entry}', Object.keys(await import('${entry}')).length > 0);`,
    );
    program.push(
      `const require = (await import('node:module')).createRequire(import.meta.url);`,
      ...ENTRY_POINTS.map(
        (entry) => `if (require('${entry}') !== (await import('${entry}'))) process.exit(1);`,
      ),
      `console.log(require('concordat/package.json').version);`,
    );
    const path = project.write('imports.mjs', program.join('\n'));
    const { stdout } = await run(process.execPath, [path]);
    expect(stdout).toBe(`${ENTRY_POINTS.map((entry) => `${entry} true\n`).join('')}${PACKAGE.version}\n`);
  });

  it('has the command', async () => {
    const command = join(project.root, PACKAGE.bin.concordat!);
    expect(readFileSync(command, 'utf8')).toMatch(/^#!\/usr\/bin\/env node\n/);
    expect((await run(process.execPath, [command, '--help'])).stdout).toContain('Usage: concordat');
  });
});

/** A docstring whose example asks of the report what it does not have. */
const WRONG_EXAMPLE = `
/**
 * Simulates.
 * @example
 * \`\`\`ts
 * import { simulate } from 'concordat/sim';
 *
 * console.log((await simulate()).agreed);
 * \`\`\`
 */
`;

/** Files that a strict compiler must refuse, each for one reason. */
const FAULTS = {
  example: examplesIn('wrong.ts', WRONG_EXAMPLE)[0]!.code,
  internal: `import 'concordat/dist/protocol/steps/epoch.js';`,
  reader: `import 'concordat/sources/xlsx';`,
  unknown: `import 'concordat/node_modules';`,
  index: `import { simulate } from 'concordat/sim'; (await simulate()).report.perBank[0].id;`,
  optional: `import { simulate } from 'concordat/sim'; await simulate({ seed: undefined });`,
  missing: `import { verifySeal } from 'concordat'; const { nothing } = await verifySeal({}, {}); void nothing;`,
};

/** Writes the files that the programs of the embedding tutorial import into a folder of the project. */
function writeTutorialFiles(folder: string): void {
  for (const { title, code } of blocksOf(textOf('docs/tutorials/embedding.md')))
    if (title !== '') project.write(`${folder}/${title}`, code);
}

describe('in a strict project of somebody else, declarations of packages checked', () => {
  it.each(Object.entries(CONSUMERS))(
    'that resolves as %s, all examples type-check, and no wrong program does',
    (_, consumer) => {
      const entries = ENTRY_POINTS.filter((entry) => consumer.onNode || !isForNode(`'${entry}'`));
      const all = entries.map((entry, i) => `import * as e${i} from '${entry}';\nvoid e${i};`);
      const names = new Map([
        [project.write('all.ts', all.join('\n')), 'entry points'],
        ...(consumer.onNode ? [] : [[project.write('globals.d.ts', GLOBALS), 'globals'] as const]),
      ]);
      writeTutorialFiles('snippets');
      for (const [i, snippet] of snippets().entries()) {
        const code = asModule(snippet);
        if (consumer.onNode || !isForNode(code))
          names.set(project.write(`snippets/${i}.ts`, code), snippet.place);
      }
      expect(names.size).toBeGreaterThan(6);
      const faulty = new Map(
        Object.entries(FAULTS).map(([name, code]) => [project.write(`faults/${name}.ts`, `${code}\n`), name]),
      );
      const errors = typeErrors(project, [...names.keys(), ...faulty.keys()], consumer);
      const told = errors.filter(({ file }) => !faulty.has(file));
      expect(told.map(({ file, line, text }) => `${names.get(file) ?? file}+${line}: ${text}`)).toEqual([]);
      const refused = errors.flatMap(({ file }) => faulty.get(file) ?? []);
      expect(new Set(refused)).toEqual(new Set(Object.keys(FAULTS)));
    },
  );
});

/** The strict project on Node.js, without the check of the declaration files, which the test above makes with the same options. */
const OWN_FILES_ONLY = { options: { ...CONSUMERS.nodenext!.options, skipLibCheck: true }, onNode: true };

it('lets a project import the types of explanations, changes and loggers, typed by its schema', () => {
  const program = `
    import { defineSchema, type Explanation, type ReconcileResult } from 'concordat';
    import type { CompleteEpoch, Logger, OpenBankOptions, RowChange } from 'concordat/node';

    const schema = defineSchema({
      name: 'ids', version: 1, absence: 'vote', key: ['id'], fields: { id: { type: 'integer' } },
    });
    type Ids = typeof schema;
    declare const result: ReconcileResult<Ids>;
    declare const epoch: CompleteEpoch<Ids>;

    const explanation: Explanation<Ids> = result.explanations[0]!;
    const id: bigint = explanation.key.id;
    const changes: AsyncIterable<RowChange<Ids>> = epoch.changes;
    const logger: Logger = console;
    const options: OpenBankOptions<Ids> = { config: 'node.json', logger };

    // @ts-expect-error: the key is a bigint.
    const change: RowChange<Ids> = { type: 'complete', before: null, after: { id: '1' } };
    // @ts-expect-error: a logger needs all four levels.
    const partial: Logger = { info() {} };
  `;
  expect(typeErrors(project, [project.write('named-types.ts', program)], OWN_FILES_ONLY)).toEqual([]);
});

/** Modules that export a helper without stating its type, so that the compiler must write that type. */
const HELPERS = {
  'runs an epoch under any schema': `
    import type { Schema } from 'concordat';
    import type { TestConsortium } from 'concordat/testing';
    export const run = <S extends Schema>(consortium: TestConsortium<S>) => consortium.runEpoch();`,
  'waits for a complete epoch': `
    import type { Schema } from 'concordat';
    import type { BankHandle } from 'concordat/node';
    export async function latest<S extends Schema>(bank: BankHandle<S>) {
      const result = await bank.result();
      return result.state === 'complete' ? result : null;
    }`,
  'adds a password to the options of openBank': `
    import type { Schema } from 'concordat';
    import type { OpenBankOptions } from 'concordat/node';
    export const withPassword = (options: OpenBankOptions<Schema>, password: string) => ({ ...options, password });`,
  'passes on the options of verifySeal': `
    import { type VerifyOptions, verifySeal } from 'concordat';
    export const audit = (manifest: unknown, seal: unknown, options: VerifyOptions) => verifySeal(manifest, seal, options);`,
};

// Each helper is a program of its own, because the compiler finds names only in the entry points that a program imports.
it.each(Object.entries(HELPERS))('lets a project emit the declaration of a helper that %s', (_, helper) => {
  const options = { ...OWN_FILES_ONLY.options, declaration: true };
  expect(typeErrors(project, [project.write('helper.ts', helper)], { options, onNode: true })).toEqual([]);
});

it('accepts only its own transports for a bank, and hides what is not promised', () => {
  const program = `
    import type { Schema } from 'concordat';
    import type { keys } from 'concordat/crypto';
    import * as node from 'concordat/node';
    import { type AdversaryName, type ExperimentalAdversaryName, simulate } from 'concordat/sim';

    const config = 'node.json';
    const tls = node.tlsTransport({ listen: '127.0.0.1:0', peers: {} });
    declare const streams: ReturnType<typeof node.secureTransport>;
    declare const replica: node.OpenReplicaOptions;
    for (const transport of [tls, streams]) {
      void node.openBank({ config, transport });
      void node.openReplica({ ...replica, transport });
    }

    const handWritten = { links: (): never => { throw new Error(); } };
    void node.openReplica({ ...replica, transport: handWritten });
    // @ts-expect-error: a bank takes no transport of whole messages.
    void node.openBank({ config, transport: handWritten });
    // @ts-expect-error: this one is no exception.
    void node.openBank({ config, transport: node.localTransport() });
    // @ts-expect-error: the type has a member that no program can name.
    const empty: node.TransportFactory = {};
    // @ts-expect-error: a class cannot have that member either.
    class Own implements node.TransportFactory { links = handWritten.links; }
    // @ts-expect-error: the inside of a transport is hidden.
    void tls.links;

    declare const secrets: keys.BankSecrets;
    const members: Record<keyof typeof secrets, true> = { erase: true, isErased: true };
    // @ts-expect-error: it follows from the key and the fields.
    type Indexes = Schema['keyIndexes'];

    const stable: Record<AdversaryName, true> = {
      silent: true, falsify: true, equivocate: true, withdraw: true, 'greedy-guesser': true,
    };
    const experimental: ExperimentalAdversaryName = 'flood';
    void simulate({ adversaries: ['silent', experimental] });
    // @ts-expect-error: no strategy has this name.
    void simulate({ adversaries: ['flod'] });
  `;
  expect(typeErrors(project, [project.write('opaque-types.ts', program)], OWN_FILES_ONLY)).toEqual([]);
});

it('type-checks the programs of the tutorials in a project on Node.js that resolves as a bundler does', () => {
  writeTutorialFiles('tutorials');
  const files = snippets()
    .filter(({ place }) => /^docs.tutorials/.test(place))
    .map((snippet, i) => project.write(`tutorials/${i}.ts`, asModule(snippet)));
  expect(files).not.toEqual([]);
  const options = { ...CONSUMERS.bundler!.options, types: ['node'], skipLibCheck: true };
  expect(typeErrors(project, files, { options, onNode: true })).toEqual([]);
});

it('passes the tests of row types with the packed declarations', () => {
  const tests = textOf('test/data/schema/row-types.test-d.ts')
    .replace('../../../src/index.js', 'concordat')
    .replace("'vitest'", JSON.stringify(join(ROOT, 'node_modules/expect-type/dist/index.js')));
  expect(typeErrors(project, [project.write('row-types.ts', tests)], OWN_FILES_ONLY)).toEqual([]);
});

it('type-checks at every entry point in a project that asks for no declarations of Node, also in CommonJS', () => {
  const program = ENTRY_POINTS.map((entry, i) => `import * as e${i} from '${entry}';\nvoid e${i};`).join(
    '\n',
  );
  const files = ['plain.ts', 'plain.cts'].map((name) => project.write(name, `${program}\n`));
  // What TypeScript 6 does by default, but for the way to resolve: its own knows no CommonJS.
  const consumer = { options: { noEmit: true, module: ts.ModuleKind.NodeNext }, onNode: true };
  expect(typeErrors(project, files, consumer).map(({ file, text }) => `${file}: ${text}`)).toEqual([]);
});

it('the example of the README prints what it says, in a project of somebody else', async () => {
  const [example, ...others] = snippets().filter(({ place }) => place.startsWith('README.md'));
  expect(others).toEqual([]);
  const { stdout } = await run(process.execPath, [project.write('readme.mjs', transpiled(example!.code))]);
  const statedLines = example!.code.match(/(?<=^ *console\.log.* \/\/ ).+\n/gm);
  expect(stdout).toBe(statedLines?.join(''));
});

it('type-checks at every entry point with TypeScript 7, declarations of packages included', () => {
  const program = ENTRY_POINTS.map((entry, i) => `export * as e${i} from '${entry}';`).join('\n');
  const compiler = join(ROOT, 'node_modules/typescript-native/bin/tsc');
  const flags = ['--noEmit', '--strict', '--module', 'nodenext', '--skipLibCheck', 'false'];
  const args = [compiler, ...flags, project.write('native.ts', program)];
  const { status, stdout } = spawnSync(process.execPath, args, { cwd: project.directory, encoding: 'utf8' });
  expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
});

it('works under Jest, and with values of another realm', async ({ skip }) => {
  const missing = missingInstall('jest');
  if (missing) skip(`needs ${missing}`);
  project.write('jest/caller.test.js', textOf('test/package/under-jest.mjs'));
  const config = project.write('jest/config.json', JSON.stringify({ transform: {}, testTimeout: 120_000 }));
  const jest = join(ROOT, 'node_modules/jest/bin/jest.js');
  const { stdout } = await run(process.execPath, [
    '--experimental-vm-modules',
    jest,
    '--config',
    config,
    '--json',
  ]);
  expect(JSON.parse(stdout)).toMatchObject({ success: true, numPassedTests: 4 });
}, 300_000);
