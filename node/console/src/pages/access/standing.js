// What a principal is, and whether it can act now.
import { allItems, api } from "../../api.js";
import { words } from "../../format.js";
import { may } from "../../me.js";
import { badge } from "../../ui/layout.js";
import { isBarred, obstacleBadges, obstacles, readRestrictions } from "../restrictions.js";
import { hasEnded } from "./assign.js";
import { assignmentsOf, readRoles } from "./conditions.js";
import { hasAction } from "./granting.js";

/** @typedef {Awaited<ReturnType<typeof readLimits>>} Limits */

/** @param {Api.Principal} principal */
export const kindOf = ({ type }) => (type === "USER" ? "person" : words(type));

/** @type {(label: string, about: string) => Obstacle} */
const warning = (label, about) => ({ label, tone: "warn", about });
const NO_KEY = warning("no key", "The account has no key.");
const NO_AGENT = warning("lacks the role agent", "Without the role agent, the account can't open a session.");
const FEW_SESSIONS = warning("sessions restricted", "The account can't open some or all sessions.");

/** @param {string} id The tenant's. */
async function sessionOpeners(id) {
  const question = { subject: { type: "principal" }, action: "session.create", resource: { type: "tenant", id } };
  const found = await allItems("found", (page) => api("POST /v1/access:search", { ...page, question, sought: "ACCESS_SOUGHT_SUBJECT" }));
  return new Set(found.map((one) => one.id));
}

/** Reads what can stop the accounts of its tenant, as far as the user may. @param {Api.Principal} [principal] */
export async function readLimits(principal) {
  const [restrictions, roles, openers] = await Promise.all([
    readRestrictions(),
    may("role.list") ? readRoles().catch(() => undefined) : undefined,
    principal && may("authorization.search") ? sessionOpeners(principal.tenant_id).catch(() => undefined) : undefined,
  ]);
  return { restrictions, roles, openers };
}

/**
 * @param {Api.Principal} principal
 * @param {Limits} limits
 * @param {boolean} hasTools Only an account that is granted a tool needs a session.
 */
function sessionObstacles(principal, { roles, openers }, hasTools) {
  const has = (/** @type {string} */ action) => roles && hasAction(assignmentsOf(principal, roles), action, roles.byName);
  if (openers?.has(principal.principal_id) || !(hasTools || has("tool.invoke"))) return [];
  if (roles && !has("session.create")) return [NO_AGENT];
  return openers ? [FEW_SESSIONS] : [];
}

/** Its status stays "active" in the API while it is suspended, and after its end. @param {Api.Principal} principal */
function barredAs(principal) {
  if (principal.status !== "PRINCIPAL_ACTIVE") return words(principal.status);
  if (hasEnded(principal)) return "expired";
  return principal.suspended_until_ms > 0 ? "suspended" : "";
}

/**
 * Returns what stops its calls, whatever the tool.
 * @param {Api.Principal | undefined} principal
 * @param {Limits} limits
 * @param {boolean} hasTools
 * @returns {Obstacle[]}
 */
export function accountObstacles(principal, limits, hasTools) {
  if (!principal) return [];
  const label = barredAs(principal);
  if (label) return [{ label, tone: "bad", about: `The account is ${label}.` }];
  const canLogIn = principal.api_keys.length + principal.persons.length + principal.certificate_identities.length > 0;
  return [...(canLogIn ? [] : [NO_KEY]), ...sessionObstacles(principal, limits, hasTools)];
}

/**
 * Adds the responses and budgets that restrict it, unless it can do nothing at all.
 * @param {Api.Principal} principal
 * @param {Limits} limits
 */
export function allObstacles(principal, limits, hasTools = false) {
  const own = accountObstacles(principal, limits, hasTools);
  return isBarred(own) ? own : [...own, ...obstacles(limits.restrictions, { principal: principal.principal_id })];
}

/**
 * @param {Api.Principal} principal
 * @param {Limits} limits
 */
export function standing(principal, limits) {
  const isKnown = limits.restrictions.responses && limits.roles;
  return obstacleBadges(allObstacles(principal, limits)) ?? badge(principal.status, isKnown ? undefined : "plain");
}
