// What searches for who can call what have in common. They find every call that is granted, with what limits it.
import { sentence } from "../../format.js";
import { badge, note } from "../../ui/layout.js";
import { plainly } from "../../ui/remedies.js";
import { BLOCKED, obstacleBadges } from "../restrictions.js";
import { allPolicies } from "./choices.js";
import { conditional, onlyWhen, readRoles } from "./conditions.js";
import { policyName } from "./sources.js";

/** @typedef {{ needs_approval?: boolean, forbidden_by?: string[], depends_on?: string[], refusal?: string }} Limits */
/** @typedef {Awaited<ReturnType<typeof readSources>>} Sources */

export const INVOKE = { action: "tool.invoke", action_properties: { or_with_approval: true, with_limits: true } };
const ROLE = "role:";

/** @param {Api.AccessEntity} found @returns {Limits} */
const limitsOf = ({ properties }) => Object(properties);

/**
 * Reads the policies and roles, if a search names any.
 * @param {Api.AccessEntity[]} found
 */
export async function readSources(found) {
  const named = found.map(limitsOf).flatMap(({ forbidden_by = [], depends_on = [] }) => [...forbidden_by, ...depends_on]);
  const isRole = (/** @type {string} */ source) => source.startsWith(ROLE);
  const [policies, roles] = await Promise.all([named.every(isRole) ? [] : allPolicies(), named.some(isRole) ? readRoles() : undefined]);
  return { policies, roles };
}

/**
 * @param {string} source
 * @param {Api.Principal | undefined} principal
 * @param {Sources} sources
 */
function conditionsOf(source, principal, { policies, roles }) {
  if (!source.startsWith(ROLE)) return [`${policyName(source, policies)} has a condition`];
  const role = source.slice(ROLE.length);
  const assignments = roles ? conditional(principal, [role], roles) : [];
  return assignments.length ? assignments.map(onlyWhen) : [`the role ${role} counts only under a condition`];
}

/**
 * Returns why roles and policies refuse all or some of these calls, in sentences.
 * @param {Limits} limits
 * @param {Api.Principal | undefined} principal
 * @param {Sources} sources
 */
function reasons({ forbidden_by = [], depends_on = [], refusal }, principal, sources) {
  const forbids = forbidden_by.map((source) => `${policyName(source, sources.policies)} forbids it`);
  const lines = [...forbids, ...depends_on.flatMap((source) => conditionsOf(source, principal, sources))];
  if (!lines.length && refusal) lines.push(plainly(refusal));
  return [...new Set(lines)].map(sentence);
}

/**
 * The search asks only roles and policies, so it says "allowed" only if the user can see that nothing else forbids the call.
 * @param {Api.AccessEntity} found
 * @param {{ principal?: Api.Principal, inTheWay: Obstacle[], restrictions: Restrictions, sources: Sources }} known
 */
export function termsOf(found, { principal, inTheWay, restrictions, sources }) {
  const limits = limitsOf(found);
  const notes = reasons(limits, principal, sources).map(note);
  const isBlocked = inTheWay.some((one) => one.label === BLOCKED);
  if (isBlocked || limits.forbidden_by) return [obstacleBadges(inTheWay), !isBlocked && badge("refused", "bad"), notes];
  const depends = notes.length > 0 && badge("depends on the call", "warn");
  const approval = limits.needs_approval && badge("with approval", "warn");
  if (depends || approval || inTheWay.length) return [obstacleBadges(inTheWay), approval, " ", depends, notes];
  return restrictions.responses ? "allowed" : "granted";
}

export const caveat = () =>
  note(
    "A call can still be refused for its arguments, by a limit on its rate, or because the caller has not connected an account at the server.",
  );
