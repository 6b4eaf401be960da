import { describe, expect, it } from 'vitest';
import { defineSchema } from '../../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../../src/data/records/dataset.js';
import { longestRecord } from '../../../../src/data/schema/record.js';
import { REDACTED } from '../../../../src/data/schema/redaction.js';
import { paddedLength, paddingNotices } from '../../../../src/protocol/model/slices/padding.js';
import { datasetOf } from '../../../attacks/profiles.js';

const { schema } = datasetOf({});

describe('the padded length of a record', () => {
  it.each([
    [1, 100, 128, 128],
    [1, 9000, 256, 9024],
    [256, 9000, 256, 9024],
    [257, 9000, 512, 9024],
    [8192, 9000, 8192, 9024],
    [8193, 9000, 9024, 9024],
  ])(
    'of %i bytes, beside one of %i, is %i under guarded and %i under private',
    (length, longest, ...padded) => {
      const profiles = ['guarded', 'private'] as const;
      expect(profiles.map((profile) => paddedLength({ schema, profile }, longest, length))).toEqual(padded);
    },
  );

  it('never exceeds the longest record of the schema', () => {
    const most = longestRecord(schema);
    expect(paddedLength({ schema, profile: 'guarded' }, most, most)).toBe(most);
  });
});

describe('the notice of a long row', () => {
  const withLengths = (...lengths: number[]) =>
    datasetOf(Object.fromEntries(lengths.map((length, i) => [`k${i}`, 'x'.repeat(length)])));

  it('names the row and its price, and only under private', () => {
    const dataset = withLengths(100, 9000, 100);
    expect(paddingNotices('private', dataset)).toEqual([
      expect.stringMatching(/key "k1" has 90\d\d bytes, .* 9024 bytes, although others have about 1\d\d:/),
    ]);
    expect([paddingNotices('guarded', dataset), paddingNotices('shared', dataset)]).toEqual([[], []]);
  });

  it.each([[[]], [[9000]], [[1, 1000]], [[3000, 9000]]])('is not given for the lengths %j', (lengths) => {
    expect(paddingNotices('private', withLengths(...lengths))).toEqual([]);
  });

  it('does not show a sensitive key', () => {
    const fields = { id: { type: 'string', maxLength: 9000, sensitive: true } } as const;
    const sensitive = defineSchema({ name: 'ids', version: 1, absence: 'vote', key: ['id'], fields });
    const [notice] = paddingNotices('private', Dataset.fromRecords(sensitive, [['a'], ['b'.repeat(2000)]]));
    expect(notice).toContain(`the key "${REDACTED}" has`);
  });

  it('compares a single changed row with the given length', () => {
    expect(paddingNotices('private', withLengths(9000), 100)).toHaveLength(1);
  });
});
