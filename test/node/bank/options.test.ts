import { existsSync } from 'node:fs';
import type * as v from 'valibot';
import { afterEach, beforeEach, describe, expect, expectTypeOf, it, vi } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import type { BankConfig } from '../../../src/node/bank/bank-config.js';
import { openBank } from '../../../src/node/bank/open-bank.js';
import type { configSchema } from '../../../src/node/service/config.js';
import { concordat } from '../../cli/built.js';
import { textOf } from '../../package/documents.js';
import { EmbeddedWorld, ROWS, schema } from './embedded-world.js';

describe('openBank refuses', () => {
  let world: EmbeddedWorld;
  beforeEach(async () => {
    world = new EmbeddedWorld();
    await world.configure();
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    world.remove();
  });

  it.each([
    [{ record: () => ROWS }, 'options.record is unknown; there are config,'],
    [{ signal: null }, 'openBank: options.signal is unknown; there are config,'],
    [{ records: ROWS }, 'options.records must be a function'],
    [{ config: new URL('file:///node.json') }, 'options.config must be the path'],
    [{ schema: { name: 'x' } }, 'options.schema must come from defineSchema'],
    [{ schema: [] }, 'or be a list of one or more such schemas'],
    [{ schema: [{ name: 'x' }] }, 'options.schema must come from defineSchema'],
    [{ transport: { links() {} } }, 'options.transport must come from tlsTransport or secureTransport'],
    [{ logger: console.log }, 'options.logger must have the methods'],
    [{ writeAheadLog: 'init' }, 'options.writeAheadLog must be new or lost'],
  ])('the option %o', async (options, message) => {
    await expect(world.open('a', options as never)).rejects.toMatchObject({
      code: 'USAGE_INVALID',
      message: expect.stringContaining(message),
    });
  });

  it('a configuration with all its mistakes at once, and with their positions if it is a file', async () => {
    world.alter('a/node.json', { listen: undefined, keepResult: 1 });
    await expect(world.open('a', { records: undefined })).rejects.toMatchObject({
      detail: {
        code: 'CONFIG_INVALID',
        problems: ['listen', 'data', 'keepResult'].map((member) => ({ member, line: 1 })),
      },
    });
    await expect(world.open('a', { config: { bank: 7 } as never })).rejects.toThrow(
      /^config: bank: must be a string; config: keys: is missing/,
    );
  });

  it('a configuration that asks for an unknown transport', async () => {
    world.alter('a/node.json', { transport: 'udp', listen: undefined });
    const reason = expect.stringContaining('must be one of tls, custom');
    await expect(world.open('a')).rejects.toMatchObject({
      detail: { code: 'CONFIG_INVALID', problems: [{ member: 'transport', reason }] },
    });
  });

  it('a schema that is not the manifest’s, before it writes anything', async () => {
    const fields = { k: { type: 'integer' }, v: { type: 'integer' } } as const;
    const other = defineSchema({ name: 'x', version: 1, absence: 'abstain', key: ['k'], fields });
    await expect(world.open('a', { schema: other })).rejects.toMatchObject({ code: 'SCHEMA_MISMATCH' });
    await expect(world.open('a', { schema: [other] })).rejects.toMatchObject({ code: 'SCHEMA_MISMATCH' });
    expect(existsSync(world.at('a/state/from-0'))).toBe(false);
  });

  it('a wrong or missing password, without prompting', async () => {
    await expect(world.open('a', { password: 'not the password' })).rejects.toThrow(
      /keys.keystore: .*password/,
    );
    vi.stubEnv('CONCORDAT_PASSWORD', '');
    world.alter('a/node.json', { keys: { keystore: 'keystore.json' } });
    await expect(world.open('a')).rejects.toThrow(/no password\. Give the option password/);
  });

  it('a custom transport that is not given, which only `node check --embedded` accepts', async () => {
    world.alter('a/node.json', { transport: 'custom', listen: undefined, peers: undefined });
    await expect(world.open('a')).rejects.toThrow(/transport: is custom, so only your own program/);
    const check = (...more: string[]) => concordat(world.at('a'), 'node', 'check', '--log', 'new', ...more);
    expect([(await check()).code, (await check('--embedded')).code]).toEqual([2, 0]);
  });
});

it('the embedded example has at most 25 lines and two entry points', () => {
  const text = textOf('examples/embedded/bank.mjs');
  expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(25);
  expect(text.match(/(?<= from ')[^']+/g)).toEqual(['concordat/node', 'concordat/verify']);
});

// The compiler checks these. Nothing in them runs.
describe('the types', () => {
  it('of the configuration are those that are validated', () => {
    type Input = v.InferInput<typeof configSchema>;
    type Members<T> = {
      [K in keyof T]-?: NonNullable<T[K]> extends string | number | boolean ? 0 : keyof NonNullable<T[K]>;
    };
    expectTypeOf<BankConfig>().toExtend<Input>();
    expectTypeOf<Members<Omit<BankConfig, 'peers'>>>().toEqualTypeOf<Members<Omit<Input, 'peers'>>>();
  });

  it('of rows, results and keys follow the schema', () => {
    interface Item {
      k: number;
      v: string;
    }
    const use = async (
      config: string,
      items: Item[],
      cursor: AsyncIterable<Item>,
      more: (Item & { w: 1 })[],
    ) => {
      const bank = await openBank({ config, schema, records: async () => items });
      await openBank({ config, schema, records: ({ signal }) => (signal.aborted ? [] : cursor) });
      await openBank({ config, schema, records: () => Dataset.fromObjects(schema, items) });
      await openBank({ config, records: () => items });
      // @ts-expect-error a field is missing
      await openBank({ config, schema, records: () => [{ k: 1 }] });
      // @ts-expect-error a property is not a field
      await openBank({ config, schema, records: () => more });
      // @ts-expect-error a property is not a field
      await openBank({ config, schema, records: async ({ epoch }) => more.slice(epoch) });
      // @ts-expect-error the key field is k
      await bank.receipt({ epoch: 0, key: { v: 'one' } });
      for await (const { state, rows } of bank.results()) {
        // @ts-expect-error the bank may have only the seal
        rows.length;
        if (state === 'complete') expectTypeOf(rows).toEqualTypeOf<AsyncIterable<{ k: bigint; v: string }>>();
      }
    };
    expectTypeOf(use).toBeFunction();
  });
});
