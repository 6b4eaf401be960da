import { SaxesParser } from 'saxes';
import { expectAtMost } from '../../sandbox/decoder.js';
import type { SourceBytes } from '../../source-file.js';
import { listZip, type ZipMember } from '../zip.js';
import { withFallbacks } from './alternate-content.js';
import type { Attributes, Visitor } from './visitor.js';

const MAX_DEPTH = 64;
const MAX_TEXT = 2 ** 18;

/**
 * The ZIP archive of a workbook. Its parts (the XML files in it) are streamed and checked against their
 * checksums, and nothing is unpacked to disk.
 */
export class Archive {
  private constructor(private readonly parts: ReadonlyMap<string, ZipMember>) {}

  static async open(file: SourceBytes): Promise<Archive> {
    const parts = new Map<string, ZipMember>();
    for (const member of await listZip(file)) {
      const name = `/${member.name.toLowerCase()}`;
      if (parts.has(name)) throw new Error(`it has two parts ${name}`);
      parts.set(name, member);
    }
    return new Archive(parts);
  }

  async visit(part: string, visitor: Visitor): Promise<void> {
    for await (const _ of this.steps(part, visitor));
  }

  /** Streams a part to a visitor like `visit`, but yields after each chunk. */
  async *steps(part: string, visitor: Visitor): AsyncGenerator<void> {
    const entry = this.parts.get(part.toLowerCase());
    if (!entry) throw new Error(`it is not a workbook: it lacks ${part}`);
    const parser = parserFor(part, withFallbacks(part, visitor));
    const decoder = new TextDecoder('utf-8', { fatal: true });
    for await (const bytes of entry.chunks()) {
      parser.write(decoder.decode(bytes, { stream: true }));
      yield;
    }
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
