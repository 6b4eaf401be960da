import { describe, expect, it } from 'vitest';
import { CHECK_HELP } from '../../../src/cli/commands/check.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { defineDialect, PLAIN_DIALECT } from '../../../src/sources/dialects/define-dialect.js';

describe('the help of check', () => {
  const members = Object.keys(PLAIN_DIALECT);

  it('names every member of a dialect', () => {
    for (const member of members) expect(CHECK_HELP).toContain(`  "${member}": `);
  });

  it('shows an example schema and dialect members that are valid as printed', () => {
    const schema = /\{ "name"[\s\S]*?\} \} \}/.exec(CHECK_HELP)![0];
    expect(defineSchema(JSON.parse(schema)).name).toBe('payments');
    const shown = [...CHECK_HELP.matchAll(/^ {2}"(\w+)": (.*?)(?: {2,}|$)/gm)];
    expect(shown.map(([, member]) => member).sort()).toEqual([...members].sort());
    const { fixedWidth, ...others } = Object.fromEntries(
      shown.map(([, member, value]) => [member, JSON.parse(value!)]),
    );
    defineDialect({ fixedWidth });
    defineDialect(others);
  });
});
