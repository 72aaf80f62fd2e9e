// What searches for who can call what have in common. They find every call that is granted, with what limits it.

import { api } from "../../api.js";
import { sentence, some } from "../../format.js";
import { badge, list, note, table } from "../../ui/layout.js";
import { callout } from "../../ui/panels.js";
import { plainly } from "../../ui/remedies.js";
import { BLOCKED, obstacleBadges, unreadNote } from "../restrictions.js";
import { unservedNames } from "../servers/outage.js";
import { callObstacles } from "../tools/state.js";
import { allPolicies, policyName } from "./choices.js";
import { conditional, onlyWhen, readPrincipal, readRoles } from "./conditions.js";
import { accountObstacles, allObstacles, readLimits } from "./standing.js";

/** @typedef {{ needs_approval?: boolean, forbidden_by?: string[], depends_on?: string[], step_ups?: string[], refusal?: string }} Terms */
/** @typedef {Call & { account?: Api.Principal, isUnserved: boolean }} Row */
/** @typedef {Awaited<ReturnType<typeof readSources>>} Sources */

const INVOKE = { action: "tool.invoke", action_properties: { or_with_approval: true, with_limits: true } };
const ROLE = "role:";

/** @param {Api.AccessEntity} found @returns {Terms} */
const limitsOf = ({ properties }) => Object(properties);

/**
 * Reads the policies and roles, if a search names any.
 * @param {Api.AccessEntity[]} found
 */
async function readSources(found) {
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
 * @param {Terms} limits
 * @param {Api.Principal | undefined} principal
 * @param {Sources} sources
 */
function reasons({ forbidden_by = [], depends_on = [], step_ups = [], refusal }, principal, sources) {
  const forbids = forbidden_by.map((source) => `${policyName(source, sources.policies)} forbids it`);
  const logins = step_ups.map((requirement) => `it can need a stronger login: ${requirement}`);
  const lines = [...forbids, ...logins, ...depends_on.flatMap((source) => conditionsOf(source, principal, sources))];
  if (!lines.length && refusal) lines.push(plainly(refusal));
  return [...new Set(lines)].map(sentence);
}

/**
 * The search asks only roles and policies, so it says "allowed" only if the user can see that nothing else forbids the call.
 * @param {Api.AccessEntity} found
 * @param {{ principal?: Api.Principal, inTheWay: Obstacle[], restrictions: Restrictions, sources: Sources }} known
 */
function termsOf(found, { principal, inTheWay, restrictions, sources }) {
  const limits = limitsOf(found);
  const notes = reasons(limits, principal, sources).map(note);
  const isBlocked = inTheWay.some((one) => one.label === BLOCKED);
  if (isBlocked || limits.forbidden_by) return [obstacleBadges(inTheWay), !isBlocked && badge("refused", "bad"), notes];
  const depends = notes.length > 0 && badge("depends on the call", "warn");
  const approval = limits.needs_approval && badge("with approval", "warn");
  if (depends || approval || inTheWay.length) return [obstacleBadges(inTheWay), approval, " ", depends, notes];
  return restrictions.responses && principal ? "allowed" : "granted";
}

const CAVEAT =
  "A call can still be refused for its arguments, by a limit on its rate, or because the caller has not connected an account at the server.";

/**
 * Finds a page of the calls that are granted to a principal, or of a tool.
 * @param {Paging} page
 * @param {{ principal?: string, tool?: string }} given
 */
export async function searchCalls(page, { principal, tool }) {
  const question = { subject: { type: "principal", id: principal }, ...INVOKE, resource: { type: "tool", id: tool } };
  const sought = tool ? "ACCESS_SOUGHT_SUBJECT" : "ACCESS_SOUGHT_RESOURCE";
  const answer = await api("POST /v1/access:search", { ...page, question, sought });
  return { ...answer, sources: await readSources(answer.found) };
}

/**
 * @param {Awaited<ReturnType<typeof searchCalls>>} answer
 * @param {Limits} limits
 * @param {{ column: Column<Api.AccessEntity>, advice: string, callOf: (id: string) => Row }} shown
 */
export function callTable({ found, sources }, limits, { column, advice, callOf }) {
  const { restrictions } = limits;
  const terms = (/** @type {Api.AccessEntity} */ one) => {
    const { account, isUnserved, ...call } = callOf(one.id);
    const inTheWay = [...accountObstacles(account, limits, true), ...callObstacles(restrictions, call, isUnserved)];
    return termsOf(one, { principal: account, inTheWay, restrictions, sources });
  };
  return [table(found, [column, ["Terms", terms, "wide"]], advice), found.length > 0 && note(CAVEAT)];
}

/**
 * Says that access is granted, and names what stops its use all the same.
 * @param {{ works: string, granted: string }} titles For when nothing is in the way, and otherwise.
 * @param {{ principals: string[], tools: string[], remarks: string[], details?: string[] }} access The remarks are warnings too.
 */
export async function verdict({ works, granted }, { principals, tools, remarks, details = [] }) {
  const accounts = await Promise.all(principals.map(readPrincipal));
  const [limits, unserved] = await Promise.all([readLimits(accounts[0]), unservedNames().catch(() => new Set())]);
  const { restrictions } = limits;
  /** @type {Map<string, string[]>} */
  const affected = new Map();
  const add = (/** @type {string} */ name, /** @type {Obstacle[]} */ found) => {
    for (const { about } of found) affected.set(about, [...(affected.get(about) ?? []), name]);
  };
  for (const account of accounts.filter((one) => one !== undefined)) {
    add(account.name, allObstacles(account, limits, tools.length > 0));
  }
  for (const tool of tools) add(tool, callObstacles(restrictions, { tool }, unserved.has(tool)));
  const warnings = [...[...affected].map(([about, names]) => `${some(names)}: ${about}`), ...remarks];
  const body = [list([...warnings, ...details]), tools.length > 0 && unreadNote(restrictions)];
  if (warnings.length) return callout("warning", `${granted}, but check this`, body);
  const isKnown = !accounts.includes(undefined) && (restrictions.responses || !tools.length);
  return isKnown ? callout("good", works, body) : callout("info", granted, body);
}
