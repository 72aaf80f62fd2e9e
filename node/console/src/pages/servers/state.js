// What a server is, and how it does, in the user's words.
import { allItems, api } from "../../api.js";
import { MINUTE, sentence } from "../../format.js";
import { badge } from "../../ui/layout.js";
import { plainly } from "../../ui/remedies.js";

/** @typedef {Partial<Api.ServerDefinition>} Definition */

/** @type {Record<string, [string, Tone]>} */
const STATES = {
  SERVER_STATE_SERVING: ["serving", "good"],
  SERVER_STATE_STARTING: ["starting", "info"],
  SERVER_STATE_FAILING: ["failing", "bad"],
};

const LAUNCHER = /^(?:npx|uvx|bunx|node|python[\d.]*)$/;
const LAUNCHER_FLAGS = ["-y", "--yes", "-m"];

/** @param {{ state: Api.ServerState, cause: string }} status A server's, or that at one bridge. */
export function stateBadge({ state, cause }) {
  if (state === "SERVER_STATE_SERVING" && cause) return badge("serving", "warn");
  return badge(...(STATES[state] ?? ["no bridge", "warn"]));
}

/** @param {Server} server */
export const isServing = (server) => server.state === "SERVER_STATE_SERVING";

/** Whether the Host knows how it is reached, and not only a bridge's own file. @param {Server} server */
export const isManaged = (server) => Boolean(server.definition?.remote || server.definition?.program);

/**
 * @param {Definition} [definition]
 * @returns {{ label: string, icon: Icon }}
 */
export function kindOf(definition) {
  if (definition?.remote?.openapi) return { label: "REST API", icon: "grid" };
  if (definition?.remote) return { label: "Remote server", icon: "globe" };
  if (definition?.program) return { label: "Program", icon: "terminal" };
  return { label: "In a bridge's file", icon: "server" };
}

/** Quotes a word for a shell, if it needs that. @param {string} word */
const quoted = (word) => (/^[\w.,:/=@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** @param {string[]} words */
export const commandLine = (words) => words.map(quoted).join(" ");

/** Returns its URL or its command. @param {Definition} [definition] */
export const targetOf = (definition) => definition?.remote?.url ?? commandLine(definition?.program?.command ?? []);

/** Returns its URL's host, or its program's name: after a launcher, that of the package or script. @param {Definition} [definition] */
export function shortTargetOf(definition) {
  if (definition?.remote) return /^\w+:\/\/(?:[^/?#]*@)?(\[.*?\]|[^/?#:]*)/.exec(definition.remote.url)?.[1] ?? "";
  const nameOf = (/** @type {string} */ word) => (word.startsWith("@") ? word : word.replace(/^.*[/\\]/, ""));
  const [program = "", ...args] = definition?.program?.command ?? [];
  const [launched = ""] = args.filter((word) => !LAUNCHER_FLAGS.includes(word));
  const isLaunched = LAUNCHER.test(nameOf(program)) && /^[^-]/.test(launched);
  return nameOf(isLaunched ? launched : program);
}

/** Returns a cause with bridges' names, and without the command that a button stands for here. @param {string} cause */
export function plainCause(cause) {
  const named = cause.replace(/bridge node:(\S+)\/[\w.-]+/g, "built-in bridge of $1");
  return sentence(plainly(named.replace(/; to start one: aesp .*$/s, "").replace(/`([^`]*)`/g, "“$1”")));
}

/** Whether it answers 401, and has no credentials that the answer could be about. @param {Server} server */
export function wantsLogin({ definition, secret_names, statuses }) {
  if (!definition?.remote || definition.remote.oauth || definition.credential_in) return false;
  const hasSecrets = secret_names.length > 0 || Object.keys(definition.secret_references).length > 0;
  return !hasSecrets && statuses.some((status) => status.wants_login);
}

/** Whether only a bridge that somebody starts can run it, and none does. @param {Server} server */
export function lacksBridge({ definition, state }) {
  const needsOne = Boolean(definition?.program) || Object.keys(definition?.labels ?? {}).length > 0;
  return needsOne && state === "SERVER_STATE_NO_BRIDGE";
}

/** Whether it is at a private address that none of its bridges may reach. @param {Server} server */
export const isOutOfReach = ({ state, cause }) => state === "SERVER_STATE_FAILING" && cause.includes("is not a public address");

/** Whether one of its bridges must be started with another command, though others may serve it. @param {{ cause: string }} status */
export const needsOtherCommand = ({ cause }) => cause.includes("start the bridge with --");

/** Whether an administrator has tools to look at. The Host lists those of a REST API or an OAuth server on request. @param {Server} server */
export function awaitsReview(server) {
  if (server.draft_tools > 0 || server.changed_tools > 0) return true;
  const remote = server.definition?.remote;
  return server.active_tools === 0 && Boolean(remote?.openapi || (remote?.oauth && isServing(server)));
}

/** @param {Server} server */
function isAboutToChange(server) {
  const hasTools = server.active_tools > 0 || awaitsReview(server);
  const age = Date.now() - server.updated_at_ms;
  if (server.state === "SERVER_STATE_STARTING" || age < MINUTE / 4) return true;
  return age < 5 * MINUTE && !(isServing(server) && hasTools);
}

/** Returns after how many milliseconds to read these servers again. Each read is an audit event. @param {Server[]} servers */
export const pace = (servers) => (servers.some(isAboutToChange) ? 1500 : 30_000);

export async function allServers() {
  return allItems("servers", (page) => api("GET /v1/servers", page));
}

/** @param {Api.Routes["GET /v1/contracts"][0]} filter */
export const allContracts = (filter) => allItems("contracts", (page) => api("GET /v1/contracts", { ...page, ...filter }));

/**
 * @param {string} name A server's.
 * @param {Api.ContractStatus} [status] Without one, all versions.
 */
export const toolsOf = (name, status) => allContracts({ status, tag: `server:${name}` });

/** @param {string} runtime_id */
export const bridgeName = (runtime_id) => runtime_id.replace(/^node:(.+)\/.*/, "Built-in bridge of $1");
