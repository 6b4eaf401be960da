import { foundBy } from './asking.mjs';

const CLIENT = 'protocol/oprf/client.ts';
const THRESHOLD = 'crypto/oprf/threshold.ts';
const PROOF = 'crypto/oprf/dleq.ts';

/** Mistakes of the clients of tags, and of what checks their documents. */
export const askingClients = [
  ...foundBy('a wrong answer', 'tags are right, and culprits named', [
    [
      'check-skipped',
      'believes the combined batch',
      THRESHOLD,
      'equalBytes(check, expected)',
      'true',
      /^a tag is/,
    ],
    [
      'weights-equal',
      'checks the plain sum',
      THRESHOLD,
      'take(WEIGHT_LENGTH).slice()',
      'new Uint8Array(16).fill(1)',
      /^a tag is/,
    ],
    [
      'check-unmasked',
      'does not tie the check to the public key',
      THRESHOLD,
      'mask = scalarFromUniform(take(WIDE))',
      'mask = 0n',
      /^a tag is/,
    ],
    [
      'proof-unchecked',
      'believes every proof',
      PROOF,
      'return c === challengeOf',
      'return 0n <= challengeOf',
      /^a tag is/,
    ],
    [
      'proof-optional',
      'takes an answer without a proof',
      CLIENT,
      ' || proof.length !== PROOF_LENGTH',
      '',
      /^proven/,
    ],
  ]),
  ...foundBy('f liars', 'a client gets what its budget covers', [
    [
      'budget-scattered',
      'sends batches together that the budget does not cover',
      'protocol/oprf/client.ts',
      ' && due <= this.#reported.left',
      '',
      /^covered inputs/,
    ],
    [
      'corrections-endless',
      'asks again whenever a server says so',
      'protocol/oprf/client.ts',
      'this.#corrections++ < MAX_CORRECTIONS',
      'true',
      /^steps/,
    ],
  ]),
  ...foundBy('a batch that', 'a client gets what its budget covers', [
    [
      'refusal-believed',
      'gives up at one refusal',
      CLIENT,
      'able.length < this.#terms.commitments.length',
      'able.length < this.#servers.length',
      /^while a server/,
    ],
    [
      'laggard-given-up',
      "takes an earlier period's refusal for this one's",
      CLIENT,
      'renewsAt > this.#now',
      'true',
      /^while a server/,
    ],
  ]),
  ...foundBy('a server speaks', 'a liar is one server', [
    [
      'reply-of-another',
      'takes a reply from whoever has it',
      CLIENT,
      ' || body.server !== from',
      '',
      /^an answer that/,
    ],
    [
      'reply-to-another',
      'takes a reply to another client',
      CLIENT,
      ' || body.client !== bank',
      '',
      /^a refusal of/,
    ],
    [
      'reply-unasked',
      'takes any number of replies',
      CLIENT,
      '!state.awaited.delete(id)',
      'false',
      /^two replies/,
    ],
  ]),
  ...foundBy('requests do not', 'servers learn nothing of inputs', [
    [
      'blind-shared',
      'blinds a batch with one scalar',
      THRESHOLD,
      '() => scalarFromUniform(take(WIDE))',
      '() => scalarFromUniform(stream.subarray(0, WIDE))',
      /^different elements/,
    ],
    [
      'seed-public',
      'derives blinds without a secret',
      CLIENT,
      "'tag-blinds', vault,",
      "'tag-blinds', new Uint8Array(32),",
      /^different seeds/,
    ],
  ]),
  ...foundBy('an honest server', 'who is accused is faulty', [
    [
      'evidence-unbound',
      'holds an answer against other elements',
      'protocol/oprf/evidence.ts',
      '!equalBytes(body.batch, batchId(blinded))',
      'false',
      /^other elements/,
    ],
    [
      'evidence-of-nothing',
      'takes a right answer for evidence',
      'protocol/oprf/evidence.ts',
      "oprfProtocolError('OPRF_NOT_PROVEN', 'the answer is right')",
      '',
      /^a right answer/,
    ],
  ]),
  ...foundBy('a transcript', 'a proven tag is the true one', [
    [
      'transcript-any-key',
      'takes a transcript of any key',
      'protocol/oprf/transcript.ts',
      '!equalBytes(commitments[0], oprfTermsOf(manifest).commitments[0]!)',
      'false',
      /^a key of its own/,
    ],
    [
      'transcript-too-few',
      'interpolates fewer shares than the threshold',
      THRESHOLD,
      "refuse({ code: 'OPRF_BAD_SHAPE', argument: 'shares' })",
      '',
      /^too few/,
    ],
  ]),
];
