// Attacks on the fetching of results, which run on whole nodes. Each rejects with the rule that it has seen broken.

import type { Message } from '../../../src/protocol/wire/messages.js';
import { defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { rewriteMessages } from '../../../src/sim/adversaries/toolkit/attack-steps.js';
import { RESULT_ADVERSARIES, type ResultStrategy } from '../../campaign/nodes/result-attacks.js';
import { resolvedValueOf } from '../../campaign/nodes/tables.js';
import { ScriptedSync } from '../../node/fetching/scripted-sync.js';
import { FetchingWorld } from '../../node/fetching/world.js';
import { attackTitled } from './attack.js';

function ensure(holds: unknown, violation: string): void {
  if (!holds) throw new Error(violation);
}

async function ensureEveryTable(world: FetchingWorld, banks: string): Promise<void> {
  const difference = await world.difference(banks);
  ensure(!difference, `every table: ${difference}`);
}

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
    await ensureEveryTable(world, 'bcd');
  });

/** The source of d fails, and the Byzantine bank a is among those that it asks. */
const failBeside = (strategy: ResultStrategy): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    world.node('a').adversary = RESULT_ADVERSARIES[strategy];
    world.failing = 'd';
    for (let night = 0; night < 2; night++) {
      await world.night();
      await ensureEveryTable(world, 'bcd');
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
    await ensureEveryTable(world, 'abc');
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
    const { cluster } = world;
    await world.start();
    await world.seal(2);
    const next = cluster.prepareSuccessor({ add: ['e'] });
    for (const bank of world.banks) world.node(bank).consentTo(next);
    await world.until('the manifest stays', () => cluster.firstEpochs.length > 1);
    await world.wait(10);
    world.node('e').copyReconfigurations(world.node('a'));
    world.node('e').adversary = RESULT_ADVERSARIES['list-beggar'];
    await world.start('e');
    await world.seal(1, 'abcde');
    await world.wait(20);
    ensure(world.privacy.lists > 0, 'the attack has not run');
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
  'an outage votes out a tied key': loseTiedKey,
};

export const attack = (title: string): Promise<void> => attackTitled(FETCHING_ATTACKS, title)();
