// The dialog that mends a refusal with a role, and then asks the Host whether that was enough.

import { api, namesOf } from "../../api.js";
import { sentence } from "../../format.js";
import { may } from "../../me.js";
import { action } from "../../ui/form.js";
import { list } from "../../ui/layout.js";
import { callout } from "../../ui/panels.js";
import { assignToPrincipal, mayAssign } from "./assign.js";
import { verdict } from "./callable.js";
import { allRoles, GONE, isGone, toolsInService } from "./choices.js";
import { conditional, onlyWhen, readPrincipal, readRoles } from "./conditions.js";
import { granting, grantsOnly } from "./granting.js";

/** @typedef {Pick<Api.AuditEvent, "action" | "resource" | "reason" | "principal_id" | "on_behalf_of"> & { source_ip?: string }} Refusal */

/** No role's name has a space. */
const NEW_ROLE = "a new role";

/** @param {Refusal} event */
export const toolOf = ({ action, resource }) => (action === "tool.invoke" ? (/^tool:([^@]+)/.exec(resource)?.[1] ?? "") : "");

/**
 * Says what was refused, to follow "may".
 * @param {Refusal} event
 */
export const deed = (event) => (toolOf(event) ? `call ${toolOf(event)}` : `do ${event.action}`);

/** @param {Refusal} event */
const requiredRole = ({ reason }) => /^ROLE_REQUIRED: the tool requires the role "(.+)"/.exec(reason)?.[1];

/** @param {Refusal} event */
export const lacksRole = (event) => event.reason.startsWith("INSUFFICIENT_PERMISSIONS: nothing grants") || Boolean(requiredRole(event));

/**
 * @param {Refusal} event
 * @returns {Promise<Wanted>}
 */
async function wantedBy(event) {
  const { action, resource } = event;
  const name = toolOf(event);
  if (name) {
    const versions = (await toolsInService(name)).filter((tool) => tool.name === name);
    const tool = versions.find((one) => resource.endsWith(`@${one.contract_version}`)) ?? versions.at(-1);
    return { action, resource: `tool:${name}`, tool };
  }
  if (resource.startsWith("session:")) return { action, resource: "session:own" };
  return { action, resource: resource.startsWith("data:") ? resource : "*" };
}

/**
 * Returns what the Host decides now, for the same address; nothing if it can't be asked, as when the session or the tool is gone.
 * @param {Refusal} event
 * @param {string} principal_id
 */
async function decideAgain(event, principal_id) {
  if (!may("authorization.check")) return undefined;
  const resource = /^(tool|data|session):/.test(event.resource) ? event.resource : "";
  /** @type {Record<string, string>} */
  const context = event.source_ip ? { sourceIp: event.source_ip } : {};
  return api("POST /v1/authorize", { principal_id, action: event.action, resource, context }).catch(() => undefined);
}

/** A request that only lacks an approval or a stronger login needs no other role. @param {Api.AuthorizeActionResponse} [decision] */
const isGranted = (decision) =>
  decision?.authorized || /^(an approval|a stronger authentication) is required/.test(decision?.decision_reason ?? "");

/** @param {Refusal} event */
const partiesOf = (event) => [event.principal_id, event.on_behalf_of].filter(Boolean);

/** Whose request it was, and for which tool. @param {Refusal} event */
export const accessOf = (event) => ({ principals: partiesOf(event), tools: [toolOf(event)].filter(Boolean) });

/**
 * Returns the roles that would grant it and that count only under a condition, a sentence for each; nothing if the user can't read them.
 * @param {Refusal} event
 * @param {Roles} roles
 */
export async function conditionsAgainst(event, roles) {
  const parties = await Promise.all(partiesOf(event).map(readPrincipal));
  if (!may("role.list") || parties.includes(undefined)) return undefined;
  const known = [...roles.byName.values()];
  const everyRole = [...roles.byName.keys()];
  if (!parties.some((party) => conditional(party, everyRole, roles).length)) return [];
  const required = requiredRole(event);
  const wanted = required ? [required] : granting(known, await wantedBy(event)).map((role) => role.name);
  return parties.flatMap((party) => conditional(party, wanted, roles).map((one) => sentence(`for ${party?.name}, ${onlyWhen(one)}`)));
}

/**
 * Returns who still lacks the permission; everybody if the Host can't be asked. An agent needs it as much as the user for whom it acts.
 * @param {Refusal} event
 */
export async function stillRefused(event) {
  const ids = partiesOf(event);
  const decisions = await Promise.all(ids.map((id) => decideAgain(event, id)));
  return ids.filter((_, index) => !isGranted(decisions[index]));
}

/**
 * @param {Refusal} event
 * @returns {Promise<Option[]>}
 */
async function lacking(event) {
  const names = await namesOf(partiesOf(event));
  return (await stillRefused(event)).map((id) => ({ value: id, label: names[id] ?? id }));
}

/**
 * Returns the roles to choose from, the one to propose first.
 * @param {Refusal} event
 * @param {Wanted} wanted
 * @returns {Promise<Option[]>}
 */
async function candidates(event, wanted) {
  const required = requiredRole(event);
  if (required) return [{ value: required, about: "The tool requires this role" }];
  const found = granting(await allRoles(), wanted);
  const options = found.map((role) => ({ value: role.name, about: role.description }));
  // A client needs all of this role's actions, so one of them alone would only lead to the next refusal.
  const agent = options.find((option) => option.value === "agent");
  if (agent) return [agent, ...options.filter((option) => option !== agent)];
  if (!may("role.create") || found.some((role) => grantsOnly(role, wanted))) return options;
  return [{ value: NEW_ROLE, label: `A new role that may only ${deed(event)}` }, ...options];
}

/**
 * Creates a role for this alone, unless an earlier attempt has. Returns its name.
 * @param {Refusal} event
 * @param {Wanted} wanted
 */
async function narrowRole(event, wanted) {
  const roles = await allRoles();
  const earlier = roles.find((role) => grantsOnly(role, wanted));
  if (earlier) return earlier.name;
  const stem = (toolOf(event) ? `call-${toolOf(event)}` : `may-${event.action}`).replace(/[^\w.-]/g, "-").slice(0, 58);
  const taken = new Set(roles.map((role) => role.name));
  let name = stem;
  for (let number = 2; taken.has(name); number++) name = `${stem}-${number}`;
  const grants = [{ actions: [wanted.action], resources: [wanted.resource] }];
  await api("POST /v1/roles", { role: { name, description: `May ${deed(event)}.`, grants } });
  return name;
}

/**
 * @param {Refusal} event
 * @param {Option} recipient
 * @param {string} role
 */
async function assign(event, { value: id, label: name }, role) {
  const remarks = await assignToPrincipal(id, [role]);
  const decision = await decideAgain(event, id);
  const isShared = isGranted(decision) && Boolean(event.on_behalf_of);
  const [other] = isShared ? await lacking(event) : [];
  if (other) {
    const rest = "An agent and the user for whom it acts both need the permission. Press Grant again.";
    return callout("warning", `${name} has the role ${role}, but ${other.label} is still refused`, list([rest, ...remarks]));
  }
  const granted = `${name} has the role ${role}`;
  const details = !decision ? [] : [decision.authorized ? `It has the role ${role}.` : sentence(decision.decision_reason)];
  if (decision && !isGranted(decision)) return callout("warning", `${granted}, and is still refused`, list([...details, ...remarks]));
  const works = decision?.authorized ? `${name} may now ${deed(event)}` : granted;
  return verdict({ works, granted }, { ...accessOf(event), remarks, details });
}

/**
 * @param {Refusal} event
 * @returns {Promise<Partial<Action>>}
 */
async function prepare(event) {
  if (await isGone(toolOf(event))) return { title: "Nothing to grant", about: GONE, confirm: "OK" };
  const [recipients, wanted] = await Promise.all([lacking(event), wantedBy(event)]);
  const [first] = recipients;
  if (!first) return { title: "Nothing to grant", about: "It is granted by now.", confirm: "OK" };
  const options = await candidates(event, wanted);
  if (!options[0]) throw new Error("no role grants this, and you may not create one; ask an administrator who may");
  const run = async (/** @type {Values} */ value) => {
    const role = value("role") === NEW_ROLE ? await narrowRole(event, wanted) : value("role");
    return assign(event, recipients.find((one) => one.value === value("to")) ?? first, role);
  };
  const hint = "These roles grant it, the narrowest first. A role also gives all else that it grants, and is assigned without end.";
  const conditions = (await conditionsAgainst(event, await readRoles())) ?? [];
  return {
    about: conditions.length > 0 && callout("warning", "Another role would bypass a condition", list(conditions)),
    fields: [
      { name: "to", label: "To", options: recipients },
      { name: "role", label: "Role", type: "picker", single: true, required: true, value: [options[0].value], options, hint },
    ],
    run,
  };
}

/** @param {Refusal} event */
export const grant = (event) =>
  action({
    label: "Grant",
    title: `Grant the permission to ${deed(event)}`,
    icon: "key",
    needs: mayAssign,
    shows: true,
    prepare: () => prepare(event),
  });
