// What stops calls that roles and contracts allow: a suspended tenant, a policy that blocks a tool, a response to a threat, or a hard budget that is used up.
import { allItems, api } from "../api.js";
import { moment, sentence } from "../format.js";
import { html } from "../html.js";
import { isOwnTenant, may } from "../me.js";
import { to } from "../route.js";
import { badge, linkButton, list, note } from "../ui/layout.js";
import { callout } from "../ui/panels.js";
import { allPolicies, openPolicy, policyName } from "./access/choices.js";
import { currentRates, isPriced } from "./cost/prices.js";

/** @typedef {Awaited<ReturnType<typeof readRestrictions>>} Restrictions `responses`, `blocked` and `budgets` are missing if the user can't read them. */
/** @typedef {{ tool?: string, version?: string, principal?: string }} Call A tool's name and version, and a principal's id. */
/** @typedef {{ label: string, tone: "warn" | "bad", about: string }} Obstacle */

/** @type {Record<string, Obstacle>} */
const RESPONSES = {
  quarantine_tool: { label: "in quarantine", tone: "bad", about: "The tool is in quarantine, so its calls are refused" },
  suspend: { label: "suspended", tone: "bad", about: "The account is suspended, so its calls are refused" },
  throttle: { label: "throttled", tone: "warn", about: "The account is throttled, so calls beyond its rate are refused" },
  require_approval: { label: "every call held", tone: "warn", about: "Each call of the account waits for an approver" },
};
/** @type {Obstacle} */
const SUSPENDED_TENANT = { label: "tenant suspended", tone: "bad", about: "The tenant is suspended, so all its calls are refused." };

export const BLOCKED = "blocked by a policy";

/** Returns the tools whose default version a policy forbids to everybody, by their names, and the policies to name. */
async function blockedTools() {
  if (!may("authorization.search")) return undefined;
  const question = { action: "tool.invoke", action_properties: { with_limits: true }, resource: { type: "tool" } };
  const found = await allItems("found", (page) => api("POST /v1/access:search", { ...page, question, sought: "ACCESS_SOUGHT_RESOURCE" }));
  /** @type {Map<string, { version: string, forbidden_by: string[] }>} */
  const tools = new Map(found.map((one) => [one.id, Object(one.properties)]));
  const policies = tools.size > 0 ? await allPolicies() : [];
  return { tools, policies };
}

/**
 * Returns the ids of the policies that forbid a tool to everybody.
 * @param {Restrictions["blocked"]} blocked
 * @param {Call} call
 */
function blocking(blocked, { tool = "", version }) {
  const found = blocked?.tools.get(tool);
  return found && (!version || version === found.version) ? found.forbidden_by : [];
}

async function responses() {
  if (!may("incident.read")) return undefined;
  const { actions } = await api("GET /v1/threats");
  return actions;
}

async function spentBudgets() {
  if (!may("budget.list")) return undefined;
  const budgets = await allItems("budgets", (page) => api("GET /v1/budgets", page));
  const hard = budgets.filter(({ budget, state }) => budget?.auto_shutdown && state);
  return hard.filter((one) => one.state === "EXCEEDED" || one.spent_micros >= (one.budget?.amount ?? 0));
}

/** A suspended tenant's own people are refused every page. */
async function isTenantSuspended() {
  if (isOwnTenant() || !may("tenant.read")) return false;
  const { status } = await api("GET /v1/tenants/{tenant_id}");
  return status === "TENANT_STATUS_SUSPENDED";
}

/** Reads what the user may. A page must show even if these can't be read. */
export async function readRestrictions() {
  const [actions, blocked, budgets, isSuspended] = await Promise.all([
    responses().catch(() => undefined),
    blockedTools().catch(() => undefined),
    spentBudgets().catch(() => undefined),
    isTenantSuspended().catch(() => false),
  ]);
  const rates = budgets?.length ? await currentRates().catch(() => undefined) : undefined;
  return { responses: actions, blocked, budgets, rates, isSuspended };
}

/**
 * @param {Api.BudgetStatus} status
 * @param {Call} call
 */
function covers({ budget }, { tool, principal }) {
  if (budget?.scope === "BUDGET_SCOPE_TOOL") return budget.target === tool;
  if (budget?.scope === "BUDGET_SCOPE_PRINCIPAL") return budget.target === principal;
  return budget?.scope === "BUDGET_SCOPE_TENANT";
}

/** @param {Api.BudgetStatus} status */
const usedUp = ({ budget }) => `The budget ${budget?.name} is used up, so calls with a price are refused.`;

/**
 * Returns what stands in the way of the calls of a tool, of a principal, or of both together.
 * @param {Restrictions} restrictions
 * @param {Call} call
 * @returns {Obstacle[]}
 */
export function obstacles({ responses = [], blocked, budgets = [], rates, isSuspended }, call) {
  const found = isSuspended ? [SUSPENDED_TENANT] : [];
  for (const source of blocking(blocked, call)) {
    const about = sentence(`${policyName(source, blocked?.policies ?? [])} forbids this tool to everybody, whatever their roles grant.`);
    found.push({ label: BLOCKED, tone: "bad", about });
  }
  for (const { action, target, until_ms } of responses) {
    const obstacle = RESPONSES[action];
    const applies = target === (action === "quarantine_tool" ? call.tool : call.principal);
    if (obstacle && applies) found.push({ ...obstacle, about: `${obstacle.about}${until_ms ? ` until ${moment(until_ms)}` : ""}.` });
  }
  for (const status of budgets.filter((one) => covers(one, call))) {
    // Whether an account can call anything that has a price isn't known here.
    const isOfTenant = !call.tool && status.budget?.scope === "BUDGET_SCOPE_TENANT";
    const label = isOfTenant ? "tenant's budget stops priced calls" : "budget used up";
    if (!call.tool || isPriced(status, rates, call.tool)) found.push({ label, tone: "warn", about: usedUp(status) });
  }
  return found;
}

/** @param {Obstacle[]} found */
export const isBarred = (found) => found.some((one) => one.tone === "bad");

/** Returns nothing if there are none. @param {Obstacle[]} found */
export function obstacleBadges(found) {
  const tones = new Map(found.map((one) => [one.label, one.tone]));
  return tones.size ? [...tones].map(([label, tone]) => html`${badge(label, tone)} `) : undefined;
}

/**
 * @param {Restrictions} restrictions
 * @param {string} action
 */
export const targetsOf = ({ responses = [] }, action) => responses.filter((one) => one.action === action).map((one) => one.target);

/**
 * Says what restricts the calls that a page is about, also what hits only some of them, and what the user can't know.
 * @param {Restrictions} restrictions
 * @param {Call} [call]
 */
export function restrictionNotice(restrictions, call = {}) {
  const found = obstacles(restrictions, call);
  const budgets = restrictions.budgets ?? [];
  const isShared = (/** @type {Api.BudgetStatus} */ { budget }) => /COST_CENTER|PROJECT/.test(budget?.scope ?? "");
  // Also where the tool's price isn't known.
  const spent = budgets.filter((one) => covers(one, call) && !one.unpriced_tools.includes(call.tool ?? ""));
  const lines = [
    ...new Set([...found.map((one) => one.about), ...spent.map(usedUp)]),
    ...targetsOf(restrictions, "block_address").map((address) => `Calls from ${address} are refused.`),
    ...targetsOf(restrictions, "quarantine_runtime").map((runtime) => `The Runtime ${runtime} is in quarantine, and gets no calls.`),
    ...budgets.filter(isShared).map(({ budget }) => `The budget ${budget?.name} of ${budget?.target} is used up.`),
  ];
  const buttons = [
    blocking(restrictions.blocked, call).map((source) => openPolicy(source, restrictions.blocked?.policies ?? [])),
    Boolean(restrictions.responses?.length) && linkButton(to(["security", "risks"]), "Go to the responses"),
    budgets.length > 0 && linkButton(to(["cost", "budgets"]), "Go to Budgets"),
  ];
  const title = isBarred(found) ? "Calls are refused" : "Some calls are restricted";
  return [lines.length > 0 && callout(isBarred(found) ? "danger" : "warning", title, list(lines), buttons), unreadNote(restrictions)];
}

/** @param {Restrictions} restrictions */
export function unreadNote(restrictions) {
  const unread = [
    !restrictions.responses && "quarantines and other responses to threats (incident.read)",
    !restrictions.blocked && "policies that block a tool (authorization.search)",
    !restrictions.budgets && "budgets (budget.list)",
  ].filter(Boolean);
  return (
    unread.length > 0 &&
    note(`These can also stop calls, but you lack the permission to see them, or they couldn't be read: ${unread.join("; ")}.`)
  );
}
