// Simulates four banks epoch by epoch on a slow network, and compares their traffic with naive broadcast. One
// bank misses an epoch and catches up. Run after `npm run build`.
import { generateDatasets, networkPreset, Simulation } from 'concordat/sim';

const { schema, datasets, truth } = generateDatasets({
  banks: ['north', 'south', 'east', 'west'],
  records: 1000,
  divergence: 0.02,
});
const simulation = await Simulation.create({
  schema,
  datasets,
  network: { ...networkPreset('wan', { banks: 4 }), name: 'slow', bandwidthBytesPerMs: 500 },
  outages: [{ bank: 'west', from: 1, until: 2 }],
  seed: 1,
});

// North and south correct their records after the first epoch, and the others after the second.
for (const corrected of [{}, { north: truth, south: truth }, { east: truth, west: truth }]) {
  const { breaks, report } = simulation.runEpoch(corrected);
  const sealed = report.perBank.filter(({ resultRoot }) => resultRoot).length;
  console.log(
    `${sealed} banks sealed ${breaks.length} breaks in ${report.bytes.total} bytes; naive broadcast takes ${report.naive.bytes}`,
  );
}
