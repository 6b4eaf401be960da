/**
 * The life of one consortium on real nodes. After each step, reconciliation, the log and
 * decisions must work at every bank, and show on its page. docs/generated/features.md names these tests.
 */

import { chmodSync, cpSync, renameSync, rmSync } from 'node:fs';
import { pino } from 'pino';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { manifestDocument } from '../../src/consortium/manifest/documents.js';
import { toHex, utf8 } from '../../src/crypto/encoding/bytes.js';
import { verifyDecision } from '../../src/extensions/replication/core/decisions/document.js';
import { enrolInToken } from '../../src/host/pkcs11/token-keystore.js';
import { openBank } from '../../src/node/bank/open-bank.js';
import type { BankHandle } from '../../src/node/bank/types.js';
import { successorKeystore } from '../../src/node/service/config.js';
import { Folder } from '../cli/folder.js';
import { Api, COUNTING_MACHINE } from '../extensions/replication/node/ledger-api.js';
import { createTokens, hasSoftHsm, MODULE, PIN } from '../host/pkcs11/softhsm.js';
import { founded, freeAddresses, KEYS, newKeys, until, World } from './service/world.js';

const DELTA_MS = 200;
const HTTP_TOKEN = 'd4'.repeat(32);
/** The most epochs until a bank that lost its store must be an input again. It abstains from three. */
const MAX_EPOCHS = 8;

/** A consortium that runs all three jobs, with the state that they must have reached. */
class Story extends World {
  readonly keys = new Map(KEYS.map((keys) => [keys.published.id, keys]));
  readonly banks = new Map<string, BankHandle>();
  manifest = founded(KEYS, undefined, DELTA_MS);
  /** The next epoch. */
  epoch = 0;
  #operations = 0;
  /** The number of the question that is open. Only b has voted on it. */
  #question = 0;
  #decided!: Promise<unknown>;
  #firstEpoch = 0;
  readonly #apis = new Map<string, Api>();

  async open(bank: string, writeAheadLog?: 'new' | 'lost'): Promise<void> {
    const [listen] = await freeAddresses(1);
    this.secret('token', HTTP_TOKEN);
    this.alter(`${bank}/node.json`, { http: { listen, tokenFile: '../token' } });
    this.#apis.set(bank, new Api(`http://${listen}`, HTTP_TOKEN));
    const logger = pino({ base: { bank } }, { write: (line) => this.lines.push(JSON.parse(line)) });
    const records = () => [{ k: 1, v: bank === 'a' ? 'outvoted' : `epoch ${this.epoch}` }];
    this.banks.set(
      bank,
      await openBank({ config: this.at(`${bank}/node.json`), logger, records, writeAheadLog }),
    );
  }

  async close(bank: string): Promise<void> {
    await this.banks.get(bank)!.close({ force: true });
    this.banks.delete(bank);
  }

  /** Lets the running banks consent to a manifest of `keys`, and waits until those that stay have switched. */
  async changeManifest(rekeyed?: string): Promise<void> {
    this.manifest = founded([...this.keys.values()], undefined, DELTA_MS);
    const staying = [...this.banks.keys()].filter((bank) => this.keys.has(bank));
    const from = this.lines.length;
    if (rekeyed)
      this.secret(
        successorKeystore(`${rekeyed}/successors`, this.manifest.consortiumId),
        this.keys.get(rekeyed)!.keystore,
      );
    for (const bank of this.banks.keys())
      this.write(
        `${bank}/successors/after-${this.#firstEpoch}.manifest.json`,
        manifestDocument(this.manifest),
      );
    await this.said(staying, 'in service', from);
    this.#firstEpoch = this.epoch;
  }

  /** Returns the text of one section of a bank's page. */
  async section(bank: string, id: string): Promise<string> {
    const { markup } = (await this.#apis.get(bank)!.request('/view')).body;
    return new RegExp(`<section id="${id}".*?</section>`, 's')
      .exec(markup)![0]
      .replaceAll(/(<.*?>|\s)+/g, ' ');
  }

  /** Leaves a question open, and a caller waiting for it, through the next step. */
  async openQuestion(): Promise<void> {
    const { decisions } = this.banks.get('b')!;
    const id = `question-${++this.#question}`;
    await decisions.vote({ id, subject: '<script>', choice: 'approve' });
    this.#decided = decisions.decided(id).catch((error) => error);
  }

  /** @param changed the bank whose signature the decision must need */
  async expectJobsWork(changed: string): Promise<void> {
    await until(() =>
      [...this.banks.values()].every((bank) => bank.status().linked.length === this.keys.size - 1),
    );
    await Promise.all([this.#reconcile(), this.#submit(), this.#decide(changed)]);
    for (const bank of this.banks.keys()) {
      expect(await this.section(bank, 'now')).toContain(`Epoch ${this.epoch - 1}: sealed`);
      expect(await this.section(bank, 'decisions')).toMatch(
        new RegExp(`question-${this.#question} &\\S+ ● approved`),
      );
    }
    expect(
      this.lines.filter(({ msg }) => /evidence|amnesia|vote changed|contested/.test(String(msg))),
    ).toEqual([]);
    await this.openQuestion();
  }

  /** Seals epochs until all banks are inputs and have the rows. */
  async #reconcile(): Promise<void> {
    for (let count = 0; count < MAX_EPOCHS; count++) {
      const { epoch } = this;
      const banks = [...this.banks.values()];
      await until(() => banks.every((bank) => bank.status().epoch === epoch));
      await Promise.all(banks.map((bank) => bank.requestEpoch()));
      const results = await Promise.all(
        banks.map(async (bank) => (await bank.results({ after: epoch - 1 }).next()).value!),
      );
      this.epoch++;
      if (results.some(({ seal, rows }) => !rows || seal.inputs.length < banks.length)) continue;
      for (const { seal, rows } of results) {
        const table = [];
        for await (const row of rows!) table.push(row);
        expect(table).toEqual([{ k: 1n, v: `epoch ${epoch}` }]);
        expect(seal).toMatchObject({
          consortiumId: toHex(this.manifest.consortiumId),
          resultRoot: results[0]!.seal.resultRoot,
        });
      }
      return;
    }
    expect.fail('a bank stays out of the epochs');
  }

  /** Submits at each bank until its replica votes. Each result counts all operations since the story began. */
  async #submit(): Promise<void> {
    for (const [bank, { log }] of this.banks)
      do {
        const outcomes = await log.submit([{ kind: 'count', payload: utf8('0') }]);
        expect(outcomes).toEqual([{ type: 'done', value: utf8(String(++this.#operations)) }]);
      } while (!(await this.section(bank, 'log')).includes('● voting'));
  }

  /** Finishes the open question with so few votes that b's earlier one must count. */
  async #decide(changed: string): Promise<void> {
    const id = `question-${this.#question}`;
    const voters = [...new Set(['b', changed, ...this.banks.keys()])].slice(0, this.manifest.quorum);
    for (const bank of voters.slice(1))
      await this.banks
        .get(bank)!
        .decisions.vote({ id, subject: '<script>', choice: 'approve', neverVoted: true });
    const documents = await Promise.all([
      this.#decided,
      ...[...this.banks.values()].map(({ decisions }) => decisions.decided(id)),
    ]);
    for (const document of documents)
      expect(
        verifyDecision(this.manifest, document)
          .signers.map(({ bank }) => bank)
          .sort(),
      ).toEqual(voters.sort());
  }
}

const TOKEN_LABEL = 'bank';
const tokens = new Folder();
beforeAll(() => {
  if (hasSoftHsm) createTokens(tokens, [TOKEN_LABEL]);
});
afterAll(() => tokens.remove());

describe('all jobs', () => {
  let story: Story;

  beforeAll(async () => {
    story = new Story();
    story.write('machine.mjs', COUNTING_MACHINE);
    await story.configure({
      data: undefined,
      replication: { machine: '../machine.mjs' },
    });
    for (const bank of 'abcd') {
      story.write(`${bank}/manifest.json`, manifestDocument(story.manifest));
      await story.open(bank, 'new');
    }
    await story.openQuestion();
  });
  afterEach(({ task }) => {
    if (task.result?.state === 'fail')
      console.log(
        story.lines
          .slice(-60)
          .map((line) => JSON.stringify(line))
          .join('\n'),
      );
  });
  afterAll(async () => {
    await Promise.all([...story.banks.keys()].map((bank) => story.close(bank)));
    story.remove();
  });

  it('work in a new consortium', async () => {
    await story.expectJobsWork('a');
    expect(await story.section('a', 'setup')).toMatch(/TLS .* keystore .* first/);
  });

  it('work with a new member', async () => {
    story.keys.set('e', newKeys('e'));
    await story.configureNewBank(story.keys.get('e')!);
    await story.changeManifest();
    story.copyReconfiguration('b', 'e', story.epoch);
    await story.open('e', 'new');
    expect(await story.section('b', 'setup')).toContain(`since epoch ${story.epoch}: e joined`);
    await story.expectJobsWork('e');
  });

  it('work without a removed member', async () => {
    story.keys.delete('a');
    await story.changeManifest();
    await story.close('a');
    expect(await story.section('b', 'setup')).toContain('a left');
    await story.expectJobsWork('e');
  });

  it('work after a key rotation', async () => {
    // The backup is a snapshot of a running node. It is restored after the manifest has changed.
    cpSync(story.at('d/state'), story.at('d/backup'), {
      recursive: true,
      filter: (path) => !path.endsWith('lock'),
    });
    story.keys.set('b', newKeys('b'));
    await story.changeManifest('b');
    expect(await story.section('c', 'setup')).toContain('b has new keys');
    await story.expectJobsWork('b');
  });

  it.skipIf(!hasSoftHsm)('work with a bank on a token', async () => {
    await story.close('c');
    story.secret(
      'c/keystore.json',
      await enrolInToken(story.keys.get('c')!.secrets, { module: MODULE, label: TOKEN_LABEL, pin: PIN }),
    );
    story.secret('c/pin', PIN);
    story.alter('c/node.json', { keys: { keystore: 'keystore.json', pinFile: 'pin' } });
    await story.open('c');
    expect(await story.section('c', 'setup')).toContain('hardware token');
    await story.expectJobsWork('c');
  });

  async function recover(bank: string): Promise<void> {
    await story.open(bank, 'lost');
    await story.expectJobsWork(bank);
    expect(await story.section(bank, 'setup')).toContain('lost or restored');
    expect(await story.section(bank, 'decisions')).toContain('lost its votes');
  }

  it('work after a restored backup', async () => {
    await story.close('d');
    rmSync(story.at('d/state'), { recursive: true });
    renameSync(story.at('d/backup'), story.at('d/state'));
    chmodSync(story.at('d/state'), 0o700);
    await recover('d');
  });

  it('work after a lost disk', async () => {
    await story.close('e');
    for (const folder of ['state', 'results']) rmSync(story.at(`e/${folder}`), { recursive: true });
    await recover('e');
  });
});
