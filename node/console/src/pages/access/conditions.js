import { hasEnded } from "./assign.js";
import { allRoles, findPrincipal, groupRoles } from "./choices.js";
import { familyOf } from "./granting.js";

/** @typedef {Awaited<ReturnType<typeof readRoles>>} Roles */

/** Reads the roles by their names, and those of the groups. */
export async function readRoles() {
  const [roles, ofGroups] = await Promise.all([allRoles(), groupRoles()]);
  return { byName: new Map(roles.map((role) => [role.name, role])), ofGroups };
}

/** Returns nothing if the user may not read it, or if it is gone. @param {string} principal_id */
export const readPrincipal = (principal_id) => findPrincipal(principal_id).catch(() => undefined);

/**
 * Returns its own assignments and its groups', unless they have ended.
 * @param {Api.Principal} principal
 * @param {Roles} roles
 * @returns {Assignment[]}
 */
export function assignmentsOf(principal, { ofGroups }) {
  const groups = principal.persons.flatMap((person) => person.groups);
  return [...principal.assignments, ...ofGroups.filter((one) => groups.includes(one.group))].filter((one) => !hasEnded(one));
}

/**
 * Returns the assignments with a condition that give a principal one of these roles.
 * @param {Api.Principal | undefined} principal
 * @param {string[]} wanted
 * @param {Roles} roles
 * @returns {Assignment[]}
 */
export function conditional(principal, wanted, roles) {
  if (!principal) return [];
  const gives = (/** @type {string} */ name) => [...familyOf(name, roles.byName)].some((member) => wanted.includes(member));
  return assignmentsOf(principal, roles).filter((one) => one.condition && gives(one.role));
}

/** @param {Assignment} assignment */
export const onlyWhen = ({ role, group, condition }) =>
  `the role ${role}${group ? ` of the group ${group}` : ""} counts only when ${condition}`;
