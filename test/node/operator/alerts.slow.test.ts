// Tests the shipped alert rules. PROMTOOL_BIN names Prometheus's `promtool`; `.ci/run` always sets it.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { termsOfFunction } from '../../../src/consortium/manifest/find-function.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { DEAD_LINK_MS } from '../../../src/host/transport/limits.js';
import { SOFTWARE_VERSION } from '../../../src/system/software.js';
import { Cluster, type ClusterOptions } from '../../../src/testing/cluster.js';
import { Random } from '../../../src/virtual/random.js';
import { loadCryptography } from '../../campaign/nodes/cryptography.js';
import { HTTP, serveOnLoopback } from '../bank/served-cluster.js';

const { PROMTOOL_BIN } = process.env;
const RULES_FILE = join(import.meta.dirname, '../../../examples/node/alerts.yml');
const TESTS_FILE = join(import.meta.dirname, 'alerts.test.yml');
/** The text of each rule, which begins with its name. */
const RULES = readFileSync(RULES_FILE, 'utf8').split('- alert: ').slice(1);

it.skipIf(!PROMTOOL_BIN).each([
  ['check', 'rules', RULES_FILE],
  ['check', 'config', join(RULES_FILE, '../prometheus.yml')],
  ['test', 'rules', TESTS_FILE],
])('the alert rules pass promtool %s %s', (...args) => {
  const { status, stdout, stderr, error } = spawnSync(PROMTOOL_BIN!, args);
  expect(status, `${error ?? ''}${stdout}${stderr}`).toBe(0);
});

it('every alert has a unit test', () => {
  const tested = readFileSync(TESTS_FILE, 'utf8').match(/(?<=- alertname: )\w+/g);
  expect(tested).toEqual(RULES.map((rule) => rule.match(/\w+/)![0]));
});

const fields = { k: { type: 'string' }, v: { type: 'string' } } as const;
const schema = defineSchema({ name: 'x', version: 1, absence: 'vote', key: ['k'], fields });

/** Starts four nodes that reconcile on weekdays. `scrape` returns the lines of bank a's metrics. */
async function start(
  options: Pick<ClusterOptions, 'terms' | 'records' | 'functionOf' | 'machine'>,
  startTime = Date.UTC(2026, 0, 1),
) {
  let url = '';
  const cluster = new Cluster({
    ...options,
    ...(await loadCryptography())(),
    banks: [...'abcd'],
    random: new Random(1),
    startTime,
    configOf: () => ({ http: HTTP, minRows: 0, epochs: { cron: '30 18 * * 1-5' } }),
    onLog(bank, _level, event, fields) {
      if (event === 'page served' && bank === 'a') url = `${fields.url}/metrics`;
    },
  });
  onTestFinished(() => cluster.close());
  const banks = [];
  for (const node of cluster.nodes.values()) banks.push(await node.start());
  const scrape = async () => (await (await fetch(url)).text()).split('\n');
  return { banks, clock: cluster.scheduler, nodes: cluster.nodes, scrape };
}

/** Scrapes a node with a table, a feed and a replica, in a halt after a failed function, a collapsed export and a wrong table. */
async function scrapeReconciliation(): Promise<string[]> {
  const failing = { name: 'failing', version: 1, run: () => Promise.reject(new Error('it fails')) };
  const { banks, clock, scrape } = await start({
    terms: { schema, oprf: {}, parameters: { delta: 200, reconcileFunction: termsOfFunction(failing) } },
    records: (bank, { epoch }) =>
      [...(epoch === 0 ? 'xyz' : bank === 'd' ? 'w' : 'x')].map((k) => ({ k, v: bank })),
    functionOf: () => failing,
    machine: { kinds: { note: [1] }, execute: () => undefined },
  });
  expect(await scrape()).toContain('concordat_function_failures_total 0');
  for (let epoch = 0; epoch < 2; epoch++) {
    for (const bank of banks) await bank.requestEpoch();
    await clock.advance(10_000);
  }
  banks[0]!.apply([], new Date(Date.UTC(2026, 0, 1)));
  await banks[0]!.requestEpoch();
  // Idle banks count as the cause of a halt only once a dead link would have been noticed.
  await clock.advance(DEAD_LINK_MS + 10_000);
  return scrape();
}

it('nodes serve every metric and label that the rules use', async () => {
  serveOnLoopback();
  const lines = await scrapeReconciliation();
  expect(lines).toContain(`concordat_build_info{version="${SOFTWARE_VERSION}"} 1`);
  expect(lines).toContain('concordat_function_failures_total 2');
  expect(lines).toContain('concordat_manifest_change_pending 0');
  expect(lines.join()).toContain(
    'concordat_export_collapse_timestamp_seconds{previous="3",rows="1"} 17672256',
  );
  // Prometheus itself makes the metric `up` and its label.
  for (const rule of RULES.filter((each) => !each.includes('up{job='))) {
    const names = rule.match(/concordat_\w+/g)!;
    const samples = names.map((name) => lines.find((line) => line.split(/[{ ]/)[0] === name));
    expect(samples, rule).not.toContain(undefined);
    for (const label of rule.match(/(?<=\$labels\.|(?:ignoring|on|by) \()\w+|\w+(?=[=!~]+")/g) ?? [])
      expect(samples.join(), rule).toMatch(new RegExp(`[{,]${label}="`));
  }
});

it('Friday’s result stays due until it is sealed, and the next is due on Monday, also after a restart', async () => {
  serveOnLoopback();
  const friday = Date.UTC(2026, 0, 2, 18, 30);
  const monday = Date.UTC(2026, 0, 5, 18, 30);
  const dueAt = (time: number) => `concordat_result_due_timestamp_seconds ${time / 1000}`;
  let isExported = false;
  const records = async () => (isExported ? [{ k: 'x', v: 'y' }] : Promise.reject(new Error('no export')));
  const { clock, nodes, scrape } = await start(
    { terms: { schema, parameters: { delta: 200 } }, records },
    friday - 5000,
  );
  await clock.advance(10_000);
  expect(await scrape()).toContain(dueAt(friday));
  isExported = true;
  await clock.advance(10_000);
  expect(await scrape()).toContain(dueAt(monday));
  await nodes.get('a')!.start();
  expect(await scrape()).toContain(dueAt(monday));
});
