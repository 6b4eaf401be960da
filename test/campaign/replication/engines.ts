import { raft } from '../../../src/extensions/replication/core/raft/raft.js';
import { LINEAR } from './linear/engine.js';
import { PBFT } from './pbft-adversaries.js';
import type { CampaignEngine } from './scenario.js';

/** Raft as campaigns configure it. */
export const RAFT: CampaignEngine = {
  create: ({ kept, pace, window, message }) =>
    raft({ kept, message, inflight: window, election: 5000 * pace, heartbeat: 2000 * pace }),
  maxByzantine: () => 0,
  firstView: 1,
};

/** The engines that campaigns and mutation tests run, by name. */
export const ENGINES: Readonly<Record<string, CampaignEngine>> = {
  pbft: PBFT,
  raft: RAFT,
  linear: LINEAR,
};
