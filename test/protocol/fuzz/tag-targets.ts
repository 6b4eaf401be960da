import { equalBytes, joinBytes } from '../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import { ConcordatError, isConcordatError } from '../../../src/crypto/encoding/error.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import { dkgOf } from '../../../src/protocol/config/manifest-proposal.js';
import * as protocol from '../../../src/protocol/index.js';
import { dryRunSecrets } from '../../../src/protocol/local/dry-run-secrets.js';
import {
  type OprfMessageBody,
  oprfMessageCodec,
  signOprfMessage,
} from '../../../src/protocol/oprf/messages.js';
import { bytewise, CHEAP, coded, SIGNED, type Target } from './target.js';

const filled = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);
const INPUT = filled(77);
const [CLIENT, LIAR] = [0, 3];

/** Four banks that have made a key of tags. */
function found(schema: Schema, suite: protocol.Suite) {
  const members = [...'abcd'].map((id, i) => ({
    id,
    secrets: dryRunSecrets(filled(i)),
    oneTime: filled(100 + i),
    share: null,
  }));
  const banks = members.map((member) => ({
    ...protocol.setupKeys(suite.bls, member.secrets, member.id, filled(0)),
    keyOffer: protocol.createDkgOffer(member.id, member, null, member.secrets, suite.identity),
  }));
  const guessing = { version: 1, budget: 10, allowance: 0 };
  const parameters = protocol.DEFAULT_PARAMETERS;
  const proposal = protocol.proposeManifest(
    { name: 'tags', faults: 1, schema, parameters, banks, oprf: guessing },
    suite.bls,
  );
  const reveals = members.map((member, i) =>
    protocol.revealShare(proposal, banks[i]!, suite.bls, member.secrets, member),
  );
  const body = protocol.buildManifestBody(proposal, reveals);
  const sharing = protocol.keySharingOf(proposal, reveals)!;
  const shares = members.map(({ oneTime }, i) => sharing.receive(i, oneTime));
  const signatures = members.map(({ secrets }, i) =>
    protocol.signManifest(body, reveals[i]!, secrets, suite, shares[i]),
  );
  return { members, proposal, reveals, shares, manifest: protocol.assembleManifest(body, signatures, suite) };
}

type Founded = ReturnType<typeof found>;

/** Readers of tags and of their key. A liar signs its mutants, so that they get past the signature. */
export function tagTargets(schema: Schema, suite: protocol.Suite): Target[] {
  const founded = found(schema, suite);
  return [...asking(founded, suite), ...dealing(founded, suite)];
}

/** These effects, and those of the jobs among them. */
function worked(
  group: protocol.Suite['ristretto'],
  machine: protocol.OprfServer | protocol.OprfClient,
  effects: protocol.OprfEffect[],
) {
  for (const effect of effects)
    if (effect.type === 'job')
      effects.push(...machine.finish(effect.id, protocol.runOprfJob(group, effect.job)));
  return effects;
}

/** For what must succeed whatever the liar sent: not even a typed refusal may leave it. */
function unthrowing<T>(step: () => T): T {
  try {
    return step();
  } catch (error) {
    throw new Error(`it threw ${String(error)}`);
  }
}

function asking({ manifest, members, shares }: Founded, { identity, ristretto }: protocol.Suite): Target[] {
  const party = (bank: number) => ({ manifest, bank, secrets: members[bank]!.secrets, identity, now: 0 });
  const sent = (effects: readonly protocol.OprfEffect[]) =>
    effects.filter((effect) => effect.type === 'send');
  const serve = (bank: number, request: Uint8Array) => {
    const server = new protocol.OprfServer({ ...party(bank), share: shares[bank]!, counts: 'new' });
    return sent(worked(ristretto, server, server.receive(CLIENT, request)));
  };
  const ask = () => {
    const client = new protocol.OprfClient(party(CLIENT));
    return { client, requests: sent(worked(ristretto, client, client.requestTranscript(INPUT))) };
  };
  const requests = ask().requests.sort((a, b) => a.to - b.to);
  const answers = requests.map(({ to, bytes }) => serve(to, bytes)[0]!.bytes);
  const bodyOf = (message: Uint8Array): OprfMessageBody => decode(oprfMessageCodec, message).body;
  /** What the client makes of the liar's reply, which comes first, and the answers of all others. */
  const hear = (reply: OprfMessageBody) => {
    const { client } = ask();
    const replies = answers.with(LIAR, signOprfMessage(party(LIAR), reply));
    const effects = [LIAR, 0, 1, 2].flatMap((from) =>
      worked(ristretto, client, client.receive(from, replies[from]!)),
    );
    return {
      transcript: effects.find((effect) => effect.type === 'transcript')?.transcript,
      evidence: effects.filter((effect) => effect.type === 'evidence'),
    };
  };
  const right = bodyOf(answers[LIAR]!) as OprfMessageBody & { type: 'answer' };
  const transcript = hear(right).transcript!;
  const { oprfOutput: tag } = protocol.verifyOprfTranscript(manifest, transcript);
  const lies = [{ proof: new Uint8Array() }, { evaluated: manifest.oprf!.commitments[0]! }];
  const refusal = { ...right, type: 'refusal', reason: 'stale', sequence: 7 } as const;
  return [
    coded('tag message', oprfMessageCodec, [requests[0]!.bytes, ...answers], { weight: CHEAP }),
    coded('tag request, served', oprfMessageCodec, [requests[1]!.bytes], {
      weight: SIGNED,
      check: ({ body }) => unthrowing(() => serve(1, signOprfMessage(party(CLIENT), body))),
    }),
    coded('tag reply, heard', oprfMessageCodec, [answers[LIAR]!, signOprfMessage(party(LIAR), refusal)], {
      weight: SIGNED,
      check: ({ body }) =>
        unthrowing(() => {
          const heard = hear(body);
          if (!equalBytes(protocol.verifyOprfTranscript(manifest, heard.transcript!).oprfOutput, tag))
            throw new Error('another tag');
          for (const { evidence } of heard.evidence)
            if (protocol.verifyOprfEvidence(manifest, evidence, ristretto).server !== LIAR)
              throw new Error('slander');
        }),
    }),
    bytewise({
      name: 'tag evidence',
      weight: SIGNED,
      samples: lies.map((lie) => hear({ ...right, ...lie }).evidence[0]!.evidence),
      read: (bytes) => {
        if (protocol.verifyOprfEvidence(manifest, bytes, ristretto).server !== LIAR)
          throw new Error('slander');
      },
    }),
    bytewise({
      name: 'tag transcript',
      weight: SIGNED,
      samples: [transcript],
      read: (bytes) => {
        const proven = protocol.verifyOprfTranscript(manifest, bytes);
        if (!equalBytes(proven.input, INPUT) || !equalBytes(proven.oprfOutput, tag))
          throw new Error('a forged tag');
      },
    }),
  ];
}

function dealing({ members, proposal, reveals }: Founded, { identity }: protocol.Suite): Target[] {
  const generation = dkgOf(proposal)!;
  const dealings = reveals.map((reveal) => reveal.dealing!);
  const honest = dealings[LIAR]!.subarray(0, -64);
  const judge = (evidence: Uint8Array): void => {
    if (protocol.Dkg.verifyEvidence(evidence, proposal.banks, identity).accused !== members[LIAR]!.id)
      throw new Error('slander');
  };
  /** The evidence against a dealing, if an honest bank finds any. */
  const complaintOf = (body: Uint8Array): Uint8Array | null => {
    const digest = generation.dealingDigest(LIAR, body);
    const signature = members[LIAR]!.secrets.use('identity', (key) => identity.sign(key, digest));
    try {
      const sharing = generation.combine(dealings.with(LIAR, joinBytes([body, signature])));
      for (const bank of [0, 1, 2]) sharing.receive(bank, members[bank]!.oneTime);
      return null;
    } catch (error) {
      if (!isConcordatError(error, 'OPRF_KEY_DEALING_BAD')) throw error;
      return (error as ConcordatError<protocol.DkgError & { evidence: Uint8Array }>).detail.evidence;
    }
  };
  const wrongShare = honest.with(-64, honest.at(-64)! ^ 1);
  return [
    bytewise({
      name: 'dealing of a key',
      weight: SIGNED,
      samples: [honest],
      read: (bytes) => {
        const evidence = complaintOf(bytes);
        if (!evidence) return;
        unthrowing(() => judge(evidence));
        throw new ConcordatError({ code: 'CONVICTED' }, 'the dealer is convicted');
      },
    }),
    bytewise({
      name: 'complaint',
      weight: SIGNED,
      samples: [wrongShare, honest.subarray(1)].map((body) => complaintOf(body)!),
      read: judge,
    }),
  ];
}
