// Makes the API reports in api/ with API Extractor, from the built declaration files. Together they have every signature
// that an entry point exposes, including those of types that none exports. Each declaration is in one report.
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CompilerState, Extractor, ExtractorConfig, ExtractorLogLevel } from '@microsoft/api-extractor';
import ts from 'typescript';
import { type EntryPoint, entryPoints } from './surface.js';

const FOLDER = 'api';
const SUFFIX = '.api.md';

/** Rewrites the reports of the package in the folder `root`, and returns the files that changed. */
export function updateReports(root: string): string[] {
  const reports = makeReports(root);
  const stale = differences(root, reports);
  mkdirSync(join(root, FOLDER), { recursive: true });
  for (const file of stale) {
    const text = reports.get(file);
    if (text === undefined) rmSync(join(root, file));
    else writeFileSync(join(root, file), text);
  }
  return stale;
}

/** Returns the reports that are out of date, missing, or left over from a removed entry point. */
export const staleReports = (root: string): string[] => differences(root, makeReports(root));

function differences(root: string, reports: ReadonlyMap<string, string>): string[] {
  const names = existsSync(join(root, FOLDER)) ? readdirSync(join(root, FOLDER)) : [];
  const saved = new Map(
    names
      .filter((name) => name.endsWith(SUFFIX))
      .map((name) => `${FOLDER}/${name}`)
      // Git may check text files out with Windows line ends.
      .map((file) => [file, readFileSync(join(root, file), 'utf8').replaceAll('\r\n', '\n')]),
  );
  const files = new Set([...reports.keys(), ...saved.keys()]);
  return [...files].filter((file) => reports.get(file) !== saved.get(file)).sort();
}

/** Returns the text of each report by its path. */
function makeReports(root: string): Map<string, string> {
  const entries = entryPoints(root);
  const scratch = mkdtempSync(join(tmpdir(), 'concordat-api-'));
  try {
    // All entry points share one program, because parsing takes most of the time.
    const compilerState = CompilerState.create(configOf(root, entries[0]!, scratch), {
      additionalEntryPoints: entries.map(({ types }) => types),
    });
    const statements = entries.flatMap((entry) =>
      statementsOf(entry, extract(entry, configOf(root, entry, scratch), compilerState)),
    );
    return new Map(entries.map((entry) => [`${FOLDER}/${reportName(entry)}`, reportOf(entry, statements)]));
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

const reportName = ({ name }: EntryPoint): string => name.replaceAll('/', '-') + SUFFIX;

/** A statement that an entry point exposes. */
interface Statement {
  readonly entry: EntryPoint;
  readonly text: string;
  /** The text without the keyword `export`. It is the same in all entry points that expose the statement. */
  readonly signature: string;
  /** The name that it declares, if the entry point exports it. */
  readonly exportedName: string | undefined;
}

function statementsOf(entry: EntryPoint, report: string): Statement[] {
  const code = /^```ts\n(.*)^```/ms.exec(report)![1]!;
  const file = ts.createSourceFile('report.d.ts', code, ts.ScriptTarget.Latest);
  return file.statements.map((statement) => {
    const text = statement.getFullText(file).trim();
    const exportedName = /^export (?:abstract )?\w+ (\w+)/m.exec(text)?.[1];
    return { entry, text, exportedName, signature: text.replace(/^export /m, '') };
  });
}

/**
 * Returns the report of an entry point. A statement belongs to the first entry point that exports it, or else to the first
 * that uses it. Another one that exports it gets a line that says so, because dropping that export changes the API too.
 */
function reportOf(entry: EntryPoint, statements: readonly Statement[]): string {
  const reexports = new Set<string>();
  const declarations: string[] = [];
  for (const { text, signature, exportedName } of statements.filter((each) => each.entry === entry)) {
    const copies = statements.filter((each) => each.signature === signature);
    const owner = (copies.find((each) => each.exportedName) ?? copies[0]!).entry;
    if (owner === entry || text.startsWith('export {')) declarations.push(text);
    else if (exportedName) reexports.add(`export { ${exportedName} } from '${owner.name}';`);
  }
  const code = [[...reexports].join('\n'), ...declarations].join('\n\n').trim();
  return [
    `## API report for \`${entry.name}\``,
    '> `npm run api` writes this file. A type that it does not declare is in another report of this folder.',
    `\`\`\`ts\n${code}\n\`\`\`\n`,
  ].join('\n\n');
}

function extract(entry: EntryPoint, config: ExtractorConfig, compilerState: CompilerState): string {
  const errors: string[] = [];
  Extractor.invoke(config, {
    compilerState,
    localBuild: true,
    messageCallback(message) {
      if (message.logLevel === ExtractorLogLevel.Error)
        errors.push(message.formatMessageWithLocation(config.projectFolder));
      message.handled = true;
    },
  });
  if (errors.length > 0)
    throw new Error(`The declarations of ${entry.name} have errors:\n${errors.join('\n')}`);
  return (
    readFileSync(join(config.reportFolder, reportName(entry)), 'utf8')
      // API Extractor keeps the docstrings inside unions, but a change of wording is no change of the API.
      .replaceAll(/^ *\/\*\*.*?\*\/\n/gms, '')
      // It marks everything as @public, even a type that is not exported. Other checks cover docstrings.
      .replaceAll(/^( *\/\/)(?: @public)?(.*?)(?: \(undocumented\))?$/gm, '$1$2')
      .replaceAll(/^ *\/\/(?: \(No @packageDocumentation .*)?\n/gm, '')
  );
}

function configOf(root: string, entry: EntryPoint, scratch: string): ExtractorConfig {
  const ignore = { default: { logLevel: ExtractorLogLevel.None, addToApiReportFile: false } };
  return ExtractorConfig.prepare({
    configObjectFullPath: undefined,
    packageJsonFullPath: join(root, 'package.json'),
    configObject: {
      projectFolder: root,
      mainEntryPointFilePath: entry.types,
      newlineKind: 'lf',
      compiler: {
        overrideTsconfig: {
          files: [entry.types],
          // The tests of the packed package type-check the declarations, so this program only resolves names.
          compilerOptions: { module: 'NodeNext', lib: ['ESNext'], types: ['node'], skipLibCheck: true },
        },
      },
      apiReport: {
        enabled: true,
        reportFileName: reportName(entry),
        reportFolder: scratch,
        reportTempFolder: join(scratch, 'temporary'),
        includeForgottenExports: true,
        tagsToReport: { '@stable': true, '@experimental': true },
      },
      messages: {
        compilerMessageReporting: { default: { logLevel: ExtractorLogLevel.Error } },
        // TypeDoc checks the docstrings, and rules.ts checks the tags.
        extractorMessageReporting: ignore,
        tsdocMessageReporting: ignore,
      },
    },
  });
}
