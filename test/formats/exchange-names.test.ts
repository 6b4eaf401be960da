import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { exchangeNames, type RecordedChange } from './exchange-names.js';
import { RELEASES } from './releases.js';

describe.each(RELEASES)('a bank meets those of release $version', ({ folder }) => {
  const recorded: (RecordedChange & { names: object })[] = JSON.parse(
    readFileSync(join(folder, 'exchange-names.json'), 'utf8'),
  );

  it.each(recorded)('in the folder $names.folder', async (each) => {
    expect(await exchangeNames(folder, each)).toEqual(each.names);
  });
});
