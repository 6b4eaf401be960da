// @ts-check

import { admission } from './mutations/admission.mjs';
import { barrier } from './mutations/barrier.mjs';
import { base } from './mutations/base.mjs';
import { bounds } from './mutations/bounds.mjs';
import { certificates } from './mutations/certificates.mjs';
import { consensus } from './mutations/consensus.mjs';
import { decisions } from './mutations/decisions.mjs';
import { disclosure } from './mutations/disclosure.mjs';
import { dispersal } from './mutations/dispersal.mjs';
import { dkg } from './mutations/dkg.mjs';
import { drafts } from './mutations/drafts.mjs';
import { durability } from './mutations/durability.mjs';
import { engines } from './mutations/engines.mjs';
import { evidence } from './mutations/evidence.mjs';
import { finalization } from './mutations/finalization.mjs';
import { inclusion } from './mutations/inclusion.mjs';
import { inheritance } from './mutations/inheritance.mjs';
import { linear } from './mutations/linear.mjs';
import { logReconfiguration } from './mutations/log-reconfiguration.mjs';
import { matchRecords } from './mutations/match-records.mjs';
import { matching } from './mutations/matching.mjs';
import { matchingNodes } from './mutations/matching-nodes.mjs';
import { nodes } from './mutations/nodes.mjs';
import { oprfBudget } from './mutations/oprf-budget.mjs';
import { oprfClient } from './mutations/oprf-client.mjs';
import { oprfEpoch } from './mutations/oprf-epoch.mjs';
import { oprfNode } from './mutations/oprf-node.mjs';
import { oprfServer } from './mutations/oprf-server.mjs';
import { oprfSim } from './mutations/oprf-sim.mjs';
import { pbft } from './mutations/pbft.mjs';
import { privacy } from './mutations/privacy.mjs';
import { proofs } from './mutations/proofs.mjs';
import { replication } from './mutations/replication.mjs';
import { restart } from './mutations/restart.mjs';
import { runs } from './mutations/runs.mjs';
import { schedule } from './mutations/schedule.mjs';
import { submissions } from './mutations/submissions.mjs';
import { sync } from './mutations/sync.mjs';
import { totals } from './mutations/totals.mjs';
import { views } from './mutations/views.mjs';
import { votes } from './mutations/votes.mjs';

/** All mutations. Their members are described in mutation.ts. */
export const mutations = [
  ...consensus,
  ...certificates,
  ...inclusion,
  ...drafts,
  ...runs,
  ...dispersal,
  ...disclosure,
  ...privacy,
  ...finalization,
  ...oprfEpoch,
  ...evidence,
  ...sync,
  ...base,
  ...inheritance,
  ...schedule,
  ...bounds,
  ...views,
  ...votes,
  ...totals,
  ...barrier,
  ...restart,
  ...nodes,
  ...oprfNode,
  ...dkg,
  ...decisions,
  ...proofs,
  ...oprfSim,
  ...oprfServer,
  ...oprfBudget,
  ...oprfClient,
  ...linear,
  ...pbft,
  ...engines,
  ...replication,
  ...admission,
  ...submissions,
  ...logReconfiguration,
  ...durability,
  ...matching,
  ...matchingNodes,
  ...matchRecords,
];
