// Makes the API reports in api/ with API Extractor, from the built declaration files. A report has every signature
// that one entry point exposes, including those of types that it does not export.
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
    return new Map(
      entries.map((entry) => [
        `${FOLDER}/${reportName(entry)}`,
        extract(entry, configOf(root, entry, scratch), compilerState),
      ]),
    );
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

const reportName = ({ name }: EntryPoint): string => name.replaceAll('/', '-') + SUFFIX;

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
      .replace(/^## .*/, `## API report for \`${entry.name}\``)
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
