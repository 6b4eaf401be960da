import { Dkg } from '../../../src/consortium/dkg/dkg.js';
import type { DkgError } from '../../../src/consortium/dkg/messages.js';
import { createDkgOffer } from '../../../src/consortium/dkg/offer.js';
import { DEFAULT_PARAMETERS } from '../../../src/consortium/manifest/parameters.js';
import { dkgOf, keySharingOf } from '../../../src/consortium/setup/manifest-proposal.js';
import {
  assembleManifest,
  buildManifestBody,
  proposeManifest,
  revealShare,
  setupKeys,
  signManifest,
} from '../../../src/consortium/setup/setup.js';
import type { Suite } from '../../../src/consortium/signing/suite.js';
import { equalBytes, joinBytes } from '../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import { ConcordatError, isConcordatError } from '../../../src/errors/error.js';
import { OprfClient } from '../../../src/protocol/bank/oprf/client.js';
import { type OprfEffect, runOprfJob } from '../../../src/protocol/bank/oprf/effects.js';
import {
  type OprfMessageBody,
  oprfMessageCodec,
  signOprfMessage,
} from '../../../src/protocol/bank/oprf/messages.js';
import { OprfServer } from '../../../src/protocol/bank/oprf/server.js';
import { verifyOprfTranscript } from '../../../src/protocol/model/oprf/transcript.js';
import { dryRunSecrets } from '../../../src/virtual/secrets.js';
import { bytewise, CHEAP, coded, SIGNED, type Target } from './target.js';

const filled = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);
const INPUT = filled(77);
const CLIENT = 0;
const BYZANTINE = 3;

/** Four banks that have made an OPRF key. */
function createConsortium(schema: Schema, suite: Suite) {
  const members = [...'abcd'].map((id, i) => ({
    id,
    secrets: dryRunSecrets(filled(i)),
    oneTime: filled(100 + i),
    share: null,
  }));
  const banks = members.map((member) => ({
    ...setupKeys(suite.bls, member.secrets, member.id, filled(0)),
    keyOffer: createDkgOffer(member.id, member, null, member.secrets, suite.identity),
  }));
  const oprf = { version: 1 };
  const parameters = DEFAULT_PARAMETERS;
  const proposal = proposeManifest(
    { name: 'oprf', profile: 'private', faults: 1, schema, parameters, banks, oprf },
    suite.bls,
  );
  const reveals = members.map((member, i) =>
    revealShare(proposal, banks[i]!, suite.bls, member.secrets, member),
  );
  const body = buildManifestBody(proposal, reveals);
  const sharing = keySharingOf(proposal, reveals)!;
  const shares = members.map(({ oneTime }, i) => sharing.receive(i, oneTime));
  const signatures = members.map(({ secrets }, i) =>
    signManifest(body, reveals[i]!, secrets, suite, shares[i]),
  );
  return { members, proposal, reveals, shares, manifest: assembleManifest(body, signatures, suite) };
}

type OprfConsortium = ReturnType<typeof createConsortium>;

/** Returns the targets for the OPRF and its DKG. A Byzantine bank signs the mutants, so that they pass the signature check. */
export function oprfTargets(schema: Schema, suite: Suite): Target[] {
  const consortium = createConsortium(schema, suite);
  return [...evaluationTargets(consortium, suite), ...dealing(consortium, suite)];
}

/** These effects, and those of the jobs among them. */
function worked(group: Suite['ristretto'], machine: OprfServer | OprfClient, effects: OprfEffect[]) {
  for (const effect of effects)
    if (effect.type === 'job') effects.push(...machine.finish(effect.id, runOprfJob(group, effect.job)));
  return effects;
}

/** Runs code that must succeed whatever the Byzantine bank sent. Even a typed error counts as a failure. */
function unthrowing<T>(step: () => T): T {
  try {
    return step();
  } catch (error) {
    throw new Error(`it threw ${String(error)}`);
  }
}

function evaluationTargets(
  { manifest, members, shares }: OprfConsortium,
  { identity, ristretto }: Suite,
): Target[] {
  const party = (bank: number) => ({ manifest, bank, secrets: members[bank]!.secrets, identity, now: 0 });
  const sent = (effects: readonly OprfEffect[]) => effects.filter((effect) => effect.type === 'send');
  const serve = (bank: number, request: Uint8Array) => {
    const server = new OprfServer({ ...party(bank), share: shares[bank]!, counts: null });
    return sent(worked(ristretto, server, server.receive(CLIENT, request)));
  };
  const ask = () => {
    const client = new OprfClient(party(CLIENT));
    const inquiries = sent(worked(ristretto, client, client.requestTranscript(INPUT)));
    const first = inquiries.flatMap(({ to, bytes }) => sent(client.receive(to, serve(to, bytes)[0]!.bytes)));
    // After a timeout the client asks every server.
    return { client, inquiries, first, requests: sent(client.tick()) };
  };
  const requests = ask().requests.sort((a, b) => a.to - b.to);
  const answers = requests.map(({ to, bytes }) => serve(to, bytes)[0]!.bytes);
  const bodyOf = (message: Uint8Array): OprfMessageBody => decode(oprfMessageCodec, message).body;
  const report = ask()
    .first.map(({ bytes }) => bodyOf(bytes))
    .find(({ type }) => type === 'progress')!;
  const progress = signOprfMessage(party(CLIENT), { ...report, server: 1 });
  const acknowledgement = serve(1, progress)[0]!.bytes;
  /** Returns the client's result when the Byzantine bank replies first, and then all others answer. */
  const hear = (reply: OprfMessageBody) => {
    const { client } = ask();
    const replies = answers.with(BYZANTINE, signOprfMessage(party(BYZANTINE), reply));
    const effects = [BYZANTINE, 0, 1, 2].flatMap((from) =>
      worked(ristretto, client, client.receive(from, replies[from]!)),
    );
    return {
      transcript: effects.find((effect) => effect.type === 'transcript')?.transcript,
      named: effects.filter((effect) => effect.type === 'wrong-answer'),
    };
  };
  const right = bodyOf(answers[BYZANTINE]!) as OprfMessageBody & { type: 'answer' };
  const transcript = hear(right).transcript!;
  const { oprfOutput } = verifyOprfTranscript(manifest, transcript);
  const refusal = { ...right, type: 'refusal', reason: 'stale', sequence: 7 } as const;
  const inquiry = ask().inquiries[1]!.bytes;
  const balance = signOprfMessage(party(BYZANTINE), { ...right, type: 'balance', paid: 1 });
  return [
    coded('OPRF message', oprfMessageCodec, [requests[0]!.bytes, progress, acknowledgement, ...answers], {
      weight: CHEAP,
    }),
    coded('OPRF request, served', oprfMessageCodec, [requests[1]!.bytes, progress, inquiry], {
      weight: SIGNED,
      check: ({ body }) => unthrowing(() => serve(1, signOprfMessage(party(CLIENT), body))),
    }),
    coded(
      'OPRF reply, received',
      oprfMessageCodec,
      [answers[BYZANTINE]!, signOprfMessage(party(BYZANTINE), refusal), balance],
      {
        weight: SIGNED,
        check: ({ body }) =>
          unthrowing(() => {
            const heard = hear(body);
            if (!equalBytes(verifyOprfTranscript(manifest, heard.transcript!).oprfOutput, oprfOutput))
              throw new Error('another OPRF output');
            if (heard.named.some(({ server }) => server !== BYZANTINE)) throw new Error('slander');
          }),
      },
    ),
    bytewise({
      name: 'OPRF transcript',
      weight: SIGNED,
      samples: [transcript],
      read: (bytes) => {
        const proven = verifyOprfTranscript(manifest, bytes);
        if (!equalBytes(proven.input, INPUT) || !equalBytes(proven.oprfOutput, oprfOutput))
          throw new Error('a forged OPRF output');
      },
    }),
  ];
}

function dealing({ members, proposal, reveals }: OprfConsortium, { identity }: Suite): Target[] {
  const generation = dkgOf(proposal)!;
  const dealings = reveals.map((reveal) => reveal.dealing!);
  const honest = dealings[BYZANTINE]!.subarray(0, -64);
  const judge = (evidence: Uint8Array): void => {
    if (Dkg.verifyEvidence(evidence, proposal.banks, identity).accused !== members[BYZANTINE]!.id)
      throw new Error('slander');
  };
  /** The evidence against a dealing, if an honest bank finds any. */
  const complaintOf = (body: Uint8Array): Uint8Array | null => {
    const digest = generation.dealingDigest(BYZANTINE, body);
    const signature = members[BYZANTINE]!.secrets.use('identity', (key) => identity.sign(key, digest));
    try {
      const sharing = generation.combine(dealings.with(BYZANTINE, joinBytes([body, signature])));
      for (const bank of [0, 1, 2]) sharing.receive(bank, members[bank]!.oneTime);
      return null;
    } catch (error) {
      if (!isConcordatError(error, 'OPRF_KEY_DEALING_BAD')) throw error;
      return (error as ConcordatError<DkgError & { evidence: Uint8Array }>).detail.evidence;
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
