import { commit } from '../../../src/crypto/sharing/pedersen.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { commitmentStatement } from '../../../src/protocol/commitment/commitment.js';
import { defineAdversary } from '../../../src/sim/adversaries/adversary.js';

/** Returns strategies that commit to other data than the bank has. */
export function commitmentStrategies() {
  /**
   * As leader, excludes one honest bank and withholds the draft from it, so that the others forward the leader's
   * commitment to it, and lets the view time out. Commits to different data in the next view.
   */
  const recommitting = defineAdversary({
    name: 'recommitting',
    accepts: ({ received, input, manifest, accomplices }) => {
      const victim = [...manifest.banks.keys()].find((bank) => !accomplices.includes(bank));
      if (received?.type === 'commitment') return input.type !== 'message' || input.from !== victim;
      return received?.type !== 'refusal' && received?.type !== 'inclusion-request';
    },
    attack: (outgoing, { decode, encode, random, sign }) =>
      outgoing.flatMap((send) => {
        const message = decode(send.bytes);
        if (message.type === 'draft' && !message.draft.header.inputs.includes(send.to)) return [];
        if (message.type !== 'commitment') return send;
        const commitment = { ...message.commitment, statistics: commit([], BigInt(1 + random.int(2 ** 30))) };
        const signature = sign(commitmentStatement(commitment));
        return { ...send, bytes: encode({ ...message, commitment: { ...commitment, signature } }) };
      }),
  });
  /** Commits to every second record only, so that a record which an honest bank lacks has few holders. */
  const forgetful = defineAdversary({
    name: 'forgetful',
    records: (dataset) => {
      const kept = dataset.entries.filter((_, i) => i % 2 === 0).map(({ values }) => values);
      return Dataset.fromRecords(dataset.schema, kept);
    },
  });
  return { recommitting, forgetful };
}
