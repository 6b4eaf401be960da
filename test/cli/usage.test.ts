import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { Command, type Option } from 'commander';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { COMMANDS, refuseRepeatedOptions } from '../../src/cli/program.js';
import { adversaries } from '../../src/sim/adversaries/adversaries.js';
import { descendantsOf } from '../../tools/docs/commands.js';
import { concordat, refusal } from './built.js';

let cwd: string;
beforeAll(() => {
  cwd = mkdtempSync(`${tmpdir()}/concordat-usage-`);
});
afterAll(() => rmSync(cwd, { recursive: true, force: true }));

describe('an option that is given twice', () => {
  it.each([
    [
      'verify seal.json --manifest m.json --result altered.csv --result good.csv',
      '--result <reconciled.csv>',
    ],
    ['simulate -n4 --banks=4', '-n, --banks <n>'],
    ['reconcile --disclosure-rate-limit 1 --disclosure-rate-limit=2', '--disclosure-rate-limit <n>'],
    ['node --config a.json --config b.json', '--config <file>'],
    ['log verify --bank a . --bank b', '--bank <name>'],
  ])('is bad usage in %s', async (line, flags) => {
    expect(refusal(await concordat(cwd, ...line.split(' ')), 2)).toContain(
      `option '${flags}' may be given only once`,
    );
  });

  it('is accepted if it takes no value', async () => {
    expect((await concordat(cwd, 'schema', 'ready', 'statement', '--json', '--json')).code).toBe(0);
  });

  const SAMPLES =
    'a=1 b=1 1 10 24 64 2026-01-01 2026-01-01T00:00:00Z none shared empty wan naive approve raft new open utf-8';

  /** Returns the samples that an option's parser accepts. */
  const valuesFor = (option: Option): string[] =>
    SAMPLES.split(' ').filter((value) => {
      try {
        option.parseArg?.(value, undefined);
        return true;
      } catch {
        return false;
      }
    });

  it.each(Object.keys(COMMANDS))('is refused or keeps both values, for every option of %s', async (name) => {
    const program = new Command().exitOverride().configureOutput({ outputError: () => {} });
    (await COMMANDS[name]!.load()).define(program.command(name));
    refuseRepeatedOptions(program);
    for (const command of descendantsOf(program))
      for (const option of command.options.filter((each) => !each.isBoolean())) {
        const [first, second = first] = valuesFor(option);
        const give = (value?: string) => command.parseOptions([`${option.long}=${value}`]);
        const parsed = () => command.getOptionValue(option.attributeName());
        give(first);
        if (Array.isArray(parsed())) {
          give(second);
          expect(parsed(), option.flags).toHaveLength(2);
        } else expect(() => give(second), option.flags).toThrow('may be given only once');
      }
  });
});

it.each(['é=1,é=2', 'é=1, e\u0301=2'])('--oprf-allowances refuses the repeated bank in %s', async (list) => {
  expect(refusal(await concordat(cwd, 'node', 'change', '--oprf-allowances', list), 2)).toContain(
    'names é twice',
  );
});

it('verify refuses every pair of document kinds, because it would check only one', async () => {
  const kinds = ['receipt', 'partitions', 'decision', 'audit', 'history', 'complaint'];
  writeFileSync(`${cwd}/empty.json`, '{}');
  for (const [i, kind] of kinds.entries())
    for (const other of kinds.slice(i + 1)) {
      const run = await concordat(
        cwd,
        'verify',
        'empty.json',
        '--manifest=empty.json',
        `--${kind}`,
        `--${other}`,
      );
      expect(refusal(run, 2)).toMatch(/exclude|cannot be used with/);
    }
});

describe('help', () => {
  it.each([
    [[]],
    [['reconcile']],
    [['check']],
    [['simulate']],
    [['verify']],
    [['receipt']],
    [['decide']],
    [['keygen']],
    [['manifest']],
    [['ceremony']],
    [['ceremony', 'contribute']],
    [['ceremony', 'development-key']],
    [['node']],
    [['node', 'run']],
    [['node', 'check']],
    [['node', 'init']],
    [['node', 'change']],
    [['node', 'next-keys']],
    [['node', 'backup']],
    [['node', 'restore']],
    [['node', 'password']],
    [['reveal']],
    [['log', 'verify']],
    [['playground']],
    [['breaks']],
    [['breaks', 'resolve']],
    [['token']],
    [['token', 'enrol']],
    [['token', 'login']],
    [['sign']],
  ])('of %j is on stdout and tells exit codes', async (command) => {
    const { code, stdout, stderr } = await concordat(cwd, ...command, '--help');
    expect([code, stderr]).toEqual([0, '']);
    expect(stdout).toContain('Usage: concordat');
    expect(stdout).toContain('Exit codes:');
    for (const line of stdout.split('\n')) expect(line.length).toBeLessThanOrEqual(80);
  });

  it('is printed if no command is given', async () => {
    const { stdout } = await concordat(cwd, '--help');
    expect(await concordat(cwd)).toMatchObject({ code: 0, stdout, stderr: '' });
  });

  it('groups the commands by who uses them, and says how to list the adversaries where they can be named', async () => {
    const { stdout } = await concordat(cwd, '--help');
    expect(stdout).toMatch(
      /analysts.*:\n {2}reconcile .*evaluators:\n {2}simulate .*auditors:\n {2}verify .*consortium:\n {2}keygen .*operators.*:\n {2}node /s,
    );
    expect(stdout).not.toContain('Commands:');
    for (const command of ['reconcile', 'simulate'])
      expect((await concordat(cwd, command, '--help')).stdout).toContain('--list-adversaries');
  });

  it('groups the adversaries by what they attack', async () => {
    const groups = (await concordat(cwd, 'simulate', '--list-adversaries')).stdout.split('\n\n');
    const headingsOf = (name: string) =>
      groups.filter((group) => group.includes(`\n${name} `)).map((group) => group.split('\n')[0]);
    for (const name of Object.keys(adversaries)) expect(headingsOf(name), name).toHaveLength(1);
    expect(headingsOf('greedy-guesser')).toEqual(['Attacks on privacy and the OPRF:']);
    expect(headingsOf('silent')).toEqual(['Attacks on availability:']);
  });

  it('keeps the names of adversaries apart from what they do', async () => {
    const { stdout } = await concordat(cwd, 'simulate', '--list-adversaries');
    for (const name of Object.keys(adversaries)) expect(stdout).toMatch(new RegExp(`^${name}  +\\S`, 'm'));
  });
});

it('the description of an option names only options that exist', async () => {
  const program = new Command();
  for (const [name, { load }] of Object.entries(COMMANDS)) (await load()).define(program.command(name));
  const options = [...descendantsOf(program)].flatMap((command) => command.options);
  const namedIn = (text: string): string[] => text.match(/--[a-z][a-z-]*/g) ?? [];
  const defined = new Set(['--help', ...options.flatMap(({ flags }) => namedIn(flags))]);
  const named = options.flatMap(({ description }) => namedIn(description));
  expect(named.filter((name) => !defined.has(name))).toEqual([]);
});
