// Renders docs/generated/commands.md from the definitions of the commands, so that it says what `--help` says.
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Command, Help } from 'commander';

const help = new Help();

/** Imports the built command line. Its sources cannot be bundled, because they locate other files of the package. */
const importProgram = (): Promise<typeof import('../../src/cli/program.js')> =>
  import(pathToFileURL(resolve('dist/cli/program.js')).href);

/** Returns the program with every command defined. The real program loads only the command that it runs. */
export async function fullProgram(): Promise<Command> {
  const { addCommand, COMMANDS } = await importProgram();
  const program = new Command('concordat');
  for (const [name, { load }] of Object.entries(COMMANDS)) (await load()).define(addCommand(program, name));
  return program;
}

/** Returns the subcommands at every depth, each followed by its own. */
export const descendantsOf = (command: Command): Command[] =>
  command.commands.flatMap((each) => [each, ...descendantsOf(each)]);

/** Returns the words that select a command, such as `node init`. */
export const pathOf = (command: Command): string =>
  command.parent?.parent ? `${pathOf(command.parent)} ${command.name()}` : command.name();

/** Returns the Markdown of the page, without the comment that names the command. */
export async function commandsPage(): Promise<string> {
  const program = await fullProgram();
  const { EXIT_CODES } = await importProgram();
  const blocks = [
    '# Commands',
    'Run a command as `npx concordat COMMAND`. This page has the same text as `--help`. ' +
      'The files that commands write are described in [Result files](../reference/results.md).',
    commandTable(program),
    '## Exit codes',
    textBlock(EXIT_CODES.replace('Exit codes:', '')),
    ...descendantsOf(program).flatMap(section),
  ];
  return `${blocks.join('\n\n')}\n`;
}

function section(command: Command): string[] {
  const rows = [
    ...command.registeredArguments.map((each) => [code(each.name()), prose(help.argumentDescription(each))]),
    ...command.options
      .filter(({ hidden }) => !hidden)
      .map((each) => [
        code(each.flags),
        prose(help.optionDescription(each)) + (each.mandatory ? ' (required)' : ''),
      ]),
  ];
  return [
    `${command.parent?.parent ? '###' : '##'} ${pathOf(command)}`,
    prose(command.description()),
    textBlock(help.commandUsage(command)),
    table(['Argument or option', 'Meaning'], rows),
    commandTable(command),
    textBlock(notesOf(command)),
  ].filter((block) => block !== '');
}

/** Returns the text that a command's help has after its options. */
function notesOf(command: Command): string {
  let text = '';
  command.configureHelp({ formatHelp: () => '' });
  command.configureOutput({ writeOut: (part) => (text += part) }).outputHelp();
  return text;
}

const commandTable = ({ commands }: Command): string =>
  table(
    ['Command', 'Purpose'],
    commands.map((each) => [
      `[${code(pathOf(each))}](#${pathOf(each).replaceAll(' ', '-')})`,
      prose(each.summary() || each.description()),
    ]),
  );

/** Returns a table, or an empty text if there are no rows. */
function table(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [heads, heads.map(() => '---'), ...rows].map(line).join('\n');
}

const code = (text: string): string => `\`${text}\``;

/** Returns a block of preformatted text, or an empty text for none. */
const textBlock = (text: string): string =>
  text.trim() === '' ? '' : `\`\`\`text\n${text.replace(/^\n+/, '').trimEnd()}\n\`\`\``;

/** Converts help text to Markdown: options become code, and markup characters outside code are escaped. */
const prose = (text: string): string =>
  text.replace(
    /`[^`]*`|(--profile (?:shared|private)|--[a-z][a-z0-9-]*)|([<*_[\\])/g,
    (match, option, special) => {
      if (option) return code(option);
      return special ? `\\${special}` : match;
    },
  );
