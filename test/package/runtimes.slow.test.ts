// Runs the packed package on other runtimes. An environment variable names the program of each; `.ci/run` installs them all.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { onDemandCases, ordinaryCases, runningCases } from '../protocol/seal/audit-cases.js';
import { Installed } from './installed.js';

const RUNTIMES = [
  { name: 'Node.js 20', variable: 'NODE20_BIN', version: /^Node\.js 20\./, args: [] },
  { name: 'Node.js 22', variable: 'NODE22_BIN', version: /^Node\.js 22\./, args: [] },
  { name: 'Node.js 24', variable: 'NODE24_BIN', version: /^Node\.js 24\./, args: [] },
  { name: 'Deno', variable: 'DENO_BIN', version: /^Deno /, args: ['run', '--allow-all'] },
  { name: 'Bun', variable: 'BUN_BIN', version: /^Bun /, args: ['--no-install'] },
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

async function outputOf(executable: string, args: readonly string[] = []): Promise<Output> {
  const env = { ...process.env, DENO_NO_UPDATE_CHECK: '1' };
  const { stdout } = await promisify(execFile)(executable, [...args, program], {
    cwd: project.directory,
    env,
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
