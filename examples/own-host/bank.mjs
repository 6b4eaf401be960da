// One bank in its own thread, with a minimal host that performs the effects of the protocol's state machine.
// The state machine does no IO. Here a link is a message port, the write-ahead log is a file, and a timer is
// a `setTimeout`.
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, writeSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { Dataset } from 'concordat';
import { keys } from 'concordat/crypto';
import {
  Bank,
  loadManifest,
  loadSuite,
  reconcileByRules,
  sealDocument,
  sealedTable,
} from 'concordat/protocol';

const { index, keystore, password, document, rows, links, logFile } = workerData;

const manifest = await loadManifest(document); // verifies all of its keys and signatures
const secrets = keys.openKeystore(readFileSync(keystore, 'utf8'), password);
const bank = new Bank({ manifest, index, secrets, suite: await loadSuite(), log: readLog(logFile) });

const log = openSync(logFile, 'a', 0o600);
const timers = new Map();

/**
 * Steps the bank with one input and performs the effects. Their order keeps the bank from contradicting
 * itself after a crash.
 */
function handle(input) {
  const effects = bank.step(input);
  if (effects.persist.length > 0) append(effects.persist); // must be durable before anything is sent
  for (const { to, bytes } of effects.send) links.get(to).postMessage(bytes);
  for (const { id, after } of effects.timers) setTimer(id, after);
  for (const event of effects.output) onOutput(event);
}

/** Appends entries to the log, each with a four-byte length prefix, and syncs the file. */
function append(entries) {
  for (const entry of entries) {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(entry.length);
    const framed = Buffer.concat([length, entry]);
    if (writeSync(log, framed) !== framed.length) throw new Error(`${logFile}: the disk is full`);
  }
  fsyncSync(log);
}

/**
 * Reads the log. A torn last entry is ignored: it was never durable, so no message that depends on it was
 * sent.
 */
function readLog(file) {
  const entries = [];
  const bytes = existsSync(file) ? readFileSync(file) : Buffer.alloc(0);
  for (let at = 0; at + 4 <= bytes.length;) {
    const end = at + 4 + bytes.readUInt32BE(at);
    if (end > bytes.length) break;
    entries.push(new Uint8Array(bytes.subarray(at + 4, end)));
    at = end;
  }
  return entries;
}

function setTimer(id, after) {
  clearTimeout(timers.get(id));
  if (after === null) timers.delete(id);
  else
    timers.set(
      id,
      setTimeout(() => handle({ type: 'timer', id }), after),
    );
}

function onOutput(event) {
  if (event.type === 'reconcile-by-rules') {
    // The result goes back in a later step. For a large table, compute it in another thread.
    const outcome = reconcileByRules(event.request);
    setImmediate(() => handle({ type: 'reconciled', epoch: event.epoch, outcome }));
  } else if (event.type === 'sealed') {
    const seal = sealDocument(manifest, event.seal);
    const { rows } = sealedTable(manifest, event); // checks this bank's result against the seal
    parentPort.postMessage({ bank: manifest.banks[index].id, seal, rows });
  } else if (event.type === 'evidence') parentPort.postMessage({ evidence: event.evidence.kind });
}

for (const [from, port] of links) port.on('message', (bytes) => handle({ type: 'message', from, bytes }));
parentPort.once('message', () => {
  for (const timeout of timers.values()) clearTimeout(timeout);
  for (const port of links.values()) port.close();
  closeSync(log);
});
handle({ type: 'start', dataset: Dataset.fromObjects(manifest.schema, rows) });
