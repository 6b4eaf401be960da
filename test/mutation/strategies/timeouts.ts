import { timeoutStatement } from '../../../src/consortium/consensus/certificate.js';
import { leaderOf } from '../../../src/consortium/manifest/chain.js';
import { type AdversarialSend, defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { remember } from '../../../src/sim/adversaries/toolkit/attack-steps.js';

/** Returns strategies that attack the view change. */
export function timeoutStrategies() {
  /**
   * As leader of view 0, sends the prepare certificate to one bank only. It sends the next leader a timeout
   * without a lock before that bank can send one with it, so the two hold different timeout certificates.
   */
  const lateCertificate = defineAdversary({
    name: 'late-certificate',
    attack: (outgoing, context) => {
      const { bank, manifest, index, accomplices, memory, random, decode, encode, sign } = context;
      const { epoch } = bank.chain;
      if (leaderOf(bank.chain, 0) !== index) return outgoing;
      const next = leaderOf(bank.chain, 1);
      const honest = [...manifest.banks.keys()].filter(
        (each) => !accomplices.includes(each) && each !== next,
      );
      const chosen = remember(context, 'chosen', () => random.pick(honest));
      const added: AdversarialSend[] = [];
      if (!memory.has('gave up')) {
        memory.set('gave up', true);
        const signature = sign(timeoutStatement(epoch, 0, null));
        const timeout = { type: 'timeout', epoch, view: 0, certificate: null, proposal: null } as const;
        added.push({ to: next, bytes: encode({ ...timeout, justification: null, signature }) });
      }
      const kept = outgoing.filter(({ to, bytes }) => {
        const message = decode(bytes);
        if (message.type === 'timeout' || message.type === 'vote') return false;
        return message.type !== 'certificate' || (message.certificate.phase === 'prepare' && to === chosen);
      });
      return [...kept, ...added];
    },
  });
  return { 'late-certificate': lateCertificate };
}
