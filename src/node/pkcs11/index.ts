/**
 * Keeps a bank's keys in a PKCS#11 token. It needs the optional package `pkcs11js`.
 *
 * @packageDocumentation
 */

export { Token, type TokenError, type TokenOptions } from './token.js';
