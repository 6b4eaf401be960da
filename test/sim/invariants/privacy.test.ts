import { describe, expect, it } from 'vitest';
import { Dispersal, deal } from '../../../src/crypto/slices/slices.js';
import { AT } from '../../../src/data/base/leaf.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import { encodePadded } from '../../../src/protocol/model/slices/slice-payload.js';
import { STEP_HEIGHT } from '../../../src/protocol/wire/base-messages.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { PrivacyChecker } from '../../../src/sim/invariants/privacy.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'integer' } },
});
const HOLDING = Dataset.fromRecords(schema, [[1n, 500n]]);
const EMPTY = Dataset.fromRecords(schema, []);
const record = HOLDING.entries[0]!.bytes;
const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
const heldBy = (count: number): Dataset[] => ids.map((_, bank) => (bank < count ? HOLDING : EMPTY));

/** A checker of seven banks, of which f and g are Byzantine. */
function checker(profile: 'guarded' | 'private' = 'guarded', inForce: Schema = schema) {
  const alarms: string[] = [];
  const subChecker = new PrivacyChecker(
    {
      ids,
      profile,
      faults: 2,
      schema: inForce,
      rateLimit: 100,
      honest: [0, 1, 2, 3, 4],
      timely: true,
    },
    {
      opensStatistics: false,
      oprfElementBytes: profile === 'private' ? 64 : 0,
      viewKey: () => new Uint8Array(32),
    },
    (_, what) => alarms.push(what),
  );
  return { watch: subChecker, alarms };
}

describe('the checker of what banks can know', () => {
  it('judges a record by the holders in its own epoch, however late it is sent', () => {
    const { watch: subChecker, alarms } = checker();
    subChecker.beginEpoch(0, heldBy(2));
    subChecker.beginEpoch(1, heldBy(3));
    const message = { type: 'records', isCompressed: false, records: [record] } as const;
    subChecker.onMessage(0, 4, { ...message, epoch: 1 });
    subChecker.onMessage(0, 1, { ...message, epoch: 0 });
    expect(alarms).toEqual([]);
    subChecker.onMessage(0, 4, { ...message, epoch: 0 });
    expect(alarms).toEqual([expect.stringMatching(/^e can read a record of epoch 0 .* are a and b$/)]);
  });

  it.each([
    ['too few hold it in a later run', heldBy(0), heldBy(2), 1],
    ['enough hold it only if two runs are added up', heldBy(2), [EMPTY, ...heldBy(2).slice(0, -1)], 1],
    ['enough hold it in a later run', heldBy(1), heldBy(3), 0],
  ])('counts the holders of a record in each run of an epoch: %s', (_, first, later, count) => {
    const { watch, alarms } = checker();
    watch.beginEpoch(0, first);
    watch.addRun(0, later);
    watch.onMessage(0, 4, { type: 'records', epoch: 0, isCompressed: false, records: [record] });
    expect(alarms).toHaveLength(count);
  });

  it.each(['guarded', 'private'] as const)(
    'raises an alarm if an honest bank compresses records under %s',
    (profile) => {
      const { watch, alarms } = checker(profile);
      watch.onMessage(6, 0, { type: 'records', epoch: 0, isCompressed: true, records: [] });
      expect(alarms).toEqual([]);
      watch.onMessage(0, 1, { type: 'records', epoch: 0, isCompressed: true, records: [] });
      expect(alarms).toEqual([expect.stringMatching(/^records are compressed/)]);
    },
  );

  /**
   * Lets bank a deal a record that it alone holds, which is no leak yet.
   * @param decoded the headers with this fragment root, in the order in which banks decode them
   */
  function dealProtectedRecord(
    decoded: readonly ('honest' | 'other dealer' | 'other length')[] = ['honest'],
  ) {
    const [shape, context] = [{ n: 7, k: 3, f: 2 }, new Uint8Array(4)];
    const payload = encodePadded([record], (length) => length);
    const { header, slices, secret } = deal({ ...shape, payload, context, entropy: new Uint8Array(32) });
    const { watch: subChecker, alarms } = checker();
    subChecker.beginEpoch(0, heldBy(1));
    for (const kind of decoded) {
      const length = kind === 'other length' ? header.length - 1 : header.length;
      const occasion = kind === 'other dealer' ? Uint8Array.of(0, 0, 0, 6) : context;
      subChecker.onDealing(Dispersal.accept({ ...header, length }, occasion, shape, payload.length));
    }
    for (const [to, slice] of slices.entries())
      subChecker.onMessage(0, to, {
        type: 'slices',
        epoch: 0,
        dispersal: { dispersal: header },
        envelope: { slice },
      } as Message);
    subChecker.check();
    expect(alarms).toEqual([]);
    return { subChecker, alarms, slices, secret };
  }

  it('counts a dealing as known to a bank that was sent its key, but not the key of another dealing', () => {
    const { subChecker, alarms, secret } = dealProtectedRecord();
    const release = { type: 'release', epoch: 0, slices: [], share: null };
    subChecker.onMessage(0, 2, { ...release, reveal: { secret: secret - 1n } } as unknown as Message);
    subChecker.onMessage(0, 3, { ...release, reveal: { secret } } as unknown as Message);
    subChecker.check();
    expect(alarms).toEqual([expect.stringMatching(/^d can read a record of epoch 0/)]);
  });

  it.each([
    ['before the honest header', ['other dealer', 'honest', 'honest']],
    ['after the honest header', ['honest', 'honest', 'other dealer']],
    ['with another length', ['other length', 'honest', 'other length']],
  ] as const)('finds a leak although a Byzantine dealer copies the fragment root %s', (_, decoded) => {
    const { subChecker, alarms, secret } = dealProtectedRecord(decoded);
    const release = { type: 'release', epoch: 0, slices: [], share: null, reveal: { secret } };
    subChecker.onMessage(0, 3, release as unknown as Message);
    subChecker.check();
    expect(alarms).toEqual([expect.stringMatching(/^d can read a record of epoch 0/)]);
  });

  it('pools the key shares of the Byzantine banks, across epochs', () => {
    const { subChecker, alarms, slices } = dealProtectedRecord();
    // Two epochs later one honest bank releases its slice. That makes f + 1 shares for the coalition, and two for bank c.
    for (const epoch of [1, 2]) subChecker.beginEpoch(epoch, heldBy(7));
    const release = {
      type: 'release',
      epoch: 0,
      slices: [{ dealer: 0, slice: slices[1] }],
      share: null,
    };
    for (const to of [2, 6]) subChecker.onMessage(1, to, release as unknown as Message);
    subChecker.check();
    expect(alarms).toEqual([expect.stringMatching(/^f and g can read a record of epoch 0/)]);
  });
});

describe('a row of a fetched base', () => {
  const HONEST_ROW = [1n, 500n, 'EUR', 'Ada'];

  /** Returns the alarms after a bank has fetched `sealed`, of whose key `holders` honest banks held `HONEST_ROW`. */
  function alarmsOf(authority: string[], holders: number, sealed: (bigint | string)[]): string[] {
    const trusting = defineSchema({
      name: 'accounts',
      version: 1,
      absence: 'vote',
      key: ['account'],
      fields: {
        account: { type: 'integer' },
        balance: { type: 'integer', resolve: { authority } },
        currency: { type: 'string', resolve: { with: 'balance' } },
        owner: { type: 'string' },
      },
    });
    const { watch, alarms } = checker('guarded', trusting);
    watch.beginEpoch(
      0,
      ids.map((_, bank) => Dataset.fromRecords(trusting, bank < holders ? [HONEST_ROW] : [])),
    );

    const { bytes } = Dataset.fromRecords(trusting, [sealed]).entries[0]!;
    const leaf = Uint8Array.of(...new Uint8Array(AT.body), ...bytes);
    watch.onMessage(0, 4, {
      type: 'base-part',
      height: STEP_HEIGHT,
      children: [[leaf]],
    } as unknown as Message);
    return alarms;
  }

  it.each([
    ['the row that three honest banks held', ['a'], HONEST_ROW],
    ['the value of a Byzantine authority', ['g'], [1n, 9n, 'EUR', 'Ada']],
    ['the value of a Byzantine authority to which an honest one defers', ['e', 'g'], [1n, 9n, 'EUR', 'Ada']],
    ['its value in a field that is tied to the one that it decides', ['g'], [1n, 9n, 'USD', 'Ada']],
  ])('may be or have %s', (_, authority, sealed) => {
    expect(alarmsOf(authority, 3, sealed)).toEqual([]);
  });

  it.each([
    ['too few honest banks held its key', ['a'], 2, HONEST_ROW],
    [
      'too few held its key, although a Byzantine authority decided a field',
      ['g'],
      2,
      [1n, 9n, 'EUR', 'Ada'],
    ],
    ['no honest bank held its value, and the authority is honest', ['a'], 5, [1n, 9n, 'EUR', 'Ada']],
    ['no honest bank held its value in a field without an authority', ['g'], 5, [1n, 500n, 'EUR', 'Eve']],
  ])('raises an alarm if %s', (_, authority, holders, sealed) => {
    expect(alarmsOf(authority, holders, sealed)).toEqual([expect.stringMatching(/^e fetches a record/)]);
  });
});
