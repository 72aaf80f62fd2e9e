// Finds what earlier masking rules take from a later one, because the first rule that matches decides.
import { matchesTool } from "../../ui/tool-search.js";
import { strings, usual } from "./settings.js";

/** @typedef {{ types: string[], directions: string[], tools: string[] }} Reach */

/**
 * @param {Entry} rule
 * @param {Api.SensitiveDataType[]} known
 * @returns {Reach}
 */
function reach(rule, known) {
  const types = strings(rule.types).map(usual);
  const labels = strings(rule.labels).map(usual);
  const isNamed = (/** @type {Api.SensitiveDataType} */ type) =>
    types.includes(usual(type.name)) || type.labels.some((label) => labels.includes(usual(label)));
  const matching = known.filter(types.length + labels.length ? isNamed : (type) => type.name !== "BINARY");
  const tools = strings(rule.tools);
  return {
    types: matching.map((type) => type.name),
    directions: ["arguments", "results"].filter((direction) => ["", direction].includes(usual(rule.direction))),
    tools: tools.length ? tools : ["*"],
  };
}

/**
 * @param {Reach} first
 * @param {Reach} second
 * @returns {Reach}
 */
function shared(first, second) {
  const within = (/** @type {Reach} */ inner, /** @type {Reach} */ outer) => inner.tools.filter((tool) => matchesTool(outer.tools, tool));
  return {
    types: first.types.filter((type) => second.types.includes(type)),
    directions: first.directions.filter((direction) => second.directions.includes(direction)),
    tools: [...new Set([...within(first, second), ...within(second, first)])],
  };
}

/**
 * Returns whether the earlier rules, together, leave nothing to a rule.
 * @param {Reach} own
 * @param {Reach[]} earlier
 */
function isCovered(own, earlier) {
  const isTaken = (/** @type {string} */ type, /** @type {string} */ direction) => {
    const tools = earlier.filter((one) => one.types.includes(type) && one.directions.includes(direction)).flatMap((one) => one.tools);
    return own.tools.every((tool) => matchesTool(tools, tool));
  };
  return own.types.length > 0 && own.types.every((type) => own.directions.every((direction) => isTaken(type, direction)));
}

/** @param {Reach} part */
function described({ types, directions, tools }) {
  const data = types.length > 3 ? `${types.length} types` : types.join(", ");
  return `${data} in the ${directions.join(" and ")} of ${tools.includes("*") ? "every tool" : tools.join(", ")}`;
}

/**
 * Says for each rule which earlier ones decide in its place. The text is empty if none changes what it does.
 * @param {Entry[]} rules
 * @param {Api.SensitiveDataType[]} known
 */
export function overlaps(rules, known) {
  const reaches = rules.map((rule) => reach(rule, known));
  return reaches.map((own, index) => {
    const earlier = reaches.slice(0, index);
    const isDead = isCovered(own, earlier);
    const parts = earlier.flatMap((other, at) => {
      const part = shared(own, other);
      const matters = isDead || usual(rules[at]?.action) !== usual(rules[index]?.action);
      return matters && Object.values(part).every((list) => list.length) ? [`Rule ${at + 1} decides first on ${described(part)}.`] : [];
    });
    return { isDead, text: parts.join(" ") };
  });
}

/**
 * Returns the last position at which a new rule still matches something.
 * @param {Entry} rule
 * @param {Entry[]} others
 * @param {Api.SensitiveDataType[]} known
 */
export function lastUsefulPosition(rule, others, known) {
  const own = reach(rule, known);
  const reaches = others.map((other) => reach(other, known));
  const covering = reaches.findIndex((_, at) => isCovered(own, reaches.slice(0, at + 1)));
  return covering < 0 ? others.length : covering;
}
