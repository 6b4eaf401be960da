// The `encoding` namespace of `concordat/crypto`: combinators for canonical binary codecs, which every
// message and signed statement uses. The folder also holds the byte helpers, argument checks and error class
// of the whole library.
export {
  bool,
  bytes,
  type Codec,
  type Decoded,
  decode,
  type EncodingError,
  encode,
  fixed,
  list,
  nullable,
  oneOf,
  Reader,
  struct,
  text,
  u8,
  u16,
  u32,
  u53,
  union,
  varint,
  Writer,
} from './encoding.js';
