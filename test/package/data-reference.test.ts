import { describe, expect, it } from 'vitest';
import { fieldShape, schemaShape } from '../../src/data/definition/schema-json.js';
import { stepsShape } from '../../src/data/schema/normalise-json.js';
import { DEFAULT_REASONS } from '../../src/data/schema/schema.js';
import { PLAIN_DIALECT } from '../../src/sources/dialects/define-dialect.js';
import { encodingNamed } from '../../src/sources/encodings/encodings.js';
import { textOf } from './documents.js';

/** Returns the second cell of each table row, by each name in backticks in its first cell. It omits nested members. */
function tableIn(markdown: string): Record<string, string> {
  const rows = [...markdown.matchAll(/^\| (`[^.|]+?`) \| (.+?) \|/gm)];
  return Object.fromEntries(
    rows.flatMap(([, names, cell]) => names!.split(', ').map((name) => [name.slice(1, -1), cell!])),
  );
}

const asCode = (value: unknown): string => `\`${JSON.stringify(value)}\``;

describe('the reference of schemas', () => {
  const text = textOf('docs/reference/schema.md');
  const tableUnder = (heading: string) => tableIn(text.split(`\n## ${heading}\n`)[1]!.split('\n## ')[0]!);
  const namesUnder = (heading: string) => new Set(Object.keys(tableUnder(heading)));

  /** Expects the table to list exactly these members, and to say which are required or have a default. */
  function expectMembers(
    table: Record<string, string>,
    members: Record<string, { type: string; default?: unknown }>,
  ): void {
    expect(Object.keys(table).sort()).toEqual(Object.keys(members).sort());
    for (const [name, member] of Object.entries(members)) {
      expect(table[name] === 'required', name).toBe(!member.type.endsWith('optional'));
      if (member.default !== undefined) expect(table[name], name).toBe(asCode(member.default));
    }
  }

  /** Returns the names of a union's alternatives: its plain words, and the first member of each object. */
  const alternatives = (options: readonly ({ options: readonly string[] } | { entries: object })[]) =>
    new Set(options.flatMap((each) => ('options' in each ? each.options : Object.keys(each.entries)[0]!)));

  it('lists every member of a schema with its default', () => {
    // `readSchemaFile` takes `dialects` out before the rest is parsed.
    expectMembers(tableUnder('Members of a schema'), {
      ...schemaShape.entries,
      dialects: { type: 'optional' },
    });
    const { breaks, partition } = schemaShape.entries;
    const nested = Object.keys({ ...breaks.wrapped.entries, ...partition.wrapped.entries });
    for (const name of [...nested, ...DEFAULT_REASONS]) expect(text).toMatch(new RegExp(`[\`.]${name}\``));
  });

  it('lists every member of a field with its default', () => {
    const members = fieldShape.options.map(({ entries }) => entries);
    // The member `type` has a table of its own.
    expectMembers({ ...tableUnder('Members of a field'), type: 'required' }, Object.assign({}, ...members));
  });

  it('lists every type, normalisation step and rule', () => {
    expect(namesUnder('Types')).toEqual(
      new Set(fieldShape.options.map(({ entries }) => entries.type.literal)),
    );
    expect(namesUnder('Normalisation')).toEqual(alternatives(stepsShape.item.options));
    const rules = fieldShape.options[0].entries.resolve.wrapped.options;
    expect(namesUnder('Rules for disputed fields')).toEqual(alternatives(rules));
  });
});

describe('the reference of dialects', () => {
  const text = textOf('docs/reference/dialects.md');

  it('lists every member with its default', () => {
    const defaults = Object.entries(PLAIN_DIALECT).map(([name, value]) => [name, asCode(value)]);
    expect(tableIn(text)).toEqual(Object.fromEntries(defaults));
  });

  it('names only encodings that exist', () => {
    const examples = /can be named, such as (.+?)\./.exec(text)![1]!.match(/(?<=`)[\w-]+(?=`)/g)!;
    expect(examples.filter((name) => encodingNamed(name) === null)).toEqual([]);
  });
});
