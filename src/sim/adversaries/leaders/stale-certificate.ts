import {
  type QuorumCertificate,
  type TimeoutCertificate,
  timeoutStatement,
} from '../../../protocol/consensus/certificate.js';
import type { Message } from '../../../protocol/wire/messages.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';

/** What an attack remembers of earlier views: the first of each. */
interface OldCertificates {
  readonly certificates: QuorumCertificate[];
  readonly justifications: TimeoutCertificate[];
}

/** Certificates that are remembered, at most. */
const MAX_OLD_CERTIFICATES = 16;

function collectCertificates({ memory, received: heard }: AttackContext): OldCertificates {
  const old = (memory.get('old') as OldCertificates | undefined) ?? { certificates: [], justifications: [] };
  memory.set('old', old);
  if (heard?.type === 'certificate' && old.certificates.length < MAX_OLD_CERTIFICATES)
    old.certificates.push(heard.certificate);
  const shown = heard?.type === 'new-view' || heard?.type === 'timeout' ? heard.justification : null;
  if (shown && old.justifications.length < MAX_OLD_CERTIFICATES) old.justifications.push(shown);
  return old;
}

/** The message with what it shows replaced by something older, or by nothing. */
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

/** The second phase without its votes: what prepared a value, shown as if it had decided it. */
const relabelAsCommit = (certificate: QuorumCertificate): Message => ({
  type: 'certificate',
  certificate: { ...certificate, phase: 'commit', attested: false },
});

export const staleCertificate = defineAdversary({
  name: 'stale-certificate',
  description:
    'reports old certificates or none, opens views with old ones, and shows prepared values as decided',
  attack: (outgoing, context) => {
    const { random, manifest, index } = context;
    const old = collectCertificates(context);
    const sent = outgoing.map((send) => {
      const message = context.decode(send.bytes);
      const other = withOldCertificate(message, old, context);
      return other === message ? send : { ...send, bytes: context.encode(other) };
    });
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
