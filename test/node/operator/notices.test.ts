import { expect, it } from 'vitest';
import { MAX_NOTICES, Notices, type NoticeTopic } from '../../../src/node/operator/notices.js';

const DAY_MS = 86_400_000;

function watched() {
  const clock = { now: 0 };
  const notices = new Notices(() => clock.now);
  const warn = (topic: NoticeTopic | undefined, text: string, epoch = 0) =>
    notices.add({ level: 'warn', text, topic }, epoch);
  const lasting = () => notices.list.filter(({ endedAt }) => !endedAt).map(({ text }) => text);
  return { clock, notices, warn, lasting };
}

it('an event ends after a quiet day, and an error after a week', () => {
  const { clock, notices, warn, lasting } = watched();
  warn('OPRF counts lost', 'once');
  warn(undefined, 'twice');
  notices.add({ level: 'error', text: 'grave', topic: 'second copy' }, 0);
  warn('records unreadable', 'state');
  clock.now = DAY_MS - 1;
  warn(undefined, 'twice');
  clock.now = DAY_MS;
  expect(lasting()).toEqual(['twice', 'state', 'grave']);
  clock.now = 7 * DAY_MS;
  expect(lasting()).toEqual(['state']);
});

it('an event of an epoch lasts through that epoch’s seal, and ends with the next', () => {
  const { notices, warn, lasting } = watched();
  warn('too-different', 'in epoch 4', 4);
  notices.onEpochFinished(4);
  expect(lasting()).toEqual(['in epoch 4']);
  notices.onEpochFinished(5);
  expect(lasting()).toEqual([]);
});

it('missed times make one notice, however their causes change', () => {
  const { notices, warn } = watched();
  for (let i = 0; i < 12; i++) warn('scheduled times missed', `for ${i} s`);
  expect(notices.list).toMatchObject([{ text: 'for 11 s', count: 12 }]);
});

it('a new session ends the states of the old one, but not those of the node', () => {
  const { notices, warn, lasting } = watched();
  warn('OPRF share missing', 'share');
  warn('days not selected', 'days');
  notices.onSession();
  expect(lasting()).toEqual(['days']);
});

it('a working link ends only the notices about that bank', () => {
  const { notices, warn, lasting } = watched();
  notices.add({ level: 'warn', text: 'b is down', topic: 'link missing', peer: 'b' }, 0);
  notices.add({ level: 'warn', text: 'b was refused', topic: undefined, peer: 'b' }, 0);
  notices.add({ level: 'warn', text: 'c is down', topic: 'link missing', peer: 'c' }, 0);
  warn('days not selected', 'days');
  notices.onLinkWorking('b');
  expect(lasting()).toEqual(['days', 'c is down']);
});

it('notices that have ended do not push out one that lasts', () => {
  const { notices, warn, lasting } = watched();
  warn('days not selected', 'days');
  for (let epoch = 0; epoch < 2 * MAX_NOTICES; epoch++) {
    warn('not compared', `epoch ${epoch}`, epoch);
    notices.onEpochFinished(epoch + 1);
  }
  expect(lasting()).toEqual(['days']);
});
