// Random histories of one pair in which banks restore backups and approve restarts, between any two messages.

import { expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { Book } from '../../../src/matching/core/book/book.js';
import { MemoryBookStore } from '../../../src/matching/core/book/store.js';
import { chainsIn } from '../../../src/matching/core/pair/chain.js';
import type { ComputedPair } from '../../../src/matching/core/pair/result.js';
import { Random } from '../../../src/protocol/local/random.js';
import { type Party, TwoBanks } from './two-banks.js';

function copyOf({ rules, bank, store }: Book): Book {
  const copy = new MemoryBookStore();
  for (const [name, table] of (store as MemoryBookStore).tables) copy.table(name).setAll([...table.entries]);
  return new Book(rules, bank, copy);
}

/** Returns the results whose signature the bank may have sent, each with that signature. */
function signedBy({ book: { store }, pair }: Party) {
  const { last, prepared } = chainsIn(store).get(pair.counterparty) ?? {};
  const signed = last ? [{ ...last.result, signature: last.signatures[pair.side] }] : [];
  if (!prepared?.isSigned) return signed;
  const { result } = store.table<ComputedPair>('details').get(toHex(prepared.digest))!;
  return [...signed, { ...result, signature: prepared.signature }];
}

/** Runs one history, and returns the number of restarts that were signed before the link healed. */
function runHistory(seed: number): number {
  const random = new Random(seed);
  const banks = new TwoBanks();
  const parties = [banks.north, banks.south];
  const backups = parties.map(({ book }) => [copyOf(book)]);
  const children = new Map<string, string>();
  const restarts = new Set<string>();
  const act = (side: number): void => {
    const party = parties[side]!;
    const { inFlight } = party;
    const draw = random.int(100);
    if (draw < 74 && inFlight.length > 0) {
      const [message] = inFlight.splice(random.chance(0.8) ? 0 : random.int(inFlight.length), 1);
      if (random.chance(0.95)) parties[1 - side]!.receive(message!);
    } else if (draw < 86) party.step({ type: 'timer', id: 'tick' });
    else if (draw < 92) {
      const kept = [1, 2, 3].filter(() => random.chance(0.7));
      party.read(kept.map((i) => (side === 0 ? `n${i},-${i},R${i}` : `s${i},${i},R${i}`)).join(';'));
    } else if (draw < 96) party.approve({ type: 'restart' });
    else if (draw < 98) backups[side]!.push(copyOf(party.book));
    else if (draw < 99) party.restart();
    else {
      // This is what `--log lost` does.
      const book = copyOf(random.pick(backups[side]!));
      book.enter(party.counterparty).updateRestart({ isNeeded: true, isComplete: false });
      party.restart({ book });
    }
  };
  for (let step = 0; step < 500; step++) {
    act(random.int(2));
    for (const party of parties)
      for (const { isRestart, parent, signature, body } of signedBy(party)) {
        const key = `${party.book.bank} ${parent && toHex(parent)}`;
        if (isRestart) restarts.add(toHex(body));
        else if (children.has(key)) expect(toHex(signature), `seed ${seed} forks`).toBe(children.get(key));
        else children.set(key, toHex(signature));
      }
  }
  banks.settle().settle();
  for (const party of parties) party.approve({ type: 'restart' });
  banks.day('n1,-1,R1; n2,-2,R2 | s1,1,R1; s2,2,R2; s3,3,R3').settle();
  banks.day('n1,-1,R1; n2,-2,R2 | s1,1,R1; s2,2,R2; s3,3,R3').settle();
  expect(banks.status, `seed ${seed}`).toMatch(/^(\d+)( PAIR_NO_ANSWER)?, \1( PAIR_NO_ANSWER)?$/);
  expect(banks.books, `seed ${seed}`).toBe('n1=s1, n2=s2, s3 unpaired');
  expect(parties.map(({ book }) => book.balances()[0]!.matched)).toEqual([-3000n, 3000n]);
  return restarts.size;
}

it('signs one ordinary result for each parent through restored backups, and recovers by one restart', () => {
  let restarts = 0;
  for (let seed = 0; seed < 100; seed++) restarts += runHistory(seed);
  expect(restarts).toBeGreaterThan(20);
});
