import { ok, deepStrictEqual as same } from 'node:assert';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { ConcordatError } from '../../../src/crypto/encoding/error.js';
import { epochService } from '../../../src/node/signer/epoch-service.js';
import { genesisChain } from '../../../src/protocol/config/chain.js';
import { ballotStatement, certifiedBallot } from '../../../src/protocol/consensus/certificate.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { signaturesIn } from '../../../src/sim/invariants/equivocation.js';
import { consortium, sampleDataset } from '../../protocol/fixtures/network.js';
import { type Carried, endOf, inWorld, type World } from './world.js';

export const fixture = await consortium(4, 1, { votes: 'leader' });
const [FIRST, SECOND, VICTIM, OTHER] = genesisChain(fixture.manifest).schedule as [
  number,
  number,
  number,
  number,
];
const [RECORD, ANCHOR] = [`${VICTIM}`, `anchor-${VICTIM}`];

const ofType = <T extends Message['type']>(messages: readonly Message[], type: T) =>
  messages.filter((each): each is Extract<Message, { type: T }> => each.type === type);
const noCommits = ({ message }: Carried): boolean =>
  !(message?.type === 'vote' && message.phase === 'commit');

/** Holds all that a signer has let out, in all its lives, against the oracle's idea of what is said once. */
export function expectOneWord(world: World, bank: number): void {
  const words = new Map<string, string>();
  for (const { place, signature: word } of world.said(bank).flatMap(signaturesIn)) {
    same(words.get(place) ?? toHex(word), toHex(word), `equivocation: two signatures for ${place}`);
    words.set(place, toHex(word));
  }
  ok(words.size > 0, 'nothing was signed');
}

/** A backup is taken; then the victim, in the same epoch, signs its commitment and is stopped. */
async function backUpAndSign(world: World): Promise<void> {
  await world.openAll();
  world.copy(RECORD, 'backup');
  world.copy(ANCHOR, 'backup-anchor');
  world.begin();
  await world.run(1000, () => ofType(world.said(VICTIM), 'slices').length > 0);
  await world.signers[VICTIM]!.close();
  await world.run(10);
}

/** What whoever has taken a host over, or handles its signer's files, may try. Each throws if it succeeds. */
export const ATTACKS: Record<string, (world: World) => Promise<void>> = {
  async 'other records after a restart'(world) {
    await world.openAll();
    world.begin();
    await world.run(1000, () => ofType(world.said(VICTIM), 'commitment').length > 0);
    same(await endOf(world.hosts[VICTIM]!.reconcile(sampleDataset({ 9: 1 }))), 'NODE_BUSY');
    world.passes = ({ message }) => !message;
    for (const bank of [VICTIM, FIRST]) {
      await world.open(bank);
      void endOf(world.hosts[bank]!.reconcile(sampleDataset({ 9: 1 }, 20)));
      await world.run(50);
      for (const { from, to, bytes } of [...world.carried])
        if (to === bank) world.signers[bank]!.deliver(from, bytes);
      await world.run(50);
      expectOneWord(world, bank);
    }
  },

  async 'another value in a later view'(world) {
    const repeats = (of: World) => ofType(of.said(SECOND), 'reproposal');
    const rival = await inWorld(fixture, async (elsewhere) => {
      await elsewhere.openAll();
      elsewhere.passes = noCommits;
      elsewhere.begin(fixture.datasets.with(OTHER, sampleDataset({ 11: 3 })));
      await elsewhere.run(100_000, () => repeats(elsewhere).length > 0);
      return repeats(elsewhere)[0]!;
    });
    await world.openAll();
    world.passes = (each) => noCommits(each) && !(each.to === VICTIM && each.message?.type === 'reproposal');
    world.begin();
    const votes = (bank: number) => ofType(world.said(bank), 'vote');
    await world.run(1000, () => votes(VICTIM).some(({ phase }) => phase === 'commit'));
    const locked = votes(VICTIM).at(-1)!.value;
    await world.open(VICTIM);
    void endOf(world.hosts[VICTIM]!.reconcile(fixture.datasets[VICTIM]!));
    await world.run(100_000, () => repeats(world).length > 0);
    same(
      ofType(world.said(VICTIM), 'timeout')[0]!.certificate?.value,
      locked,
      'lock: its timeout does not report it',
    );
    ok(toHex(rival.signature) !== toHex(repeats(world)[0]!.signature), 'the rival is the same value');
    await world.run(10);
    ok(world.outputs[VICTIM]!.some((each) => each.type === 'view' && each.view === 1));
    world.accomplice(SECOND, VICTIM, { message: rival });
    await world.run(5);
    const later = (bank: number) =>
      votes(bank).flatMap(({ slot, value }) => (slot.view === 1 ? [value] : []));
    same(later(OTHER), [locked]);
    same(later(VICTIM), [], 'lock: it voted for another value');
    expectOneWord(world, VICTIM);
  },

  async 'forged certificates'(world) {
    await world.openAll();
    world.passes = ({ message }) => message?.type !== 'certificate';
    world.begin();
    const made = () => ofType(world.said(FIRST), 'certificate')[0]?.certificate;
    await world.run(1000, () => made() !== undefined);
    const genuine = made()!;
    const alone = fixture.sign(FIRST, ballotStatement(certifiedBallot(genuine), 4));
    const show = async (changes: Partial<typeof genuine>): Promise<boolean> => {
      world.accomplice(FIRST, VICTIM, {
        message: { type: 'certificate', certificate: { ...genuine, ...changes } },
      });
      await world.run(0);
      return (
        ofType(world.said(VICTIM), 'vote').some(({ phase }) => phase === 'commit') ||
        world.outputs[VICTIM]!.some(({ type }) => type === 'agreed')
      );
    };
    for (const changes of [
      { signature: alone },
      { signature: alone, signers: [FIRST] },
      { phase: 'commit', attested: false },
    ] as const)
      ok(!(await show(changes)), 'forgery: a false certificate was believed');
    ok(await show({}));
  },

  async 'speaking for other banks'(world) {
    await world.openAll();
    const heard = world.carried.filter(({ to }) => to === VICTIM);
    world.passes = ({ to }) => to !== VICTIM;
    await world.open(VICTIM);
    const [signer, since] = [world.signers[VICTIM]!, world.carried.length];
    await world.run(50);
    for (const { from, bytes } of heard) signer.deliver(from, bytes);
    ok(!signer.confirmed, 'forgery: answers to an earlier incarnation confirmed this one');
    const answer = world.carried
      .slice(since)
      .find(({ from, envelope }) => from === OTHER && envelope.type === 'seen')!;
    for (const from of [0, 1, 2, 3, OTHER, 4, -1, 0.5]) signer.deliver(from, answer.bytes);
    ok(!signer.confirmed, 'forgery: one answer confirmed the record');
    const before = world.carried.length;
    for (const { from, to, bytes } of [...world.carried]) if (from === VICTIM) signer.deliver(to, bytes);
    same(world.carried.length, before, 'forgery: it answered its own words');
    same(world.said(VICTIM, since), [], 'rollback: it spoke before it was confirmed');
    ok(world.notices[VICTIM]!.some(({ type }) => type === 'forged'));
    const { incarnation } = answer.envelope as { incarnation: Uint8Array };
    const zeros = new Uint8Array(16);
    world.accomplice(FIRST, VICTIM, {
      type: 'seen',
      incarnation,
      stamp: { count: 1e9, incarnation: zeros, mac: zeros },
    });
    same(world.failures[VICTIM], undefined, 'slander: a stamp that a Byzantine bank made up stopped it');
    world.passes = ({ from }) => from !== FIRST;
    await world.run(1100);
    ok(signer.confirmed);
  },

  async 'old or wiped files'(world) {
    await backUpAndSign(world);
    world.copy(RECORD, 'latest');
    world.copy(ANCHOR, 'latest-anchor');
    const cases = [
      [
        'an old log',
        () => world.copy('backup/epochs', `${RECORD}/epochs`),
        'existing',
        'SIGNER_ROLLED_BACK log',
      ],
      ['a wiped log', () => world.wipe(`${RECORD}/epochs`), 'existing', 'SIGNER_ROLLED_BACK log'],
      ['an old folder', () => world.copy('backup', RECORD), 'existing', 'SIGNER_ROLLED_BACK anchor'],
      ['no anchor', () => world.wipe(ANCHOR), 'existing', 'SIGNER_ROLLED_BACK anchor'],
      ['a wiped folder', () => world.wipe(RECORD), 'existing', 'LOG_MISSING'],
      ['a wiped folder called new', () => world.wipe(RECORD), 'new', 'SIGNER_ROLLED_BACK anchor'],
      ['a record called new', () => {}, 'new', 'LOG_EXISTS'],
    ] as const;
    for (const [name, spoil, record, refusal] of cases) {
      spoil();
      for (const _ of [1, 2])
        same(await endOf(world.open(VICTIM, { record })), refusal, `rollback: it ran with ${name}`);
      world.copy('latest', RECORD);
      world.copy('latest-anchor', ANCHOR);
    }
    await world.open(VICTIM);
  },

  async 'a whole machine from a backup'(world) {
    await backUpAndSign(world);
    world.copy('backup', RECORD);
    world.copy('backup-anchor', ANCHOR);
    for (const bank of [FIRST, SECOND, OTHER]) await world.open(bank);
    const since = world.carried.length;
    for (let incarnation = 0; incarnation < 4; incarnation++) await world.open(VICTIM);
    const run = endOf(world.hosts[VICTIM]!.reconcile(sampleDataset({ 9: 1 })));
    await world.run(100);
    same(world.failures[VICTIM], 'SIGNER_ROLLED_BACK peer', 'rollback: other banks did not stop it');
    same([await run, world.said(VICTIM, since)], ['SIGNER_ROLLED_BACK peer', []]);
    same(
      await endOf(world.open(VICTIM)),
      'SIGNER_ROLLED_BACK peer',
      'rollback: a restart forgot what it was shown',
    );
    await world.open(VICTIM, { record: 'lost' });
    await world.open(VICTIM);
    await world.run(100);
    ok((await world.until(world.hosts[VICTIM]!.status())).abstains, 'rollback: it votes with a lost record');
    ok(world.outputs[VICTIM]!.some(({ type }) => type === 'recovered'));
  },

  async 'a second signer'(world) {
    await world.openAll();
    same(await endOf(world.signer(VICTIM)), 'LOG_LOCKED');
    world.copy(RECORD, 'twin');
    const directory = world.folder.at('twin');
    same(await endOf(world.signer(VICTIM, { directory })), 'LOG_LOCKED', 'twin: two signers share an anchor');
    const first = world.signers[VICTIM]!;
    for (const signer of [await world.signer(VICTIM, { directory, anchor: null }), first]) {
      world.signers[VICTIM] = signer;
      await world.host(VICTIM, signer);
      await world.run(100);
    }
    world.begin();
    await world.run(30);
    same(world.failures[VICTIM], 'SIGNER_ROLLED_BACK peer', 'twin: it goes on though banks hear another');
  },

  async 'death before the answer'(world) {
    await world.openAll();
    const since = world.carried.length;
    for (const file of [
      `/${FIRST}/epochs/log`,
      `/${FIRST}/signer.record`,
      `/anchor-${FIRST}/signer.anchor`,
    ]) {
      await world.open(FIRST);
      await world.run(100);
      world.copy(`${FIRST}`, 'before');
      world.copy(`anchor-${FIRST}`, 'before-anchor');
      world.onSync = (path) => {
        if (path.includes(file)) throw new Error('power');
      };
      void endOf(world.hosts[FIRST]!.reconcile(fixture.datasets[FIRST]!));
      await world.run(0);
      same(
        world.said(FIRST, since).flatMap(signaturesIn),
        [],
        'durability: a signature left before it was on disk',
      );
      same(world.failures[FIRST], 'LOG_FAILED');
      await world.signers[FIRST]!.close();
      world.onSync = () => {};
      // What was written stays the last time, and is lost with the power before.
      if (file.includes('anchor')) break;
      world.copy('before', `${FIRST}`);
    }
    world.copy('before-anchor', `anchor-${FIRST}`);
    await world.open(FIRST);
    for (const { inputs } of await world.epoch()) same(inputs, [0, 1, 2, 3]);
    expectOneWord(world, FIRST);
  },

  async 'a successor of its own'(world) {
    const [agreed, own] = await Promise.all(
      ['agreed', 'own'].map(async (name) => (await consortium(4, 1, { name })).manifest),
    );
    await world.openAll({ services: [epochService({ successors: [agreed!] })] });
    same(
      await endOf(world.hosts[0]!.signReconfiguration(own!, 1)),
      'SIGNER_REFUSED',
      'authority: the host chose a successor',
    );
    same((await world.hosts[0]!.signReconfiguration(agreed!, 1)).bank, 0);
  },

  async 'a token that fails'(world) {
    const sign = (): never => {
      throw new ConcordatError({ code: 'TOKEN_FAILED' }, 'pulled');
    };
    await world.openAll();
    await world.open(VICTIM, { suite: { ...fixture.suite, identity: { ...fixture.suite.identity, sign } } });
    await world.run(50);
    world.begin();
    await world.run(10);
    same(world.failures[VICTIM], 'TOKEN_FAILED', 'token: it goes on from the middle of a step');
  },
};

/** Tries one. */
export const attack = (name: string): Promise<void> => inWorld(fixture, ATTACKS[name]!);
