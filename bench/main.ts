// Two benchmarks, each with its own sections of bench/results.md.
//
//   npm run bench [-- SUBJECT…]         the cryptography beside its peers
//   npm run bench -- --against COMMIT   whole epochs beside those of another build; --help says more
const hasOptions = process.argv.slice(2).some((word) => word.startsWith('-'));
await (hasOptions ? import('./epochs/main.js') : import('./cryptography.js'));
