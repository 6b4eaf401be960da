/**
 * The source of a state machine that counts how often each operation is executed, under `count/ID`. Its result
 * is the operation's position in the whole order. Operations of the kind `padding` only take up space.
 */
export const COUNTING_MACHINE = `
const read = (bytes) => (bytes ? JSON.parse(new TextDecoder().decode(bytes)) : 0);
const write = (value) => new TextEncoder().encode(JSON.stringify(value));
export const machine = {
  kinds: { count: [1], padding: [1] },
  execute({ kind, payload }, state) {
    if (kind === 'padding') return undefined;
    for (const key of ['count/' + read(payload), 'total']) state.set(key, write(read(state.get(key)) + 1));
    return state.get('total');
  },
};
`;

/** A response of a node's API. */
export interface ApiResponse {
  readonly status: number;
  // biome-ignore lint/suspicious/noExplicitAny: the tests check the shape.
  readonly body: any;
}

/** A client of one node's API. */
export class Api {
  constructor(
    readonly url: string,
    private readonly token: string,
  ) {}

  async request(path: string, init: RequestInit = {}): Promise<ApiResponse> {
    const headers = { authorization: `Bearer ${this.token}`, ...init.headers };
    const response = await fetch(this.url + path, { ...init, headers });
    const isJson = response.headers.get('content-type') === 'application/json';
    return { status: response.status, body: await (isJson ? response.json() : response.text()) };
  }

  post(path: string, body: unknown, headers = {}): Promise<ApiResponse> {
    return this.request(path, { method: 'POST', body: JSON.stringify(body), headers });
  }

  /** Returns all items with a prefix, from as many pages as it takes. */
  async scan(prefix: string, limit = 100): Promise<unknown[]> {
    const items: unknown[] = [];
    for (let after: string | null = ''; after !== null;) {
      const { body } = await this.request(
        `/log/state?${new URLSearchParams({ prefix, after, limit: String(limit) })}`,
      );
      items.push(...body.items);
      after = body.next;
    }
    return items;
  }

  /** Submits one operation of {@link COUNTING_MACHINE}, with its id as the idempotency key. */
  count(id: string, query = ''): Promise<ApiResponse> {
    const operations = [{ kind: 'count', payload: id }];
    return this.post(`/log/operations${query}`, { operations }, { 'idempotency-key': id });
  }
}
