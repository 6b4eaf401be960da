// Attacks on the fetching of results, which run on whole nodes. Each rejects with the rule that it has seen broken.

import { isDeepStrictEqual } from 'node:util';
import { toHex } from '../../src/crypto/encoding/bytes.js';
import { defineSchema } from '../../src/data/definition/schema-json.js';
import { readSeal } from '../../src/protocol/model/seal/documents.js';
import { STEP_HEIGHT } from '../../src/protocol/wire/base-messages.js';
import type { Message } from '../../src/protocol/wire/messages.js';
import { defineAdversary } from '../../src/sim/adversaries/adversary.js';
import { count, rewriteMessages, toOthers } from '../../src/sim/adversaries/toolkit/attack-steps.js';
import { RESULT_ADVERSARIES, type ResultStrategy } from '../campaign/nodes/result-attacks.js';
import { DISPUTED_KEY, resolvedValueOf } from '../campaign/nodes/tables.js';
import { Mirror, trueTableOf } from '../node/fetching/mirror.js';
import { ScriptedFetcher } from '../node/fetching/scripted-fetcher.js';
import { ScriptedSync } from '../node/fetching/scripted-sync.js';
import { DELTA, FetchingWorld } from '../node/fetching/world.js';
import { attackTitled, ensure } from './attack.js';
import { SEAL_ATTACKS } from './fetching-seals.js';
import { INTERRUPTION_ATTACKS } from './interrupted.js';
import { RETIRED_KEY_ATTACKS } from './retired-keys.js';

const ABSTAINING = defineSchema({
  name: 'accounts',
  version: 1,
  key: ['k'],
  absence: 'abstain',
  fields: { k: { type: 'integer' }, v: { type: 'integer' } },
});

/** Bank d misses two epochs. On its return it reaches only the Byzantine bank a, until its folders are written. */
const returnBeside = (strategy: ResultStrategy): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    await world.start();
    await world.seal(1);
    world.crash('d');
    await world.seal(2, 'abc');
    world.node('a').adversary = RESULT_ADVERSARIES[strategy];
    world.cut('d', 'bc');
    await world.start('d');
    await world.until('d writes no folder', () => world.hasFile('d', 2));

    const hasAsked = world.sent.some(
      ({ from, message }) => from === 'd' && message.type === 'result-request',
    );
    ensure(hasAsked, 'the attack has not run');
    const hasRows = [1, 2].some((epoch) =>
      ['', 'late/'].some((at) => world.hasFile('d', epoch, `${at}list.json`)),
    );
    ensure(!hasRows, 'validity: d stores a result from the Byzantine bank');
    world.cluster.network.heal();
    await world.wait(40);
    await world.ensureEveryTable('bcd');
  });

/** The source of d fails, and the Byzantine bank a is among those that it asks. */
const failBeside = (strategy: ResultStrategy): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    world.node('a').adversary = RESULT_ADVERSARIES[strategy];
    world.failing = 'd';
    for (let night = 0; night < 2; night++) {
      await world.night();
      await world.ensureEveryTable('bcd');
    }
  });

/** The function of c differs, so only the Byzantine bank d can form a certificate. It shows that to a alone, and last. */
const showCertificateToOne = (): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    let isHiding = true;
    const hide = (message: Message, to: number): Message | null => {
      if (message.type === 'result-part' && to === 0) return isHiding ? null : message;
      if (message.type === 'result-part') return { ...message, length: 0, resolution: null };
      const showsVote =
        message.type === 'seal' ? message.seal.resolution : message.type === 'resolution-vote';
      return showsVote || message.type === 'history-response' ? null : message;
    };
    world.node('d').adversary = defineAdversary({
      name: 'private-certificate',
      attack: (outgoing, context) => rewriteMessages(outgoing, context, hide),
    });
    world.resolve = (bank, epoch) => resolvedValueOf(epoch) + Number(bank === 'c');
    await world.start();
    await world.seal(1);
    await world.wait(20);
    const isCertifiedAt = async (bank: string) => (await world.result(bank, 0)).seal.resolution?.isCertified;
    ensure((await isCertifiedAt('d')) && !(await isCertifiedAt('a')), 'the attack has not run');

    // Bank b is down while a gets the certificate, and a restarts before it can tell b.
    world.crash('b');
    isHiding = false;
    await world.until('a gets no certificate', () => isCertifiedAt('a'));
    world.crash('a');
    await world.start('ab');
    await world.wait(40);
    await world.ensureEveryTable('abc');
  });

/** Peer 1 answers, gets a certificate and announces it, while the Byzantine peer 3 keeps the round open. */
async function holdRoundOpen(): Promise<void> {
  const sync = new ScriptedSync(['certificate']);
  const round = (await sync.nextRound())!;
  sync.announce(1, 0);
  await sync.nextRound();
  sync.end(round);
  const next = await sync.nextRound();
  ensure(`${next?.peers}` === '1', 'every table: the holder of the certificate is not asked again');
}

/** The Byzantine peer 3 announces the certificates of the two newest epochs again and again, and has none. */
async function announceWithoutEnd(): Promise<void> {
  const sync = new ScriptedSync(['rows', 'certificate', 'certificate']);
  const asked = new Set<number>();
  for (let i = 0; i < 10; i++) {
    const round = (await sync.nextRound())!;
    asked.add(round.epoch);
    for (const epoch of [1, 2]) sync.announce(3, epoch);
    sync.end(round);
  }
  ensure(asked.has(0), 'every table: the oldest epoch is never asked for');
}

const begForLists = (): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    await world.start();
    await world.seal(2);
    world.node('d').adversary = RESULT_ADVERSARIES['list-beggar'];
    await world.start('d');
    await world.wait(200);

    const answers = world.sent.filter(({ from, message }) => from === 'a' && message.type === 'result-part');
    const drawn = answers.reduce((sum, { bytes }) => sum + bytes, 0);
    // The allowance is 16 KiB, three lists and three tables. Here no list has 200 bytes, and no table 8,000.
    ensure(world.privacy.lists > 0, 'the attack has not run');
    ensure(drawn < 2 ** 14 + 3 * (200 + 8000), `amplification: d draws ${drawn} bytes of lists`);
  });

/** A new member asks for all epochs, including those from before it joined. The privacy invariant judges the answers. */
const begAsNewcomer = (): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    await world.start();
    await world.seal(2);
    await world.changeManifest('abcd', { add: ['e'] });
    world.node('e').copyReconfigurations(world.node('a'));
    world.node('e').adversary = RESULT_ADVERSARIES['list-beggar'];
    await world.start('e');
    await world.seal(1, 'abcde');
    await world.wait(20);
    ensure(world.privacy.lists > 0, 'the attack has not run');
  });

/**
 * Bank d fetches the last table from before e joined, while the others hand it out to d. Then e asks all of them for that
 * base. The first epoch with e does not inherit it, because absence is an abstention.
 */
const begForEarlierBase = (): Promise<void> =>
  FetchingWorld.run({ schema: ABSTAINING }, async (world) => {
    await world.start();
    await world.seal(1);
    world.crash('d');
    await world.seal(1, 'abc');
    await world.changeManifest('abc', { add: ['e'] });
    world.node('e').copyReconfigurations(world.node('a'));
    const { manifest } = world.cluster.generations[0]!;
    const { root } = readSeal((await world.result('a', 1)).seal, manifest).base;
    const request: Message = { type: 'base-request', root, height: STEP_HEIGHT, subtrees: [0] };
    world.node('e').adversary = defineAdversary({
      name: 'earlier-base',
      attack(outgoing, context) {
        const requests = count(context, 'asked') > 0 ? [] : toOthers(request, context);
        return [...outgoing, ...requests.map((send) => ({ ...send, after: 40 * DELTA }))];
      },
    });
    world.sent.length = 0;
    await world.start('ed');
    await world.wait(50);

    const toNewcomer = world.sent.flatMap(({ from, to, message }) =>
      to === 'e' && 'root' in message && toHex(message.root) === toHex(root) ? { from, message } : [],
    );
    for (const { from, message } of toNewcomer) {
      const isEmpty = message.type === 'base-part' && message.children.length === 0;
      ensure(isEmpty, `privacy: ${from} sends e a ${message.type} of the table from before it joined`);
    }
    ensure(toNewcomer.length === 4, 'the attack has not run');
    await world.ensureEveryTable('abcd');
  });

/** All peers lack the rows of six epochs when they are first asked. They may fetch or restore them at any time. */
async function gainRowsAfterAnswering(): Promise<void> {
  const epochs = 6;
  const sync = new ScriptedSync(Array(epochs).fill('rows'));
  const askAll = async (): Promise<number[]> => {
    const asked = [];
    for (let round = await sync.nextRound(); round; round = await sync.nextRound()) {
      asked.push(round.epoch);
      sync.end(round);
    }
    return asked;
  };
  await askAll();

  const askedAgain = new Set<number>();
  for (const epoch of [epochs, epochs + 1]) {
    sync.seal(epoch);
    const asked = await askAll();
    ensure(asked.length < epochs, 'amplification: every seal costs a round for each missing epoch');
    for (const each of asked) askedAgain.add(each);
  }
  ensure(askedAgain.size === epochs, 'every table: a peer that lacked the rows is never asked again');
}

/** The seal's 10,000 keys and the schema allow 640 MB, but three inputs and a table of short rows give only 53 MB. */
async function offerImpossibleLength(): Promise<void> {
  const script = new ScriptedFetcher(10_000);
  script.offer(100e6);
  script.storeBase(100);
  ensure(script.requests.length === 1, 'exhaustion: the bank takes a list that the epoch cannot have made');
}

/** Bank d has found all its results complete, and then loses one file or folder between two nights. */
const loseStore = (file: string, nights = 1): Promise<void> =>
  FetchingWorld.run({ profile: 'shared' }, async (world) => {
    // These are more results than a bank examines again after one seal.
    for (let night = 0; night < 4; night++) await world.night();
    world.remove('d', file);
    for (let night = 0; night < nights; night++) await world.night();
    await world.ensureEveryTable('abcd');
  });

/** Bank d fetches three missed tables from the newest down, and then prunes its results one by one. */
const pruneAfterFetching = (): Promise<void> =>
  FetchingWorld.run({ config: { keepResults: 4 } }, async (world) => {
    await world.start();
    await world.seal(2);
    world.crash('d');
    await world.seal(3, 'abc');
    await world.start('d');
    await world.wait(20);
    for (let last = 5; last < 9; last++) {
      await world.seal(1);
      await world.wait(4);
      const difference = await world.difference('ad', [last - 3, last - 2, last - 1, last]);
      ensure(!difference, `every table: ${difference}`);
    }
  });

/**
 * Bank d misses a certificate, and its program reads the result only once that has come late, as the embedding
 * tutorial's recipe after a crash does. On the next night the function fails, so the same key is unresolved again.
 */
const mirrorLateCertificate = (): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    const mirror = new Mirror();
    const latest = () => world.node('d').handle!.result();
    await mirror.apply((await world.night()).d);
    await world.nightWithCut('d');
    await world.start();
    await world.until('d gets no certificate', () => world.hasFile('d', 1, 'late/seal.json'));
    await mirror.apply(await latest());
    const isExact = isDeepStrictEqual([mirror.table, mirror.doubtful], [trueTableOf(1), new Set()]);
    ensure(isExact, `validity: after the late result, the mirror doubts ${[...mirror.doubtful]}`);

    world.resolve = () => {
      throw new Error('the function fails');
    };
    await world.seal(1);
    await mirror.apply(await latest());
    const doubted = [...mirror.doubtful];
    ensure(`${doubted}` === `${DISPUTED_KEY}`, `validity: on the next night, the mirror doubts [${doubted}]`);
  });

/** Two of four banks hold a key, so that only the outage of one of them votes it out. */
const loseTiedKey = (): Promise<void> => {
  const rowsOf = (bank: string, day: number) => [
    { k: 0, v: 0 },
    ...(day === 0 || 'ad'.includes(bank) ? [{ k: 1, v: 1 }] : []),
  ];
  return FetchingWorld.run({ profile: 'shared', rowsOf }, async (world) => {
    await world.start();
    await world.seal(1);
    world.failing = 'd';
    await world.seal(1);
    for (const bank of 'ad') {
      const types = [];
      for await (const { type } of (await world.result(bank, 1)).changes!) types.push(type);
      ensure(`${types}` === 'undecided', `validity: ${bank} calls a tied key ${types}`);
    }
  });
};

/** The attacks, by what the Byzantine bank or the fault does. */
export const FETCHING_ATTACKS: Readonly<Record<string, () => Promise<void>>> = {
  'the only peer sends a false list': () => returnBeside('false-list'),
  'the only peer forges a certificate': () => returnBeside('forged-certificate'),
  'the only peer denies the result': () => returnBeside('denied-result'),
  'the only peer withholds its list': () => returnBeside('withheld-list'),
  'one of the peers sends a false list': () => failBeside('false-list'),
  'one of the peers withholds its list': () => failBeside('withheld-list'),
  'one of the peers offers an endless list': () => failBeside('endless-list'),
  'a bank shows its certificate to one bank only': showCertificateToOne,
  'a bank keeps a round open while a certificate is announced': holdRoundOpen,
  'a bank announces certificates without end': announceWithoutEnd,
  'a bank asks for lists without end': begForLists,
  'a new bank asks for earlier results': begAsNewcomer,
  'a new bank asks for a base that others have fetched': begForEarlierBase,
  'a peer offers more than the epoch can have made': offerImpossibleLength,
  'the peers get the rows after they have answered': gainRowsAfterAnswering,
  'a bank loses its stored table between two nights': () => loseStore('state/from-0/bases'),
  'a bank loses its stored breaks between two nights': () => loseStore('state/breaks/node.sqlite'),
  'a bank loses the file of one old result': () => loseStore('results/000000/list.json', 2),
  'a bank loses the folder of one old result': () => loseStore('results/000001'),
  'a bank prunes results that it has fetched out of order': pruneAfterFetching,
  'an outage votes out a tied key': loseTiedKey,
  'a program mirrors a late certificate': mirrorLateCertificate,
  ...SEAL_ATTACKS,
  ...RETIRED_KEY_ATTACKS,
  ...INTERRUPTION_ATTACKS,
};

export const attack = (title: string): Promise<void> => attackTitled(FETCHING_ATTACKS, title)();
