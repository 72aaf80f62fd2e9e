// Verifies in the browser that an event is in the audit log. docs/reference/audit-format.md specifies the formats.
import { bytes } from "./json.js";

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

const OUTCOMES = ["OUTCOME_UNSPECIFIED", "OUTCOME_SUCCESS", "OUTCOME_FAILURE", "OUTCOME_DENIED"];

/** @param {Iterable<number>[]} parts */
const sha256 = async (...parts) =>
  new Uint8Array(await crypto.subtle.digest("SHA-256", Uint8Array.from(parts.flatMap((part) => [...part]))));

/** @param {Uint8Array} value */
export const hex = (value) => [...value].map((byte) => byte.toString(16).padStart(2, "0")).join("");

/**
 * Returns the 16 bytes of an id in hexadecimal, or "" of none.
 * @param {string} id
 */
export function idHex(id) {
  const digits = /^[a-z]{3}_([0-9a-v]{26})$/.exec(id)?.[1];
  if (!digits) return id;
  const value = [...digits].reduce((all, digit) => all * 32n + BigInt(Number.parseInt(digit, 32)), 0n);
  return (value >> 2n).toString(16).padStart(32, "0");
}

/**
 * Reads the fields of an AuditLeaf, by number. It has only varints and bytes; the latter are returned in hexadecimal.
 * @param {Bytes} leaf
 */
function fields(leaf) {
  const found = new Map();
  let at = 0;
  const varint = () => {
    let value = 0;
    for (let scale = 1, more = true; more; scale *= 128) {
      const byte = leaf[at++] ?? 0;
      [value, more] = [value + (byte & 127) * scale, byte > 127];
    }
    return value;
  };
  while (at < leaf.length) {
    const [key, value] = [varint(), varint()];
    found.set(key >> 3, key & 7 ? hex(leaf.subarray(at, at + value)) : value);
    if (key & 7) at += value;
  }
  return found;
}

/**
 * @param {Bytes} leaf
 * @param {Api.AuditEvent} event
 */
function describes(leaf, event) {
  const found = fields(leaf);
  const ids = { 2: event.event_id, 8: event.principal_id, 9: event.session_id, 10: event.decision_id, 14: event.on_behalf_of };
  return (
    Object.entries(ids).every(([number, id]) => (found.get(Number(number)) ?? "") === idHex(id)) &&
    found.get(4) === event.timestamp_ms &&
    found.get(6) === hex(new TextEncoder().encode(event.action)) &&
    OUTCOMES[found.get(7) ?? 0] === event.outcome
  );
}

/**
 * Returns the root that a leaf and its path lead to, or nothing if the path doesn't fit the tree's size.
 * Source: RFC 9162 §2.1.3.2.
 * @param {Bytes} leaf
 * @param {number} index
 * @param {number} size
 * @param {Bytes[]} path
 */
export async function rootOf(leaf, index, size, path) {
  let [at, last, hash] = [BigInt(index), BigInt(size) - 1n, await sha256([0], leaf)];
  if (at < 0n || at > last) return undefined;
  for (const sibling of path) {
    if (last === 0n) return undefined;
    const isRight = at % 2n === 1n || at === last;
    hash = await (isRight ? sha256([1], sibling, hash) : sha256([1], hash, sibling));
    while (isRight && at % 2n === 0n && at > 0n) [at, last] = [at / 2n, last / 2n];
    [at, last] = [at / 2n, last / 2n];
  }
  return last === 0n ? hash : undefined;
}

/**
 * Returns the key that has signed a checkpoint.
 * @param {string} note
 * @param {string[]} keys In base64.
 */
async function signer(note, keys) {
  const [body = "", signatures = ""] = note.split("\n\n");
  for (const key of keys) {
    const verifier = await crypto.subtle.importKey("raw", bytes(key), "Ed25519", false, ["verify"]);
    for (const [, signed = ""] of signatures.matchAll(/^— \S+ ([A-Za-z0-9+/]{91}=)$/gm)) {
      if (await crypto.subtle.verify("Ed25519", verifier, bytes(signed).subarray(4), new TextEncoder().encode(`${body}\n`))) return key;
    }
  }
  return undefined;
}

/**
 * Checks each link from the event as it is shown to a signature.
 * @param {Api.AuditEvent} event
 * @param {Api.InclusionProof} proof
 * @param {string[]} keys In base64.
 */
export async function verify(event, proof, keys) {
  const [leaf, [, size, root = ""]] = [bytes(proof.leaf), proof.checkpoint.split("\n")];
  const reached = await rootOf(leaf, proof.leaf_index, Number(size) || 0, proof.path.map(bytes));
  return {
    leaf: describes(leaf, event),
    path: reached !== undefined && hex(reached) === hex(bytes(root)),
    key: await signer(proof.checkpoint, keys),
  };
}
