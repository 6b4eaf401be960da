/**
 * The file from which a node issues receipts. It has one JSON value on each line: a header, and then each
 * co-signed result, followed by one line for each match, in the order of `matched.csv`. It holds the rows and
 * the key of their salts, so it is as confidential as that table.
 */

import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { decode, encode, fixed, struct, varint } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { expectVersion } from '../../crypto/encoding/versions.js';
import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { PackedBytes } from '../core/exchange/row-codec.js';
import { leafContents } from '../core/pair/body.js';
import { type CoSignedPair, type CoSignedResult, coSignedResultCodec } from '../core/pair/result.js';
import type { ReceiptSource } from '../core/receipt.js';

export const PROOFS_FILE = 'proofs.jsonl';

/** The most that Node reads from a file at once. */
export const MAX_PROOFS_BYTES = 2 ** 31 - 1;

const HEADER = JSON.stringify({ format: 'concordat-match-proofs', version: 1 });
const ANY_HEADER = /^{"format":"concordat-match-proofs","version":(\d+)/;

export const pairCodec = struct<{ coSigned: CoSignedResult; bodyKey: Uint8Array; matches: number }>({
  coSigned: coSignedResultCodec,
  bodyKey: fixed(32, 'key'),
  matches: varint,
});

/**
 * Generates the lines of {@link PROOFS_FILE}.
 * @param pairs the results, in the order of `matched.csv`
 */
export function* proofLines(rules: MatchingRules, pairs: readonly CoSignedPair[]): Generator<string> {
  yield `${HEADER}\n`;
  for (const { outcome, bodyKey, ...coSigned } of pairs) {
    const contents = leafContents(rules, outcome);
    if (contents.length === 0) continue;
    yield `"${toHex(encode(pairCodec, { coSigned, bodyKey, matches: contents.length }))}"\n`;
    for (let leaf = 0; leaf < contents.length; leaf++) yield `"${toHex(contents.at(leaf))}"\n`;
  }
}

function damaged(reason: string): never {
  throw new ConcordatError({ code: 'PROOFS_FILE_INVALID', reason }, reason);
}

/** Yields the lines that have a line end. The whole file may be too long for one string. */
export function* linesOf(bytes: Uint8Array): Generator<string, undefined> {
  const decoder = new TextDecoder();
  for (let start = 0, end = bytes.indexOf(10); end >= 0; start = end + 1, end = bytes.indexOf(10, start))
    yield decoder.decode(bytes.subarray(start, end)).trimEnd();
}

/**
 * Finds a match in the bytes of {@link PROOFS_FILE}. If there is no such match, it returns how many there are.
 * @param match the number in the first column of `matched.csv`, from 1
 * @throws `PROOFS_FILE_INVALID`, or an error of the encoding
 */
export function findMatch(
  bytes: Uint8Array,
  match: number,
): { source: ReceiptSource; leaf: number } | number {
  const lines = linesOf(bytes);
  const header = lines.next().value ?? '';
  expectVersion('concordat-match-proofs', Number(ANY_HEADER.exec(header)?.[1]), 1);
  if (header !== HEADER) damaged('its first line is not the header of a file of proofs');
  const unquoted = (line: string): Uint8Array => fromHex(line.slice(1, -1), 'line');
  let before = 0;
  for (const line of lines) {
    const { coSigned, bodyKey, matches } = decode(pairCodec, unquoted(line));
    const nextLine = (): string => lines.next().value ?? damaged('it ends too early');
    if (matches > bytes.length) damaged('it ends too early');
    if (match <= before + matches) {
      const contents = PackedBytes.of(matches, (writer) => writer.bytes(unquoted(nextLine())));
      return { source: { coSigned, bodyKey, contents }, leaf: match - before - 1 };
    }
    for (let leaf = 0; leaf < matches; leaf++) nextLine();
    before += matches;
  }
  return before;
}
