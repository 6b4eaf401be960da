/**
 * Carries the calls of a test into a simulated process, and lets time move while the test waits for their
 * answers.
 */

import { isObject } from '../errors/argument.js';
import { typeName } from '../errors/error.js';
import type { BankHandle } from '../node/bank/types.js';
import { bankError } from '../node/service/bank-error.js';
import type { SimulatedProcess } from './computer.js';

const crashError = () => bankError({ code: 'BANK_CLOSED' }, 'the bank has crashed');

/**
 * Waits for a promise of a process.
 * @throws `BANK_CLOSED` if the process crashes first
 */
export function awaitProcess<T>(process: SimulatedProcess, work: Promise<T>): Promise<T> {
  const answer = new Promise<T>((resolve, reject) => {
    const onCrash = (): void => reject(crashError());
    if (!process.isAlive) onCrash();
    process.onCrash.add(onCrash);
    work.then(resolve, reject).then(() => process.onCrash.delete(onCrash));
  });
  return process.scheduler.until(answer);
}

const isStream = (value: unknown): value is object => isObject(value) && Symbol.asyncIterator in value;

/** Returns a view of an object, whose methods, and those of its members, run in the process. */
function remote<T extends object>(process: SimulatedProcess, target: T): T {
  const call = (method: (...parameters: unknown[]) => unknown, parameters: unknown[]): unknown => {
    const answer = process.enter(() => method.apply(target, parameters));
    if (typeName(answer) === 'Promise') {
      return awaitProcess(process, answer as Promise<unknown>).then(withRemoteStreams);
    }
    return isStream(answer) ? remote(process, answer) : answer;
  };
  /**
   * Handles a result, by itself or in the step of an iterator. Its rows are streams that read the bank's disk
   * later.
   */
  const withRemoteStreams = (answer: unknown): unknown => {
    if (!isObject(answer) || ArrayBuffer.isView(answer)) return answer;
    if (answer.done === false && isObject(answer.value)) {
      return { ...answer, value: withRemoteStreams(answer.value) };
    }
    const members: PropertyDescriptorMap = Object.getOwnPropertyDescriptors(answer);
    const streams = Object.values(members).filter(({ value }) => isStream(value));
    for (const member of streams) member.value = remote(process, member.value);
    return streams.length === 0 ? answer : Object.defineProperties({}, members);
  };
  return new Proxy(target, {
    get(_, name) {
      const member = Reflect.get(target, name);
      if (typeof member === 'function' && name !== 'constructor') {
        return (...parameters: unknown[]) => call(member as () => unknown, parameters);
      }
      return isObject(member) ? remote(process, member) : member;
    },
  });
}

/** Returns the handle through which a test calls a bank in a simulated process. */
export function remoteHandle(process: SimulatedProcess, bank: BankHandle): BankHandle {
  const calls = remote(process, bank);
  const close: BankHandle['close'] = (options) => calls.close(options).catch(() => {});
  const own: Partial<BankHandle> = {
    close,
    [Symbol.asyncDispose]: close,
    apply(changes, watermark) {
      if (!process.isAlive) throw crashError();
      calls.apply(changes, watermark);
    },
    status() {
      const status = calls.status();
      if (process.isAlive || status.state === 'closed') return status;
      return {
        ...status,
        state: 'failed',
        linked: [],
        nextRun: null,
        waiting: null,
        problems: ['it has crashed'],
      };
    },
    get closed() {
      if (calls.status().state === 'closed') return Promise.resolve();
      const closed = awaitProcess(process, bank.closed);
      // A program need not await it.
      closed.catch(() => {});
      return closed;
    },
  };
  return new Proxy({} as BankHandle, { get: (_, name) => Reflect.get(name in own ? own : calls, name) });
}
