import { api } from "../api.js";
import { items, time, words } from "../format.js";
import { html } from "../html.js";
import { may } from "../me.js";
import { to } from "../route.js";
import { action } from "../ui/form.js";
import { badge, block, card, code, columns, facts, inline, link, list, note, table, text } from "../ui/layout.js";
import { load, paged } from "../ui/load.js";
import { who } from "../ui/names.js";
import { eventsLink } from "./events.js";
import { policies, showPolicy } from "./policies.js";

/** @param {Api.CreateServiceAccountResponse} made */
const newKey = ({ api_key }) => html`<p>Copy the API key now. It is never shown again.</p>${block(api_key)}`;

const createAccount = () =>
  action({
    label: "Create account",
    needs: "principal.create",
    tone: "primary",
    fields: [
      { name: "name", label: "Name", required: true, hint: "Lower-case letters, digits and . _ @ -" },
      { name: "roles", label: "Roles", value: "agent", hint: "An agent needs the role agent, and one that grants tools." },
    ],
    shows: true,
    run: async (value) => newKey(await api("POST /v1/service-accounts", { name: value("name"), roles: items(value("roles")) })),
  });

const principals = () =>
  paged(
    (page) => api("GET /v1/principals", page),
    (found) =>
      table(
        found.principals,
        [
          ["Name", (one) => (may("principal.read") ? link(to(["access", "principal", one.principal_id]), one.name) : one.name)],
          ["Type", (one) => words(one.type)],
          ["Status", (one) => badge(one.status)],
          ["Roles", (one) => inline(one.roles), "wide"],
          ["Created", (one) => time(one.created_at_ms)],
        ],
        "Nobody yet. Create an account for your first agent.",
      ),
  );

/** @param {Api.Principal} principal */
function rolesOf({ principal_id, name, role_origins, status }) {
  const take = (/** @type {string} */ role) =>
    action({
      label: "Remove",
      title: `Remove the role ${role} from ${name}`,
      needs: "role.revoke",
      tone: "danger",
      about: "Running calls that only this role permits are cancelled.",
      run: () => api("DELETE /v1/principals/{principal_id}/roles/{role}", { principal_id, role }),
    });
  const give = action({
    label: "Assign role",
    needs: "role.assign",
    fields: [{ name: "role", label: "Role", required: true }],
    run: (value) => api("PUT /v1/principals/{principal_id}/roles/{role}", { principal_id, role: value("role") }),
  });
  const rows = table(
    role_origins,
    [
      ["Role", (one) => one.role],
      ["Through", (one) => (one.inherited_by ? `the role ${one.inherited_by}` : one.group ? `the group ${one.group}` : "an assignment")],
      ["Actions", (one) => !one.inherited_by && !one.group && take(one.role), "buttons"],
    ],
    "It has no roles, so it may do nothing.",
  );
  return card("Roles", rows, status === "PRINCIPAL_ACTIVE" && give);
}

/** @param {Api.Principal} principal */
function keysOf({ principal_id, api_keys }) {
  const rotate = action({
    label: "Rotate key",
    needs: "principal.rotate_key",
    fields: [{ name: "overlap", label: "The old key ends", options: { 0: "now", 3600: "in an hour", 86400: "in a day" } }],
    shows: true,
    run: async (value) =>
      newKey(await api("POST /v1/service-accounts/{principal_id}:rotate-key", { principal_id, overlap_seconds: Number(value("overlap")) })),
  });
  const rows = table(
    api_keys,
    [
      ["Created", (key) => time(key.created_at_ms)],
      ["Last used", (key) => time(key.last_used_at_ms)],
      ["Ends", (key) => time(key.expires_at_ms)],
    ],
    "It has no API key.",
  );
  return card("API keys", rows, api_keys.length > 0 && rotate);
}

/** @param {string} id */
const callable = (id) =>
  paged(
    (page) => {
      const question = { subject: { type: "principal", id }, action: "tool.invoke", resource: { type: "tool" } };
      return api("POST /v1/access:search", { ...page, question, sought: "ACCESS_SOUGHT_RESOURCE" });
    },
    ({ found }) =>
      table(found, [["Tool", (tool) => link(to(["tools", "tool", tool.id]), tool.id)]], "Nothing. Assign a role that grants tools."),
  );

/** @param {Api.Principal} one */
function principal(one) {
  const { principal_id, name } = one;
  const revoke = action({
    label: "Revoke account",
    title: `Revoke the account ${name}`,
    needs: "principal.revoke",
    tone: "danger",
    about: "Its keys, tokens and sessions stop working at once. This can't be undone.",
    run: () => api("DELETE /v1/service-accounts/{principal_id}", { principal_id }),
  });
  const about = facts([
    ["Status", badge(one.status)],
    ["Type", words(one.type)],
    ["Known as", list(one.persons.map((person) => `${person.display_name || person.name} at ${person.source}`))],
    ["Owner", who(one.owner_principal_id)],
    ["Last login", time(one.last_seen_at_ms)],
    ["Id", eventsLink({ principal: principal_id }, principal_id)],
  ]);
  return html`
    ${card(text(name), about, one.type === "SERVICE_ACCOUNT" && one.status !== "PRINCIPAL_REVOKED" && revoke)}
    ${columns(rolesOf(one), keysOf(one))}
    ${may("authorization.search") && card("What it can call", callable(principal_id))}`;
}

const createRole = () =>
  action({
    label: "Create role",
    needs: "role.create",
    tone: "primary",
    fields: [
      { name: "name", label: "Name", required: true },
      { name: "description", label: "Description" },
      { name: "actions", label: "Actions", value: "tool.invoke", required: true },
      { name: "resources", label: "On", required: true, hint: "Such as tool:git_log, tool:git_*, tag:server:git or *." },
    ],
    run: (value) => {
      const grants = [{ actions: items(value("actions")), resources: items(value("resources")) }];
      return api("POST /v1/roles", { role: { name: value("name"), description: value("description"), grants } });
    },
  });

/** @param {Api.Grant} grant */
function grant({ actions, resources }) {
  const on = inline(resources.map(code));
  if (actions.length <= 4) return html`<div>${inline(actions.map(code))} on ${on}</div>`;
  return html`<details><summary>${actions.length} actions on ${on}</summary>${inline(actions.map(code))}</details>`;
}

const roles = () =>
  paged(
    (page) => api("GET /v1/roles", page),
    (found) =>
      table(
        found.roles,
        [
          ["Role", (role) => html`${text(role.name)} ${role.built_in && badge("built in")}${note(role.description)}`, "wide"],
          [
            "Grants",
            (role) => html`${role.grants.map(grant)}${role.inherits.length > 0 && note(`Inherits ${role.inherits.join(", ")}`)}`,
            "wide",
          ],
          [
            "Actions",
            ({ name, built_in }) =>
              !built_in &&
              action({
                label: "Delete",
                title: `Delete the role ${name}`,
                needs: "role.delete",
                tone: "danger",
                run: () => api("DELETE /v1/roles/{name}", { name }),
              }),
            "buttons",
          ],
        ],
        "No roles.",
      ),
  );

/** @type {import("../main.js").Page} */
export const access = {
  title: "Access",
  about: "Who may do what, by roles and policies.",
  views: {
    principals: { label: "Principals", needs: "principal.list", show: () => card("Principals", principals(), createAccount()) },
    roles: { label: "Roles", needs: "role.list", show: () => card("Roles", roles(), createRole()) },
    policies: { label: "Policies", needs: "policy.list", show: policies },
    principal: {
      needs: "principal.read",
      show: (principal_id) => load(() => api("GET /v1/principals/{principal_id}", { principal_id }), principal),
    },
    policy: { needs: "policy.read", show: showPolicy },
  },
};
