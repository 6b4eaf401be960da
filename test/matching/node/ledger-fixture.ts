/** Two banks that run the real pair protocol on their open items, each with the folders of a node. */

import { generateKeyPairSync } from 'node:crypto';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { OpenItems } from '../../../src/matching/core/open-items.js';
import { PairSession } from '../../../src/matching/core/pair/session.js';
import { periodSealDocument } from '../../../src/matching/core/period/seal.js';
import type { BookRow } from '../../../src/matching/core/types.js';
import { periodLedgerFiles } from '../../../src/matching/node/period-breaks.js';
import { PeriodLedger } from '../../../src/matching/node/period-ledger.js';
import type { LedgerAction } from '../../../src/node/ledger/contract.js';
import { epochFolder } from '../../../src/node/ledger/files.js';
import { loadPersonKey, publicKeyHex } from '../../../src/node/ledger/person-keys.js';
import { manifestDocument } from '../../../src/protocol/index.js';
import { createTestManifest } from '../../../src/sim/simulate/test-manifest.js';
import { Folder } from '../../cli/folder.js';
import { facing, rules, schema } from '../core/open-items-fixture.js';

const MEMBERS = ['north', 'south'];
const suite = defaultSuite(await loadBls());
const { manifest, secrets } = await createTestManifest({ banks: MEMBERS, schema, seed: 1 });

/** One bank. Its people are `maker` and `checker`, with the keys `maker.pem` and `checker.pem`. */
export class Desk {
  readonly folder = new Folder();
  readonly items: OpenItems;
  readonly ledger: PeriodLedger;

  constructor(readonly index: number) {
    const { folder } = this;
    const bank = MEMBERS[index]!;
    onTestFinished(() => folder.remove());
    this.items = new OpenItems(rules, bank);
    const folders = { results: folder.at('results'), ledger: folder.at('ledger') };
    this.ledger = new PeriodLedger({ bank, ...folders, suite, manifestAt: () => manifest });
    const keys = { keystore: 'keystore.json' };
    folder.write('manifest.json', manifestDocument(manifest));
    folder.write('node.json', { bank, keys, listen: '127.0.0.1:7400', peers: {}, data: { source: 'a.csv' } });
  }

  signPolicy(): void {
    const people = ['maker', 'checker'].map((name) => {
      const { privateKey } = generateKeyPairSync('ed25519');
      const pem = String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
      chmodSync(this.folder.write(`${name}.pem`, pem), 0o600);
      return { name, key: publicKeyHex(privateKey), may: ['propose', 'approve'] };
    });
    const sign = (message: Uint8Array) => suite.identity.sign(secrets[this.index]!.identity, message);
    this.ledger.act({ type: 'policy', people }, sign);
  }

  /** Returns the id of the first break that is not cleared and has a row with this reference. */
  id(reference: string): string {
    const hasIt = ({ value }: { value: string | null }) => value!.includes(`reference ${reference},`);
    return this.ledger.breaks().find(({ status, sides }) => status !== 'cleared' && sides.some(hasIt))!.id;
  }

  act(person: string, action: Omit<LedgerAction, 'by'>): void {
    const { by, sign } = loadPersonKey(this.ledger, this.folder.at(`${person}.pem`));
    this.ledger.act({ ...action, by }, sign);
  }

  /** Lets the maker propose an effect for the breaks with these references, and returns the first one's id. */
  propose(effect: NonNullable<LedgerAction['effect']>, ...references: string[]): string {
    const [id, ...others] = references.map((reference) => this.id(reference));
    this.act('maker', { type: 'propose', break: id!, reason: 'other', effect, with: others });
    return id!;
  }

  approve(...proposal: Parameters<Desk['propose']>): string {
    const id = this.propose(...proposal);
    this.act('checker', { type: 'approve', break: id });
    return id;
  }
}

export const atNorth = facing('south');
export const atSouth = facing('north');

/**
 * Runs the first period, and signs the policies. North has booked one payment (`BATCH`) where South has two invoices,
 * they differ on the amount of `TYPO`, and only North has a `FEE` and a `DOLLAR` row.
 */
export async function twoDesks() {
  const desks = [new Desk(0), new Desk(1)] as const;
  let period = 0;
  /** Runs a period on these exports, and returns North's result. */
  const run = async (...exports: (readonly BookRow[])[]) => {
    period++;
    const sessions = desks.map(
      ({ index }) =>
        new PairSession({
          manifest,
          suite,
          index,
          secrets: secrets[index]!,
          counterparty: 1 - index,
          period,
          previous: period - 1 || null,
        }),
    );
    const outboxes: Uint8Array[][] = [];
    for (const { index, items, ledger } of desks) {
      items.add(period, exports[index] ?? []);
      const inputs = items.offer(MEMBERS, (await ledger.refresh()).approvals());
      outboxes.push(sessions[index]!.start(inputs.get(MEMBERS[1 - index]!)!).send);
    }
    while (outboxes.flat().length > 0)
      for (const from of [0, 1])
        for (const message of outboxes[from]!.splice(0))
          outboxes[1 - from]!.push(...sessions[1 - from]!.receive(message).send);
    const result = sessions[0]!.coSigned!;
    const seal = JSON.stringify(periodSealDocument(manifest, { type: 'pair', period, result }));
    for (const { index, items, ledger } of desks) {
      items.apply(sessions[index]!.coSigned!.outcome);
      const folder = epochFolder(ledger.options.results, period);
      mkdirSync(folder, { recursive: true });
      for (const [name, text] of periodLedgerFiles(items, period, MEMBERS).set('seal.json', seal))
        writeFileSync(join(folder, name), text);
      await ledger.refresh();
    }
    return result.outcome;
  };
  await run(
    [
      atNorth('N-1', 'SAME', -1000),
      atNorth('N-2', 'BATCH', -30_000),
      atNorth('N-3', 'TYPO', -5400),
      atNorth('N-4', 'FEE', -250),
      atNorth('N-5', 'DOLLAR', -10_000, { currency: 'USD' }),
      facing('elsewhere')('N-6', 'OUTSIDE', 900),
    ],
    [
      atSouth('S-1', 'SAME', 1000),
      atSouth('S-2', 'INV-1', 10_000),
      atSouth('S-3', 'INV-2', 20_000),
      atSouth('S-4', 'TYPO', 4500),
    ],
  );
  for (const desk of desks) desk.signPolicy();
  return { north: desks[0], south: desks[1], run };
}
