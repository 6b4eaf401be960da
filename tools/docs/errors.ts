// Writes the two pages of error codes. The first has the stable codes, and then the other codes that are in use.
// The second has the rest.
import { ConcordatError } from '../../src/errors/error.js';
import { exitCodeOf } from '../../src/report/terminal/failure.js';
import { codesInUse } from './codes-in-use.js';
import { AREAS, type Area } from './error-catalogue.js';
import { type FoundCodes, findCodes, readSources } from './error-codes.js';
import { isStableCode, STABLE_CODES } from './stable-codes.js';

const INTRODUCTION = `# Error codes

Search this page for the code, to find its cause and remedy. If it is not here, it is among [the other error codes](other-errors.md).

## Stable codes

A program can branch on these codes, because they are [stable](../reference/compatibility.md#api-stability). **All others are experimental.** A minor release may add codes.
`;

const EXPERIMENTAL = `## Experimental codes

The manual names these codes, or Concordat itself acts on them. A minor release may rename, merge or remove them, so log them but do not branch on them.
`;

const PLACES = `## Where a code appears

- **In a program**, the library throws \`ConcordatError\`. Test \`error.code\`, never the message. The facts that a cause names, such as \`index\` or \`limit\`,
  are members of \`error.detail\`. If one error led to another, \`error.cause\` is the first.
- **A command** prints the message on standard error, without the code, and ends with the exit code in the tables: 2 for bad usage or unreadable input, otherwise 1.
  It reports most errors in a file as \`INPUT_UNREADABLE\`, or as \`NOT_VERIFIED\` if it was verifying the file, and that code then decides the exit code.
- **With \`--json\`**, the commands \`verify\`, \`token\`, \`ceremony\`, \`breaks\` and \`partitions\` also print an error with exit code 1
  as \`{ "valid": false, "code": …, "reason": … }\`. For \`verify\`, \`code\` is that of the underlying error.
- **In a node's log**, the code is the field \`code\`, and the message is \`reason\`. Lower-case values of \`code\` are not error codes. They say why
  [a link was refused](../guides/runbook.md#find-out-why-a-link-is-refused), or which check of the protocol a peer's message failed.
  That need not be the peer's fault: after a delay or a restart, an honest leader's draft can get \`voucher-omitted\`.
- **Over HTTP**, a refused request under \`/log\` or \`/decisions\` has the body \`{ "code": …, "error": … }\`.

If the event \`message refused\` or \`log message refused\` has a code and names another bank as \`peer\`, your node has dropped that bank's message and carries on.
Whatever the code's remedy says, act only if it repeats: check that both banks run the same version and manifest, and then suspect that bank.
`;

const OTHER_INTRODUCTION = `# Other error codes

Search this page for a code that is not among [the main error codes](errors.md). That page also says [where a code appears](errors.md#where-a-code-appears).

These codes only help to identify a message: no other page names them, and Concordat tests for none of them by its name. All are experimental, so log them but do not branch on them.
`;

/** All that the pages are made from. */
export interface Catalogue {
  readonly found: FoundCodes;
  readonly areas: readonly Area[];
  /** The codes that a page names, or on which the sources branch. */
  readonly inUse: ReadonlySet<string>;
}

function readCatalogue(): Catalogue {
  const sources = readSources();
  return { found: findCodes(sources), areas: AREAS, inUse: codesInUse(sources) };
}

const line = (cells: readonly (string | number)[]): string =>
  `| ${cells.map((cell) => String(cell).replaceAll('|', '\\|')).join(' | ')} |\n`;

/** Lists every disagreement between the sources and the catalogue. */
function problemsOf(found: FoundCodes, areas: readonly Area[]): string[] {
  const problems: string[] = [];
  const listed = new Set<string>();
  for (const [code, entry] of areas.flatMap(({ codes }) => Object.entries(codes))) {
    const { cause, remedy } = typeof entry === 'string' ? { cause: null, remedy: entry } : entry;
    if (listed.has(code)) problems.push(`${code} is listed twice`);
    listed.add(code);
    if (!found.has(code)) problems.push(`${code} is no longer in the sources`);
    else if (!remedy) problems.push(`${code} has no remedy`);
    else if (!cause && !found.get(code)) problems.push(`${code} has no cause`);
    else if (cause && found.get(code)) problems.push(`${code} has a cause in the sources already`);
  }
  for (const code of found.keys()) if (!listed.has(code)) problems.push(`${code} has no remedy`);
  return problems;
}

/** Returns the exit code of a command that meets this error. `verify` reports a skipped epoch or retired keys as a verdict, without throwing. */
const exitCodeFor = (code: string): number =>
  code === 'EPOCH_SKIPPED' || code === 'KEYS_RETIRED' ? 3 : exitCodeOf(new ConcordatError({ code }, code));

/** Returns a heading with a table of some codes, after the notes of their areas. Without codes, it returns nothing. */
function section(heading: string, codes: readonly string[], { found, areas }: Catalogue): string[] {
  const listed = codes.toSorted().flatMap((code) => {
    const area = areas.find((each) => Object.hasOwn(each.codes, code));
    return area === undefined ? [] : [{ code, area }];
  });
  if (listed.length === 0) return [];

  const hasExitCodes = listed.some(({ area }) => !area.isNeverThrown);
  const head = ['Code', 'Cause', 'Remedy', ...(hasExitCodes ? ['Exit code'] : [])];
  const rows = listed.map(({ code, area }) => {
    const entry = area.codes[code]!;
    const { cause, remedy } = typeof entry === 'string' ? { cause: found.get(code)!, remedy: entry } : entry;
    const exitCode = area.isNeverThrown ? 'none' : exitCodeFor(code);
    return [`\`${code}\``, cause, remedy, ...(hasExitCodes ? [exitCode] : [])];
  });
  const notes = new Set(listed.flatMap(({ area }) => (area.note ? [`${area.note}\n`] : [])));
  return [`${heading}\n`, ...notes, [head, head.map(() => '---'), ...rows].map(line).join('')];
}

/** Returns a section for each area, with those of its experimental codes that are in use, or with the others. */
function experimentalSections(level: string, isInUse: boolean, catalogue: Catalogue): string[] {
  const belongs = (code: string): boolean => !isStableCode(code) && catalogue.inUse.has(code) === isInUse;
  return catalogue.areas.flatMap(({ title, codes }) =>
    section(`${level} ${title}`, Object.keys(codes).filter(belongs), catalogue),
  );
}

function check({ found, areas }: Catalogue): void {
  const problems = problemsOf(found, areas);
  if (problems.length > 0) throw new Error(`update tools/docs/error-catalogue.ts: ${problems.join('; ')}`);
}

/**
 * Returns docs/generated/errors.md.
 * @throws if a code lacks a cause or a remedy, or if the catalogue lists a code that the sources do not have
 */
export function errorsPage(catalogue = readCatalogue()): string {
  check(catalogue);
  return [
    INTRODUCTION,
    ...Object.entries(STABLE_CODES).flatMap(([task, codes]) => section(`### ${task}`, codes, catalogue)),
    EXPERIMENTAL,
    ...experimentalSections('###', true, catalogue),
    PLACES,
  ].join('\n');
}

/**
 * Returns docs/generated/other-errors.md.
 * @throws in the same cases as {@link errorsPage}
 */
export function otherErrorsPage(catalogue = readCatalogue()): string {
  check(catalogue);
  return [OTHER_INTRODUCTION, ...experimentalSections('##', false, catalogue)].join('\n');
}
