// Groups the built-in strategies by what they attack. A strategy has the target of the file that defines it.

import { adversaries } from './adversaries.js';
import * as amplification from './strategies/amplification.js';
import * as base from './strategies/base.js';
import * as consensus from './strategies/consensus.js';
import * as disclosure from './strategies/disclosure.js';
import * as dispersal from './strategies/dispersal.js';
import * as equivocation from './strategies/equivocation.js';
import * as falseData from './strategies/false-data.js';
import * as falseDrafts from './strategies/false-drafts.js';
import * as flooding from './strategies/flooding.js';
import * as guessing from './strategies/guessing.js';
import * as inclusion from './strategies/inclusion.js';
import * as leaderElection from './strategies/leader-election.js';
import * as omission from './strategies/omission.js';
import * as openings from './strategies/openings.js';
import * as oprf from './strategies/oprf.js';
import * as owners from './strategies/owners.js';
import * as resolution from './strategies/resolution.js';
import * as statistics from './strategies/statistics.js';
import * as sync from './strategies/sync.js';

const MODULES_BY_TARGET = {
  availability: [omission],
  'the data and its comparison': [falseData, falseDrafts],
  'consensus and leader election': [equivocation, consensus, leaderElection],
  'the inclusion of honest banks': [inclusion],
  'the slices of disputed records': [dispersal],
  'privacy and the OPRF': [disclosure, guessing, oprf],
  'totals and their proofs': [openings, statistics],
  'the reconcile function': [resolution],
  'rows with owners': [owners],
  'later epochs and catching up': [base, sync],
  'bandwidth and memory': [flooding, amplification],
};

/** The name, the description and the target of every built-in strategy, in the order of the targets. */
export const STRATEGY_TARGETS = Object.entries(MODULES_BY_TARGET).flatMap(([target, modules]) =>
  Object.values(adversaries)
    .filter((adversary) => modules.some((module) => Object.values(module).includes(adversary)))
    .map(({ name, description = '' }) => ({ name, description, target })),
);
