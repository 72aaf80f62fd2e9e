// A REST API's OpenAPI document, and the choice of its operations.
import { items } from "../../format.js";

/**
 * @param {Api.ServerOpenapi} [stored]
 * @returns {Field[]}
 */
export const choiceFields = (stored) => [
  {
    name: "operations",
    label: "Only these operations",
    value: stored?.operations.join(" "),
    hint: "Such as list* or !delete*. By default, all.",
  },
  { name: "tags", label: "Only these tags", value: stored?.tags.join(", "), hint: "With commas between them." },
  { name: "methods", label: "Only these methods", value: stored?.methods.join(" "), hint: "GET alone gives tools that change nothing." },
  { name: "paths", label: "Only these paths", value: stored?.paths.join(" "), hint: "Such as /orders* or !/admin*." },
];

/** @param {Values} value */
export const choiceOf = (value) => ({
  operations: items(value("operations")),
  tags: value("tags")
    .split(/\s*,\s*/)
    .filter(Boolean),
  methods: items(value("methods")),
  paths: value("paths").split(/\s+/).filter(Boolean),
});

/**
 * Returns a document as the API takes it: compressed, since a large one would not fit a request, and in base64.
 * @param {string} text
 */
export async function packed(text) {
  const compressed = new Blob([text]).stream().pipeThrough(new CompressionStream("gzip"));
  const bytes = new Uint8Array(await new Response(compressed).arrayBuffer());
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}
