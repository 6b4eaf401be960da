// @ts-check

import { agreement } from './mutations/agreement.mjs';
import { blindClaims } from './mutations/blind-claims.mjs';
import { confidentiality } from './mutations/confidentiality.mjs';
import { corrections } from './mutations/corrections.mjs';
import { decisions } from './mutations/decisions.mjs';
import { dkg } from './mutations/dkg.mjs';
import { engines } from './mutations/engines.mjs';
import { fetching } from './mutations/fetching.mjs';
import { freshness } from './mutations/freshness.mjs';
import { integrity } from './mutations/integrity.mjs';
import { latest } from './mutations/latest.mjs';
import { linearStart } from './mutations/linear-start.mjs';
import { log } from './mutations/log.mjs';
import { lostLogs } from './mutations/lost-logs.mjs';
import { oprf } from './mutations/oprf.mjs';
import { ownedTables } from './mutations/owned-tables.mjs';
import { owners } from './mutations/owners.mjs';
import { placeholders } from './mutations/placeholders.mjs';
import { recovery } from './mutations/recovery.mjs';
import { recoveryChecks } from './mutations/recovery-checks.mjs';
import { resolution } from './mutations/resolution.mjs';
import { retiredKeys } from './mutations/retired-keys.mjs';
import { stop } from './mutations/stop.mjs';
import { unreadableRows } from './mutations/unreadable-rows.mjs';
import { validity } from './mutations/validity.mjs';

/** The mutations, by the guarantee or the feature whose rules they break. Their members are described in mutation.ts. */
export const MUTATIONS_BY_SUBJECT = {
  Agreement: agreement,
  Integrity: integrity,
  Validity: validity,
  'The newest value': latest,
  'The reconcile function': resolution,
  Owners: owners,
  Placeholders: placeholders,
  'Unreadable rows': unreadableRows,
  Corrections: corrections,
  'Tables with owners': ownedTables,
  Confidentiality: confidentiality,
  'Blind claims': blindClaims,
  'Inclusion in the linear start': linearStart,
  Freshness: freshness,
  'Fetching results': fetching,
  'Retired keys': retiredKeys,
  'Recovery and reconfiguration': recovery,
  'A lost log': lostLogs,
  'The stop for a change of manifest': stop,
  'The checks of a recovery': recoveryChecks,
  'The OPRF': oprf,
  'The OPRF key': dkg,
  Decisions: decisions,
  'Replication engines': engines,
  'The replicated log': log,
};

export const mutations = Object.values(MUTATIONS_BY_SUBJECT).flat();
