import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import type { MessageOf } from '../../../src/protocol/wire/messages.js';
import type { Adversary, AttackContext } from '../../../src/sim/adversaries/adversary.js';
import { Random } from '../../../src/virtual/random.js';
import { contextOf, DATASETS, leader, messagesIn, named, read, sentBy } from './attack-fixture.js';
import { combineAdversaries, withTrigger } from './combine.js';

describe('combineAdversaries', () => {
  it('passes each attack’s messages to the next, and lets undecodable bytes through', () => {
    const both = combineAdversaries([named('bad-encoding'), named('forge-vrf')]);
    expect(both.name).toBe('bad-encoding+forge-vrf');
    const sent = both.attack!(sentBy(leader, 'new-view'), contextOf(leader, 3));
    expect(sent.some(({ bytes }) => read(bytes) === null)).toBe(true);
    const proofs = ({ proof, saltProof }: MessageOf<'new-view'>): string => toHex(proof) + toHex(saltProof);
    const genuine = new Set(messagesIn(sentBy(leader, 'new-view'), 'new-view').map(proofs));
    expect(messagesIn(sent, 'new-view').length).toBeGreaterThan(0);
    for (const open of messagesIn(sent, 'new-view')) expect(genuine.has(proofs(open))).toBe(false);
  });

  it('leaves messages unchanged if an attack fails with a decoding error', () => {
    const helpless: Adversary = {
      name: 'helpless',
      attack: (outgoing, { decode }) => {
        decode(new Uint8Array(0));
        return outgoing;
      },
    };
    const wanted = sentBy(leader, 'new-view');
    expect(combineAdversaries([named('silent'), helpless]).attack!(wanted, contextOf(leader))).toEqual([]);
    expect(combineAdversaries([helpless, helpless]).attack!(wanted, contextOf(leader))).toEqual(wanted);
  });

  it('gives each strategy its own memory, applies all record changes, and accepts a message only if all strategies do', () => {
    const noting = (name: string, accepts: boolean): Adversary => ({
      name,
      records: (dataset, context) => named('dispute-storm').records!(dataset, context),
      accepts: () => accepts,
      attack: (outgoing, { memory }) => {
        expect(memory.get('mine') ?? name).toBe(name);
        memory.set('mine', name);
        return outgoing;
      },
    });
    const context = contextOf(leader);
    const deaf = combineAdversaries([noting('one', true), noting('two', false)]);
    for (let i = 0; i < 2; i++) deaf.attack!([], context);
    expect(deaf.accepts!(context)).toBe(false);
    expect(combineAdversaries([noting('one', true), noting('two', true)]).accepts!(context)).toBe(true);
    const records = { index: 0, accomplices: [0], random: new Random(1), sharedRandom: new Random(2) };
    const once = named('dispute-storm').records!(DATASETS.datasets[0]!, {
      ...records,
      random: new Random(1),
    });
    expect(deaf.records!(DATASETS.datasets[0]!, records).entries).not.toEqual(once.entries);
  });
});

describe('triggered', () => {
  const acts = (trigger: Parameters<typeof withTrigger>[1], changes: Partial<AttackContext> = {}) =>
    withTrigger(named('silent'), trigger).trigger!(contextOf(leader, 1, changes));

  it('acts when its trigger says so, and then only', () => {
    expect(acts({ kind: 'always' })).toBe(true);
    expect([0, 1].map((share) => acts({ kind: 'chance', share }))).toEqual([false, true]);
    const between = { kind: 'between', fromMs: 10, untilMs: 20 } as const;
    expect([9, 10, 19, 20].map((now) => acts(between, { now }))).toEqual([false, true, true, false]);
    const after = { kind: 'after', received: 'new-view' } as const;
    const memory = new Map();
    const [open] = messagesIn(sentBy(leader, 'new-view'), 'new-view');
    expect([null, open!, null].map((received) => acts(after, { received, memory }))).toEqual([
      false,
      true,
      true,
    ]);
  });

  it('does not act when its own trigger says no', () => {
    const never = withTrigger({ ...named('silent'), trigger: () => false }, { kind: 'always' });
    expect(never.trigger!(contextOf(leader))).toBe(false);
  });
});
