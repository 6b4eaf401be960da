// Pauses a call just before it creates a file, and lets a rival work in the same folder meanwhile. The file replaces a function
// of node:fs, so it runs alone.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { beforeAll, expect, it } from 'vitest';
import { readNode } from '../../../src/node/jobs/read-node.js';
import { changeConsortium, createConsortium } from '../../../src/node/lifecycle/lifecycle.js';
import { withdrawFromChanges } from '../../../src/node/setup/attempt.js';
import type { SetupStatus } from '../../../src/node/setup/courier.js';
import { build, ROOT } from '../../cli/built.js';
import { wrap } from './file-calls.js';
import { Programs, SCHEMA, TABLE } from './programs.js';

const builtModule = (path: string): string => JSON.stringify(pathToFileURL(join(ROOT, 'dist', path)));

/** A program that makes one call until it ends or consents, and prints the outcome and the documents that it has published. */
const RIVAL = `
import { defineSchema } from ${builtModule('index.js')};
import * as node from ${builtModule('node/index.js')};
const [name, { schema, ...options }] = JSON.parse(process.argv[1]);
const documents = [];
const stop = new AbortController();
const outcome = await node[name]({
  ...options,
  ...(schema && { schema: defineSchema(schema) }),
  exchange: { put: (...document) => documents.push(document.slice(0, 2)), get: () => null },
  signal: stop.signal,
  onStatus: ({ kind }) => kind === 'consented' && stop.abort({ code: kind }),
}).then(() => 'finished', (error) => error.code);
console.log(JSON.stringify({ outcome, documents }));
`;

beforeAll(() => build(), 120_000);

/** Runs a call in another process, passes its documents to the exchange, and returns its outcome. */
function runRival(programs: Programs, name: string, options: object): string {
  const args = ['--input-type=module', '--eval', RIVAL, JSON.stringify([name, options])];
  const { outcome, documents } = JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
  for (const [document, text] of documents) programs.exchange.put(document, text);
  return outcome;
}

/** Runs a call in this process until it ends or consents, and returns its outcome as {@link runRival} does. */
function runOwn(
  call: (options: { signal: AbortSignal; onStatus(status: SetupStatus): void }) => Promise<unknown>,
) {
  const stop = new AbortController();
  const onStatus = ({ kind }: SetupStatus) => void (kind === 'consented' && stop.abort({ code: kind }));
  return call({ signal: stop.signal, onStatus }).then(
    () => 'finished',
    (error) => error.code as string,
  );
}

/** Runs `rival` once, just before a file with this name is first created. Its result is in the returned list. */
function beforeCreating<T>(name: string, rival: () => T): T[] {
  const results: T[] = [];
  let hasRun = false;
  wrap(fs, 'linkSync', (_, _temporary, path) => {
    if (hasRun || basename(path as string) !== name) return;
    hasRun = true;
    results.push(rival());
  });
  return results;
}

const signaturesOf = ({ documents }: Programs, attempt: string): string[] =>
  [...documents]
    .filter(([name]) => name.startsWith(attempt) && name.endsWith('.signature.json'))
    .map(([, text]) => text);

it.each([
  ['a.first.pub.json', 'the rival'],
  ['a.first.reveal.json', 'the rival'],
  ['a.first.signature.json', 'the first process'],
])('of two setups with different terms that race for %s, only %s signs', async (file, winner) => {
  const programs = new Programs();
  const options = { ...programs.own('a'), attempt: 'first', banks: await programs.introduce('a') };
  const termsWith = (delta: number) => ({ profile: 'shared', delta }) as const;
  const rival = beforeCreating(file, () =>
    runRival(programs, 'createConsortium', { ...options, schema: TABLE, terms: termsWith(600) }),
  );
  const own = await runOwn((stop) =>
    createConsortium({
      ...options,
      ...stop,
      exchange: programs.exchange,
      schema: SCHEMA,
      terms: termsWith(500),
    }),
  );

  const isRivals = winner === 'the rival';
  expect([own, ...rival]).toEqual(
    isRivals ? ['OUTPUT_FAILED', 'finished'] : ['finished', 'SETUP_OTHER_PROPOSAL'],
  );
  expect(programs.rewritten).toEqual([]);
  const { manifest } = (await readNode(programs.node('a').config)).consortium;
  expect(manifest.parameters.delta).toBe(isRivals ? 600 : 500);
  expect(signaturesOf(programs, 'first')).toEqual([
    expect.stringContaining(programs.json('a/manifest.json').consortiumId!),
  ]);
});

it.each([
  // Each process has drawn its own share of the seed, and only one of those may be used.
  { file: 'a.pub.json', delta: 500, outcome: 'OUTPUT_FAILED', signatures: 1 },
  { file: 'a.signature.json', delta: 500, outcome: 'consented', signatures: 1 },
  { file: 'a.reveal.json', delta: 600, outcome: 'CHANGE_PENDING', signatures: 1 },
  // Both changes are signed by then, each with its own share of the seed.
  { file: 'after-0.manifest.json', delta: 600, outcome: 'OUTPUT_FAILED', signatures: 2 },
])('a change that a rival with Δ = $delta overtakes at $file leaves one consent', async (race) => {
  const programs = new Programs();
  await programs.create('a', await programs.introduce('a'));
  const options = { ...programs.node('a'), attempt: 'next' };
  const rival = beforeCreating(race.file, () => ({
    outcome: runRival(programs, 'changeConsortium', { ...options, terms: { delta: race.delta } }),
    consent: programs.text('a/successors/after-0.manifest.json'),
  }));
  const own = await runOwn((stop) =>
    changeConsortium({ ...options, ...stop, exchange: programs.exchange, terms: { delta: 500 } }),
  );

  expect(own).toBe(race.outcome);
  expect(rival).toEqual([
    { outcome: 'consented', consent: programs.text('a/successors/after-0.manifest.json') },
  ]);
  expect(programs.rewritten).toEqual([]);
  expect(signaturesOf(programs, 'next')).toHaveLength(race.signatures);
});

it.each([
  ['a.pub.json', 0],
  ['a.reveal.json', 0],
  ['a.signature.json', 1],
  ['after-0.manifest.json', 1],
  ['next.consent.json', 1],
])('a withdrawal just before the call creates %s leaves no consent', async (file, signatures) => {
  const programs = new Programs();
  const { config } = await programs.create('a', await programs.introduce('a'));
  const node = await readNode(config);
  const withdrawal = beforeCreating(file, () => withdrawFromChanges(node));
  const change = () =>
    runOwn((stop) =>
      changeConsortium({ ...programs.node('a'), ...programs.setup('next'), ...stop, terms: { delta: 500 } }),
    );

  expect([await change(), await change()]).toEqual(['CHANGE_WITHDRAWN', 'CHANGE_WITHDRAWN']);
  expect(withdrawal).toEqual([true]);
  expect(fs.existsSync(programs.at('a/successors/after-0.manifest.json'))).toBe(false);
  // The watch on the attempt may end the call even before a signature that is stored has been sent.
  expect(signaturesOf(programs, 'next').length).toBeLessThanOrEqual(signatures);
});
