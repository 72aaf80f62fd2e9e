// A contract's tags: those that people set, and those that tie it to its server's tool.

/** The fingerprints of the server's tool. A bridge serves the contract only while one of them matches. */
export const isFingerprint = (/** @type {string} */ tag) => /^mcp-(tool|shape):/.test(tag);

/** Tags that an import sets, and no form changes. */
export const isPin = (/** @type {string} */ tag) => isFingerprint(tag) || tag === "mcp" || tag.startsWith("server:");

/** @type {Option[]} */
export const KNOWN_TAGS = [
  { value: "results:untrusted", about: "Outsiders may have written its results" },
  { value: "results:trusted", about: "Only your own people write its results" },
  { value: "results:withhold", about: "Results with instructions or secrets are withheld" },
  { value: "results:record", about: "Such results are passed on, and only recorded" },
  { value: "acts:outside", about: "It can send data or money to outsiders" },
  { value: "acts:inside", about: "It reaches nobody outside" },
];
