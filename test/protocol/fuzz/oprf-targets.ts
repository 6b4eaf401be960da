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
const [CLIENT, BYZANTINE] = [0, 3];

/** Four banks that have made an OPRF key. */
function createConsortium(schema: Schema, suite: protocol.Suite) {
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
  const oprf = { version: 1, budget: 10, allowance: 0 };
  const parameters = protocol.DEFAULT_PARAMETERS;
  const proposal = protocol.proposeManifest(
    { name: 'tags', faults: 1, schema, parameters, banks, oprf },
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

type OprfConsortium = ReturnType<typeof createConsortium>;

/** Returns the targets for the OPRF and its DKG. A Byzantine bank signs the mutants, so that they pass the signature check. */
export function oprfTargets(schema: Schema, suite: protocol.Suite): Target[] {
  const consortium = createConsortium(schema, suite);
  return [...evaluationTargets(consortium, suite), ...dealing(consortium, suite)];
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
  { identity, ristretto }: protocol.Suite,
): Target[] {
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
  /** Returns the client's result when the Byzantine bank replies first, and then all others answer. */
  const hear = (reply: OprfMessageBody) => {
    const { client } = ask();
    const replies = answers.with(BYZANTINE, signOprfMessage(party(BYZANTINE), reply));
    const effects = [BYZANTINE, 0, 1, 2].flatMap((from) =>
      worked(ristretto, client, client.receive(from, replies[from]!)),
    );
    return {
      transcript: effects.find((effect) => effect.type === 'transcript')?.transcript,
      evidence: effects.filter((effect) => effect.type === 'evidence'),
    };
  };
  const right = bodyOf(answers[BYZANTINE]!) as OprfMessageBody & { type: 'answer' };
  const transcript = hear(right).transcript!;
  const { oprfOutput } = protocol.verifyOprfTranscript(manifest, transcript);
  const lies = [{ proof: new Uint8Array() }, { evaluated: manifest.oprf!.commitments[0]! }];
  const refusal = { ...right, type: 'refusal', reason: 'stale', sequence: 7 } as const;
  return [
    coded('OPRF message', oprfMessageCodec, [requests[0]!.bytes, ...answers], { weight: CHEAP }),
    coded('OPRF request, served', oprfMessageCodec, [requests[1]!.bytes], {
      weight: SIGNED,
      check: ({ body }) => unthrowing(() => serve(1, signOprfMessage(party(CLIENT), body))),
    }),
    coded(
      'OPRF reply, received',
      oprfMessageCodec,
      [answers[BYZANTINE]!, signOprfMessage(party(BYZANTINE), refusal)],
      {
        weight: SIGNED,
        check: ({ body }) =>
          unthrowing(() => {
            const heard = hear(body);
            if (
              !equalBytes(protocol.verifyOprfTranscript(manifest, heard.transcript!).oprfOutput, oprfOutput)
            )
              throw new Error('another OPRF output');
            for (const { evidence } of heard.evidence)
              if (protocol.verifyOprfEvidence(manifest, evidence, ristretto).server !== BYZANTINE)
                throw new Error('slander');
          }),
      },
    ),
    bytewise({
      name: 'OPRF evidence',
      weight: SIGNED,
      samples: lies.map((lie) => hear({ ...right, ...lie }).evidence[0]!.evidence),
      read: (bytes) => {
        if (protocol.verifyOprfEvidence(manifest, bytes, ristretto).server !== BYZANTINE)
          throw new Error('slander');
      },
    }),
    bytewise({
      name: 'OPRF transcript',
      weight: SIGNED,
      samples: [transcript],
      read: (bytes) => {
        const proven = protocol.verifyOprfTranscript(manifest, bytes);
        if (!equalBytes(proven.input, INPUT) || !equalBytes(proven.oprfOutput, oprfOutput))
          throw new Error('a forged OPRF output');
      },
    }),
  ];
}

function dealing({ members, proposal, reveals }: OprfConsortium, { identity }: protocol.Suite): Target[] {
  const generation = dkgOf(proposal)!;
  const dealings = reveals.map((reveal) => reveal.dealing!);
  const honest = dealings[BYZANTINE]!.subarray(0, -64);
  const judge = (evidence: Uint8Array): void => {
    if (protocol.Dkg.verifyEvidence(evidence, proposal.banks, identity).accused !== members[BYZANTINE]!.id)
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
