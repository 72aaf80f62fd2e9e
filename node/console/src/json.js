// Reads files and JSON, and shows JSON, without changing what they say.

/** @type {{ rawJSON?: (text: string) => unknown }} */
const { rawJSON } = /** @type {object} */ (JSON);

/**
 * Parses JSON. A number with more digits than a double holds stays as written, where the browser can do that.
 * @param {string} text
 */
export function parse(text) {
  /** @type {(key: string, value: unknown, context?: { source?: string }) => unknown} */
  const exact = (_, value, { source = "" } = {}) =>
    typeof value === "number" && source.length > 15 && String(value) !== source && rawJSON ? rawJSON(source) : value;
  return /[\d.]{16}/.test(text) ? JSON.parse(text, exact) : JSON.parse(text);
}

/** @param {unknown} value */
export const pretty = (value) => JSON.stringify(value, null, 2) ?? "";

/**
 * Returns the members of an object, and none of anything else.
 * @param {unknown} value
 * @returns {Record<string, unknown>}
 */
export const members = (value) => (typeof value === "object" && !Array.isArray(value) ? { ...value } : {});

/**
 * Parses what a person typed or pasted.
 * @param {string} text
 * @param {string} what
 */
export function typed(text, what) {
  try {
    return parse(text.replace(/^\uFEFF/, ""));
  } catch (error) {
    throw new Error(`${what} is not JSON: ${error instanceof Error && error.message}`);
  }
}

/** @param {string} base64 */
export const bytes = (base64) => Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));

/**
 * Reads a file as UTF-8, or as the UTF-16 that Windows PowerShell writes.
 * @param {File} file
 */
export async function decode(file) {
  const content = new Uint8Array(await file.arrayBuffer());
  const encoding = { 255: "utf-16le", 254: "utf-16be" }[content[0] ?? 0] ?? "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(content);
  } catch {
    throw new Error(`${file.name} is not text in UTF-8; save it as that`);
  }
}
