// What records that are left out for want of tags must not do to the others. Part of the attacks of witnessing.mjs.
import assert from 'node:assert/strict';
import { once, taggedWorlds } from './tagged-world.mjs';

/** @param voting the worlds in which absence is a vote */
export async function leavingOutAttacks(load, voting) {
  const { c, suite, plain, under, filed } = await taggedWorlds(load, {
    absence: 'abstain',
    fields: { k: { type: 'integer' }, v: { type: 'integer', resolve: { authority: ['a', 'b'] } } },
  });
  const { manifest, witness, run } = under(5n);
  const without = (...keys) => keys.map((k) => [plain(k).digest, null]);
  const ROWS = ['1100', '11-1', '1234', '1222'];
  /** a and b have no tags for keys 0 and 1, and a none at all. */
  const short = once(() => run(ROWS, { instead: { 0: without(0, 1, 2, 3), 1: without(0, 1) } }));
  const rowOf = ({ sealed }, k) => sealed[2].outcome.rows.find(({ values }) => values[0] === k)?.values;
  const sightings = (seen) =>
    JSON.parse(c.ledgerFiles(seen.manifest, 'a', seen.sealed[0]).get('sightings.json'));

  return {
    'an old value settled while the new one waits for tags'() {
      assert.equal(rowOf(short(), 0n), undefined);
      const found = short().sealed[2].outcome.breaks.find(({ entry }) => entry?.values[0] === 0n);
      assert.match(`${found.state} ${found.reason}`, /^unresolved .*a, b may have left it out/);

      const { datasets, requests } = short();
      const inputs = [0, 1, 2, 3];
      const facts = { schema: manifest.schema, faults: 1, ids: [...'abcd'], honest: inputs, rateLimit: 16 };
      const { keys } = new c.Keys(facts, { datasets, inputs, requests: new Map(requests.entries()) });
      const alarms = (request) => c.faultsOfRows(facts, keys, inputs, c.reconcileOutcome(request).rows, true);
      assert.deepEqual(alarms(requests[2]), []);
      assert.match(alarms({ ...requests[2], leftOut: undefined }).join(), /that the inputs leave open/);
    },
    'a liar that says it left something out, to open the keys of others'() {
      assert.deepEqual(rowOf(run(['11--', '---1'], { instead: { 3: without(1) } }), 0n), [0n, 1n]);
    },
    'an authority passed over for want of a tag'() {
      assert.deepEqual(
        [rowOf(short(), 2n), rowOf(short(), 3n)],
        [
          [2n, undefined],
          [3n, 2n],
        ],
      );
    },
    'a promise judged by what others left out'() {
      for (const { keyDigest } of [plain(0), plain(1)]) {
        const key = c.toHex(c.tagOf(keyDigest, witness(keyDigest)));
        const pledge = { bank: 'd', key, wrong: null, epoch: -1, due: 0 };
        const { verdict } = filed(short(), 2, (epochs) => c.judgePledge(pledge, manifest, epochs, 0, suite));
        assert.equal(verdict, 'unproven');
      }
    },
    'a break cleared because those who were right left it out'() {
      const world = voting.under(5n);
      const before = world.run(['111-', '1112']);
      const lacks = [[voting.plain(0).digest, null]];
      const clearedAfter = (instead) => {
        const followed = new Map();
        for (const [epoch, seen] of [before, world.run(['111-', '1111'], { instead })].entries()) {
          const { breaks, waiting } = sightings(seen);
          const sighted = breaks.map((each) => [each.secret.identity, each]);
          c.follow(
            followed,
            world.manifest,
            { ...seen.sealed[0].seal.header, epoch },
            sighted,
            epoch,
            waiting,
          );
        }
        return [...followed.values()].flatMap(({ seen, cleared }) => (cleared ? [seen.key] : []));
      };
      assert.deepEqual(clearedAfter({ 0: lacks }), ['1']);
      assert.deepEqual(clearedAfter([lacks, lacks, lacks]), []);
    },
    'a liar that says it left something out, to keep a key from its override'() {
      const world = voting.under(5n);
      const add = [0, 1].map((k) => ({
        cells: [`${k}`, k ? '1' : null],
        exists: k === 1,
        reason: 'other',
        witness: world.witness(voting.plain(k).keyDigest),
      }));
      const register = [0, 1].reduce(
        (each, bank) => c.signRegister(world.manifest, null, each, bank, voting.pen(bank)),
        c.nextRegister(world.manifest, null, { add, until: 9, salt: new Uint8Array(32) }),
      );
      const [{ outcome }] = world.run(['1---', '1---', '---1'], {
        instead: { 3: [[voting.plain(2).digest, null]] },
        registers: [register],
      }).sealed;
      assert.deepEqual([outcome.rows, outcome.totals.unresolved], [[], 1]);
      assert.deepEqual(
        outcome.breaks.flatMap(({ override }) => override ?? []),
        [1],
      );
    },
  };
}
