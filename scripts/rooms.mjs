// The rooms of the sources, as their READMEs describe them and as their files import each other.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';

const ROOT = resolve(import.meta.dirname, '..', 'src');
const IMPORT = /(?:\bfrom\s+|\bimport\s*\(\s*|\bimport\s+)['"]([^'"]+)['"]/g;

/** Every source file by its path under `src`, with its code and what it imports: files by the same paths, packages by name. */
export function readFiles() {
  const names = readdirSync(ROOT, { recursive: true })
    .map((name) => String(name).split(sep).join('/'))
    .filter((name) => name.endsWith('.ts'))
    .sort();
  return new Map(
    names.map((name) => {
      const text = readFileSync(join(ROOT, name), 'utf8');
      const code = text.replace(/^\s*(\/\/|\*|\/\*).*$/gm, '');
      const imports = [...code.matchAll(IMPORT)].map(([, specifier]) => specifier);
      return [
        name,
        {
          code,
          files: imports.filter(isFile).map((specifier) => pathOf(name, specifier)),
          packages: imports.filter((specifier) => !isFile(specifier)),
        },
      ];
    }),
  );
}

const isFile = (specifier) => specifier.startsWith('.');
const pathOf = (importer, specifier) =>
  relative(ROOT, resolve(ROOT, dirname(importer), specifier))
    .split(sep)
    .join('/')
    .replace(/\.js$/, '.ts');

/** The first folder of a path under `src`, or the name of a file that lies in none. */
export const layerOf = (file) => file.split('/')[0].replace(/\.ts$/, '');
/** The folder of a file under `src`; a layer's own files are in the room of the layer's name. */
export const roomOf = (file) => (file.includes('/') ? dirname(file) : layerOf(file));

/**
 * What a room's README says it may import, of the rooms of its layer; null where there is no README or no such line.
 * A layer's own files are its roof: they may import all its rooms, and say so with "all".
 */
export function allowedOf(room) {
  const path = join(ROOT, room, 'README.md');
  if (!existsSync(path)) return null;
  const list = /^\*\*May import:\*\* (.+)\.$/m.exec(readFileSync(path, 'utf8'))?.[1];
  if (list === undefined) return null;
  const layer = layerOf(`${room}/`);
  return list === 'nothing here' || list === 'all'
    ? list
    : list.split(', ').map((name) => `${layer}/${name}`);
}

/** Rooms of one layer by what they import of it. */
export function importsOf(files) {
  const rooms = new Map();
  for (const [file, { files: imported }] of files) {
    const room = roomOf(file);
    const targets = rooms.get(room) ?? new Set();
    rooms.set(room, targets);
    for (const target of imported.map(roomOf))
      if (target !== room && layerOf(`${target}/`) === layerOf(`${room}/`)) targets.add(target);
  }
  return rooms;
}

/**
 * The picture that is checked, as a Mermaid graph: the rooms of one layer with an arrow for each import that no longer way
 * round shows already.
 */
export function pictureOf(layer, rooms) {
  const inside = [...rooms].filter(([room]) => room.startsWith(`${layer}/`));
  const name = (room) => room.slice(layer.length + 1);
  const reached = (from, to, direct = false) =>
    [...rooms.get(from)].some((next) => (next === to ? !direct : next !== from && reached(next, to)));
  const lines = inside.flatMap(([room, imported]) => [
    `  ${name(room).replaceAll('/', '_')}["${name(room)}"]`,
    ...[...imported]
      .filter((target) => !reached(room, target, true))
      .map((target) => `  ${name(room).replaceAll('/', '_')} --> ${name(target).replaceAll('/', '_')}`),
  ]);
  return ['```mermaid', 'flowchart TD', ...lines, '```'].join('\n');
}
