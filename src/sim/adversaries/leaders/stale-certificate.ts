import {
  type QuorumCertificate,
  type TimeoutCertificate,
  timeoutStatement,
} from '../../../protocol/consensus/certificate.js';
import type { Message } from '../../../protocol/wire/messages.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';

/** The earliest quorum and timeout certificates that the bank has received. */
interface OldCertificates {
  readonly certificates: QuorumCertificate[];
  readonly justifications: TimeoutCertificate[];
}

/** The maximum number of certificates kept of each kind. */
const MAX_OLD_CERTIFICATES = 16;

function collectCertificates(context: AttackContext): OldCertificates {
  const { received } = context;
  const old = remember<OldCertificates>(context, 'old', () => ({ certificates: [], justifications: [] }));
  if (heard?.type === 'certificate' && old.certificates.length < MAX_OLD_CERTIFICATES)
    old.certificates.push(heard.certificate);
  const shown = heard?.type === 'new-view' || heard?.type === 'timeout' ? heard.justification : null;
  if (shown && old.justifications.length < MAX_OLD_CERTIFICATES) old.justifications.push(shown);
  return old;
}

/** Replaces the certificates in a message with older ones, or removes them. */
function withOldCertificate(
  message: Message,
  { certificates, justifications }: OldCertificates,
  context: AttackContext,
): Message {
  const { random, sign } = context;
  if (message.type === 'timeout') {
    const certificate = random.pick([null, ...certificates.filter(({ phase }) => phase === 'prepare')]);
    const signature = sign(timeoutStatement(message.epoch, message.view, certificate?.slot ?? null));
    return { ...message, certificate, justification: random.pick([null, ...justifications]), signature };
  }
  if (message.type === 'new-view' && message.justification)
    return { ...message, justification: random.pick([null, ...justifications]) };
  if (message.type === 'certificate' && random.chance(0.5) && certificates.length > 0)
    return { ...message, certificate: random.pick(certificates) };
  return message;
}

/** Relabels a prepare certificate as a commit certificate, without the votes of the second phase. */
const relabelAsCommit = (certificate: QuorumCertificate): Message => ({
  type: 'certificate',
  certificate: { ...certificate, phase: 'commit', attested: false },
});

export const staleCertificate = defineAdversary({
  name: 'stale-certificate',
  description:
    'reports old certificates or none, starts views with old ones, and presents prepared values as decided',
  attack: (outgoing, context) => {
    const { random, manifest, index } = context;
    const old = collectCertificates(context);
    const sent = rewriteMessages(outgoing, context, (message) => withOldCertificate(message, old, context));
    const extra: AdversarialSend[] = [];
    const to = random.int(manifest.size);
    if (to !== index && old.certificates.length > 0) {
      const certificate = random.pick(old.certificates);
      const shown = random.chance(0.5)
        ? relabelAsCommit(certificate)
        : ({ type: 'certificate', certificate } as const);
      extra.push({ to, bytes: context.encode(shown) });
    }
    return [...sent, ...extra];
  },
});
