import { beforeAll, describe, expect, it } from 'vitest';
import { Outbox } from '../../../src/consortium/machine/effects.js';
import {
  REPEATABLE,
  STATEMENT_TYPES,
  type Statement,
  statementDigest,
} from '../../../src/consortium/signing/statement.js';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import { isConcordatError } from '../../../src/errors/error.js';
import {
  type LogEntry,
  logEntryCodec,
  MAX_RECONFIGURATION_LEAD,
  outlivesItsEpoch,
  WriteAheadLog,
} from '../../../src/protocol/effects/write-ahead-log.js';
import { coded } from '../../code-of.js';
import { consortium, type Fixture } from '../fixtures/network.js';

let fixture: Fixture;
beforeAll(async () => {
  fixture = await consortium(1, 0);
});

const outbox = new Outbox();
const wal = (log: readonly Uint8Array[] = []): WriteAheadLog => {
  const { manifest, secrets, suite } = fixture;
  const made = new WriteAheadLog({
    banks: 1,
    consortiumId: manifest.consortiumId,
    secrets: secrets[0]!,
    suite,
    outbox,
  });
  for (const entry of log) made.restore(decode(logEntryCodec(1), entry) as LogEntry);
  return made;
};
const statement = (change: Partial<Statement> = {}): Statement => ({
  type: 'prepare',
  epoch: 1,
  slot: { view: 0, index: 0 },
  body: Uint8Array.of(1),
  ...change,
});
const other = { body: Uint8Array.of(2) };
const refuses = (made: WriteAheadLog, what: Statement): boolean => {
  try {
    made.sign(what);
    return false;
  } catch (error) {
    return isConcordatError(error, 'WAL_CONFLICT');
  }
};

describe('a signature', () => {
  it('is made in the step that puts its statement into the log', () => {
    for (const type of STATEMENT_TYPES) {
      const made = wal();
      outbox.take();
      const signed = statement({ type });
      const signature = made.sign(signed);
      const log = outbox.take().persist.map((entry) => decode(logEntryCodec(1), entry));
      expect(log).toEqual(REPEATABLE.has(type) ? [] : [{ type: 'signed', statement: signed }]);
      const digest = statementDigest(fixture.manifest.consortiumId, signed);
      expect(fixture.suite.identity.verify(fixture.manifest.banks[0]!.identity, digest, signature)).toBe(
        true,
      );
      const vote = made.signVote(signed);
      expect(fixture.suite.bls.verify(fixture.manifest.keys[0]!, digest, vote)).toBe(true);
    }
  });

  it('is made again for the same statement, without another entry', () => {
    const made = wal();
    const first = made.sign(statement());
    outbox.take();
    expect(made.sign(statement())).toEqual(first);
    expect(outbox.take().persist).toEqual([]);
  });

  it('is never made for a different statement of the same type, epoch and slot', () => {
    for (const type of STATEMENT_TYPES.filter((each) => !REPEATABLE.has(each)))
      for (const slot of [null, { view: 0, index: 0 }, { view: 7, index: 2 }]) {
        const made = wal();
        made.sign(statement({ type, slot }));
        outbox.take();
        expect(made.permits(statement({ type, slot, ...other }))).toBe(false);
        expect(refuses(made, statement({ type, slot, ...other }))).toBe(true);
        expect(() => made.signVote(statement({ type, slot, ...other }))).toThrow(/was signed in this slot/);
        expect(outbox.take().persist).toEqual([]);
      }
  });

  it('is made for statements of other types, epochs or slots', () => {
    const made = wal();
    made.sign(statement());
    for (const place of [
      { type: 'commit' },
      { epoch: 2 },
      { slot: { view: 1, index: 0 } },
      { slot: { view: 0, index: 1 } },
      { slot: null },
    ] as const)
      expect(refuses(made, statement({ ...other, ...place }))).toBe(false);
  });

  it('of a reconfiguration blocks other signatures from its epoch on, and is refused for a sealed epoch', () => {
    const reconfiguration = (epoch: number, body = 1): Statement =>
      statement({ type: 'succession', epoch, slot: null, body: Uint8Array.of(body) });
    for (const restarted of [false, true]) {
      outbox.take();
      let made = wal();
      made.sign(statement({ epoch: 4 }));
      made.write({ type: 'sealed', epoch: 4 });
      expect(() => made.sign(reconfiguration(7))).toThrow(
        expect.objectContaining({ code: 'WAL_TOO_FAR_AHEAD' }),
      );
      expect(refuses(made, reconfiguration(4))).toBe(true);
      expect(refuses(made, reconfiguration(3))).toBe(true);
      expect(refuses(made, reconfiguration(6))).toBe(false);
      const log = outbox.take().persist;
      if (restarted) made = wal(log);
      // Neither other votes from then on, nor another successor of any epoch; what came before goes on.
      for (const epoch of [6, 7, 60])
        for (const type of STATEMENT_TYPES.filter((each) => !REPEATABLE.has(each) && each !== 'succession'))
          expect(refuses(made, statement({ type, epoch }))).toBe(true);
      for (const other of [reconfiguration(6, 2), reconfiguration(5)])
        expect(refuses(made, other)).toBe(true);
      expect(refuses(made, reconfiguration(6))).toBe(false);
      expect(refuses(made, statement({ epoch: 5 }))).toBe(false);
      made.write({ type: 'sealed', epoch: 5 });
      expect(refuses(made, statement({ epoch: 6 }))).toBe(true);
      // Sealed without it: nobody else can have got a quorum for it.
      made.write({ type: 'sealed', epoch: 6 });
      expect(refuses(made, statement({ epoch: 7 }))).toBe(false);
      for (const epoch of [5, 6]) expect(refuses(made, reconfiguration(epoch, 3))).toBe(true);
      const kept = log.filter((entry) => outlivesItsEpoch(decode(logEntryCodec(1), entry) as LogEntry));
      expect(kept).toHaveLength(1);
      // A log of the epochs after, which begins with what it still has of those before.
      for (const [epoch, silent] of [
        [5, true],
        [6, false],
      ] as const) {
        outbox.take();
        wal().write({ type: 'sealed', epoch });
        const later = wal([...outbox.take().persist, ...kept]);
        expect(refuses(later, statement({ epoch: epoch + 1 }))).toBe(silent);
      }
    }
  });

  it('of a reconfiguration is refused after a lost log until all epochs for which one may exist have passed', () => {
    const reconfiguration = (epoch: number, body: number): Statement =>
      statement({ type: 'succession', epoch, slot: null, body: Uint8Array.of(body) });
    // Others know that epoch 2 is sealed; the bank itself was in the epoch after the next one.
    const shown = 3;
    const before = wal();
    before.write({ type: 'sealed', epoch: shown });
    before.sign(reconfiguration(shown + 1 + MAX_RECONFIGURATION_LEAD, 1));
    const after = wal();
    after.beginAt(shown);
    after.write({ type: 'amnesia' });
    const through = shown + 1 + MAX_RECONFIGURATION_LEAD;
    after.write({ type: 'abstained', through });
    for (let epoch = shown; epoch < through; epoch++) {
      expect(refuses(after, reconfiguration(epoch + 1, 2))).toBe(true);
      after.write({ type: 'sealed', epoch });
    }
    expect(refuses(after, reconfiguration(through + 1, 2))).toBe(true);
    after.write({ type: 'sealed', epoch: through });
    expect(refuses(after, reconfiguration(through + 1, 2))).toBe(false);
  });

  it('is barred for an unknown number of epochs after a lost log, and then for those that the recovery names', () => {
    const made = wal();
    const lengths = () => [1, 4, 5].map((epoch) => made.abstentionFrom(epoch));
    expect(lengths()).toEqual([0, 0, 0]);
    made.write({ type: 'amnesia' });
    expect(lengths()).toEqual(Array(3).fill(Number.MAX_SAFE_INTEGER));
    made.write({ type: 'abstained', through: 4 });
    expect(lengths()).toEqual([4, 1, 0]);
  });

  it('of a request is made as often as asked for', () => {
    const made = wal();
    for (const type of REPEATABLE)
      for (const body of [1, 2, 1, 3])
        expect(refuses(made, statement({ type, body: Uint8Array.of(body) }))).toBe(false);
  });
});

describe('a log', () => {
  it('refuses after a restart whatever it refused before', () => {
    const before = wal();
    outbox.take();
    before.write({ type: 'sealed', epoch: 0 });
    const signed = STATEMENT_TYPES.filter((type) => !REPEATABLE.has(type)).map((type, i) =>
      statement({ type, slot: i % 2 === 0 ? null : { view: i, index: 1 } }),
    );
    // A reconfiguration is signed before its epoch's result and any later statement.
    for (const each of signed)
      before.sign(each.type === 'succession' ? Object.assign(each, { epoch: 2 }) : each);
    const after = wal(outbox.take().persist);
    for (const each of signed) {
      expect(refuses(after, { ...each, ...other })).toBe(true);
      expect(refuses(after, each)).toBe(false);
      expect(after.signed(each)).toEqual(each.body);
    }
  });

  it('refuses to sign for epochs before the last sealed one, because it has forgotten their statements', () => {
    for (const restarted of [false, true]) {
      outbox.take();
      let made = wal();
      for (const epoch of [1, 2, 3]) made.sign(statement({ epoch }));
      made.write({ type: 'sealed', epoch: 2 });
      const log = outbox.take().persist;
      if (restarted) made = wal(log);
      expect(made.signed(statement({ epoch: 1 }))).toBeUndefined();
      expect(refuses(made, statement({ epoch: 1 }))).toBe(true);
      expect(refuses(made, statement({ epoch: 0 }))).toBe(true);
      expect(refuses(made, statement({ epoch: 1, ...other }))).toBe(true);
      for (const epoch of [2, 3]) {
        expect(refuses(made, statement({ epoch, ...other }))).toBe(true);
        expect(refuses(made, statement({ epoch }))).toBe(false);
      }
      expect(refuses(made, statement({ type: 'want', epoch: 0 }))).toBe(false);
    }
  });

  it('entry is refused when it is damaged', () => {
    outbox.take();
    wal().sign(statement());
    const [entry] = outbox.take().persist as [Uint8Array];
    for (let cut = 0; cut < entry.length; cut++)
      expect(() => decode(logEntryCodec(1), entry.subarray(0, cut))).toThrow(coded('ENCODING_TRUNCATED'));
    expect(() => decode(logEntryCodec(1), Uint8Array.of(...entry, 0))).toThrow(coded('ENCODING_TRAILING'));
    expect(() => decode(logEntryCodec(1), Uint8Array.of(9, ...entry.subarray(1)))).toThrow(
      coded('ENCODING_OUT_OF_RANGE'),
    );
  });
});
