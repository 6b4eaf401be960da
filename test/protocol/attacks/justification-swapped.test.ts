import { expect, it } from 'vitest';
import {
  type QuorumCertificate,
  timeoutStatement,
  type VerifiedCertificate,
} from '../../../src/consortium/consensus/certificate.js';
import {
  TimeoutCollector,
  type TimeoutWithVerifiedLock,
} from '../../../src/consortium/consensus/pacemaker.js';
import type { MessageOf } from '../../../src/protocol/wire/messages.js';
import { consortium, Net, others } from '../fixtures/network.js';

it('only the leader of a view can choose that view’s justification', async () => {
  const fixture = await consortium(4, 1, { parameters: { statistics: 'none' }, votes: 'leader' });
  const { manifest, suite } = fixture;
  const attacker = new Net(fixture).leader(0);
  const leader = new Net(fixture).leader(1);
  const [locked, free] = others(fixture, attacker, leader) as [number, number];
  let open: MessageOf<'new-view'> | null = null;
  let draft: MessageOf<'draft'> | null = null;
  let gaveUp = false;
  const net: Net = new Net(fixture, {
    // What the leader repeats has a table in it, and takes longer than its new-view message.
    delay: ({ from, message }) => (from === attacker ? 1 : message.type === 'reproposal' ? 900 : 100),
    onStep: (bank, input) => {
      if (bank !== attacker || input.type !== 'message') return;
      const message = fixture.decode(input.bytes);
      if (message.type === 'new-view' && message.view === 1) open = message;
    },
    byzantine: {
      // One bank alone gets the prepare certificate of view 0, and nobody the Byzantine bank's timeout.
      [attacker]: (packet) => {
        const { message, to } = packet;
        if (message.type === 'draft') draft = message;
        if (message.type === 'certificate')
          return to === locked && message.certificate.phase === 'prepare' ? [packet] : [];
        gaveUp ||= message.type === 'timeout';
        return gaveUp ? [] : [packet];
      },
    },
  }).start();
  net.run(60_000, () => open !== null);
  // Another quorum of the same timeouts, which knows of no certificate.
  const collector = new TimeoutCollector(manifest, suite, 0);
  for (const { from, message } of net.packets('timeout'))
    if (from !== locked) collector.add(from, message as TimeoutWithVerifiedLock);
  const signature = fixture.sign(attacker, timeoutStatement(0, 0, null));
  const own = { epoch: 0, view: 0, certificate: null, proposal: null, justification: null, signature };
  collector.add(attacker, own);
  const other = collector.certify(0)!;
  expect(other.certificate).toBeNull();
  expect(open!.justification!.certificate).not.toBeNull();
  const { type: _, ...opened } = open!;
  const { type: __, ...shown } = draft!;
  const header = { ...shown.draft.header, slot: { view: 1, index: 0 } };
  const forward = {
    newView: { ...opened, justification: other },
    signedDraft: { ...shown, draft: { ...shown.draft, header } },
  };
  for (const to of [leader, locked, free])
    net.post({ from: attacker, to, message: { type: 'forward', ...forward, wantsAcknowledgement: false } });
  const honest = others(fixture, attacker);
  net.run(200_000, () => net.sealed(honest));
  expect(net.sealed(honest)).toBe(true);
  expect(honest.map((bank) => net.output(bank, 'agreed')[0]!.slot.view)).toEqual([1, 1, 1]);
});

/**
 * A Byzantine bank leads view 0 up to its prepare certificate, and then brings the banks on slow links into view 1 with the next leader's new-view message
 * and other timeouts than that leader has.
 * @param known whether the next leader knows of the certificate; the Byzantine bank's timeouts say the opposite
 */
async function overtaken(known: boolean) {
  const fixture = await consortium(4, 1, { parameters: { statistics: 'none' }, votes: 'leader' });
  const [attacker, leader, victim] = [0, 1, 2].map((view) => new Net(fixture).leader(view)) as [
    number,
    number,
    number,
  ];
  let prepared: QuorumCertificate | undefined;
  const net = new Net(fixture, {
    delay: ({ from, to, message }) => {
      if (from === attacker) return 1;
      if (message.type === 'vote' && message.slot.view === 1) return 900;
      return to !== leader && ['timeout', 'new-view'].includes(message.type) ? 900 : 100;
    },
    byzantine: {
      [attacker]: (packet) => {
        if (known && packet.message.type === 'commitment') return [packet];
        if (packet.message.type !== 'certificate') return prepared ? [] : [packet];
        prepared ??= packet.message.certificate;
        return known && packet.to === leader ? [packet] : [];
      },
    },
  }).start();
  const open = () => net.packets('new-view').find(({ message }) => message.view === 1)?.message;
  net.run(60_000, () => open() !== undefined);
  const timeouts = new TimeoutCollector(fixture.manifest, fixture.suite, 0);
  for (const { from, message } of net.packets('timeout'))
    if (from !== leader) timeouts.add(from, message as TimeoutWithVerifiedLock);
  const certificate = known ? null : (prepared as VerifiedCertificate);
  const signature = fixture.sign(attacker, timeoutStatement(0, 0, certificate?.slot ?? null));
  timeouts.add(attacker, { epoch: 0, view: 0, certificate, justification: null, signature });
  const justification = timeouts.certify(0)!;
  expect([open()!.justification!.certificate !== null, justification.certificate !== null]).toEqual([
    known,
    !known,
  ]);
  const { message } = net.packets('draft')[0]!;
  const header = { ...message.draft.header, slot: { view: 1, index: 0 } };
  const draft = { ...message, draft: { ...message.draft, header } };
  // Its own core is told the same, so that the leader hears from all.
  for (const to of others(fixture, leader))
    net.post({
      from: to === attacker ? leader : attacker,
      to,
      message: {
        type: 'forward',
        newView: { ...open()!, justification },
        signedDraft: draft,
        wantsAcknowledgement: false,
      },
    });
  // The attacker asks for the draft that omits it, which shows the justification that the victim passes on.
  const notice = () => net.packets('omitted').find(({ from }) => from === victim)?.message;
  if (!known) {
    net.run(200_000, () => notice() !== undefined);
    net.post({ from: attacker, to: victim, message: { ...notice()!, type: 'forward-request' } });
  }
  net.run(200_000, () => net.sealed(others(fixture, attacker)));
  expect(net.output(leader, 'refused').map(({ code }) => code)).not.toContain('WAL_CONFLICT');
  return { net, victim, seal: net.output(victim, 'sealed')[0]!.seal };
}

it('a bank that first gets a swapped justification that requires a reproposal still commits, and forwards the leader’s', async () => {
  const { net, victim, seal } = await overtaken(false);
  expect([seal.header.slot.view, seal.commit.slot.view]).toEqual([1, 1]);
  const shown = net.packets('forward').filter(({ from }) => from === victim);
  expect(shown.map(({ message }) => message.newView.justification!.certificate)).toEqual([null]);
});

it('a bank that first gets a swapped justification without a lock still votes for a reproposal that arrives early', async () => {
  const { seal } = await overtaken(true);
  expect([seal.header.slot.view, seal.commit.slot.view]).toEqual([0, 1]);
});
