import type { TotalsRoute } from '../../../src/consortium/manifest/parameters.js';
import { describeGuarantees } from './guarantees.js';

describeGuarantees(
  ['falsify,silent', 'collude,split-slices', 'censor,bad-shares', 'copycat,late-inclusion'],
  [{ banks: 7, seed: 1, statistics: 'none', leads: true }],
);

// Four Byzantine banks among thirteen banks: all strategies in five runs, and all modes.
const among = (statistics: TotalsRoute) => [{ banks: 13, seed: 1, statistics, leads: true }];
describeGuarantees(
  [
    'lying-leader,replay,garbage-sketch,corrupt-slices',
    'silent,delay,double-vote,feigned-lack',
    'copycat,collude,split-slices,false-attestation',
  ],
  among('none'),
);
describeGuarantees(['crash,falsify,equivocate,withhold-slices'], among('leader'));
describeGuarantees(['censor,late-inclusion,bad-shares,forge-stats'], among('sharing'));
