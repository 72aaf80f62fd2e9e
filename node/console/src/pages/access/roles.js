// Roles: the list, the form that creates or edits one, and the roles of the groups that identity providers and directories report.
import { api } from "../../api.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { action } from "../../ui/form.js";
import { badge, card, code, inline, note, table, text } from "../../ui/layout.js";
import { load, paged } from "../../ui/load.js";
import { callout } from "../../ui/panels.js";
import { terms } from "./assign.js";
import { actionOptions, allRoles, groupRoles, resourceOptions, roleOptions, toolsInService } from "./choices.js";
import { giveAccess } from "./give.js";

/** @param {Api.GroupRole} given */
const removeFromGroup = ({ group, role }) =>
  action({
    label: "Remove",
    title: `Remove the role ${role} from ${group}`,
    needs: "role.revoke",
    tone: "danger",
    about: "Every member loses it at once, unless they also have it in another way.",
    run: () => api("POST /v1/rpc/EnterpriseAuthorizationService/RevokeGroupRole", { group, role }),
  });

/** @param {Api.GroupRole[]} given */
const groupRows = (given) =>
  table(
    given,
    [
      ["Group", (one) => one.group],
      ["Role", (one) => one.role],
      ["Terms", terms, "wide"],
      ["Actions", removeFromGroup, "buttons"],
    ],
    "No group has a role. Groups come from the tenant's identity provider or directory.",
  );

export const groups = () => card("Roles of groups", load(groupRoles, groupRows), giveAccess("group"));

/**
 * The pickers start with the role's own values, and take any text. So a pattern, a version or a tool that they don't offer stays as it is.
 * @param {Api.Role} [role]
 * @returns {Promise<Field[]>}
 */
async function fieldsOf(role) {
  const [known, tools] = await Promise.all([allRoles(), toolsInService()]);
  const description = role?.description ?? "";
  const others = known.filter((one) => one.name !== role?.name);
  const grants = role?.grants.map(({ actions, resources }) => ({ actions, resources }));
  return [
    { name: "name", label: "Name", required: true, when: () => !role, hint: "Letters, digits and . _ -" },
    { name: "description", label: "Description", type: description.includes("\n") ? "area" : "text", value: description, verbatim: true },
    {
      name: "grants",
      label: "Grants",
      type: "rows",
      item: "grant",
      value: grants ?? [{}],
      hint: "Each allows all its actions on all its resources. You can also type a pattern, such as tool:git_* or tool:pay@1.*",
      fields: [
        {
          name: "actions",
          label: "Allow",
          type: "picker",
          free: true,
          required: true,
          value: ["tool.invoke"],
          options: actionOptions(known),
        },
        {
          name: "resources",
          label: "On",
          type: "picker",
          free: true,
          required: true,
          options: resourceOptions(tools),
          listedWith: "contract.list",
        },
      ],
    },
    {
      name: "inherits",
      label: "Includes the roles",
      type: "picker",
      value: role?.inherits ?? [],
      options: roleOptions(others),
      guard: true,
    },
  ];
}

/** @param {Values} value */
const entered = (value) => ({
  description: value("description"),
  inherits: value.list("inherits"),
  grants: value.rows("grants").map((row) => ({ actions: row.list("actions"), resources: row.list("resources") })),
});

const create = () =>
  action({
    label: "Create role",
    icon: "add",
    needs: "role.create",
    tone: "primary",
    wide: true,
    prepare: async () => ({ fields: await fieldsOf() }),
    run: (value) => api("POST /v1/roles", { role: { name: value("name"), ...entered(value) } }),
  });

/** @param {Api.Role} role */
const inert = ({ inert_resources }) =>
  inert_resources.length > 0 && `These match nothing, as an earlier release stored them: ${inert_resources.join(", ")}`;

/** @param {Api.Role} role */
const edit = (role) =>
  action({
    label: "Edit",
    title: `Edit the role ${role.name}`,
    confirm: "Save",
    needs: () => may("role.update") && may("role.create") && may("role.assign"),
    wide: true,
    about: html`
      <p>The change applies at once to all who have the role. The conditions and ends of their assignments stay.</p>
      ${inert(role) && callout("warning", inert(role), "To make a prefix match, remove it and save, then add it again.")}`,
    prepare: async () => ({ fields: await fieldsOf(role) }),
    run: (value) => api("PUT /v1/roles/{name}", { name: role.name, ...entered(value), expected: role }),
  });

/** @param {Api.Role} role */
const remove = ({ name }) =>
  action({
    label: "Delete",
    title: `Delete the role ${name}`,
    needs: "role.delete",
    tone: "danger",
    about: "This can't be undone.",
    run: () => api("DELETE /v1/roles/{name}", { name }),
  });

/** @param {Api.Grant} grant */
function grant({ actions, resources }) {
  const on = inline(resources.map(code));
  if (actions.length <= 4) return html`<div>${inline(actions.map(code))} on ${on}</div>`;
  return html`<details><summary>${actions.length} actions on ${on}</summary>${inline(actions.map(code))}</details>`;
}

/** @param {Api.Role} role */
const grantsOf = (role) =>
  html`${role.grants.map(grant)}${role.inherits.length > 0 && note(`Includes ${role.inherits.join(", ")}`)}${note(inert(role) || "")}`;

/**
 * A role use.TOOL is what the tool's owners agreed to, so the Host refuses to change it.
 * @param {Api.Role} role
 */
const buttons = (role) => !role.built_in && [!role.name.startsWith("use.") && edit(role), remove(role)];

/** @param {Api.ListRolesResponse} found */
const rows = ({ roles }) =>
  table(
    roles.toSorted((left, right) => Number(left.built_in) - Number(right.built_in) || left.name.localeCompare(right.name)),
    [
      ["Role", (role) => html`${text(role.name)} ${role.built_in && badge("built in")}${note(role.description)}`, "wide"],
      ["Grants", grantsOf, "wide"],
      ["Actions", buttons, "buttons"],
    ],
    "No roles.",
  );

export const roles = () =>
  card(
    "Roles",
    paged((page) => api("GET /v1/roles", page), rows, { limit: 200 }),
    create(),
  );
