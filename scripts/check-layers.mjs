// Refuses an import that points up or sideways, between layers and between the rooms of a layer; a room that does not say
// what it may import; a `node:` import in the core; a GPL package outside
// `src/zk`; and any circle, of files or of rooms. `--draw LAYER` prints the picture that it checks.
import { allowedOf, importsOf, layerOf, pictureOf, readFiles } from './rooms.mjs';

/** Lower layers first: a file may import from its own layer and from layers before it. */
const order = ['crypto', 'data', 'protocol', 'replication', 'node', 'sim', 'index', 'zk', 'cli', 'report'];
/** A host on Node.js and the simulator both stand on the protocol, beside each other. */
const apart = new Set(['node', 'sim']);
const browserLayers = new Set(['crypto', 'data', 'protocol', 'replication', 'sim', 'index']);
/** The one file of the core that may look for what a host offers; it must do without. */
const HOST = /(^|\/)node-crypto\.ts$/;
const gpl = /^(snarkjs|circomlib|circomlibjs|circom2)(\/|$)/;

const problems = [];
const files = readFiles();

for (const [name, { code, files: imported, packages }] of files) {
  const layer = layerOf(name);
  if (!order.includes(layer)) problems.push(`${name}: no layer is called "${layer}"`);
  // Biome denies the core the globals that would tie it to a host; a property it cannot deny.
  if (/\bMath\.random\b/.test(code)) problems.push(`${name}: Math.random is neither secret nor reproducible`);
  if (
    /\bgetBuiltinModule\b|\bglobalThis\b[^;\n]*\.process\b/.test(code) &&
    browserLayers.has(layer) &&
    !HOST.test(name)
  )
    problems.push(`${name}: asks what it runs on, which the core does in node-crypto.ts alone`);
  for (const specifier of packages) {
    if (specifier.startsWith('node:') && browserLayers.has(layer))
      problems.push(`${name}: imports ${specifier}, but the core runs in a browser`);
    if (gpl.test(specifier) && layer !== 'zk') problems.push(`${name}: imports the GPL package ${specifier}`);
  }
  for (const target of imported) {
    if (!files.has(target)) problems.push(`${name}: imports ${target}, which does not exist`);
    if (order.indexOf(layerOf(target)) > order.indexOf(layer))
      problems.push(`${name}: imports ${target}, which is a layer above it`);
    if (apart.has(layer) && apart.has(layerOf(target)) && layer !== layerOf(target))
      problems.push(`${name}: imports ${target}, which stands beside it`);
  }
}

const rooms = importsOf(files);
for (const name of ['index', 'report']) rooms.delete(name); // lie in no folder
for (const [room, imported] of rooms) {
  const allowed = allowedOf(room);
  if (allowed === null) problems.push(`${room}: its README.md does not say which rooms it **May import:**`);
  if (allowed === null || allowed === 'all') continue;
  const named = allowed === 'nothing here' ? [] : allowed;
  for (const target of imported)
    if (!named.includes(target))
      problems.push(`${room}: imports ${target}, which its README.md does not allow`);
  for (const target of named)
    if (!imported.has(target))
      problems.push(`${room}: its README.md allows ${target}, which it does not import`);
}

refuseCircles(new Map([...files].map(([file, { files: imported }]) => [file, imported])));
refuseCircles(rooms);

if (problems.length > 0) {
  console.error(problems.join('\n'));
  process.exit(1);
}
const drawn = process.argv.indexOf('--draw');
if (drawn > 0) console.log(pictureOf(process.argv[drawn + 1], rooms));
else console.log(`layers: ${files.size} files in ${rooms.size} rooms, every import points down, no circle`);

function refuseCircles(graph) {
  const done = new Set();
  const visit = (node, path) => {
    const start = path.indexOf(node);
    if (start >= 0) problems.push(`circle: ${[...path.slice(start), node].join(' → ')}`);
    if (start >= 0 || done.has(node)) return;
    for (const next of graph.get(node) ?? []) visit(next, [...path, node]);
    done.add(node);
  };
  for (const node of graph.keys()) visit(node, []);
}
