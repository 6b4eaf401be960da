import { ConcordatError } from '../../src/errors/error.js';
import { exitCodeOf } from '../../src/report/terminal/failure.js';
import { AREAS, type Area } from './error-catalogue.js';
import { type FoundCodes, findCodes, readSources } from './error-codes.js';
import { isStableCode, stableCodeList } from './stable-codes.js';

const INTRODUCTION = `# Error codes

This page lists every error code with its cause and remedy. Search it for the code. A minor release may add codes.

- **In a program**, the library throws \`ConcordatError\`. Test \`error.code\`, never the message. The facts that a cause names, such as \`index\` or \`limit\`,
  are members of \`error.detail\`. If one error led to another, \`error.cause\` is the first.
- **A command** prints the message on standard error, without the code, and ends with the exit code in the tables: 2 for bad usage or unreadable input, otherwise 1.
  It reports most errors in a file as \`INPUT_UNREADABLE\`, or as \`NOT_VERIFIED\` if it was verifying the file, and that code then decides the exit code.
- **With \`--json\`**, the commands \`verify\`, \`token\`, \`ceremony\`, \`breaks\` and \`partitions\` also print an error with exit code 1
  as \`{ "valid": false, "code": …, "reason": … }\`. For \`verify\`, \`code\` is that of the underlying error.
- **In a node's log**, the code is the field \`code\`, and the message is \`reason\`. Lower-case values of \`code\` are not errors of this page. They say why
  [a link was refused](../guides/deploy.md#find-out-why-a-link-is-refused), or which rule of the protocol a peer broke.
- **Over HTTP**, a refused request under \`/log\` or \`/decisions\` has the body \`{ "code": …, "error": … }\`.

If the event \`message refused\` or \`log message refused\` has a code and names another bank as \`peer\`, your node has dropped that bank's message and carries on.
Whatever the remedy below says, act only if it repeats: check that both banks run the same version and manifest, and then suspect that bank.

Only the following codes are [stable](../reference/compatibility.md#api-stability), so that a program can branch on them. **All others are experimental.**

${stableCodeList().join('\n')}
`;

const line = (cells: readonly (string | number)[]): string =>
  `| ${cells.map((cell) => String(cell).replaceAll('|', '\\|')).join(' | ')} |\n`;

const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');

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

/** Returns the exit code of a command that meets this error. `verify` reports a skipped epoch as a verdict, without throwing. */
const exitCodeFor = (code: string): number =>
  code === 'EPOCH_SKIPPED' ? 3 : exitCodeOf(new ConcordatError({ code }, code));

function section({ title, note, isNeverThrown, codes }: Area, found: FoundCodes): string {
  const head = ['Code', 'Stability', 'Cause', 'Remedy', ...(isNeverThrown ? [] : ['Exit code'])];
  const rows = Object.keys(codes)
    .sort()
    .map((code) => {
      const entry = codes[code]!;
      const { cause, remedy } =
        typeof entry === 'string' ? { cause: found.get(code)!, remedy: entry } : entry;
      const exitCode = isNeverThrown ? [] : [exitCodeFor(code)];
      return [`\`${code}\``, isStableCode(code) ? '**stable**' : 'experimental', cause, remedy, ...exitCode];
    });
  const table = [head, head.map(() => '---'), ...rows].map(line).join('');
  return `## ${title}\n\n${note ? `${note}\n\n` : ''}${table}`;
}

/**
 * Returns docs/generated/errors.md.
 * @throws if a code lacks a cause or a remedy, or if the catalogue lists a code that the sources do not have
 */
export function errorsPage(found = findCodes(readSources()), areas = AREAS): string {
  const problems = problemsOf(found, areas);
  if (problems.length > 0) throw new Error(`update tools/docs/error-catalogue.ts: ${problems.join('; ')}`);
  const contents = areas.map(({ title }) => `- [${title}](#${anchorOf(title)})\n`).join('');
  return [
    INTRODUCTION,
    `The codes are grouped by area:\n\n${contents}`,
    ...areas.map((area) => section(area, found)),
  ].join('\n');
}
