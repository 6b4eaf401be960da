/** The programs of several banks in this process, with their folders and one exchange. */

import { onTestFinished } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { createConsortium, createKeys } from '../../../src/node/lifecycle/lifecycle.js';
import type { Member } from '../../../src/node/lifecycle/types.js';
import type { SetupStatus } from '../../../src/node/setup/courier.js';
import { Folder } from '../../cli/folder.js';

export const TABLE = {
  name: 'ids',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' } },
} as const;
export const SCHEMA = defineSchema(TABLE);

export type CreateOptions = Parameters<typeof createConsortium>[0];

/** The banks of one test. Their calls and their folders end with it. */
export class Programs extends Folder {
  readonly documents = new Map<string, string>();
  /** The names under which two different documents were published. */
  readonly rewritten: string[] = [];
  readonly lines: string[] = [];
  readonly #end = new AbortController();
  readonly exchange = {
    put: (name: string, text: string) => {
      if ((this.documents.get(name) ?? text) !== text) this.rewritten.push(name);
      this.documents.set(name, text);
    },
    get: (name: string) => this.documents.get(name),
  };

  constructor() {
    super();
    onTestFinished(() => {
      this.#end.abort();
      this.remove();
    });
  }

  own(bank: string) {
    return { bank, folder: this.at(bank), password: `the password of ${bank}` };
  }

  node(bank: string) {
    return { config: this.at(`${bank}/node.json`), password: this.own(bank).password };
  }

  /** Returns the options that all calls of an attempt share. */
  setup(attempt: string) {
    const onStatus = ({ text }: SetupStatus) => void this.lines.push(text);
    return { exchange: this.exchange, attempt, signal: this.#end.signal, onStatus };
  }

  introduce(names: string): Promise<Member[]> {
    return Promise.all(
      [...names].map(async (bank) => ({
        bank,
        fingerprint: await createKeys({ ...this.own(bank), kdfCost: 10 }),
      })),
    );
  }

  create(bank: string, banks: readonly Member[], more: Partial<CreateOptions> = {}) {
    const terms = { profile: banks.length < 4 ? 'shared' : 'private', delta: 30_000 } as const;
    return createConsortium({
      ...this.setup('first'),
      ...this.own(bank),
      banks,
      schema: SCHEMA,
      terms,
      ...more,
    });
  }

  /** Runs a call until it reports a line, and then aborts it. */
  async stopAt(
    line: RegExp,
    call: (options: Pick<CreateOptions, 'signal' | 'onStatus'>) => Promise<unknown>,
  ) {
    const stop = new AbortController();
    const onStatus = ({ text }: SetupStatus) => void (line.test(text) && stop.abort());
    const outcome = await call({ signal: stop.signal, onStatus }).catch((error) => error);
    if (outcome !== stop.signal.reason)
      throw new Error(`the call did not wait at ${line}`, { cause: outcome });
  }
}
