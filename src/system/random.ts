import crypto from 'node:crypto';
import { facility } from './platform.js';

export const randomSource = facility((length: number): Buffer => crypto.randomBytes(length));

/** Returns secret random bytes. On a simulated computer they follow from its seed. */
export const randomBytes = (length: number): Buffer => randomSource()(length);
