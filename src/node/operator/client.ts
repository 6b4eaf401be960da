import { dirname, resolve } from 'node:path';
import * as v from 'valibot';
import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { systemReason, throwInputError } from '../../system/errors.js';
import { readInput, readJson } from '../../system/input.js';

const httpConfigShape = v.object({ http: v.object({ listen: v.string(), tokenFile: v.string() }) });
const responseShape = v.union([v.object({ transcript: v.string() }), v.object({ error: v.string() })]);

/**
 * Asks a running node, over loopback, for the OPRF transcript of a record's key. The caller must verify it.
 * @param config the path of the node's `node.json`
 * @throws `INPUT_UNREADABLE`
 */
export async function requestOprfTranscript(config: string, keyDigest: Uint8Array): Promise<Uint8Array> {
  const json = readJson(config);
  if (!v.is(httpConfigShape, json)) {
    throwInputError(config, 'it has no "http". Add that, and restart the node');
  }
  const address = json.http.listen.replace(/^0\.0\.0\.0:/, '127.0.0.1:').replace(/^\[::\]:/, '[::1]:');
  if (!/^(localhost|127(\.\d+){3}|\[::1\]):\d+$/.test(address)) {
    throwInputError(
      config,
      'the node does not listen on loopback. Use 127.0.0.1 or 0.0.0.0 in "http.listen"',
    );
  }
  const token = new TextDecoder()
    .decode(readInput(resolve(dirname(config), json.http.tokenFile), 1024))
    .trim();
  const request = {
    method: 'POST',
    headers: { authorization: `Bearer ${token}` },
    redirect: 'error',
  } as const;
  const answer = await fetch(`http://${address}/oprf/${toHex(keyDigest)}`, request)
    .then(async (response) => v.parse(responseShape, await response.json()))
    .catch(({ cause }) => ({
      error: `no node answers at ${address}${cause ? `: ${systemReason(cause)}` : ''}`,
    }));
  return 'error' in answer ? throwInputError(config, answer.error) : fromHex(answer.transcript, 'transcript');
}
