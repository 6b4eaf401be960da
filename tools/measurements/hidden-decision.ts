// Measures what a leader costs that hides the decision from half of the banks, which then reveal their records late.
//
//   node tools/run.mjs tools/measurements/hidden-decision.ts

import { byteSize } from '../../src/report/text/numbers.js';
import { honestBanks } from '../../src/sim/adversaries/toolkit/attack-steps.js';
import { defineAdversary, networkPreset, sweep } from '../../src/sim/index.js';
import { printHeader, printRow } from './markdown.js';

const BANKS = 31;
const RECORDS = 100;

/** Withholds the commit certificate and the seal from the first `victims` honest banks. */
const hideFrom = (victims: number) =>
  defineAdversary({
    name: `hide-from-${victims}`,
    attack: (outgoing, context) => {
      const hiddenFrom = honestBanks(context).slice(0, victims);
      return outgoing.filter(({ to, bytes }) => {
        if (!hiddenFrom.includes(to)) return true;
        const message = context.decode(bytes);
        const isCommit = 'certificate' in message && message.certificate?.phase === 'commit';
        return !isCommit && message.type !== 'seal' && message.type !== 'compact-seal';
      });
    },
  });

const { deltaMs } = networkPreset('synchronous', { banks: BANKS });
printHeader(['banks', 'hidden from', 'bytes', 'time to the last seal']);
for (const victims of [0, 15]) {
  const { rows } = await sweep({
    banks: [BANKS],
    records: [RECORDS],
    divergence: [0],
    disputed: [1 / RECORDS],
    adversaries: [hideFrom(victims)],
  });
  const { agreement, violations, bytes, simulatedMs } = rows[0]!;
  if (!agreement || violations.length > 0) throw new Error(`The run failed: ${violations.join('; ')}`);
  printRow([BANKS, victims, byteSize(bytes), `${Math.round(simulatedMs / deltaMs)}Δ`]);
}
