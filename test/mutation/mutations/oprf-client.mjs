// @ts-check

/**
 * Faults of the OPRF client, and in the verification of evidence and transcripts. The attacks are in
 * ../attacks/oprf-clients.ts.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const oprfClient = [
  {
    name: 'oprf-client-check-skipped',
    fault: 'does not check the combined batch',
    guarantee: 'outputs are correct, and faulty servers are identified',
    edits: [{ file: 'crypto/oprf/threshold.ts', find: 'equalBytes(check, expected)', replace: 'true' }],
    campaign: 'oprf-protocol',
    attack: 'a wrong answer',
    alarm: /^an output is/,
  },
  {
    name: 'oprf-client-weights-equal',
    fault: 'checks the unweighted sum of a batch',
    guarantee: 'outputs are correct, and faulty servers are identified',
    edits: [
      {
        file: 'crypto/oprf/threshold.ts',
        find: 'take(WEIGHT_LENGTH).slice()',
        replace: 'new Uint8Array(16).fill(1)',
      },
    ],
    campaign: 'oprf-protocol',
    attack: 'a wrong answer',
    alarm: /^an output is/,
  },
  {
    name: 'oprf-client-check-unmasked',
    fault: 'does not tie the check to the public key',
    guarantee: 'outputs are correct, and faulty servers are identified',
    edits: [
      {
        file: 'crypto/oprf/threshold.ts',
        find: 'mask = scalarFromUniform(take(WIDE))',
        replace: 'mask = 0n',
      },
    ],
    campaign: 'oprf-protocol',
    attack: 'a wrong answer',
    alarm: /^an output is/,
  },
  {
    name: 'oprf-client-proof-unchecked',
    fault: 'accepts every proof',
    guarantee: 'outputs are correct, and faulty servers are identified',
    edits: [
      { file: 'crypto/oprf/dleq.ts', find: 'return c === challengeOf', replace: 'return 0n <= challengeOf' },
    ],
    campaign: 'oprf-protocol',
    attack: 'a wrong answer',
    alarm: /^an output is/,
  },
  {
    name: 'oprf-client-proof-optional',
    fault: 'accepts an answer without a proof',
    guarantee: 'outputs are correct, and faulty servers are identified',
    edits: [{ file: 'protocol/oprf/client.ts', find: '|| proof.length !== PROOF_LENGTH', replace: '' }],
    campaign: 'oprf-protocol',
    attack: 'a wrong answer',
    alarm: /^proven/,
  },
  {
    name: 'oprf-client-budget-scattered',
    fault: 'sends more batches at once than the budget covers',
    guarantee: 'a client gets what its budget covers',
    edits: [{ file: 'protocol/oprf/client.ts', find: '&& due <= this.#reported.left', replace: '' }],
    campaign: 'oprf-protocol',
    attack: 'f Byzantine servers',
    alarm: /^covered inputs/,
  },
  {
    name: 'oprf-client-corrections-endless',
    fault: 'repeats a request whenever a server asks for it',
    guarantee: 'a client gets what its budget covers',
    edits: [
      { file: 'protocol/oprf/client.ts', find: 'this.#corrections++ < MAX_CORRECTIONS', replace: 'true' },
    ],
    campaign: 'oprf-protocol',
    attack: 'f Byzantine servers',
    alarm: /^steps/,
  },
  {
    name: 'oprf-client-one-refusal',
    fault: 'gives up after one refusal',
    guarantee: 'a client gets what its budget covers',
    edits: [
      {
        file: 'protocol/oprf/client.ts',
        find: 'able.length < this.#terms.commitments.length',
        replace: 'able.length < this.#servers.length',
      },
    ],
    campaign: 'oprf-protocol',
    attack: 'a batch that',
    alarm: /^while a server/,
  },
  {
    name: 'oprf-client-laggard-given-up',
    fault: 'treats a refusal of an earlier period as current',
    guarantee: 'a client gets what its budget covers',
    edits: [{ file: 'protocol/oprf/client.ts', find: 'renewsAt > this.#now', replace: 'true' }],
    campaign: 'oprf-protocol',
    attack: 'a batch that',
    alarm: /^while a server/,
  },
  {
    name: 'oprf-client-reply-of-another',
    fault: 'accepts a reply from any sender',
    guarantee: 'a Byzantine bank counts as one server',
    edits: [{ file: 'protocol/oprf/client.ts', find: '|| body.server !== from', replace: '' }],
    campaign: 'oprf-protocol',
    attack: 'a server speaks',
    alarm: /^an answer that/,
  },
  {
    name: 'oprf-client-reply-to-another',
    fault: 'accepts a reply to another client',
    guarantee: 'a Byzantine bank counts as one server',
    edits: [{ file: 'protocol/oprf/client.ts', find: '|| body.client !== bank', replace: '' }],
    campaign: 'oprf-protocol',
    attack: 'a server speaks',
    alarm: /^a refusal of/,
  },
  {
    name: 'oprf-client-reply-unasked',
    fault: 'accepts any number of replies',
    guarantee: 'a Byzantine bank counts as one server',
    edits: [{ file: 'protocol/oprf/client.ts', find: '!state.awaited.delete(id)', replace: 'false' }],
    campaign: 'oprf-protocol',
    attack: 'a server speaks',
    alarm: /^two replies/,
  },
  {
    name: 'oprf-client-blind-shared',
    fault: 'blinds a batch with one scalar',
    guarantee: 'servers learn nothing about inputs',
    edits: [
      {
        file: 'crypto/oprf/threshold.ts',
        find: '() => scalarFromUniform(take(WIDE))',
        replace: '() => scalarFromUniform(stream.subarray(0, WIDE))',
      },
    ],
    campaign: 'oprf-protocol',
    attack: 'requests do not',
    alarm: /^different elements/,
  },
  {
    name: 'oprf-client-seed-public',
    fault: 'derives blinds without a secret',
    guarantee: 'servers learn nothing about inputs',
    edits: [
      {
        file: 'protocol/oprf/client.ts',
        find: "'tag-blinds', vault,",
        replace: "'tag-blinds', new Uint8Array(32),",
      },
    ],
    campaign: 'oprf-protocol',
    attack: 'requests do not',
    alarm: /^different seeds/,
  },
  {
    name: 'oprf-client-evidence-unbound',
    fault: 'checks an answer against other elements than were requested',
    guarantee: 'only faulty servers are accused',
    edits: [
      {
        file: 'protocol/oprf/evidence.ts',
        find: '!equalBytes(body.batch, batchId(blinded))',
        replace: 'false',
      },
    ],
    campaign: 'oprf-protocol',
    attack: 'an honest server',
    alarm: /^other elements/,
  },
  {
    name: 'oprf-client-evidence-of-nothing',
    fault: 'accepts a correct answer as evidence',
    guarantee: 'only faulty servers are accused',
    edits: [
      {
        file: 'protocol/oprf/evidence.ts',
        find: "oprfProtocolError('OPRF_NOT_PROVEN', 'the answer is right')",
        replace: '',
      },
    ],
    campaign: 'oprf-protocol',
    attack: 'an honest server',
    alarm: /^a right answer/,
  },
  {
    name: 'oprf-client-transcript-any-key',
    fault: 'accepts a transcript of any OPRF key',
    guarantee: 'a proven output is the true one',
    edits: [
      {
        file: 'protocol/oprf/transcript.ts',
        find: '!equalBytes(commitments[0], oprfTermsOf(manifest).commitments[0]!)',
        replace: 'false',
      },
    ],
    campaign: 'oprf-protocol',
    attack: 'a transcript',
    alarm: /^a key of its own/,
  },
  {
    name: 'oprf-client-transcript-too-few',
    fault: 'interpolates fewer shares than the threshold',
    guarantee: 'a proven output is the true one',
    edits: [
      {
        file: 'crypto/oprf/threshold.ts',
        find: "refuse({ code: 'OPRF_BAD_SHAPE', argument: 'shares' })",
        replace: '',
      },
    ],
    campaign: 'oprf-protocol',
    attack: 'a transcript',
    alarm: /^too few/,
  },
];
