// Turns the vectors into the files of conformance/.

import { isDeepStrictEqual } from 'node:util';
import { isObject, KINDS, type Kind, type Vector } from '../vectors.js';
import { ours, verdictOf } from '../verifiers.js';
import { historyVectors, linkedSealVectors } from './histories.js';
import { manifestVectors } from './manifests.js';
import { ownersVectors } from './owners.js';
import { partitionsVectors } from './partitions.js';
import { receiptVectors } from './receipts.js';
import { recordedVectors } from './recorded.js';
import { schemaVectors } from './schemas.js';
import { sealVectors } from './seals.js';
import { tableVectors } from './tables.js';

type Members = Record<string, unknown>;

/** Returns a text or, if it has long repetitions, the pieces and counts from which it is built. */
function abbreviated(text: string): unknown {
  const $repeat: [string, number][] = [];
  let at = 0;
  for (const match of text.matchAll(/(\w\w)\1{999,}/g)) {
    $repeat.push([text.slice(at, match.index), 1], [match[1]!, match[0].length / 2]);
    at = match.index + match[0].length;
  }
  $repeat.push([text.slice(at), 1]);
  return at === 0 ? text : { $repeat: $repeat.filter(([piece]) => piece !== '') };
}

/** Stores each document and leaf once, as its difference from the most similar earlier one. */
class DocumentStore {
  readonly #whole = new Map<string, Members>();
  readonly lines: string[] = [];

  /** Returns a value with references in place of its documents and leaves. New ones are named after `name`. */
  share(value: unknown, name: string): unknown {
    if (Array.isArray(value)) return value.map((item, i) => this.share(item, `${name}/${i}`));
    if (typeof value === 'string') return abbreviated(value);
    if (!isObject(value)) return value;
    const nameOf = (member: string) => (name.startsWith(`${member}/`) ? name : `${name}/${member}`);
    const members = Object.fromEntries(
      Object.entries(value).map(([member, each]) => [member, this.share(each, nameOf(member))]),
    );
    return 'format' in members || 'entry' in members ? { $ref: this.#add(members, name) } : members;
  }

  #add(members: Members, name: string): string {
    let shortest = JSON.stringify(members);
    for (const [$ref, earlier] of this.#whole) {
      if (Object.keys(earlier).some((member) => !(member in members))) continue;
      const changed = Object.entries(members).filter(
        ([member, value]) => !isDeepStrictEqual(earlier[member], value),
      );
      if (changed.length === 0) return $ref;
      const text = JSON.stringify({ $ref, ...Object.fromEntries(changed) });
      if (text.length < shortest.length) shortest = text;
    }
    if (this.#whole.has(name)) throw new Error(`two documents are named ${name}`);
    this.#whole.set(name, members);
    this.lines.push(`"${name}":${shortest}`);
    return name;
  }
}

/** Adds the facts that our verifier reports. Verdicts and codes are written by hand, and never taken from it. */
async function withFacts(vector: Vector): Promise<Vector> {
  if (!vector.valid) return vector;
  const verdict = await verdictOf(ours, vector);
  if (!verdict.valid) throw new Error(`${vector.name} is refused`, { cause: verdict.error });
  return { ...vector, facts: verdict.facts };
}

/** Returns files of vectors, and the file of the documents that they share, each with one line for an item. */
async function filesOf(
  vectorsByName: [string, Vector[]][],
  documentsName: string,
): Promise<[string, string][]> {
  const store = new DocumentStore();
  const lineOf = (vector: Vector) =>
    JSON.stringify({ ...vector, input: store.share(JSON.parse(JSON.stringify(vector.input)), vector.name) });
  const files: [string, string][] = [];
  for (const [name, vectors] of vectorsByName) {
    const lines = (await Promise.all(vectors.map(withFacts))).map(lineOf);
    files.push([`conformance/${name}.json`, `[\n${lines.join(',\n')}\n]\n`]);
  }
  return [...files, [`conformance/${documentsName}.json`, `{\n${store.lines.join(',\n')}\n}\n`]];
}

/** Returns the text of each file by its path. */
export async function generateFiles(): Promise<Map<string, string>> {
  const vectors = [
    ...manifestVectors,
    ...schemaVectors,
    ...sealVectors,
    ...historyVectors,
    ...linkedSealVectors,
    ...receiptVectors,
    ...tableVectors,
    ...partitionsVectors,
    ...recordedVectors,
  ];
  const ofKind = (kind: Kind): [string, Vector[]] => [kind, vectors.filter((vector) => vector.kind === kind)];
  return new Map([
    ...(await filesOf(KINDS.map(ofKind), 'documents')),
    ...(await filesOf([['owners', ownersVectors]], 'owners-documents')),
  ]);
}
