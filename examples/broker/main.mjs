// Runs four banks that reach each other only through an MQTT broker. They seal one epoch after another, until you end
// the program with Ctrl+C. Restart the broker meanwhile: the banks wait for it, and continue.
//
// Start a broker with `mosquitto`, and then run `node examples/broker/main.mjs mqtt://localhost:1883`. It needs the package
// `mqtt@5.17.0` and, before Node 22.13, `@photostructure/sqlite@1.2.1`.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { defineSchema } from 'concordat';
import { createConsortium, createKeys, openBank } from 'concordat/node';
import { mqttTransport } from './mqtt-transport.mjs';

const url = process.argv[2] ?? 'mqtt://localhost:1883';
const names = ['east', 'north', 'south', 'west'];
const schema = defineSchema({
  name: 'loans',
  version: 1,
  absence: 'vote',
  key: ['loan'],
  fields: { loan: { type: 'integer' }, principal: { type: 'decimal', scale: 2 } },
});

// A real bank needs a durable disk of its own, and a password from its vault. These are good only for a trial.
const folder = mkdtempSync(join(tmpdir(), 'concordat-broker-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
const own = (bank) => ({ bank, folder: join(folder, bank), password: 'only for this trial' });

const stopping = new AbortController();
const { signal } = stopping;
process.once('SIGINT', () => stopping.abort());

// The members have no addresses, so each bank's program must pass a transport.
const members = [];
for (const bank of names)
  members.push({ bank, fingerprint: await createKeys({ ...own(bank), kdfCost: 10 }) });
const documents = new Map();
const exchange = { put: (name, text) => documents.set(name, text), get: (name) => documents.get(name) };

async function start(name) {
  const terms = { profile: 'guarded', maxUnreadableRows: 20 };
  const { config } = await createConsortium({
    ...own(name),
    exchange,
    attempt: 'trial',
    banks: members,
    schema,
    terms,
  });
  const broker = mqttTransport(name, url, { username: name });
  const bank = await openBank({
    config,
    password: own(name).password,
    schema,
    transport: broker.transport,
    records: ({ epoch }) => [{ loan: 1, principal: name === 'west' ? '9000.00' : `${1200 + epoch}.00` }],
    onError: (error) => console.error(`${name}: ${error.message}`),
  });
  return { bank, broker };
}

/** Lets all banks request the next epoch, and prints each bank's agreed principal. */
async function runEpoch(banks) {
  const [epoch] = await Promise.all(banks.map((bank) => bank.requestEpoch()));
  const principals = [];
  for (const bank of banks) {
    const { rows } = await bank.result(epoch, { signal });
    for await (const { principal } of rows ?? []) principals.push(principal);
  }
  console.log(`epoch ${epoch}: ${principals.join(' ')}`);
}

const running = await Promise.all(names.map(start));
console.log(`The banks are connecting through ${url}`);
try {
  for (;;) {
    await runEpoch(running.map(({ bank }) => bank));
    await setTimeout(1000, null, { signal });
  }
} catch (error) {
  if (!signal.aborted) throw error;
} finally {
  await Promise.all(running.map(({ bank }) => bank.close({ force: true })));
  await Promise.all(running.map(({ broker }) => broker.close()));
}
