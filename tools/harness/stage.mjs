// A scenario's consortium as processes: founds it, asks it for epochs, and judges what its banks sent, logged and stored.

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { loadBls } from '../../dist/crypto/bls/load.js';
import { equalBytes } from '../../dist/crypto/encoding/bytes.js';
import { createBankKeystore } from '../../dist/crypto/keys/bank-keystore.js';
import { deriveSecrets, generateMnemonic, publicKeys } from '../../dist/crypto/keys/keys.js';
import { loadRistretto } from '../../dist/crypto/oprf/ristretto-load.js';
import { formatValue } from '../../dist/data/schema/value.js';
import { decodeFrame } from '../../dist/node/host/channels.js';
import { epochFolder } from '../../dist/node/ledger/files.js';
import { writeShare } from '../../dist/node/oprf/share-file.js';
import { verifyStore } from '../../dist/node/storage/verify-store.js';
import { genesisChain } from '../../dist/protocol/config/chain.js';
import { createConsortium } from '../../dist/protocol/local/consortium.js';
import { Random } from '../../dist/protocol/local/random.js';
import { manifestDocument, readSeal } from '../../dist/protocol/seal/documents.js';
import { checkSeal } from '../../dist/protocol/seal/seal.js';
import { defaultSuite } from '../../dist/protocol/signing/suite.js';
import { csvLine } from '../../dist/report/files/formats.js';
import { EquivocationChecker, signaturesIn } from '../../dist/sim/invariants/equivocation.js';
import { createMessageReader } from '../../dist/sim/network/message-reader.js';
import { datasetsOf, idsOf, parametersOf } from '../../test/campaign/epochs/inputs.js';
import { DISK, Member } from './member.mjs';
import { Network } from './network.mjs';

const suite = defaultSuite(await loadBls(), await loadRistretto());
const json = (file) => JSON.parse(readFileSync(file, 'utf8'));

export class Stage {
  faults = new Set();
  members = [];
  suite = suite;
  /** Messages of the protocol that honest banks sent, and their bytes. */
  sent = { messages: 0, bytes: 0 };
  epochs = 0;
  /** Banks that have sent a signature. */
  signers = new Set();
  #watch;
  #read;

  constructor(root, options) {
    Object.assign(this, { root, options });
  }

  note(text) {
    console.log(`${(performance.now() / 1000).toFixed(1).padStart(7)} s  ${text}`);
  }

  expect(holds, otherwise) {
    if (!holds) this.faults.add(otherwise);
  }

  /** Starts all, and waits for every link. @param fillable the bank whose disk may be filled */
  async open(scenario, { fillable, ...epochs } = {}) {
    const { banks, seed, byzantine, keepEpochs } = scenario;
    const { transport, namespaces } = this.options;
    const ids = idsOf(banks);
    this.scenario = scenario;
    this.#watch = new EquivocationChecker({ ids }, (guarantee, text) =>
      this.faults.add(`${guarantee}: ${text}`),
    );
    this.#read = createMessageReader(banks);
    this.network = new Network(banks, namespaces, new Random(seed).fork('network'));
    const keys = this.#found(ids);
    const manifest = manifestDocument(this.consortium.manifest);
    for (const [index, place] of (await this.network.open()).entries()) {
      const liar = byzantine.find(({ bank }) => bank === index);
      const member = new Member(
        this,
        index,
        place,
        liar && [
          ...liar.strategies,
          `--staging=${manifest.consortiumId}`,
          `--seed=${seed}`,
          `--trigger=${JSON.stringify(liar.trigger)}`,
          '--accomplices',
          ...byzantine.map(({ bank }) => ids[bank]),
        ],
      );
      const write = (name, text) => writeFileSync(join(member.folder, name), text, { mode: 0o600 });
      const [disk, password] = [join(member.folder, 'disk'), randomBytes(16).toString('hex')];
      mkdirSync(disk, { recursive: true, mode: 0o700 });
      member.hasDisk = namespaces && index === fillable;
      if (member.hasDisk) execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${DISK},mode=700`, 'disk', disk]);
      write('password', password);
      write(
        'keystore.json',
        JSON.stringify(
          createBankKeystore(keys[index].mnemonic, suite.bls, { password, random: randomBytes, cost: 10 }),
        ),
      );
      const {
        shares,
        secrets,
        manifest: { oprf },
      } = this.consortium;
      if (oprf) writeShare(join(member.folder, 'shares'), oprf, member.id, shares[index], secrets[index]);
      write('manifest.json', JSON.stringify(manifest));
      write(
        'node.json',
        JSON.stringify({
          bank: member.id,
          keys: { keystore: 'keystore.json', passwordFile: 'password' },
          directory: 'disk/state',
          results: 'disk/results',
          transport,
          keepEpochs,
          listen: `${place.host}:${place.port}`,
          peers: Object.fromEntries(ids.map((id, to) => [id, place.peers[to]])),
          data: { source: liar ? 'books.csv' : 'books-{epoch}.csv' },
          epochs,
          http: { listen: `127.0.0.1:${place.http}`, tokenFile: 'token' },
        }),
      );
      this.members.push(member);
      member.start();
    }
    this.honest = this.members.filter(({ liar }) => !liar);
    await this.until('all links', () =>
      this.honest.every(
        (member) =>
          member.serves && new Set(member.said('link up').map(({ peer }) => peer)).size === banks - 1,
      ),
    );
    this.note(
      `${banks} processes are linked over ${transport}, ${namespaces ? 'in namespaces' : 'on loopback'}`,
    );
  }

  #found(ids) {
    const { seed, faults, firstLeader } = this.scenario;
    const { schema } = datasetsOf({ ...this.scenario, records: 1 }, 0);
    const parameters = { ...parametersOf(this.scenario), delta: this.options.delta };
    const keys = ids.map((id) => {
      const mnemonic = generateMnemonic(new Random(seed).fork(id).bytes(32));
      const secrets = deriveSecrets(mnemonic);
      return { mnemonic, secrets, publicKeys: publicKeys(suite.bls, secrets) };
    });
    const found = () =>
      createConsortium({
        name: 'staging',
        ids,
        faults,
        schema,
        suite,
        random: new Random(seed),
        parameters,
        oprf: this.scenario.oprf,
        keys,
      });
    if (firstLeader !== undefined) {
      const [leader] = genesisChain(found().manifest).schedule;
      [keys[leader], keys[firstLeader]] = [keys[firstLeader], keys[leader]];
    }
    this.consortium = found();
    return keys;
  }

  onSent(bank, frame) {
    const { channel, message: bytes } = decodeFrame(frame);
    if (channel !== 'epochs') return this.expect(channel, `bank-${bank} sent a frame of no channel`);
    const message = this.#read(bytes);
    if (!message) return this.expect(false, `bank-${bank} sent what is no message`);
    this.sent = { messages: this.sent.messages + 1, bytes: this.sent.bytes + bytes.length };
    if (signaturesIn(message).length > 0) this.signers.add(bank);
    this.#watch.onMessage(bank, message);
  }

  /** Throws at the first fault, and when patience is over. */
  async until(what, holds) {
    for (const end = performance.now() + 1000 * this.options.patience; !(await holds()); await sleep(20)) {
      this.expect(performance.now() < end, `termination: waited in vain for ${what}`);
      if (this.faults.size > 0) throw new Error('the run was given up');
    }
  }

  /** Exports the next epoch's books, asks for it as an operator would, and waits until all but those `away` have written it. */
  async epoch(away = [], onExported, books = datasetsOf(this.scenario, this.epochs)) {
    const epoch = this.epochs++;
    const {
      schema: { fields },
      datasets,
    } = books;
    for (const { folder, index, liar } of this.members) {
      const rows = datasets[index].entries.map(({ values }) =>
        fields.map((field, i) => formatValue(field, values[i])),
      );
      const lines = [fields.map(({ name }) => name), ...rows].map((cells) => `${csvLine(cells).trimEnd()}\n`);
      // A bank may be reading already, and half a file is a valid table.
      writeFileSync(join(folder, 'export'), lines.join(''));
      renameSync(join(folder, 'export'), join(folder, liar ? 'books.csv' : `books-${epoch}.csv`));
    }
    await onExported?.();
    let again = 0;
    await this.until(`epoch ${epoch}`, () => {
      if (performance.now() > again && this.honest.every(({ next }) => next <= epoch)) {
        again = performance.now() + 1000;
        for (const member of this.honest)
          if (member.serves && member.said('epoch begun').at(-1)?.epoch !== epoch)
            member.http('POST', '/epochs');
      }
      return this.honest.every(({ index, next }) => next > epoch || away.includes(index));
    });
    return datasets;
  }

  /** Waits until every honest bank runs and has all epochs so far. */
  gathered() {
    return this.until('all to catch up', () =>
      this.honest.every(({ serves, next }) => serves && next >= this.epochs),
    );
  }

  /** Stops all as an operator would, and checks what they leave. @param maySkip whether the run keeps banks away for so long */
  async judge(maySkip = false) {
    await this.gathered();
    const { manifest } = this.consortium;
    const liars = this.members.filter(({ liar }) => liar);
    if (liars.length > 0) await sleep(2 * this.options.delta);
    for (const group of [liars, this.honest])
      await Promise.all(
        group.map(async (member) =>
          this.expect(
            (await member.stop('SIGTERM')) === 0,
            `${member.id} did not stop well: ${member.lines.at(-1).msg}`,
          ),
        ),
      );
    let parent = manifest.consortiumId;
    for (let epoch = 0; epoch < this.epochs; epoch++) {
      const texts = new Set();
      for (const member of this.honest) {
        const file = join(epochFolder(join(member.folder, 'disk/results'), epoch), 'seal.json');
        if (existsSync(file)) texts.add(readFileSync(file, 'utf8'));
        else
          this.expect(
            maySkip &&
              member.said('epochs skipped').some(({ since, next }) => since <= epoch && epoch < next),
            `${member.id} has no seal of epoch ${epoch}`,
          );
      }
      const seals = [...texts].map((text) =>
        checkSeal(manifest, readSeal(JSON.parse(text), manifest), suite),
      );
      this.expect(
        seals.every((seal) => equalBytes(seal.parent, parent) && equalBytes(seal.next, seals[0].next)),
        `agreement: the seals of epoch ${epoch} differ`,
      );
      parent = seals[0].next;
    }
    for (const member of this.honest) {
      const { id, store } = member;
      for (const fault of (await verifyStore({ directory: store, manifest, bank: id }, suite)).faults)
        this.faults.add(`${id}: ${fault}`);
      for (const { peer, msg } of [...member.said('evidence'), ...member.said('suspected')])
        this.expect(
          liars.some((liar) => liar.id === peer),
          `integrity: ${id} logs "${msg}" of honest ${peer}`,
        );
      const sealed = member.said('epoch sealed');
      this.expect(
        sealed.every(({ state }) => state !== 'differs'),
        `agreement: ${id} computed another result`,
      );
      const rows = new Set(sealed.filter(({ state }) => state === 'complete').map(({ epoch }) => epoch)).size;
      member.rows = rows;
      this.note(
        `${id}: rows of ${rows} of ${this.epochs} epochs; lives: ${member.lives}; checkpoints taken: ${member.said('epochs skipped').length}`,
      );
    }
    for (const liar of liars) {
      liar.report = json(join(liar.folder, 'attack.json'));
      const { epochs, acted, proven } = liar.report;
      this.note(`${liar.id} sparred: ${JSON.stringify({ epochs: epochs.length, acted, proven })}`);
    }
    this.note(`${this.sent.messages} messages were searched for a second word in one place`);
  }

  async close() {
    await Promise.all(this.members.map((member) => member.stop()));
    this.network?.close();
    for (const { hasDisk, folder } of this.members)
      if (hasDisk) execFileSync('umount', [join(folder, 'disk')]);
  }
}
