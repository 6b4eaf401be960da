// Runs one epoch of a bank's eight partitions on two Temporal workers, and prints the combined seal's root.
// It needs Temporal's packages and a server, such as `temporal server start-dev`. Copy consortium.json and
// schema.json into your folder. For each of its four banks, make keys, and add the printed fingerprint to
// consortium.json, as in "fingerprints": { "north": "9f3c…" }:
//
//   npx --no concordat node keygen --bank north --password-file password
//
// Then, with files that have the columns id and amount, run for all banks at the same time:
//
//   npx --no concordat node init consortium.json --bank north --data north.csv --password-file password
//   node examples/partitions/bank.mjs north 0 CUT [ADDRESS]
//
// CUT is a time after the files were written, such as 2026-03-31T18:00Z, and is the same at all banks.
import { runEpoch, runWorker } from 'concordat/temporal';

const [folder, epoch, cut, address] = process.argv.slice(2);

// A real bank runs `concordat partitions worker` on each of its machines instead.
const stop = new AbortController();
const workers = [1, 2].map(() => runWorker({ folder, address, signal: stop.signal }));
try {
  const { root, file } = await runEpoch({ folder, address, epoch: Number(epoch), cut: new Date(cut) });
  console.log(`${file} has the root ${root}`);
} finally {
  stop.abort();
  await Promise.all(workers);
}
