/** Three banks with co-signed results, and the means to change their manifest. */

import { loadSuite } from '../../../src/consortium/manifest/load-suite.js';
import {
  encodeReconfiguration,
  RECONFIGURATION_FORMAT,
  reconfigurationStatement,
} from '../../../src/consortium/reconfiguration/reconfiguration.js';
import { statementDigest } from '../../../src/consortium/signing/statement.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { Book } from '../../../src/matching/core/book/book.js';
import { leafContents } from '../../../src/matching/core/pair/body.js';
import type { CoSignedPair } from '../../../src/matching/core/pair/result.js';
import { issueMatchReceipt } from '../../../src/matching/core/receipt.js';
import { type Consortium, createConsortium, drawKeys } from '../../../src/protocol/local/consortium.js';
import { Random } from '../../../src/protocol/local/random.js';
import { facing, rules, schema, TODAY } from '../node/ledger-rows.js';
import { matchBooks } from '../sim/simulate-matching.js';

export const suite = await loadSuite();

/** Returns a consortium of these banks, each with the keys of its seed. */
export function consortiumOf(seeds: Record<string, number>): Consortium {
  const keys = Object.values(seeds).map((seed) => drawKeys(suite.bls, new Random(seed)));
  return createConsortium({
    name: 'test',
    ids: Object.keys(seeds),
    faults: 0,
    schema,
    suite,
    random: new Random(0),
    keys,
  });
}

export const genesis = consortiumOf({ west: 1, east: 2, north: 3 });

/** Returns the document of a succession that all banks of `from` have signed. */
export function successionOf(from: Consortium, { manifest: successor }: Consortium, epoch: number): object {
  const predecessor = from.manifest.consortiumId;
  const digest = statementDigest(predecessor, reconfigurationStatement(epoch, successor));
  const signatures = from.secrets.map((each, bank) => ({
    bank,
    signature: each.sign(digest, suite.identity),
  }));
  const succession = toHex(encodeReconfiguration({ predecessor, epoch, successor, signatures }));
  return { format: RECONFIGURATION_FORMAT, version: 1, succession };
}

/** Runs a period in which west has three matches and a break with each other bank. */
export async function pairsUnder(consortium: Consortium) {
  const rowsFacing = (other: string, amounts: number[]) =>
    amounts.map((cents, i) =>
      facing(other)(`id-ref-${other}-${i}`, `ref-${'abcd'[i]}`, cents, { note: 'local-note' }),
    );
  const ours = ['east', 'north'].flatMap((other) => rowsFacing(other, [100, 200, 300, 400]));
  const theirs = rowsFacing('west', [-100, -201, -950, -400]);
  const day = Number(TODAY);
  const books = consortium.manifest.banks.map(({ id }) => new Book(rules, id));
  for (const book of books)
    book.import({ kind: 'full', rows: book.bank === 'west' ? ours : theirs, digest: '', day });
  const [west, east] = (await matchBooks(books, day, { schema, consortium, seed: 1 })).parties;
  return { withEast: west!.coSigned[0]!, withNorth: west!.coSigned[1]!, atEast: east!.coSigned[1]! };
}

export function receiptOf(pair: CoSignedPair, leaf: number, { manifest } = genesis) {
  const source = { coSigned: pair, bodyKey: pair.bodyKey, contents: leafContents(rules, pair.outcome) };
  return issueMatchReceipt([manifest], source, leaf, suite);
}
