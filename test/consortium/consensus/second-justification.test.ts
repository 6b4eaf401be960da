import { expect, it } from 'vitest';
import { timeoutStatement } from '../../../src/consortium/consensus/certificate.js';
import { consortium, DELTA, Net, others } from '../../protocol/fixtures/network.js';

it('a bank accepts the leader’s timeout certificate in place of a different one that it already has', async () => {
  const fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
  const attacker = new Net(fixture).leader(0);
  const leader = new Net(fixture).leader(1);
  const [locked, other] = others(fixture, attacker, leader) as [number, number];
  const net = new Net(fixture, {
    // The leader of view 1 is through with view 0 before it hears what was prepared in it; the locked bank reports that.
    delay: ({ from, to, message }) =>
      message.type === 'timeout' && from === locked && to === leader ? 900 : 100,
    byzantine: {
      [attacker]: (packet) => {
        const { message, to } = packet;
        if (message.type === 'timeout') {
          const signature = fixture.sign(attacker, timeoutStatement(0, message.view, null));
          const said = { ...message, certificate: null, proposal: null, justification: null, signature };
          return message.view === 0 && to === leader ? [{ ...packet, message: said }] : [];
        }
        if (message.type === 'vote') return [];
        if (message.type !== 'certificate') return [packet];
        return to === locked && message.certificate.phase === 'prepare' ? [packet] : [];
      },
    },
  }).start();
  net.run(400 * DELTA, () => net.sealed([locked, leader, other]));
  expect(net.sealed([locked, leader, other])).toBe(true);
  const shown = net.packets('new-view').find(({ message }) => message.view === 1)!.message.justification!;
  expect(shown.certificate).toBeNull();
  const reports = net.packets('timeout').filter(({ from, message }) => from === locked && message.view === 0);
  expect(reports[0]!.message.certificate).not.toBeNull();
  for (const bank of [locked, leader, other]) expect(net.output(bank, 'agreed')[0]!.slot.view).toBe(1);
});
