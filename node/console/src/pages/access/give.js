// Gives roles to a person, a group or a new account, and shows what their client needs.

import { api } from "../../api.js";
import { moment } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { clientConfig } from "../../ui/client-config.js";
import { action } from "../../ui/form.js";
import { assignToGroup, assignToPrincipal, mayAssign } from "./assign.js";
import { verdict } from "./callable.js";
import { allPrincipals, allRoles, groupOptions, groupRoles, principalOptions, roleOptions, toolsInService } from "./choices.js";
import { familyOf, granting } from "./granting.js";
import { newKey } from "./keys.js";

const AGENT = "agent";
const KEY = "YOUR_API_KEY";

const forPeople = () => html`<div>Send them this configuration. It holds no secret: their client logs them in.</div>${clientConfig()}`;

const forAccount = () => html`
  <div>Put the account's key in place of ${KEY}. A key can't be shown again; the account's page makes a new one.</div>
  ${clientConfig("", KEY)}`;

/**
 * @param {Api.Role[]} roles
 * @param {string[]} chosen
 * @returns {Field[]}
 */
const roleFields = (roles, chosen) => [
  {
    name: "roles",
    label: "Roles",
    type: "picker",
    required: true,
    free: !roles.length,
    value: chosen,
    options: roleOptions(roles),
    listedWith: "role.list",
    hint: "An MCP client needs the role agent, and a role that grants tools.",
  },
  { name: "last", label: "Last day", type: "date", hint: "Optional. The access ends at midnight after it, in your time zone." },
];

/**
 * A day, unlike a duration, is the same when the request is repeated after its approval.
 * @param {Values} value
 */
function end(value) {
  if (!value("last")) return 0;
  const midnight = new Date(`${value("last")}T24:00`).getTime();
  if (!(midnight > Date.now())) throw new Error("the last day must be today or later");
  return midnight;
}

/** Returns the names of the tools that these roles grant. @param {string[]} names */
async function toolsOf(names) {
  const [roles, tools] = await Promise.all([allRoles(), toolsInService()]);
  const byName = new Map(roles.map((role) => [role.name, role]));
  const family = names.flatMap((name) => [...familyOf(name, byName)]).flatMap((name) => byName.get(name) ?? []);
  const isGranted = (/** @type {Contract} */ tool) =>
    granting(family, { action: "tool.invoke", resource: `tool:${tool.name}`, tool }).length > 0;
  return [...new Set(tools.filter(isGranted).map((tool) => tool.name))];
}

/**
 * @param {string} name
 * @param {{ principals: string[], roles: string[], remarks: string[] }} access
 * @param {View} configuration
 */
async function given(name, { principals, roles, remarks }, configuration) {
  // The roles are assigned by now, and a new key must show whatever fails.
  const tools = await toolsOf(roles).catch(() => []);
  const outcome = await verdict({ works: `${name} has access`, granted: `${name} has the roles` }, { principals, tools, remarks });
  return html`<div class="stack">${outcome}${configuration}</div>`;
}

/**
 * @param {Api.Principal} principal
 * @param {Values} value
 */
async function toPrincipal(principal, value) {
  const { principal_id, expires_at_ms } = principal;
  const roles = value.list("roles");
  const remarks = await assignToPrincipal(principal_id, roles, end(value));
  if (expires_at_ms > Date.now() && expires_at_ms < (end(value) || Infinity)) {
    remarks.push(`The account itself ends earlier, on ${moment(expires_at_ms)}, and its access with it.`);
  }
  const isAgent = roles.includes(AGENT) || principal.assignments.some((one) => one.role === AGENT);
  return given(
    principal.name,
    { principals: [principal_id], roles, remarks },
    isAgent && (principal.persons.length ? forPeople() : forAccount()),
  );
}

/** @param {Values} value */
async function toGroup(value) {
  const roles = value.list("roles");
  const remarks = await assignToGroup(value("group"), roles, end(value));
  return given(value("group"), { principals: [], roles, remarks }, roles.includes(AGENT) && forPeople());
}

/** @param {Values} value */
async function toNewAccount(value) {
  const roles = value.list("roles");
  const made = await api("POST /v1/service-accounts", { name: value("name"), roles, expires_at_ms: end(value) });
  const principals = made.principal ? [made.principal.principal_id] : [];
  return given(value("name"), { principals, roles, remarks: [] }, newKey(made));
}

/** @param {string} kind The recipient that is selected at first. */
async function prepare(kind) {
  const [roles, principals, assigned] = await Promise.all([allRoles(), allPrincipals(), groupRoles()]);
  const kinds = [
    ...(mayAssign() && principals.length ? [{ value: "principal", label: "A person or an account" }] : []),
    ...(mayAssign() ? [{ value: "group", label: "Everyone in a group" }] : []),
    ...(may("principal.create") ? [{ value: "new", label: "New account with an API key" }] : []),
  ];
  const isFor = (/** @type {string} */ wanted) => (/** @type {Values} */ value) => value("kind") === wanted;
  /** @type {Field[]} */
  const fields = [
    { name: "kind", label: "To", value: kind, options: kinds },
    {
      name: "principal",
      label: "Person or account",
      type: "picker",
      single: true,
      required: true,
      options: principalOptions(principals),
      when: isFor("principal"),
      hint: "People are listed after their first login. Before that, choose their group.",
    },
    {
      name: "group",
      label: "Group",
      type: "picker",
      single: true,
      free: true,
      required: true,
      options: groupOptions(principals, assigned),
      listedWith: "principal.list",
      when: isFor("group"),
      hint: "If none of its members has logged in yet, write PROVIDER:GROUP.",
    },
    { name: "name", label: "Name", required: true, when: isFor("new"), hint: "Lower-case letters, digits and . _ @ -" },
    ...roleFields(roles, [AGENT]),
  ];
  const run = (/** @type {Values} */ value) => {
    const principal = principals.find((one) => one.principal_id === value("principal"));
    if (principal) return toPrincipal(principal, value);
    return value("kind") === "group" ? toGroup(value) : toNewAccount(value);
  };
  return { fields, run };
}

/** @param {"principal" | "group"} kind */
export const giveAccess = (kind) =>
  action({
    label: "Give access",
    icon: "add",
    tone: "primary",
    needs: () => mayAssign() || may("principal.create"),
    shows: true,
    wide: true,
    prepare: () => prepare(kind),
  });

/** @param {Api.Principal} principal */
export const assignRoles = (principal) =>
  action({
    label: "Assign roles",
    title: `Assign roles to ${principal.name}`,
    icon: "add",
    needs: mayAssign,
    shows: true,
    prepare: async () => ({ fields: roleFields(await allRoles(), []) }),
    run: (value) => toPrincipal(principal, value),
  });

/** @param {Api.Principal} principal */
export function changeEnd({ principal_id, name, expires_at_ms }) {
  // Swedish writes a date as the field takes it.
  const last = expires_at_ms ? new Date(expires_at_ms - 1).toLocaleDateString("sv") : "";
  const hint = "The account ends at midnight after it, in your time zone; without one, never. An earlier end also ends its logins.";
  return action({
    label: "Change the end",
    title: `Change the end of ${name}`,
    confirm: "Save",
    needs: "principal.update",
    fields: [{ name: "last", label: "Last day", type: "date", value: last, hint }],
    run: (value) => api("POST /v1/rpc/EnterpriseIdentityService/UpdateServiceAccount", { principal_id, expires_at_ms: end(value) }),
  });
}
