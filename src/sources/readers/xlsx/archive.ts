import { crc32 } from 'node:zlib';
import { SaxesParser } from 'saxes';
import yauzl from 'yauzl';
import { expectAtMost } from '../../sandbox/decoder.js';

const MAX_PARTS = 10_000;
const MAX_PART_BYTES = 2 ** 31;
/**
 * The maximum compression ratio, against zip bombs. Real sheets reach 10 to 20, while DEFLATE can reach
 * 1,000.
 */
const MAX_RATIO = 200;
const MAX_DEPTH = 64;
const MAX_TEXT = 2 ** 18;

/** The attributes of an XML element, by their names as written. */
export type Attributes = Readonly<Record<string, string | undefined>>;

/**
 * Callbacks for XML elements, whose names are given without a prefix. `text` is the text between the previous
 * tag and the closing tag.
 */
export interface Visitor {
  open?(name: string, attributes: Attributes, parent: string | undefined): void;
  close?(name: string, text: string, parent: string | undefined): void;
}

/**
 * The ZIP archive of a workbook. Its parts (the XML files in it) are streamed and checked against their
 * checksums, and nothing is unpacked to disk.
 */
export class Archive {
  private constructor(
    private readonly zip: yauzl.ZipFile,
    private readonly parts: ReadonlyMap<string, yauzl.Entry>,
  ) {}

  static async open(path: string): Promise<Archive> {
    const zip = await yauzl.openPromise(path, { autoClose: false });
    expectAtMost(zip.entryCount, MAX_PARTS, 'parts');
    const parts = new Map<string, yauzl.Entry>();
    for await (const entry of zip.eachEntry()) {
      const name = `/${entry.fileName.toLowerCase()}`;
      if (parts.has(name)) throw new Error(`it has two parts ${name}`);
      parts.set(name, entry);
    }
    return new Archive(zip, parts);
  }

  async visit(part: string, visitor: Visitor): Promise<void> {
    for await (const _ of this.steps(part, visitor));
  }

  /** Streams a part to a visitor like `visit`, but yields after each chunk. */
  async *steps(part: string, visitor: Visitor): AsyncGenerator<void> {
    const entry = this.parts.get(part.toLowerCase());
    if (!entry) throw new Error(`it is not a workbook: it lacks ${part}`);
    // yauzl enforces the declared size of a part, so checking that size is enough.
    expectAtMost(
      entry.uncompressedSize,
      Math.min(MAX_PART_BYTES, 2 ** 20 + MAX_RATIO * entry.compressedSize),
      `bytes in ${part}, packed into ${entry.compressedSize}`,
    );
    const parser = parserFor(part, visitor);
    const decoder = new TextDecoder('utf-8', { fatal: true });
    let checksum = 0;
    for await (const bytes of await this.zip.openReadStreamPromise(entry)) {
      checksum = crc32(bytes, checksum);
      parser.write(decoder.decode(bytes, { stream: true }));
      yield;
    }
    if (checksum !== entry.crc32) throw new Error(`it is damaged: ${part} fails its checksum`);
    parser.write(decoder.decode()).close();
  }
}

function parserFor(part: string, visitor: Visitor): SaxesParser {
  const parser = new SaxesParser();
  const path: string[] = [];
  let text = '';
  parser.on('error', () => {
    throw new Error(`${part} is not XML at ${parser.line}:${parser.column}`);
  });
  parser.on('doctype', () => {
    throw new Error(`${part} has a DOCTYPE, which no workbook has`);
  });
  const gather = (more: string): void => {
    text += more;
    expectAtMost(text.length, MAX_TEXT, 'characters in a text');
  };
  parser.on('text', gather);
  parser.on('cdata', gather);
  parser.on('opentag', (tag) => {
    const name = tag.name.slice(tag.name.indexOf(':') + 1);
    visitor.open?.(name, tag.attributes as Attributes, path.at(-1));
    expectAtMost(path.push(name), MAX_DEPTH, 'levels of nested elements');
    text = '';
  });
  parser.on('closetag', () => {
    const name = path.pop()!;
    visitor.close?.(name, text, path.at(-1));
    text = '';
  });
  return parser;
}
