// A worker checks its nodes before it loads Temporal's packages, so these tests need neither those nor a server.

import { chmodSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { runWorker } from '../../../src/extensions/temporal/run-worker.js';
import * as sdk from '../../../src/extensions/temporal/sdk.js';
import * as sqlite from '../../../src/host/storage/sqlite.js';
import { throwUsageError } from '../../../src/system/errors.js';
import { concordat } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';

const LAST = 'a/partitions/2/node.json';
const folder = new Folder();
let original: string;

/** Starts a worker, and returns its error. One that has passed its checks fails with "checks passed". */
function startWorker(): Promise<unknown> {
  vi.spyOn(sdk, 'withPackages').mockRejectedValue(new Error('checks passed'));
  return runWorker({ folder: folder.at('a') }).catch((error) => error);
}

const refusal = (reason: RegExp) => ({ code: 'CONFIG_INVALID', message: expect.stringMatching(reason) });

beforeAll(async () => {
  vi.stubEnv('CONCORDAT_PASSWORD', 'only for this test');
  const fields = { id: { type: 'integer' } };
  folder.write('schema.json', { name: 'accounts', version: 1, absence: 'vote', key: ['id'], fields });
  folder.write('terms.json', {
    schema: 'schema.json',
    profile: 'shared',
    partitions: 3,
    banks: { a: 'a:7400' },
  });
  const init = 'node init terms.json --bank a --data later.csv --kdf-cost 10';
  expect(await concordat(folder.path, ...init.split(' '))).toMatchObject({ code: 0 });
  original = folder.text(LAST);
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.stubEnv('CONCORDAT_PASSWORD', 'only for this test');
  folder.write(LAST, original);
});
afterAll(() => {
  vi.unstubAllEnvs();
  folder.remove();
});

it('a worker starts before its exports exist', async () => {
  expect(await startWorker()).toMatchObject({ message: 'checks passed' });
});

it('a worker refuses a wrong password', async () => {
  vi.stubEnv('CONCORDAT_PASSWORD', 'another password');
  expect(await startWorker()).toMatchObject(refusal(/password is wrong/));
});

it('a worker refuses to start without SQLite', async () => {
  vi.spyOn(sqlite, 'loadSqlite').mockImplementation(() => throwUsageError('SQLite is missing'));
  expect(await startWorker()).toMatchObject(refusal(/SQLite is missing/));
});

it('a worker refuses a mistake in the settings of a later partition', async () => {
  folder.alter(LAST, { stopMs: 'soon' });
  expect(await startWorker()).toMatchObject(refusal(/2.node\.json.*stopMs/));
});

it('a worker refuses a wrong password that only a later partition uses', async () => {
  const passwordFile = folder.write('password', 'another password');
  chmodSync(passwordFile, 0o600);
  folder.alter(LAST, { keys: { ...JSON.parse(original).keys, passwordFile } });
  expect(await startWorker()).toMatchObject(refusal(/2.node\.json.*password is wrong/));
});
