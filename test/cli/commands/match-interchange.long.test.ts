import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { describeWithExternalData, externalPath } from '../../external-data.js';
import { concordat } from '../built.js';
import { Folder } from '../folder.js';

const SCHEMA = {
  name: 'interchange',
  version: 1,
  fields: { counterparty: { type: 'string' }, hour: { type: 'string' }, flow: { type: 'integer' } },
  matching: {
    counterparty: 'counterparty',
    amount: 'flow',
    mirror: { flow: 'negate' },
    passes: [{ key: ['hour'], tolerance: { flow: { absolute: '1', relative: '0.01' } } }],
  },
};
const TIMEOUT_MS = 900_000;

describeWithExternalData('match on the hourly flows between 62 grid operators', () => {
  it('gives the known counts', { timeout: TIMEOUT_MS }, async () => {
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    const text = gunzipSync(readFileSync(externalPath('data/interchange/flows.csv.gz'))).toString();
    const [header, ...lines] = text.trimEnd().split('\n');
    const parties = [...new Set(lines.map((line) => line.split(',')[0]!))];
    for (const party of parties)
      folder.write(
        `${party}.csv`,
        [header, ...lines.filter((line) => line.startsWith(`${party},`))].join('\n'),
      );
    folder.write('schema.json', SCHEMA);
    const match = async () => {
      const files = parties.map((party) => `${party}.csv`);
      const { code, stdout } = await concordat(
        folder.path,
        'match',
        '--schema',
        'schema.json',
        '--json',
        ...files,
      );
      expect(code).toBe(0);
      return JSON.parse(stdout);
    };
    expect(await match()).toMatchObject({
      parties: 62,
      matches: { exact: 24_537, withinTolerance: 2_662, withDifferences: 7_023, grouped: 0 },
      rows: { total: 71_095, unpaired: 0, ambiguous: 0, outsideConsortium: 2_651 },
    });
  });
});
