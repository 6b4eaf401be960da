// The benchmarks. Each prints its result, and `npm run measure` copies some of those to the page on costs.
//
//   npm run bench [-- SUBJECT…]         the cryptography, compared with other packages
//   npm run bench -- primitives         a short table of the subjects bls and shamir
//   npm run bench -- nodes [PART…]      whole epochs of real nodes, and `reconcile`; see nodes --help
//   npm run bench -- partitions         a large table on Temporal, beside one node; see partitions --help
//   npm run bench -- kept-epochs        the disk and start-up of a node that keeps 10,000 epochs
//
// `npm run bench -- --against COMMIT` compares simulated epochs with those of another build; see --help.
// `npm run bench -- truth` prints the figures of docs/explanation/comparison.md.
// `npm run bench -- sweep [COMMIT]` compares the processor time of a sweep with that of separate simulations.
// `npm run bench -- sweep-estimate` compares the processor time that a sweep estimates with the time that it takes.
// `npm run bench -- protocols` compares the rounds, bytes and processor time of protocols 15 and 14.
// `npm run bench -- camt [COMMIT]` compares the processor time of reading a camt.053 file with that of an earlier build.
// `npm run bench -- report [COMMIT]` measures opening and searching a report of 100,000 breaks.
// `npm run bench -- infer [TABLE…]` compares the processor time and memory of `schema infer` with those of `reconcile`.
// `npm run bench -- corrections` measures streaming a bank's corrections, by their number, the equal rows and the epochs.
// `npm run bench -- readers` compares reading JSON with `JSON.parse`, and workbooks with exceljs, which it installs.
const hasOptions = process.argv.slice(2).some((word) => word.startsWith('-'));
if (process.argv[2] === 'truth') await import('./truth/main.js');
else if (process.argv[2] === 'sweep') await import('./sweep/main.js');
else if (process.argv[2] === 'sweep-estimate') await import('./sweep/estimate.js');
else if (process.argv[2] === 'protocols') await import('./protocols/main.js');
else if (process.argv[2] === 'camt') await import('./camt/main.js');
else if (process.argv[2] === 'report') await import('./report/main.js');
else if (process.argv[2] === 'infer') await import('./infer/main.js');
else if (process.argv[2] === 'corrections') await import('./corrections/main.js');
else if (process.argv[2] === 'readers') await import('./readers/main.js');
else if (process.argv[2] === 'primitives') await import('./primitives.js');
else if (process.argv[2] === 'kept-epochs') await import('./kept-epochs/main.js');
else if (process.argv[2] === 'nodes') await import('./nodes/main.js');
else if (process.argv[2] === 'partitions') await import('./partitions/main.js');
else await (hasOptions ? import('./epochs/main.js') : import('./cryptography.js'));
