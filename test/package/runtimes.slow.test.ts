// Runs the packed package on other runtimes. An environment variable names the program of each; `.ci/run` installs them all.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { reservePort } from '../ports.js';
import { onDemandCases, ordinaryCases, runningCases } from '../protocol/model/seal/audit-cases.js';
import { Installed } from './installed.js';

const RUNTIMES = [
  { name: 'Node.js 20', variable: 'NODE20_BIN', version: /^Node\.js 20\./, args: [] },
  { name: 'Node.js 22', variable: 'NODE22_BIN', version: /^Node\.js 22\./, args: [] },
  { name: 'Node.js 24', variable: 'NODE24_BIN', version: /^Node\.js 24\./, args: [] },
  { name: 'Deno', variable: 'DENO_BIN', version: /^Deno /, args: ['run', '--allow-all'] },
  { name: 'Bun', variable: 'BUN_BIN', version: /^Bun /, args: ['--no-install'] },
  { name: 'Bun 1.3', variable: 'OLD_BUN_BIN', version: /^Bun 1\.3\./, args: ['--no-install'] },
];

/** Reconciles four datasets with a disputed key under both profiles, verifies the seals, and simulates an attack. */
const RECONCILING = `
import { Dataset, defineSchema, reconcile } from 'concordat';
import { simulate } from 'concordat/sim';
import * as verify from 'concordat/verify';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['account'],
  fields: {
    account: { type: 'integer' },
    owner: { type: 'string', normalise: ['trim'] },
    opened: { type: 'date' },
    balance: { type: 'decimal', scale: 2, resolve: 'median' },
  },
});
const rowsOf = (bank) =>
  Array.from({ length: 20 }, (_, account) => ({
    account,
    owner: ' Zoë 銀行 ' + account,
    opened: '2024-02-29',
    balance: (account === 0 ? 100 + bank : account) + '.50',
  }));
const names = ['north', 'south', 'east', 'west'];
const datasets = Object.fromEntries(names.map((name, bank) => [name, Dataset.fromObjects(schema, rowsOf(bank))]));
const seals = [];
for (const profile of ['shared', 'private']) {
  const { manifest, seal } = await reconcile({ schema, datasets, profile, seed: 1 });
  const { resultRoot, totals } = await verify.verifySeal(manifest, seal);
  seals.push({ resultRoot, totals });
}
const { report } = await simulate({ banks: 4, records: 20, adversaries: ['equivocate'], seed: 1 });
const simulated = { agreement: report.agreement, violations: report.violations, bytes: report.bytes.total };
const runtime = globalThis.Deno
  ? 'Deno ' + Deno.version.deno
  : globalThis.Bun
    ? 'Bun ' + Bun.version
    : 'Node.js ' + process.versions.node;
`;

interface Output {
  readonly runtime: string;
  readonly seals: readonly object[];
  readonly simulated: object;
  /** The results for documents that this process made. */
  readonly results: readonly object[];
}

const cases = [...(await ordinaryCases()), ...(await onDemandCases())];
const project = new Installed();
afterAll(() => project.remove());
const program = project.write(
  'main.mjs',
  `${RECONCILING}\nconsole.log(JSON.stringify({ runtime, seals, simulated, results: ${runningCases(cases)} }));`,
);

async function outputOf<T = Output>(
  executable: string,
  args: readonly string[] = [],
  main = [program],
): Promise<T> {
  const env = { ...process.env, DENO_NO_UPDATE_CHECK: '1' };
  const { stdout } = await promisify(execFile)(executable, [...args, ...main], {
    cwd: project.directory,
    env,
    timeout: 110_000,
  });
  return JSON.parse(stdout);
}

let reference: Output;
beforeAll(async () => {
  reference = await outputOf(process.execPath);
});

it('the runtime of the tests seals a result with a disputed key under each profile', () => {
  const sealed = {
    resultRoot: expect.stringMatching(/^[0-9a-f]{64}$/),
    totals: { unanimous: 19, disputed: 1 },
  };
  expect(reference.seals).toMatchObject([sealed, sealed]);
  expect(reference.simulated).toEqual({ agreement: true, violations: [], bytes: expect.any(Number) });
});

it.for(RUNTIMES)(
  '$name seals the same result roots, and judges seals and receipts alike',
  async ({ name, variable, version, args }, { skip }) => {
    const executable = process.env[variable];
    if (!executable) return skip(`needs ${name}: name its program in ${variable}`);
    const { runtime, seals, simulated, results } =
      executable === process.execPath ? reference : await outputOf(executable, args);
    expect(runtime).toMatch(version);
    expect(seals).toEqual(reference.seals);
    expect(simulated).toEqual(reference.simulated);
    expect(results).toMatchObject(cases.map(({ expected }) => expected));
  },
);

/** Creates four banks at the addresses in its arguments, and seals an epoch over TLS. Under `private`, they also use threads. */
const RUNNING_BANKS = `
import { mkdtempSync } from 'node:fs';
import { defineSchema } from 'concordat';
import { createConsortium, createKeys, openBank } from 'concordat/node';

const schema = defineSchema({ name: 'ids', version: 1, absence: 'vote', key: ['id'], fields: { id: { type: 'integer' } } });
const folder = mkdtempSync('banks-');
const password = 'only for this test';
const own = (bank) => ({ bank, folder: folder + '/' + bank, password });
const banks = [];
for (const [i, bank] of ['north', 'south', 'east', 'west'].entries())
  banks.push({ bank, address: process.argv[2 + i], fingerprint: await createKeys({ ...own(bank), kdfCost: 10 }) });
const documents = new Map();
const exchange = { put: (name, text) => documents.set(name, text), get: (name) => documents.get(name) };
const shared = { exchange, attempt: 'first', banks, schema, terms: { profile: 'private' } };
const created = await Promise.all(banks.map(({ bank }) => createConsortium({ ...own(bank), ...shared })));
const handles = [];
// Deno 2.8 can fail an import() that overlaps another of the same module, so the banks open one after the other.
for (const { config } of created) handles.push(await openBank({ config, password, records: () => [{ id: 1 }] }));
const results = await Promise.all(handles.map(async (handle) => handle.result(await handle.requestEpoch())));
await Promise.all(handles.map((handle) => handle.close()));
console.log(JSON.stringify(results.map(({ state }) => state)));
`;

it.for(RUNTIMES.filter(({ name }) => name === 'Deno' || name === 'Bun'))(
  '$name runs banks that link over TLS and seal an epoch',
  { tags: 'long' },
  async ({ name, variable, args }, { skip }) => {
    const executable = process.env[variable];
    if (!executable) return skip(`needs ${name}: name its program in ${variable}`);
    const addresses: string[] = [];
    while (addresses.length < 4) addresses.push(`127.0.0.1:${await reservePort()}`);
    const main = [project.write('banks.mjs', RUNNING_BANKS), ...addresses];
    expect(await outputOf(executable, args, main)).toEqual(addresses.map(() => 'complete'));
  },
);

const OPENING = `
import { openBank, secureTransport, tlsTransport } from 'concordat/node';

const calls = [
  () => openBank({ config: 'node.json' }),
  async () => tlsTransport({ listen: '127.0.0.1:0', peers: {} }),
  async () => secureTransport({ connect() {} }),
];
console.log(JSON.stringify(await Promise.all(calls.map((call) => call().catch(({ code }) => code)))));
`;

it('Bun 1.3 is refused by a bank, by both transports and by the command', async ({ skip }) => {
  const executable = process.env.OLD_BUN_BIN;
  if (!executable) return skip('needs Bun 1.3: name its program in OLD_BUN_BIN');
  const codes = await outputOf(executable, ['--no-install'], [project.write('opening.mjs', OPENING)]);
  expect(codes).toEqual(['LINK_RUNTIME', 'LINK_RUNTIME', 'LINK_RUNTIME']);
  project.write('node.json', '{}');
  for (const command of [['node'], ['node', 'check']]) {
    const main = [`${project.root}/dist/cli/main.js`, ...command, '--config', 'node.json'];
    await expect(outputOf(executable, ['--no-install'], main)).rejects.toMatchObject({
      code: 2,
      stderr: expect.stringContaining('Use Node.js, or Bun 1.4.4 or later.'),
    });
  }
});
