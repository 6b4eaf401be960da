import { beforeAll, describe, expect, it } from 'vitest';
import { descendantsOf, fullProgram } from '../../tools/docs/commands.js';
import { build } from '../cli/built.js';
import { textOf } from '../package/documents.js';

beforeAll(() => build());

/** Returns the names in the item of the page's list that has this label. */
function listed(label: string): string[] {
  const [, item] = textOf('docs/reference/compatibility.md').split(`- **${label}:**`);
  return item!.split('\n')[0]!.match(/(?<=`)[a-z-]+(?=`)/g)!;
}

describe('the promise about the command line', () => {
  it('calls each command either stable or experimental', async () => {
    const commands = (await fullProgram()).commands.map((command) => command.name());
    const promised = [...listed('Stable commands'), ...listed('Experimental commands')];
    expect(promised.sort()).toEqual(commands.sort());
  });

  it('agrees with the help of each command on whether it is experimental', async () => {
    const { commands } = await fullProgram();
    const marked = commands.filter((command) =>
      command.helpInformation().includes('command is experimental'),
    );
    expect(marked.map((command) => command.name()).sort()).toEqual(listed('Experimental commands').sort());
  });

  it('promises keygen', () => {
    expect(listed('Stable commands')).toContain('keygen');
  });

  it('promises no option of a stable command that serves proofs or the replicated log', async () => {
    const stable = (await fullProgram()).commands.filter((command) =>
      listed('Stable commands').includes(command.name()),
    );
    const options = stable
      .flatMap((command) => [command, ...descendantsOf(command)])
      .flatMap((command) => command.options)
      .filter(({ description }) => /with proofs|zero-knowledge|replicated/.test(description))
      .map(({ long }) => long);
    expect(options).toContain('--end-log');
    expect(listed('Experimental options of any command')).toEqual(expect.arrayContaining(options));
  });

  it('names only options that exist', async () => {
    const commands = descendantsOf(await fullProgram());
    const optionsOf = (some: typeof commands) =>
      some.flatMap(({ options }) => options.map(({ long }) => long));
    const verify = commands.filter((command) => command.name() === 'verify');
    expect(optionsOf(commands)).toEqual(
      expect.arrayContaining(listed('Experimental options of any command')),
    );
    expect(optionsOf(verify)).toEqual(expect.arrayContaining(listed('Experimental options of `verify`')));
  });
});
