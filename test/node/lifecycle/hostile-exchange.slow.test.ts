import { cpSync, existsSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { openBank } from '../../../src/node/bank/open-bank.js';
import {
  changeConsortium,
  createKeys,
  createNextKeys,
  joinConsortium,
} from '../../../src/node/lifecycle/lifecycle.js';
import { freeAddresses, until } from '../service/world.js';
import { Programs, SCHEMA } from './programs.js';

const idsIn = (results: readonly { consortiumId: string }[]) =>
  new Set(results.map((each) => each.consortiumId));

it('swapped, replayed, damaged and withheld documents only delay a setup', async () => {
  const programs = new Programs();
  const banks = await programs.introduce('abcd');
  // Copies of the folders make the documents of another attempt, with the same keys.
  for (const { bank } of banks) cpSync(programs.at(bank), programs.at(`old-${bank}`), { recursive: true });
  const old = await Promise.all(
    banks.map(({ bank }) =>
      programs.create(bank, banks, { folder: programs.at(`old-${bank}`), attempt: 'old' }),
    ),
  );
  const { documents } = programs;
  const forgeries = (name: string) => [
    documents.get(name.replace(/\/./, name.includes('/a.') ? '/b' : '/a')),
    name.endsWith('.pub.json') ? '{' : documents.get(name.replace('first', 'old')),
    undefined,
  ];
  const results = await Promise.all(
    banks.map(({ bank }) => {
      const asked = new Map<string, number>();
      const get = (name: string) => {
        const count = asked.get(name) ?? 0;
        asked.set(name, count + 1);
        return [...forgeries(name), documents.get(name)][Math.min(count, 3)];
      };
      return programs.create(bank, banks, { exchange: { ...programs.exchange, get } });
    }),
  );
  expect(idsIn([...results, ...old]).size).toBe(2);
  expect(programs.rewritten).toEqual([]);
  for (const kind of ['reveal', 'signature'])
    expect(programs.lines.join()).toContain(`(first/b.${kind}.json: it does not fit the earlier rounds`);
  expect(programs.lines.filter((line) => line.includes(programs.path) || line.includes(' --'))).toEqual([]);
});

it('a bank reveals nothing to keys without the agreed fingerprint, and goes on when the right ones arrive', async () => {
  const programs = new Programs();
  const banks = await programs.introduce('ab');
  const impostor = { ...programs.own('b'), folder: programs.at('impostor') };
  const forged = [banks[0]!, { bank: 'b', fingerprint: await createKeys({ ...impostor, kdfCost: 10 }) }];
  await programs.stopAt(/waiting for a/, (stop) => programs.create('b', forged, { ...impostor, ...stop }));
  await programs.stopAt(/do not have the fingerprint/, (stop) => programs.create('a', banks, stop));
  expect([...programs.documents.keys()]).toEqual(['first/b.pub.json', 'first/a.pub.json']);
  expect(idsIn(await Promise.all(banks.map(({ bank }) => programs.create(bank, banks)))).size).toBe(1);
});

it.each<[string, (fresh: string, old: string) => string]>([
  ['replayed', (_, old) => old],
  ['altered', (fresh) => JSON.stringify({ ...JSON.parse(fresh), allowance: 1234 })],
])('a first document that is %s gets no signature, and a new attempt succeeds', async (_, forge) => {
  const programs = new Programs();
  const banks = await programs.introduce('abcd');
  await programs.stopAt(/waiting for/, (stop) => programs.create('b', banks, { attempt: 'old', ...stop }));
  const { documents } = programs;
  const get = (name: string) => {
    const text = documents.get(name);
    return text && name === 'first/b.pub.json' ? forge(text, documents.get('old/b.pub.json')!) : text;
  };
  const stop = new AbortController();
  const calls = banks.map(({ bank }) =>
    programs.create(bank, banks, { exchange: { ...programs.exchange, get }, signal: stop.signal }),
  );
  const ended = Promise.allSettled(calls);
  await expect(calls[1]).rejects.toMatchObject({ code: 'SETUP_OTHER_PROPOSAL' });
  stop.abort();
  await ended;
  expect([...documents.keys()].filter((name) => name.includes('signature'))).toEqual([]);
  const results = await Promise.all(
    banks.map(({ bank }) => programs.create(bank, banks, { attempt: 'second' })),
  );
  expect(idsIn(results).size).toBe(1);
});

it('a bank that is denied the last signature finishes later, whatever is said about the first round meanwhile', async () => {
  const programs = new Programs();
  const banks = await programs.introduce('ab');
  const showing = (pattern: RegExp, otherwise?: string) => ({
    ...programs.exchange,
    get: (name: string) => (pattern.test(name) ? programs.documents.get(name) : otherwise),
  });
  const [first] = await Promise.all([
    programs.create('a', banks),
    programs.stopAt(/waiting for a .*signature/, (stop) =>
      programs.create('b', banks, { ...stop, exchange: showing(/pub|reveal/) }),
    ),
  ]);
  expect(existsSync(programs.node('b').config)).toBe(false);
  const second = await programs.create('b', banks, { exchange: showing(/reveal|signature/, '{}') });
  expect(second.consortiumId).toBe(first.consortiumId);
});

it('the signal ends a call whose exchange never answers', async () => {
  const programs = new Programs();
  const banks = await programs.introduce('ab');
  const stop = new AbortController();
  const get = () => new Promise<null>(() => setImmediate(() => stop.abort('enough')));
  const call = programs.create('a', banks, { exchange: { ...programs.exchange, get }, signal: stop.signal });
  await expect(call).rejects.toBe('enough');
});

it('a bank does not sign a rotation if its next keys were replaced while it waited', async () => {
  const programs = new Programs();
  const banks = await programs.introduce('ab');
  await Promise.all(banks.map(({ bank }) => programs.create(bank, banks)));
  const makeKeys = (attempt: string) => createNextKeys({ ...programs.node('a'), attempt });
  const rotate = { bank: 'a', fingerprint: await makeKeys('rotate') };
  const change = (bank: string) =>
    changeConsortium({ ...programs.setup('rotate'), ...programs.node(bank), rotate }).catch((error) => error);
  const published = () => [...programs.documents.keys()].filter((name) => /^rotate.*\/a\./.test(name));
  const own = change('a');
  await until(() => published().length > 0);
  await makeKeys('theft');
  void change('b');
  const outcome = await Promise.race([own, until(() => published().length > 2)]);
  expect(outcome).toMatchObject({ code: 'CHANGE_SUPERSEDED' });
  expect(published().join()).not.toContain('signature');
});

/** Returns an exchange that answers with each forgery of a document once, and from then on with the document. */
function forging({ exchange, documents }: Programs, forge: (name: string, text: string) => unknown[]) {
  const left = new Map<string, unknown[]>();
  const get = (name: string) => {
    const text = documents.get(name);
    if (text && !left.has(name)) left.set(name, forge(name, text));
    return (left.get(name)?.shift() as string | undefined) ?? text;
  };
  return { ...exchange, get };
}

const altered = (text: string, members: object) => JSON.stringify({ ...JSON.parse(text), ...members });

it('a forged signature only delays a bank, whose partners may have finished', async () => {
  const programs = new Programs();
  const banks = await programs.introduce('ab');
  const exchange = forging(programs, (name, text) =>
    name.includes('signature') ? [altered(text, { signature: '00'.repeat(64) })] : [],
  );
  const results = await Promise.all([programs.create('a', banks), programs.create('b', banks, { exchange })]);
  expect(idsIn(results).size).toBe(1);
  expect(programs.lines.join()).toContain('first/a.signature.json: its signature is not valid');
});

it.each(['proposal', 'dealing'])(
  'a second document with another %s causes no complaint, and the call continues when it is repeated',
  async (member) => {
    const programs = new Programs();
    const banks = await programs.introduce('abcd');
    const exchange = forging(programs, (name, text) => {
      if (name !== 'first/b.reveal.json') return [];
      const hex: string = JSON.parse(text)[member];
      const middle = hex.length / 2;
      return [
        altered(text, {
          [member]: hex.slice(0, middle) + (hex[middle] === '0' ? '1' : '0') + hex.slice(middle + 1),
        }),
      ];
    });
    const others = Promise.all([...'bcd'].map((bank) => programs.create(bank, banks)));
    const error = await programs.create('a', banks, { exchange }).catch((each) => each);
    expect(error.code).toMatch(/^(SETUP|OPRF_KEY)_/);
    expect(error.code).not.toBe('OPRF_KEY_DEALING_BAD');
    expect(idsIn([await programs.create('a', banks, { exchange }), ...(await others)]).size).toBe(1);
  },
);

it('the documents of earlier setups, and invitations that do not fit, only delay a join and a change', async () => {
  const programs = new Programs();
  const { documents } = programs;
  const [a, b] = await programs.introduce('ab');
  const terms = { profile: 'shared', delta: 500 } as const;
  const addresses = await freeAddresses(2);
  const founders = [{ ...a!, address: addresses[0] }];
  const { consortiumId, genesisId } = await programs.create('a', founders, { terms });
  const open = async (bank: string) => {
    const handle = await openBank({ ...programs.node(bank), schema: SCHEMA, records: () => [{ id: 1n }] });
    onTestFinished(() => handle.close({ force: true }));
    return handle;
  };
  const hostile = (attempt: string) => ({
    ...programs.setup(attempt),
    exchange: forging(programs, (name, text) => {
      const ending = name.slice(name.lastIndexOf('/'));
      const earlier = attempt === 'add' ? `first${ending}` : `add/add-b${ending}`;
      if (ending === '/reconfiguration.json') return [documents.get('add/add-b/invitation.json'), '{}'];
      if (ending !== '/invitation.json') return [documents.get(earlier) ?? '{'];
      const change = { add: {}, remove: [], settings: { delta: 'soon' } };
      return [{ peers: {} }, { roles: ['king'] }, { change }].map((members) => altered(text, members));
    }),
  });
  const first = await open('a');
  await first.result(await first.requestEpoch());
  const add = { ...b!, address: addresses[1] };
  const joined = await Promise.all([
    joinConsortium({ ...programs.own('b'), ...hostile('add'), consortiumId, genesisId }),
    changeConsortium({ ...programs.node('a'), ...hostile('add'), add }),
  ]);
  expect(idsIn(joined).size).toBe(1);

  const handles = [first, await open('b')];
  await until(() => handles.every((handle) => handle.status().linked.length === 1));
  await Promise.all(handles.map(async (handle) => handle.result(await handle.requestEpoch())));
  const changed = await Promise.all(
    ['a', 'b'].map((bank) =>
      changeConsortium({ ...programs.node(bank), ...hostile('delta'), terms: { delta: 600 } }),
    ),
  );
  expect(idsIn([...joined, ...changed]).size).toBe(2);
  expect(programs.rewritten).toEqual([]);
  for (const reason of [
    'does not invite b',
    'no role king',
    'settings are invalid',
    'made the manifest in force',
  ])
    expect(programs.lines.join()).toContain(reason);
  expect(programs.lines.filter((line) => line.includes(' --'))).toEqual([]);
});
