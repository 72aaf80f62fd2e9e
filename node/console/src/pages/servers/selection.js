// A server's "Only these tools" and "Never these tools". The Host wants the server's own names there, and the pages show prefixed ones.
import { api } from "../../api.js";
import { sentence } from "../../format.js";
import { Problem } from "../../http.js";
import { may } from "../../me.js";
import { toolsOf } from "./state.js";

const LIST_RETRIES = 12;
const LIST_POLL_MS = 400;
const UNCHECKED = "The tools' names could not be compared with the server's list. “Check for changes” does that once it serves.";
const NARROWED =
  "Calls of a tool that is now left out fail as soon as the server has restarted. Agents still see it until you retire it with “Review the changes”.";

/** @param {Definition} definition */
const selects = ({ include = [], exclude = [] }) => include.length + exclude.length > 0;

/**
 * Takes the prefix off each name that is a tool's name in the catalogue, unless the server has a tool of that very name.
 * @param {string} server
 * @param {import("./settings.js").Settings["definition"]} definition
 */
export async function withOwnNames(server, definition = {}) {
  const { prefix = `${server}_`, include = [], exclude = [] } = /** @type {Definition} */ (definition);
  if (!may("contract.list") || ![...include, ...exclude].some((name) => name.startsWith(prefix))) return definition;
  const tools = await Promise.all([toolsOf(server, "ACTIVE"), toolsOf(server, "DRAFT"), toolsOf(server, "RETIRED")]);
  const shown = new Set(tools.flat().map((tool) => tool.name));
  const isShown = (/** @type {string} */ name) => name.startsWith(prefix) && shown.has(name) && !shown.has(prefix + name);
  const own = (/** @type {string[]} */ names) => [...new Set(names.map((name) => (isShown(name) ? name.slice(prefix.length) : name)))];
  return { ...definition, include: own(include), exclude: own(exclude) };
}

/**
 * After a change, the Host has no list until a bridge sends it again.
 * @param {string} name
 */
async function preview(name) {
  for (let retry = 0; ; retry++) {
    try {
      return await api("POST /v1/servers/{name}:upgrade", { name, dry_run: true });
    } catch (error) {
      if (!(error instanceof Problem) || error.body.code !== "STATE_CONFLICT" || retry === LIST_RETRIES) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, LIST_POLL_MS));
  }
}

/**
 * Returns a sentence for each name that matches no tool, and says what becomes of active tools that are left out.
 * @param {Server} stored
 */
export async function selectionWarnings({ name, definition }) {
  if (!definition || !selects(definition)) return [];
  const inBoth = definition.include.filter((tool) => definition.exclude.includes(tool));
  return [...inBoth.map((tool) => `${tool} is in both lists, so it is left out.`), ...(await compared(name, definition))];
}

/**
 * @param {string} name
 * @param {Definition} definition
 */
async function compared(name, definition) {
  if (!may("server.upgrade")) return [UNCHECKED];
  try {
    const { refused, changes } = await preview(name);
    const unknown = refused.filter((one) => definition.include?.includes(one.name));
    const warnings = unknown.map((one) => `“Only these tools” has ${one.name}, but ${one.reason}.`);
    return changes.some((change) => change.kind === "TOOL_CHANGE_KIND_REMOVED") ? [...warnings, NARROWED] : warnings;
  } catch (error) {
    const isUnmatched = error instanceof Problem && error.body.code === "INVALID_REQUEST";
    return [isUnmatched ? `${sentence(error.message)}. Correct that under Settings.` : UNCHECKED];
  }
}
