// Records the formats that a node's ordinary work does not leave behind, each in an archive of its own.

import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { manifestDocument } from '../../src/consortium/manifest/documents.js';
import { statementDigest } from '../../src/consortium/signing/statement.js';
import { RunningBank } from '../../src/node/bank/running-bank.js';
import { createKeys } from '../../src/node/index.js';
import { writeEvidenceFile } from '../../src/node/storage/evidence-file.js';
import { addFingerprints } from '../cli/fingerprints.js';
import { basic, bytesOf, suite } from '../conformance/signing.js';
import { SetupSteps } from '../node/setup/setup-steps.js';
import { reservePort } from '../ports.js';
import { PAIR, PASSWORD, TOKEN_PIN } from './banks.js';
import { appendNote, ENGINES } from './replicas.js';
import { at, concordat, keepArchive, TABLE_SCHEMA, write } from './workspace.js';

const atBoth = <T>(call: (bank: string) => Promise<T>) => Promise.all(PAIR.map(call));

function alter(path: string, changes: object): void {
  write(path, { ...JSON.parse(readFileSync(at(path), 'utf8')), ...changes });
}

/** Runs a command that waits for other banks, and interrupts it once it has written a file of this name. */
async function interruptAfter(file: string, line: string, folder: string): Promise<void> {
  const stop = new AbortController();
  const ended = concordat(line, folder, stop.signal).catch((error) => {
    if (!stop.signal.aborted) throw error;
  });
  const paths = () => readdirSync(at(folder), { recursive: true, encoding: 'utf8' });
  while (!paths().some((path) => path.endsWith(file))) await Promise.race([ended, setTimeout(100)]);
  stop.abort();
  await ended;
}

/** Sets up two banks in a folder, as operators do. */
async function setUpPair(folder: string, terms: object = {}): Promise<void> {
  const banks = Object.fromEntries(PAIR.map((bank) => [bank, `${bank}:7400`]));
  write(`${folder}/schema.json`, TABLE_SCHEMA);
  write(`${folder}/consortium.json`, { schema: 'schema.json', profile: 'shared', banks, ...terms });
  await addFingerprints(at(`${folder}/consortium.json`), PASSWORD);
  await atBoth((bank) => concordat(`node init consortium.json --bank ${bank} --kdf-cost 10`, folder));
}

/** A proof that the first bank has signed two proposals in one slot. */
function recordEvidence(): void {
  const { manifest, secrets } = basic;
  const signed = (body: string) => {
    const slot = { view: 0, index: 0 };
    const statement = { type: 'proposal', epoch: 0, slot, body: bytesOf(body) } as const;
    const digest = statementDigest(manifest.consortiumId, statement);
    return { statement, signature: secrets[0]!.sign(digest, suite.identity) };
  };
  const proposals = { first: signed('one'), second: signed('other') };
  writeEvidenceFile(at('accuser/results'), manifest, { kind: 'equivocation', accused: 0, ...proposals });
  write('accuser/manifest.json', manifestDocument(manifest));
  keepArchive('evidence.zip', ['accuser']);
}

/** Two partitions after three epochs, of which `keepResults` has left only the seal of the first, and an export. */
async function recordPartitionedBanks(): Promise<void> {
  await setUpPair('parted', { partitions: ['2'] });
  for (const bank of PAIR) {
    write(`parted/${bank}/export.csv`, `account,balance\n1,12.50\n2,${bank === 'north' ? 9000 : 7}.00\n`);
  }

  const configOf = (bank: string, partition: number) => `parted/${bank}/partitions/${partition}/node.json`;
  const data = { source: '../../export.csv', maxAgeSeconds: 3600 };
  for (const partition of [0, 1]) {
    const addresses = await atBoth(async (bank) => [bank, `127.0.0.1:${await reservePort()}`]);
    const peers = Object.fromEntries(addresses);
    for (const bank of PAIR) {
      alter(configOf(bank, partition), { listen: peers[bank], peers, data, keepResults: 2 });
    }
  }

  for (const until of [0, 1, 2]) {
    // A cut is a whole second, which must be later than the exports and than the previous cut.
    await setTimeout(1000);
    const cut = 1000 * Math.floor(Date.now() / 1000);
    for (const partition of [0, 1]) {
      await atBoth(async (bank) => {
        const options = { config: at(configOf(bank, partition)), password: PASSWORD };
        await (await RunningBank.start(options, { until, cut, awaitsAll: true })).closed;
      });
    }
  }
  await concordat('export --config north/partitions.json --epoch 2 --out exported', 'parted');
  keepArchive('partitions.zip', [...PAIR, 'exported'], 'parted');
}

/** A setup that lacks only its signatures, with its proposal, and a finished practice ceremony of the same banks. */
async function recordSetupAndCeremony(): Promise<void> {
  const run = (line: string) => concordat(line, 'steps');
  const publicFiles = PAIR.map((bank) => `${bank}.pub.json`);
  write('steps/schema.json', TABLE_SCHEMA);
  await atBoth((bank) => run(`keygen --id ${bank} --profile shared --kdf-cost 10`));
  const steps = new SetupSteps(at('steps'), PASSWORD);
  steps.propose(PAIR, { profile: 'shared' });
  await atBoth((bank) => steps.reveal(bank));

  await run(`ceremony start ceremony ${publicFiles.join(' ')} --practice --beacon-source tests`);
  for (const [phase, bank] of PAIR.entries()) {
    await run(`ceremony contribute ceremony --keystore ${bank}.keystore.json`);
    await run(`ceremony finish ceremony --beacon ${String(phase).repeat(32)}`);
  }
  write('steps/verified.json', await run(`ceremony verify ceremony ${publicFiles.join(' ')} --json`));
  keepArchive('setup.zip', ['steps']);
}

/** A recovery that only north has confirmed. Before it, north was restored and began to invite a third bank. */
async function recordRecovery(): Promise<void> {
  const run = (line: string) => concordat(line, 'halted');
  await setUpPair('halted');
  await run('node backup north.tar.gz --config north/node.json');
  await run('node restore north.tar.gz --out restored');

  const folder = at('halted/third');
  const fingerprint = await createKeys({ bank: 'third', folder, password: PASSWORD, kdfCost: 10 });
  const add = `node add-bank third --address third:7400 --fingerprint ${fingerprint}`;
  await interruptAfter('invitation.json', `${add} --config north/node.json --exchange invited`, 'halted');

  const [printed] = await atBoth((bank) => run(`node recover --config ${bank}/node.json --from 2 --json`));
  const { code } = JSON.parse(printed!);
  write('halted/exchange/code.txt', code);
  const confirm = `node recover --config north/node.json --confirm ${code}`;
  await interruptAfter('north.confirmation.json', confirm, 'halted');
  // The interrupted command has left its locks, which name this machine.
  for (const lock of ['lock', 'from-0/lock']) rmSync(at(`halted/north/state/${lock}`), { force: true });
  keepArchive('recovery.zip', [...PAIR, 'restored', 'invited', 'exchange'], 'halted');
}

async function recordReplicas(): Promise<void> {
  await setUpPair('replicas', { delta: 100 });
  for (const engine of ENGINES) await appendNote(at('replicas'), engine, 'new', 7);
  keepArchive('replicas.zip', PAIR, 'replicas');
}

/** A token keystore, with the files of the SoftHSM token that can open it. */
async function recordToken(): Promise<void> {
  mkdirSync(at('hsm/tokens'), { recursive: true });
  write('softhsm.conf', `directories.tokendir = ${at('hsm/tokens')}\n`);
  Object.assign(process.env, { SOFTHSM2_CONF: at('softhsm.conf'), CONCORDAT_PIN: TOKEN_PIN });
  execFileSync(
    'softhsm2-util',
    `--init-token --free --label north --pin ${TOKEN_PIN} --so-pin 654321`.split(' '),
  );

  await concordat('keygen --id north --kdf-cost 10', 'hsm');
  const token = '--module /usr/lib/softhsm/libsofthsm2.so --label north';
  await concordat(`token enrol north.keystore.json ${token} --backup north.backup.json`, 'hsm');
  keepArchive('token.zip', ['hsm']);
}

/** Adds these archives to the release's folder. It needs Debian's SoftHSM, and the packages that only CI needs. */
export async function recordSamples(): Promise<void> {
  recordEvidence();
  await recordPartitionedBanks();
  await recordSetupAndCeremony();
  await recordRecovery();
  await recordReplicas();
  await recordToken();
}
