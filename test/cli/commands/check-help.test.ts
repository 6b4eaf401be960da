import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { CHECK_HELP } from '../../../src/cli/commands/check.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { defineDialect, PLAIN_DIALECT } from '../../../src/sources/dialects/dialect.js';

describe('the help of check', () => {
  const members = Object.keys(PLAIN_DIALECT);

  it('and the guide name every member of a dialect', () => {
    const guide = readFileSync(new URL('../../../docs/reference/schema.md', import.meta.url), 'utf8');
    for (const member of members) {
      expect(CHECK_HELP).toContain(`  "${member}": `);
      expect(guide).toMatch(new RegExp(`^\\| (\`\\w+\`, )?\`${member}\``, 'm'));
    }
  });

  it('shows a schema and members of dialects that are taken as they stand there', () => {
    const schema = /\{ "name"[\s\S]*?\} \} \}/.exec(CHECK_HELP)![0];
    expect(defineSchema(JSON.parse(schema)).name).toBe('payments');
    const shown = [...CHECK_HELP.matchAll(/^ {2}"(\w+)": (.*?)(?: {2,}|$)/gm)];
    expect(shown.map(([, member]) => member).sort()).toEqual([...members].sort());
    defineDialect(JSON.parse(`{ ${shown.map(([, member, value]) => `"${member}": ${value}`).join(', ')} }`));
  });
});
