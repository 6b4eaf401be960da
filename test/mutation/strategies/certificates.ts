import { ballotStatement, timeoutStatement } from '../../../src/consortium/consensus/certificate.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import type { Message, MessageOf } from '../../../src/protocol/wire/messages.js';
import { type AttackContext, defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { honestBanks } from '../../../src/sim/adversaries/toolkit/attack-steps.js';

/**
 * Returns strategies that send certificates which are forged, or were made for another epoch or consortium.
 */
export function certificateStrategies() {
  const show = (context: AttackContext, to: number, message: Message) => ({
    to,
    bytes: context.encode(message),
  });

  /**
   * Creates a strategy that sends the message from `forge` to one honest bank, as early as possible in each
   * epoch.
   */
  const oncePerEpoch = (name: string, forge: (context: AttackContext) => Message | null) =>
    defineAdversary({
      name,
      attack: (outgoing, context) => {
        const place = `epoch ${context.bank.chain.epoch}`;
        if (context.memory.has(place) || context.input.type !== 'message') return outgoing;
        const message = forge(context);
        if (!message) return outgoing;
        context.memory.set(place, true);
        return [...outgoing, show(context, context.random.pick(honestBanks(context)), message)];
      },
    });

  /** Returns a commit certificate that only this bank has signed. */
  const ownDecision = ({ bank, index, manifest, random, sign }: AttackContext): Message => {
    const ballot = {
      phase: 'commit',
      epoch: bank.chain.epoch,
      slot: { view: 0, index: 0 },
      value: random.bytes(32),
      electorate: null,
    } as const;
    const signature = sign(ballotStatement(ballot, manifest.size));
    const { electorate, ...signed } = ballot;
    return { type: 'certificate', certificate: { ...signed, attested: false, signers: [index], signature } };
  };
  const minority = oncePerEpoch('minority', ownDecision);

  /** Sends that certificate with a quorum of bits in its bitmap. The extra bits stand for no bank. */
  const padding = defineAdversary({
    name: 'padding',
    attack: (outgoing, context) => {
      if (context.memory.has('padded') || context.input.type !== 'message') return outgoing;
      context.memory.set('padded', true);
      const { size, quorum } = context.manifest;
      const forged = show(context, context.random.pick(honestBanks(context)), ownDecision(context));
      // With fewer than eight banks the bitmap is one byte. It precedes the final 96-byte signature.
      for (let bit = size; bit < size + quorum - 1; bit++)
        forged.bytes[forged.bytes.length - 97]! |= 1 << bit;
      return [...outgoing, forged];
    },
  });

  const commitIn = (received: Message | null) =>
    (received?.type === 'certificate' || received?.type === 'release-request') &&
    received.certificate.phase === 'commit'
      ? received.certificate
      : null;

  let earlier: MessageOf<'certificate'>['certificate'] | null = null;
  const relabelling = oncePerEpoch('relabelling', ({ bank, received }) => {
    const { epoch } = bank.chain;
    earlier = commitIn(received) ?? earlier;
    if (!earlier || earlier.epoch >= epoch) return null;
    return { type: 'certificate', certificate: { ...earlier, epoch } };
  });

  /** The latest commit certificate of each consortium, by consortium id. */
  const known = new Map<string, MessageOf<'certificate'>['certificate']>();
  const importing = oncePerEpoch('importing', ({ manifest, received }) => {
    const id = toHex(manifest.consortiumId);
    const certificate = commitIn(received);
    if (certificate) known.set(id, certificate);
    const [, foreign] = [...known].find(([other]) => other !== id) ?? [];
    known.delete(foreign ? id : '');
    return foreign ? { type: 'certificate', certificate: foreign } : null;
  });

  /**
   * Times out of every view as soon as it starts, sometimes with a timeout certificate that only this bank
   * has signed.
   */
  const hurrying = defineAdversary({
    name: 'hurrying',
    attack: (outgoing, context) => {
      const { received, memory, bank, index, sign, random } = context;
      const view = received?.type === 'new-view' ? received.view : null;
      if (view === null || memory.has(`view ${view}`)) return outgoing;
      memory.set(`view ${view}`, true);
      const { epoch } = bank.chain;
      const signature = sign(timeoutStatement(epoch, view, null));
      const proof = { epoch, view, signers: [index], highSlots: [null], certificate: null, signature };
      const justification = random.chance(0.5) ? proof : null;
      const timeout: Message = {
        type: 'timeout',
        epoch,
        view,
        certificate: null,
        proposal: null,
        justification,
        signature,
      };
      return [...outgoing, ...honestBanks(context).map((to) => show(context, to, timeout))];
    },
  });

  return { minority, padding, relabelling, importing, hurrying };
}
