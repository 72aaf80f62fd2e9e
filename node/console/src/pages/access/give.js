// Gives roles to a person, a group or a new account, and shows what their client needs.
import { api } from "../../api.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { clientConfig } from "../../ui/client-config.js";
import { action } from "../../ui/form.js";
import { list } from "../../ui/layout.js";
import { callout } from "../../ui/panels.js";
import { assignToGroup, assignToPrincipal, mayAssign } from "./assign.js";
import { allPrincipals, allRoles, groupOptions, groupRoles, principalOptions, roleOptions } from "./choices.js";
import { newKey } from "./keys.js";
import { accountObstacles } from "./standing.js";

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

/**
 * @param {string} name
 * @param {string[]} remarks
 * @param {View} configuration
 */
const given = (name, remarks, configuration) => html`
  <div class="stack">
    ${remarks.length ? callout("warning", `Check the roles of ${name}`, list(remarks)) : callout("good", `${name} has access`)}
    ${configuration}
  </div>`;

/**
 * @param {Api.Principal} principal
 * @param {Values} value
 */
async function toPrincipal(principal, value) {
  const roles = value.list("roles");
  const remarks = await assignToPrincipal(principal.principal_id, roles, end(value));
  const barred = accountObstacles(principal).map(({ about }) => `${about} Its requests are refused, whatever its roles grant.`);
  const isAgent = roles.includes(AGENT) || principal.assignments.some((one) => one.role === AGENT);
  return given(principal.name, [...barred, ...remarks], isAgent && (principal.persons.length ? forPeople() : forAccount()));
}

/** @param {Values} value */
async function toGroup(value) {
  const roles = value.list("roles");
  const remarks = await assignToGroup(value("group"), roles, end(value));
  return given(value("group"), remarks, roles.includes(AGENT) && forPeople());
}

/** @param {Values} value */
async function toNewAccount(value) {
  const request = { name: value("name"), roles: value.list("roles"), expires_at_ms: end(value) };
  return newKey(await api("POST /v1/service-accounts", request));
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
    run: async () => {},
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
