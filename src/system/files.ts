/** The functions of `node:fs` that a node may use, on the disk of the computer that the calling code runs on. */

import fs from 'node:fs';
import { pathToFileURL } from 'node:url';
import { facility } from './platform.js';

export const fileCalls = facility<Partial<Record<keyof typeof fs, unknown>>>(fs);

function fileCall<Name extends keyof typeof fs>(name: Name): (typeof fs)[Name] {
  type Call = (...parameters: unknown[]) => unknown;
  const call: Call = (...parameters) => (fileCalls()[name] as Call)(...parameters);
  return call as (typeof fs)[Name];
}

export const { constants } = fs;
export const accessSync: typeof fs.accessSync = fileCall('accessSync');
export const closeSync: typeof fs.closeSync = fileCall('closeSync');
export const existsSync: typeof fs.existsSync = fileCall('existsSync');
export const fstatSync: typeof fs.fstatSync = fileCall('fstatSync');
export const fsyncSync: typeof fs.fsyncSync = fileCall('fsyncSync');
export const linkSync: typeof fs.linkSync = fileCall('linkSync');
export const lstatSync: typeof fs.lstatSync = fileCall('lstatSync');
export const mkdirSync: typeof fs.mkdirSync = fileCall('mkdirSync');
export const openSync: typeof fs.openSync = fileCall('openSync');
export const readdirSync: typeof fs.readdirSync = fileCall('readdirSync');
export const readFileSync: typeof fs.readFileSync = fileCall('readFileSync');
export const readSync: typeof fs.readSync = fileCall('readSync');
export const realpathSync: (path: string) => string = fileCall('realpathSync');
export const renameSync: typeof fs.renameSync = fileCall('renameSync');
export const rmSync: typeof fs.rmSync = fileCall('rmSync');
export const statSync: typeof fs.statSync = fileCall('statSync');
export const writeFileSync: typeof fs.writeFileSync = fileCall('writeFileSync');
export const writeSync: typeof fs.writeSync = fileCall('writeSync');
export const createReadStream: typeof fs.createReadStream = fileCall('createReadStream');

/** Returns a function that closes a descriptor on the present computer, from wherever it is called. */
export function closerOf(descriptor: number): () => void {
  const calls = fileCalls() as typeof fs;
  return () => calls.closeSync(descriptor);
}

/** Returns the functions of `node:fs/promises` that a node may use. */
export const asyncFiles = () =>
  fileCalls().promises as Pick<
    typeof fs.promises,
    'access' | 'link' | 'mkdir' | 'open' | 'readdir' | 'readFile' | 'rename' | 'stat' | 'unlink'
  >;

/** Imports the ES module in a file. */
export const moduleImporter = facility((file: string) => import(pathToFileURL(file).href));
