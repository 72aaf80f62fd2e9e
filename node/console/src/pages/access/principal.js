// The list of people and accounts, and the page of one: its standing, roles, keys and tools.

import { api } from "../../api.js";
import { moment, some, time } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { copyButton } from "../../ui/copy.js";
import { action } from "../../ui/form.js";
import { titled } from "../../ui/heading.js";
import { card, code, facts, inline, link, linkButton, list, note, table, text } from "../../ui/layout.js";
import { load, paged } from "../../ui/load.js";
import { who } from "../../ui/names.js";
import { callout } from "../../ui/panels.js";
import { eventsLink } from "../events.js";
import { restrictionNotice } from "../restrictions.js";
import { unservedNames } from "../servers/outage.js";
import { toolLink } from "../tools/state.js";
import { hasEnded, terms } from "./assign.js";
import { callTable, searchCalls } from "./callable.js";
import { assignRoles, changeEnd, giveAccess } from "./give.js";
import { keysOf } from "./keys.js";
import { kindOf, readLimits, standing } from "./standing.js";

/** @param {Api.Principal} principal */
function named({ principal_id, name, persons }) {
  const title = may("principal.read") ? link(to(["access", "principal", principal_id]), name) : text(name);
  return html`${title}${note(persons[0]?.display_name || persons[0]?.email || "")}`;
}

/** @param {Api.Principal} principal */
function roleNames({ assignments, persons }) {
  const own = assignments.filter((one) => !hasEnded(one)).map((one) => (one.condition ? `${one.role} (conditional)` : one.role));
  const groups = persons.flatMap((person) => person.groups);
  return html`${inline(own)}${groups.length > 0 && note(`Member of ${some(groups)}`)}`;
}

/** @param {Awaited<ReturnType<typeof readPage>>} found */
const rows = ({ principals, limits }) =>
  table(
    principals.toSorted((left, right) => left.name.localeCompare(right.name)),
    [
      ["Name", named],
      ["Type", kindOf],
      ["Status", (one) => standing(one, limits)],
      ["Roles", roleNames, "wide"],
      ["Created", (one) => time(one.created_at_ms)],
    ],
    "Nobody yet. Choose Give access to create an account for your first agent.",
  );

/** @param {Paging} page */
async function readPage(page) {
  const found = await api("GET /v1/principals", page);
  return { ...found, limits: await readLimits(found.principals[0]) };
}

export const principals = () => card("People and accounts", paged(readPage, rows, { limit: 200 }), giveAccess("principal"));

/**
 * @param {Api.Principal} principal
 * @param {Api.GroupRole[]} ofGroups
 */
function rolesOf(principal, ofGroups) {
  const { principal_id, name, assignments, role_origins } = principal;
  const own = assignments.map((one) => ({ role: one.role, through: "an assignment", terms: terms(one), isOwn: true }));
  const derived = role_origins
    .filter((one) => one.inherited_by || one.group)
    .map((one) => {
      const through = one.inherited_by ? `the role ${one.inherited_by}` : `the group ${one.group}`;
      const given = ofGroups.find(({ group, role }) => group === one.group && role === (one.inherited_by || one.role));
      return { role: one.role, through, terms: given ? terms(given) : "", isOwn: false };
    });
  // The origins are those of the roles that count everywhere.
  const groups = principal.persons.flatMap((person) => person.groups);
  const conditional = ofGroups
    .filter((one) => one.condition && groups.includes(one.group))
    .map((one) => ({ role: one.role, through: `the group ${one.group}`, terms: terms(one), isOwn: false }));
  const remove = (/** @type {string} */ role) =>
    action({
      label: "Remove",
      title: `Remove the role ${role} from ${name}`,
      needs: "role.revoke",
      tone: "danger",
      about: derived.some((one) => one.role === role)
        ? "This removes only the assignment. It also has the role through a group or another role."
        : "Running calls that only this role permits are cancelled.",
      run: () => api("DELETE /v1/principals/{principal_id}/roles/{role}", { principal_id, role }),
    });
  const rows = table(
    [...own, ...derived, ...conditional],
    [
      ["Role", (one) => one.role],
      ["Through", (one) => one.through],
      ["Terms", (one) => one.terms, "wide"],
      ["Actions", (one) => one.isOwn && remove(one.role), "buttons"],
    ],
    may("role.list") || !groups.length ? "It has no roles." : "It has no roles, unless a group gives it one under a condition.",
  );
  return card("Roles", rows, principal.status === "PRINCIPAL_ACTIVE" && assignRoles(principal));
}

/**
 * @param {Api.Principal} account
 * @param {Limits} limits
 */
function callable(account, limits) {
  const principal = account.principal_id;
  const get = async (/** @type {Paging} */ page) => {
    const [answer, unserved] = await Promise.all([searchCalls(page, { principal }), unservedNames()]);
    return { ...answer, unserved };
  };
  return paged(get, (answer) =>
    callTable(answer, limits, {
      column: ["Tool", (one) => toolLink(one.id)],
      advice: "No role or policy grants it an active tool. Assign a role that does.",
      callOf: (name) => ({ tool: name, principal, account, isUnserved: answer.unserved.has(name) }),
    }),
  );
}

/** @param {Api.Principal} principal */
function suspension({ suspended_until_ms, status }) {
  if (!suspended_until_ms || status === "PRINCIPAL_REVOKED") return undefined;
  const responses = may("incident.read") && linkButton(to(["security", "risks"]), "See why, or undo it");
  const effect = "It was suspended in response to a threat. All its requests are refused, whatever its roles grant.";
  return callout("danger", `Suspended until ${moment(suspended_until_ms)}`, effect, responses);
}

/** @param {Awaited<ReturnType<typeof read>>} found */
function show({ principal, limits }) {
  const { principal_id, name, persons } = principal;
  const revoke = action({
    label: "Revoke account",
    title: `Revoke the account ${name}`,
    needs: "principal.revoke",
    tone: "danger",
    about: "Its keys, tokens and sessions stop working at once. This can't be undone.",
    run: () => api("DELETE /v1/service-accounts/{principal_id}", { principal_id }),
  });
  const about = facts([
    ["Status", standing(principal, limits)],
    ["Type", kindOf(principal)],
    ["Known as", list(persons.map((person) => `${person.display_name || person.name} at ${person.source}`))],
    ["Groups", inline(persons.flatMap((person) => person.groups))],
    ["Owner", who(principal.owner_principal_id)],
    ["Ends", principal.expires_at_ms > 0 && time(principal.expires_at_ms)],
    ["Last login, to the hour", time(principal.last_seen_at_ms)],
    ["Activity", may("audit.query") && eventsLink({ text: principal_id }, "Its audit events")],
    ["Cost", may("cost.read") && link(to(["cost", "spend"], { only: "principals", named: principal_id }), "Its spend")],
    ["Id", html`${code(principal_id)} ${copyButton(principal_id, "the id")}`],
  ]);
  const isRevocable = principal.type === "SERVICE_ACCOUNT" && principal.status !== "PRINCIPAL_REVOKED";
  return html`
    ${titled(name)}
    ${suspension(principal) ?? restrictionNotice(limits.restrictions, { principal: principal_id })}
    ${card("Details", about, isRevocable && [changeEnd(principal), revoke])}
    ${rolesOf(principal, limits.roles?.ofGroups ?? [])}
    ${keysOf(principal)}
    ${may("authorization.search") && card("What it can call", callable(principal, limits))}`;
}

/** @param {string} principal_id */
async function read(principal_id) {
  const principal = await api("GET /v1/principals/{principal_id}", { principal_id });
  return { principal, limits: await readLimits(principal) };
}

/** @param {string} principal_id */
export const showPrincipal = (principal_id) => load(() => read(principal_id), show);
