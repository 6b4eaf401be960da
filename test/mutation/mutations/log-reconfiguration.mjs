// @ts-check

/**
 * Faults in the log's way from one manifest to the next.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const logReconfiguration = [
  {
    name: 'closed-below-quorum',
    fault: 'closes the log with one consent less than a quorum',
    guarantee: 'reconfiguration: too few banks replace the manifest',
    edits: [
      {
        file: 'replication/core/operations/configuration.ts',
        find: 'consenting.length >= configuration.quorum',
        replace: 'consenting.length >= configuration.quorum - 1',
      },
    ],
    campaign: 'log',
    attack: 'the log closes only',
    alarm: /^broken:/,
  },
  {
    name: 'any-consent-counted',
    fault: 'counts consents to other successors too',
    guarantee: 'reconfiguration: one bank chooses the successor',
    edits: [
      {
        file: 'replication/core/operations/configuration.ts',
        find: 'latest !== null && equalBytes(latest.manifests, manifests)',
        replace: 'latest !== null',
      },
    ],
    campaign: 'log',
    attack: 'the log closes only',
    alarm: /^broken:/,
  },
  {
    name: 'withdrawn-consent-counted',
    fault: 'lets an earlier consent replace a later one',
    guarantee: 'reconfiguration: a bank consents against its will',
    edits: [
      {
        file: 'replication/core/operations/configuration.ts',
        find: 'if (number < (latestOf(id)?.number ?? 0)) return null;',
        replace: '',
      },
    ],
    campaign: 'log',
    attack: 'a bank’s latest consent',
    alarm: /^broken:/,
  },
  {
    name: 'stale-consent-counted',
    fault: 'counts consents that were given under an earlier manifest',
    guarantee: 'reconfiguration: the log closes for a manifest that lost',
    edits: [
      {
        file: 'replication/core/operations/configuration.ts',
        find: 'if (!equalBytes(manifests.subarray(0, 32), configuration.id)) return null;',
        replace: '',
      },
    ],
    campaign: 'log',
    attack: 'consents that were meant',
    alarm: /^broken:/,
  },
  {
    name: 'closed-log-executes',
    fault: 'executes entries after the one that closed the log',
    guarantee: 'order: two manifests use one index',
    edits: [
      {
        file: 'replication/core/operations/executor.ts',
        find: "if (this.successor) return { type: 'discarded' };",
        replace: '',
      },
    ],
    campaign: 'log',
    attack: 'the log closes only',
    alarm: /^broken:/,
  },
  {
    name: 'final-checkpoint-not-forced',
    fault: 'makes no checkpoint when the log closes',
    guarantee: 'reconfiguration: the log goes on under the old manifest',
    edits: [
      {
        file: 'replication/core/operations/executor.ts',
        find: 'successor || this.#isCheckpointDue(batches)',
        replace: 'this.#isCheckpointDue(batches)',
      },
    ],
    campaign: 'replication',
    settings: { reconfigures: true },
    alarm: /^reconfiguration: .* no final checkpoint/,
  },
  {
    name: 'final-checkpoint-skipped',
    fault: 'does not sign the final checkpoint if its block has an earlier one',
    guarantee: 'termination: the final checkpoint never becomes stable',
    edits: [
      { file: 'replication/core/linear/checkpoints.ts', find: 'isFinal || before <', replace: 'before <' },
    ],
    campaign: 'log',
    attack: 'the linear engine signs the final',
    alarm: /^broken:/,
  },
  {
    name: 'final-checkpoint-unproven',
    fault: 'accepts a final checkpoint without verifying its proof',
    guarantee: 'order: one Byzantine bank gives a new member any state',
    edits: [
      {
        file: 'replication/core/operations/configuration.ts',
        find: 'predecessors[i]!.isProven?.(checkpointOf(anchor)) ?? true',
        replace: 'true',
      },
    ],
    campaign: 'replication',
    settings: { reconfigures: true, engine: 'linear', adversaries: ['slow'], interval: 3 },
    alarm: /^(reconfiguration|checkpoint|order):/,
  },
  {
    name: 'any-checkpoint-final',
    fault: 'accepts any certified checkpoint of the predecessor as its final one',
    guarantee: 'order: a new member continues from an earlier state',
    edits: [
      {
        file: 'replication/core/operations/configuration.ts',
        find: 'if (!successor || !equalBytes(successor, predecessors[i + 1]?.id ?? id)) return false;',
        replace: '',
      },
    ],
    campaign: 'log',
    attack: 'final checkpoints from a peer',
    alarm: /^broken:/,
  },
  {
    name: 'final-checkpoints-missing',
    fault: 'accepts the final checkpoints of only some predecessors',
    guarantee: 'order: a new member continues from an earlier manifest',
    edits: [
      {
        file: 'replication/core/operations/configuration.ts',
        find: 'if (anchors.length !== predecessors.length) return false;',
        replace: '',
      },
    ],
    campaign: 'log',
    attack: 'final checkpoints from a peer',
    alarm: /^broken:/,
  },
  {
    name: 'final-checkpoints-unlimited',
    fault: 'answers and verifies every frame of the exchange',
    guarantee: 'bounds: one byte draws all final checkpoints, again and again',
    edits: [
      {
        file: 'replication/core/host/reconfiguration.ts',
        find: 'if (this.#handled.has(key)) return false;',
        replace: '',
      },
    ],
    campaign: 'log',
    attack: 'each peer gets one response',
    alarm: /^broken:/,
  },
  {
    name: 'other-manifest-heard',
    fault: 'passes messages under another manifest to the engine',
    guarantee: 'order: a bank speaks under the index of another',
    edits: [
      {
        file: 'replication/core/host/reconfiguration.ts',
        find: 'return !isInForce || this.isJoining;',
        replace: 'return this.isJoining;',
      },
    ],
    campaign: 'log',
    attack: 'messages under another manifest',
    alarm: /^broken:/,
  },
  {
    name: 'left-before-confirmed',
    fault: 'moves on when it alone has the final state',
    guarantee: 'durability: under Raft, the loss of one replica ends the log',
    edits: [
      {
        file: 'replication/core/host/reconfiguration.ts',
        find: '&& this.effects.confirmed() >= own.header.index',
        replace: '',
      },
    ],
    campaign: 'log',
    attack: 'a replica keeps its engine',
    alarm: /^broken:/,
  },
  {
    name: 'successor-not-asked',
    fault: 'does not ask the successor’s replicas for the final checkpoint',
    guarantee: 'termination: a replica that missed the end stays behind',
    edits: [
      {
        file: 'replication/core/host/reconfiguration.ts',
        find: 'effects.sendToSuccessor(successor.id, peer, FRAME)',
        replace: 'void peer',
      },
    ],
    campaign: 'replication',
    settings: { reconfigures: true },
    alarm: /^termination:/,
  },
  {
    name: 'final-checkpoints-not-logged',
    fault: 'keeps the final checkpoints in memory only',
    guarantee: 'order: a restarted replica uses its engine’s entries under the wrong manifest',
    edits: [
      {
        file: 'replication/core/host/hosted-replica.ts',
        find: 'finals: this.#reconfigurer.entries',
        replace: 'finals: []',
      },
    ],
    campaign: 'replication',
    settings: { reconfigures: true },
    alarm: /^(double-vote|view|order|error):/,
  },
  {
    name: 'old-manifest-reopened',
    fault: 'opens a log that has moved on under its old manifest',
    guarantee: 'order: a replica votes again with a log that it has dropped',
    edits: [
      {
        file: 'replication/core/host/reconfiguration.ts',
        find: 'if (!equalOrAbsent(header.successor, successors[i]?.id ?? null))',
        replace: 'if (false)',
      },
    ],
    campaign: 'log',
    attack: 'a log that has moved on',
    alarm: /^broken:/,
  },
  {
    name: 'too-few-stay',
    fault: 'consents to a successor that keeps any one bank',
    guarantee: 'durability: no honest bank of the successor has the final state',
    edits: [
      {
        file: 'replication/core/host/reconfiguration.ts',
        find: 'if (staying >= needed)',
        replace: 'if (staying >= 1)',
      },
    ],
    campaign: 'log',
    attack: 'no bank consents',
    alarm: /^broken:/,
  },
  {
    name: 'batch-not-signed-again',
    fault: 'resends open batches under its retired key and index',
    guarantee: 'termination: submissions in flight are never executed',
    edits: [
      {
        file: 'replication/core/client/client.ts',
        find: 'batch.signed = signBatch({ ...batch.signed.batch, bank }, authenticator);',
        replace: '',
      },
    ],
    campaign: 'replication',
    settings: { reconfigures: true, submissions: 25 },
    alarm: /^termination:/,
  },
  {
    name: 'records-by-index',
    fault: 'keeps a bank’s batch results and idempotency keys under its index',
    guarantee: 'once: a bank inherits the records of another',
    edits: [
      {
        file: 'replication/core/operations/configuration.ts',
        find: 'configuration?.banks[bank] ?? String(bank)',
        replace: 'String(bank)',
      },
    ],
    campaign: 'replication',
    settings: { reconfigures: true, submissions: 25 },
    alarm: /^(once|error|linearizability|termination):/,
  },
  {
    name: 'digest-with-index',
    fault: 'includes the bank’s index in the digest of a batch',
    guarantee: 'termination: a bank does not recognize its own batch after the change',
    edits: [
      {
        file: 'replication/core/operations/operation.ts',
        find: 'body.subarray(BANK_LENGTH)',
        replace: 'body',
      },
    ],
    campaign: 'replication',
    settings: { reconfigures: true, submissions: 25 },
    alarm: /^error: .* not in its log/,
  },
  {
    name: 'base-never-fetched',
    fault: 'does not fetch the state of the final checkpoint',
    guarantee: 'termination: a new member waits for a later checkpoint',
    edits: [
      {
        file: 'replication/core/log/replica.ts',
        find: 'this.#transfer.begin(base, []);',
        replace: 'void base;',
      },
    ],
    campaign: 'replication',
    settings: { reconfigures: true, interval: 100 },
    alarm: /^termination:/,
  },
];
