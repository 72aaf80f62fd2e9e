// Requests to the node that served the page, and whether it answers.
import { Store } from "./html.js";
import { parse } from "./json.js";

export const connected = new Store(true);
/** The Host's warnings about the changes that were made. */
export const warned = new Store(/** @type {string[]} */ ([]));

/**
 * The browser joins the headers with commas, so the Host escapes those within a warning, like all that isn't ASCII.
 * @param {Response} response
 */
export function warningsOf(response) {
  const joined = response.headers.get("aesp-warning");
  if (!joined) return [];
  const character = (/** @type {string} */ _, /** @type {string} */ hex) => String.fromCodePoint(Number.parseInt(hex, 16));
  return joined.split(", ").map((text) => text.replace(/\\u\{((?:10|[\da-f])?[\da-f]{1,4})\}/g, character));
}

/**
 * @param {string} method
 * @param {string} url
 */
export const isRead = (method, url) =>
  method === "GET" ||
  (method === "POST" && /^\/v1\/rpc\/\w+\/(List|Get|WhoAmI)|[:/](validate|simulate|evaluate|preview|parse|search|report)$/.test(url));

/** A refusal, with the Host's problem document. */
export class Problem extends Error {
  /** @param {Partial<Api.Problem>} body */
  constructor(body) {
    super(body.detail);
    this.body = body;
  }

  /** Whether the same request may succeed later by itself. */
  get passes() {
    return [0, 502, 503, 504].includes(this.body.status ?? 0);
  }
}

/**
 * Sends a request with the login's cookie. The header tells the Host that no other site made it.
 * @param {string} method
 * @param {string} url
 * @param {unknown} [body]
 * @param {AbortSignal} [signal]
 * @param {string} [key] An API key, which is sent in place of the cookie.
 */
export async function send(method, url, body, signal, key) {
  const headers = new Headers(key ? { authorization: `Bearer ${key}` } : { "x-aesp-console": "1" });
  headers.set("content-type", "application/json");
  const credentials = key ? "omit" : "same-origin";
  const response = await fetch(url, { method, headers, credentials, signal, body: JSON.stringify(body), cache: "no-store" }).catch(
    (error) => {
      if (signal?.aborted) throw error;
    },
  );
  if (response?.headers.get("content-type") === "application/problem+json") {
    connected.set(true);
    throw new Problem(await response.json());
  }
  // Any other failure comes from the network or a load balancer.
  connected.set(response?.ok ?? false);
  // The warnings of a dry run or of drafts are about what would follow.
  const { dry_run, drafts_only } = Object(body);
  const warnings = response?.ok && !isRead(method, url) && !dry_run && !drafts_only ? warningsOf(response) : [];
  if (warnings.length) warned.set([...new Set([...warned.value, ...warnings])]);
  if (response?.ok) return response;
  const next = method === "GET" ? "the page tries again by itself" : "check whether it was done before you repeat it";
  throw new Problem({ status: 0, detail: "the Host does not answer", next });
}

/** @param {Response} response */
export const json = async (response) => parse(await response.text());

/**
 * Yields the data of each server-sent event, until the one named `end`.
 * @param {Response} response
 */
export async function* events(response) {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  const broken = new Problem({ status: 0, detail: "the connection broke off", next: "try again" });
  for (let rest = ""; ;) {
    const part = await reader?.read().catch(() => undefined);
    if (!part || part.done) throw broken;
    const blocks = part.value.split("\n\n");
    // Only a line feed at the seam can end an event there, so a long event isn't searched again and again.
    blocks.splice(0, 1, ...(part.value[0] === "\n" ? (rest + blocks[0]).split("\n\n") : [rest + blocks[0]]));
    rest = blocks.pop() ?? "";
    for (const block of blocks) {
      const field = (/** @type {string} */ name) =>
        block
          .split("\n")
          .find((line) => line.startsWith(name))
          ?.slice(name.length);
      const [name, data] = [field("event: "), field("data: ")];
      if (name === "end") return;
      if (name === "error") throw new Problem(parse(data ?? "{}"));
      if (data) yield parse(data);
    }
  }
}
