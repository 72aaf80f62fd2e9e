// Refused requests, each with the way to what would change the answer: a grant, a policy or a response to a threat.

import { api } from "../../api.js";
import { sentence } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { param, to } from "../../route.js";
import { isAboutMasking } from "../../ui/causes.js";
import { badge, card, code, linkButton, note, table, text } from "../../ui/layout.js";
import { load, paged } from "../../ui/load.js";
import { named, who } from "../../ui/names.js";
import { callout } from "../../ui/panels.js";
import { plainReason } from "../../ui/remedies.js";
import { timeLink } from "../events.js";
import { isHeld, outcomeBadge, outcomeOf, UNSUCCESSFUL } from "../outcomes.js";
import { giveRealValues } from "../policies/gallery.js";
import { verdict } from "./callable.js";
import { allPolicies, GONE, GUARD_RAIL, isGone, openPolicy, policyName, policyOf } from "./choices.js";
import { readRoles } from "./conditions.js";
import { accessOf, conditionsAgainst, deed, grant, lacksRole, stillRefused, toolOf } from "./grant.js";

/** @type {Api.EventType[]} */
const TYPES = ["AUTHORIZATION", "TOOL_INVOCATION"];
/** Each check takes requests, which are audit events. */
const MAX_CHECKED = 25;

/** @typedef {{ mended: boolean, gone?: boolean, conditions?: string[] }} Finding `conditions` is missing if the roles were not read. */
/** @type {Finding} */
const UNCHECKED = { mended: false };

/**
 * @param {Api.AuditEvent} event
 * @param {Api.Policy[]} policies
 */
function forbidding({ policy_violations }, policies) {
  return policy_violations.map((source) => {
    const isNamed = policyOf(source, policies) || source.startsWith(GUARD_RAIL);
    if (isNamed) return openPolicy(source, policies) ?? note(sentence(policyName(source, policies)));
    return may("policy.list") && note("The policy was deleted since");
  });
}

/**
 * Finds out whether a refusal for want of a role still stands, and on which conditions.
 * @param {Api.AuditEvent} event
 * @param {Roles} roles
 * @returns {Promise<Finding>}
 */
async function examine(event, roles) {
  if (await isGone(toolOf(event))) return { mended: false, gone: true };
  const [refused, conditions] = await Promise.all([stillRefused(event), conditionsAgainst(event, roles)]);
  return { mended: !refused.length, conditions };
}

/** Where a condition failed, the way leads to it: a new role would bypass it. @param {Api.AuditEvent} event */
function openAccounts({ principal_id, on_behalf_of }) {
  const open = (/** @type {string} */ id, /** @type {string} */ label) => id && linkButton(to(["access", "principal", id]), label);
  return may("principal.read") && [open(principal_id, "Open the account"), open(on_behalf_of, "Open the user's account")];
}

/** Only a token can be reversed; a mask needs a rule that makes tokens in its place. @param {Api.AuditEvent} event */
function unmasking(event) {
  if (!event.reason.includes("a token of the type")) return may("config.read") && linkButton(to(["privacy", "masking"]), "Go to Masking");
  return may("policy.update")
    ? giveRealValues([toolOf(event)])
    : note("The template “Give tools the real values” mends it, and needs policy.update");
}

/**
 * @param {Api.AuditEvent} event
 * @param {Api.Policy[]} policies
 * @param {Finding} finding
 */
function ways(event, policies, { gone, conditions }) {
  if (gone) return badge("the tool is gone", "plain");
  if (conditions?.length) return openAccounts(event);
  if (lacksRole(event)) return grant(event);
  if (isAboutMasking(event.reason)) return unmasking(event);
  if (isHeld(event)) return may("approval.list") && linkButton(to(["approvals"]), "Go to Approvals");
  if (event.metadata.budget) return may("budget.list") && linkButton(to(["cost", "budgets"]), "Go to Budgets");
  if (event.policy_violations.length) return forbidding(event, policies);
  const isResponse = event.reason.includes("in response to a threat");
  return isResponse && may("incident.read") && linkButton(to(["security", "risks"]), "Open the response");
}

/** @param {Api.AuditEvent} event */
const reasonOf = (event) => plainReason(event.reason).replace("must be approved first", "had to be approved first");

/**
 * @param {Api.AuditEvent} event
 * @param {Finding} finding
 */
function why(event, { mended, conditions }) {
  if (conditions?.length && !mended) {
    const origin = event.source_ip && `This request came from ${event.source_ip}.`;
    return html`A role's condition was not met${[...conditions, origin].map(note)}`;
  }
  if (!event.reason.startsWith("INSUFFICIENT_PERMISSIONS: nothing grants")) return named(reasonOf(event));
  return conditions && !conditions.length ? "No role granted it" : "No role granted it, or a role's condition was not met";
}

/**
 * Whether the Host refused a known caller. An event that was reported from outside can claim anything, so it leads to no grant.
 * @param {Api.AuditEvent} event
 */
const isRefusal = (event) => outcomeOf(event) === "OUTCOME_DENIED" && Boolean(event.principal_id) && !event.external;

/** @param {Api.AuditEvent} event */
function grantedSince(event) {
  const details = ["This request is now granted from the same address."];
  return verdict({ works: "Granted since", granted: "Granted since" }, { ...accessOf(event), remarks: [], details });
}

/**
 * What an event's page shows about its refusal; nothing for any other event.
 * @param {Api.AuditEvent} event
 */
export function refusalAdvice(event) {
  if (!isRefusal(event)) return undefined;
  const read = async () => ({
    policies: event.policy_violations.length ? await allPolicies() : [],
    finding: lacksRole(event) ? await examine(event, await readRoles()) : UNCHECKED,
  });
  const show = (/** @type {Awaited<ReturnType<typeof read>>} */ { policies, finding }) => {
    if (finding.mended)
      return load(
        () => grantedSince(event),
        (view) => view,
      );
    if (finding.gone) return callout("info", "Nothing to grant", GONE);
    const buttons = ways(event, policies, finding);
    return (
      (buttons || Boolean(finding.conditions?.length)) &&
      callout("warning", html`${who(event.principal_id, true)} was not allowed to ${text(deed(event))}`, why(event, finding), buttons)
    );
  };
  return load(read, show);
}

/**
 * Returns the newest event of each kind of refusal, with how often it occurred.
 * @param {Api.AuditEvent[]} events The newest first.
 */
function grouped(events) {
  /** @type {Map<string, { event: Api.AuditEvent, times: number }>} */
  const groups = new Map();
  for (const event of events.filter(isRefusal)) {
    const key = JSON.stringify([event.principal_id, event.on_behalf_of, deed(event), reasonOf(event), event.policy_violations]);
    const group = groups.get(key) ?? { event, times: 0 };
    group.times += Math.max(event.count, 1);
    groups.set(key, group);
  }
  return [...groups.values()];
}

/** @param {Paging} page */
async function get(page) {
  const request = { ...page, "filter.event_types": TYPES, newest_first: true };
  const found = await api("GET /v1/audit/events", { ...request, "filter.outcomes": UNSUCCESSFUL });
  const policies = found.events.some((event) => event.policy_violations.length) ? await allPolicies() : [];
  const groups = grouped(found.events);
  const checked = groups
    .map(({ event }) => event)
    .filter(lacksRole)
    .slice(0, MAX_CHECKED);
  const roles = checked.length ? await readRoles() : undefined;
  const answers = roles ? await Promise.all(checked.map((event) => examine(event, roles))) : [];
  const findingOf = (/** @type {Api.AuditEvent} */ event) => answers[checked.indexOf(event)] ?? UNCHECKED;
  const examined = groups.map((group) => ({ ...group, finding: findingOf(group.event) }));
  return { groups: examined, policies, next_cursor: found.next_cursor };
}

/** @param {Awaited<ReturnType<typeof get>>} found */
const rows = ({ groups, policies }) =>
  table(
    groups,
    [
      ["Last", ({ event }) => timeLink(event)],
      ["Who", ({ event }) => html`${who(event.principal_id)}${event.on_behalf_of && html` for ${who(event.on_behalf_of)}`}`],
      ["Tried", ({ event }) => toolOf(event) || code(event.action)],
      ["Outcome", ({ event }) => outcomeBadge(event)],
      ["Why", ({ event, finding }) => why(event, finding), "wide"],
      ["Times", ({ times }) => times, "number"],
      ["Actions", ({ event, finding }) => (finding.mended ? badge("granted since", "good") : ways(event, policies, finding)), "buttons"],
    ],
    "No request of a known caller was refused. Failed logins are under Audit.",
  );

/** @param {Awaited<ReturnType<typeof get>>} found */
function show(found) {
  const isPartial = Boolean(found.next_cursor || param("cursor")) && found.groups.length > 0;
  return [rows(found), isPartial && note("A row counts only the events of this page.")];
}

export const refusals = () => card("Recent refusals", paged(get, show, { limit: 200 }));
