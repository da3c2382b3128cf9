// @ts-check
// Hashes and signatures. In all modules of this folder, bytes are strings of lowercase hexadecimal digits.

// BLAKE2b's constants (RFC 7693). A 64-bit word is two 32-bit words, the low one first.
const initial = Uint32Array.of(
  0xf3bcc908, 0x6a09e667, 0x84caa73b, 0xbb67ae85, 0xfe94f82b, 0x3c6ef372, 0x5f1d36f1, 0xa54ff53a,
  0xade682d1, 0x510e527f, 0x2b3e6c1f, 0x9b05688c, 0xfb41bd6b, 0x1f83d9ab, 0x137e2179, 0x5be0cd19,
);
const schedule = [
  "0123456789abcdef", "ea489fd61c02b753", "b8c052fdae367194", "7931dcbe265a40f8", "905724afe1bc683d",
  "2c6a0b834d75fe19", "c51fed4a0763928b", "db7ec13950f4862a", "6fe9b308c2d714a5", "a2847615fb9e3cd0",
].map(wordOffsets);
const quartets = ["048c", "159d", "26ae", "37bf", "05af", "16bc", "278d", "349e"].map(wordOffsets);
const byteDigits = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));
// WebCrypto imports a seed only as PKCS #8 (RFC 8410).
const seedPrefix = "302e020100300506032b657004220420";

/** Loads a module of Node, unseen by bundlers.
 * @param {string} name */
export function builtin(name) {
  return import(/* webpackIgnore: true */ /* @vite-ignore */ `node:${name}`);
}

/** @param {Uint8Array | ArrayBuffer | number[]} bytes */
export function hex(bytes) {
  return Array.from(new Uint8Array(bytes), (byte) => byteDigits[byte]).join("");
}

/** @param {string} data */
export function bytesOf(data) {
  return new Uint8Array(data.length / 2).map((_, index) => parseInt(data.slice(2 * index, 2 * index + 2), 16));
}

/** Encodes a text. It rejects what `TextEncoder` would coerce, so that different values never hash alike.
 * @param {string} text */
export function utf8(text) {
  if (typeof text !== "string" || /\p{Surrogate}/u.test(text)) throw new TypeError("a text must be valid Unicode");
  return hex(new TextEncoder().encode(text));
}

/** @param {string} data */
export function base64(data) {
  return btoa(Array.from(bytesOf(data), (byte) => String.fromCharCode(byte)).join(""));
}

/** @param {string} data */
export async function sha(data, domain = "") {
  const prefix = domain && utf8(`swarmoracle.${domain}.v1\0`);
  return hex(await (await subtle()).digest("SHA-256", bytesOf(prefix + data)));
}

/** @typedef {{ id: string, publicKey: string, sign: (message: string) => Promise<string> }} Signer */

/** @param {string} seed @returns {Promise<Signer>} */
export async function signerOf(seed) {
  const crypto = await subtle();
  const key = await crypto.importKey("pkcs8", bytesOf(seedPrefix + seed), "Ed25519", true, ["sign"]);
  const { x = "" } = await crypto.exportKey("jwk", key);
  const publicKey = hex(Array.from(atob(x.replaceAll("-", "+").replaceAll("_", "/")), (byte) => byte.charCodeAt(0)));
  const id = (await sha(publicKey, "id")).slice(0, 32);
  return { id, publicKey, sign: async (message) => hex(await crypto.sign("Ed25519", key, bytesOf(message))) };
}

/** @param {string} publicKey @param {string} message @param {string} signature */
export async function isSignedBy(publicKey, message, signature) {
  const crypto = await subtle();
  const key = await crypto.importKey("raw", bytesOf(publicKey), "Ed25519", false, ["verify"]);
  return crypto.verify("Ed25519", key, bytesOf(signature), bytesOf(message));
}

/** Returns BLAKE2b-256, personalized with `so.` and the tag.
 * @param {string} tag @param {string[]} parts */
export function blake(tag, ...parts) {
  const data = parts.join("");
  const parameters = wordsOf("20000101".padEnd(96, "0") + utf8(`so.${tag}`));
  const state = initial.map((word, index) => word ^ parameters[index]);
  for (let start = 0; start === 0 || start < data.length; start += 256) {
    const end = Math.min(start + 256, data.length);
    compress(state, wordsOf(data.slice(start, end)), end / 2, end === data.length);
  }
  return hex(new Uint8Array(32).map((_, index) => state[index >> 2] >>> (8 * (index % 4))));
}

/** @returns {Promise<SubtleCrypto>} */
async function subtle() {
  return (globalThis.crypto ?? (await builtin("crypto")).webcrypto).subtle;
}

/** @param {string} digits */
function wordOffsets(digits) {
  return Array.from(digits, (digit) => 2 * parseInt(digit, 16));
}

/** @param {string} block */
function wordsOf(block) {
  const view = new DataView(bytesOf(block.padEnd(256, "0")).buffer);
  return new Uint32Array(32).map((_, index) => view.getUint32(4 * index, true));
}

/** @param {Uint32Array} state @param {Uint32Array} block @param {number} byteCount @param {boolean} isLast */
function compress(state, block, byteCount, isLast) {
  const work = Uint32Array.of(...state, ...initial);
  // No string is long enough to need the counter's other words.
  work[24] ^= byteCount;
  if (isLast) work.set([~work[28], ~work[29]], 28);
  for (let round = 0; round < 12; round++) {
    for (let step = 0; step < 16; step++) {
      const [a, b, c, d] = quartets[step >> 1];
      add(work, a, work, b);
      add(work, a, block, schedule[round % 10][step]);
      xorRotate(work, d, a, step % 2 ? 16 : 32);
      add(work, c, work, d);
      xorRotate(work, b, c, step % 2 ? 63 : 24);
    }
  }
  for (const index of state.keys()) state[index] ^= work[index] ^ work[index + 16];
}

/** @param {Uint32Array} work @param {number} target @param {Uint32Array} words @param {number} source */
function add(work, target, words, source) {
  const low = work[target] + words[source];
  work[target] = low;
  work[target + 1] += words[source + 1] + Number(low > 0xffffffff);
}

/** @param {Uint32Array} work @param {number} target @param {number} source @param {number} bits */
function xorRotate(work, target, source, bits) {
  const swap = bits >> 5;
  const shift = bits % 32;
  const low = work[target + swap] ^ work[source + swap];
  const high = work[target + 1 - swap] ^ work[source + 1 - swap];
  work[target] = shift ? (low >>> shift) | (high << (32 - shift)) : low;
  work[target + 1] = shift ? (high >>> shift) | (low << (32 - shift)) : high;
}
