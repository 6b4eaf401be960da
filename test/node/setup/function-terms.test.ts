import { describe, expect, it } from 'vitest';
import { NO_TABLE } from '../../../src/data/schema/schema.js';
import type { Settings } from '../../../src/node/service/consortium-rules.js';
import { proposedTerms } from '../../../src/node/setup/terms.js';
import { consortium } from '../../protocol/fixtures/network.js';

const inForce = { name: 'prices', version: 1, timeLimitMs: 5000 };
const { manifest } = await consortium(4, 1, { parameters: { reconcileFunction: inForce } });
const first = {
  schema: manifest.schema,
  banks: manifest.banks,
  spell: (name: string) => name,
};
const successor = { ...first, predecessor: manifest };
const termsOf = (settings: Settings, context = first) =>
  proposedTerms({ profile: 'shared', ...settings }, context).parameters?.reconcileFunction;

describe('the settings of the reconcile function', () => {
  it('name none by default, and allow a named one ten minutes', () => {
    expect(termsOf({})).toBeUndefined();
    expect(termsOf({ reconcileFunction: 'fx.v-2@7' })).toEqual({
      name: 'fx.v-2',
      version: 7,
      timeLimitMs: 600_000,
    });
  });

  it('are inherited by a successor one by one, until it names none', () => {
    expect(termsOf({ delta: 9 }, successor)).toEqual(inForce);
    expect(termsOf({ reconcileFunction: 'prices@2' }, successor)).toEqual({ ...inForce, version: 2 });
    expect(termsOf({ functionTimeLimit: 9 }, successor)).toEqual({ ...inForce, timeLimitMs: 9 });
    expect(termsOf({ reconcileFunction: 'none' }, successor)).toBeUndefined();
  });

  it.each<[Settings, string]>([
    [{ reconcileFunction: 'prices' }, 'such as prices@1'],
    [{ reconcileFunction: 'my prices@1' }, 'needs a name'],
    [{ reconcileFunction: 'prices@0' }, 'needs a whole version'],
    [{ reconcileFunction: 'prices@4294967296' }, 'needs a whole version'],
    [{ reconcileFunction: 'prices@1', functionTimeLimit: 86_400_001 }, 'to 86400000'],
    [{ functionTimeLimit: 9 }, 'functionTimeLimit requires reconcileFunction'],
  ])('refuse %o', (settings, text) => {
    expect(() => termsOf(settings)).toThrow(text);
  });

  it('are refused for a consortium without a table', () => {
    expect(() =>
      termsOf({ name: 'log', reconcileFunction: 'prices@1' }, { ...first, schema: NO_TABLE }),
    ).toThrow('needs a schema with a key');
  });
});
