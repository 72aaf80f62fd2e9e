// Whether a tool can be called: its contract may be active while nothing runs it.
import { api } from "../../api.js";
import { html } from "../../html.js";
import { isOwnTenant, may, me } from "../../me.js";
import { to } from "../../route.js";
import { badge, link, linkButton, note, text } from "../../ui/layout.js";
import { callout } from "../../ui/panels.js";
import { obstacleBadges, obstacles } from "../restrictions.js";
import { isServing, plainCause } from "../servers/state.js";

export const UNSERVED = "No server is running this tool";
/** @type {Record<string, string>} */
export const EFFECTS = { READ_ONLY: "Only reads", IDEMPOTENT: "Changes, safe to repeat", NON_IDEMPOTENT: "Changes, not safe to repeat" };
export const CLASSIFICATIONS = { PUBLIC: "Public", INTERNAL: "Internal", CONFIDENTIAL: "Confidential", RESTRICTED: "Restricted" };

/** @param {Contract} tool */
export const isInService = (tool) => ["ACTIVE", "DEPRECATED"].includes(tool.approval_status);

/** @param {Contract} tool */
export const serverOf = (tool) => tool.compliance_tags.find((tag) => tag.startsWith("server:"))?.slice("server:".length) ?? "";

/**
 * @param {Contract} tool
 * @param {string[]} [unserved] From a list that has the tool.
 */
export const isUnserved = (tool, unserved) => Boolean(unserved?.includes(`${tool.name}@${tool.contract_version}`));

/** @type {Obstacle} */
const NOT_RUNNING = { label: UNSERVED, tone: "bad", about: `${UNSERVED}.` };

/**
 * @param {string} name
 * @param {string} [version]
 */
export const toolLink = (name, version) => (may("contract.read") ? link(to(["tools", "tool", name], { version }), name) : text(name));

/**
 * @param {Restrictions} restrictions
 * @param {Call} call
 * @param {boolean} isDown
 */
export const callObstacles = (restrictions, call, isDown) => [...obstacles(restrictions, call), ...(isDown ? [NOT_RUNNING] : [])];

/**
 * Returns the names of those that have no default version. A toolset of all tools leaves them out.
 * @param {Contract[]} tools
 */
export async function withoutDefault(tools) {
  const own = tools.filter((tool) => isInService(tool) && tool.origin !== "development" && !isOnlyForOthers(tool)).map((tool) => tool.name);
  if (!own.length) return [];
  const { contracts, abridged } = await api("POST /v1/toolsets:preview", { definition: { tools: ["*"] } });
  const offered = new Set(contracts.map((one) => one.contract));
  const last = contracts.at(-1)?.contract ?? "";
  return own.filter((name) => !offered.has(name) && (!abridged || name < last));
}

/** The Host says whether a tool runs only to the tenants that it is offered to. @param {Contract} tool */
function isOnlyForOthers({ offered_to, owner_tenant_id }) {
  return isOwnTenant() && me.tenant === "platform" && offered_to.length > 0 && !offered_to.includes(owner_tenant_id);
}

/**
 * It is green only if the user can see that it runs, and that no policy or response to a threat stops every call.
 * @param {Contract} tool
 * @param {Restrictions} restrictions
 * @param {string[]} [unserved] From a list that has the tool.
 * @param {boolean} [lacksDefault]
 */
export function state(tool, restrictions, unserved, lacksDefault) {
  const found = isInService(tool) ? obstacles(restrictions, { tool: tool.name, version: tool.contract_version }) : [];
  if (isUnserved(tool, unserved)) found.push(NOT_RUNNING);
  if (lacksDefault && isInService(tool)) found.push({ label: "no default version", tone: "bad", about: "" });
  if (found.length) return obstacleBadges(found);
  // The Host says what is blocked only of default versions, and a policy that blocks one may block the others.
  const mayBeBlocked = !restrictions.blocked || restrictions.blocked.tools.has(tool.name);
  const isUnknown = (!unserved || isOnlyForOthers(tool) || !restrictions.responses || mayBeBlocked) && tool.approval_status === "ACTIVE";
  return badge(tool.approval_status, isUnknown ? "plain" : undefined);
}

/**
 * Says why nothing runs a tool, as far as its versions and its server's state show.
 * @param {Contract} tool
 * @param {Contract[]} listed
 * @param {Server} [server]
 */
function causeOf(tool, listed, server) {
  if (server?.state === "SERVER_STATE_FAILING") return `Its server is failing: ${plainCause(server.cause)}`;
  if (server && !isServing(server)) return "Its server is not running.";
  if (server?.changed_tools) return "Its server's tools have changed, and the changes wait for a review.";
  const isLater = (/** @type {Contract} */ one) => one.contract_version.localeCompare(tool.contract_version, "en", { numeric: true }) > 0;
  const rejected = listed.findLast(
    (one) => one.name === tool.name && one.approval_status === "RETIRED" && !one.approved_at && isLater(one),
  );
  if (!rejected) return "";
  return `Version ${rejected.contract_version} was rejected, and a server that has changed a tool no longer runs the old version.`;
}

/**
 * @param {Contract} tool
 * @param {Contract[]} listed Has its other versions.
 * @param {Server} [status] Of its server, for those who may read it.
 */
export function unservedWarning(tool, listed, status) {
  const server = serverOf(tool);
  const advice = server
    ? `Calls fail until the server ${server} runs and offers this version.`
    : "Calls fail until a Runtime connects and offers this version.";
  const servers = server && may("server.read") && linkButton(to(["servers", "server", server]), "Go to the server");
  const runtimes = may("runtime.list") && linkButton(to(["cluster", "runtimes"]), "Go to Runtimes");
  return callout("danger", UNSERVED, html`${text(advice)}${note(causeOf(tool, listed, status))}`, servers || runtimes);
}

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
