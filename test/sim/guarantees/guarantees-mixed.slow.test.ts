import type { TotalsRoute } from '../../../src/consortium/manifest/parameters.js';
import { describeGuarantees } from './guarantees.js';

describeGuarantees(
  ['falsify,silent', 'collude,split-slices', 'censor,bad-shares', 'copycat,late-inclusion'],
  [{ banks: 7, seed: 1, statistics: 'none', leads: true }],
);

// Four Byzantine banks among thirteen banks: all strategies in five runs, and all modes.
const among = (statistics: TotalsRoute, seed = 1) => [{ banks: 13, seed, statistics, leads: true }];
describeGuarantees(
  ['lying-leader,replay,garbage-sketch,corrupt-slices', 'silent,delay,double-vote,feigned-lack'],
  among('none'),
);
// Only a bank that deals can split its slices, which depends on the seed.
describeGuarantees(['copycat,collude,split-slices,false-attestation'], among('none', 2));
describeGuarantees(['crash,falsify,equivocate,withhold-slices'], among('leader'));
describeGuarantees(['censor,late-inclusion,bad-shares,forge-stats'], among('sharing'));
