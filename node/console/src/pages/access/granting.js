// Finds the roles that would grant a refused request. This only proposes: the Host decides afterwards.

/**
 * @typedef {object} Wanted
 * @property {string} action
 * @property {string} resource As a grant would name it: `tool:NAME`, `data:CLASS`, `session:own` or `*`.
 * @property {Contract} [tool]
 */

/**
 * @param {string} pattern With at most one `*`, at its start or end.
 * @param {string} name
 */
function isLike(pattern, name) {
  if (pattern.endsWith("*")) return name.startsWith(pattern.slice(0, -1));
  return pattern.startsWith("*") ? name.endsWith(pattern.slice(1)) : pattern === name;
}

/**
 * @param {string} granted
 * @param {Wanted} wanted
 */
function covers(granted, { resource, tool }) {
  if (granted === "*" || granted === resource) return true;
  if (granted.startsWith("tool:")) return isLike(granted, granted.includes("@") ? `${resource}@${tool?.contract_version}` : resource);
  return (
    granted === `classification:${tool?.security_classification}` || Boolean(tool?.compliance_tags.some((tag) => granted === `tag:${tag}`))
  );
}

/**
 * Returns the name of a role, and those of all that it inherits from.
 * @param {string} name
 * @param {Map<string, Api.Role>} byName
 */
export function familyOf(name, byName) {
  const family = new Set([name]);
  for (const member of family) {
    for (const inherited of byName.get(member)?.inherits ?? []) family.add(inherited);
  }
  return family;
}

/**
 * Returns a role's grants with those that it inherits, and without resources that match nothing.
 * @param {string} role
 * @param {Map<string, Api.Role>} byName
 */
function grantsOf(role, byName) {
  const family = [...familyOf(role, byName)].flatMap((name) => byName.get(name) ?? []);
  return family.flatMap(({ grants, inert_resources }) =>
    grants.map(({ actions, resources }) => ({ actions, resources: resources.filter((one) => !inert_resources.includes(one)) })),
  );
}

/**
 * Returns whether any of these roles grants the action, on whatever resource.
 * @param {Assignment[]} assignments
 * @param {string} action
 * @param {Map<string, Api.Role>} byName
 */
export function hasAction(assignments, action, byName) {
  const grants = assignments.flatMap(({ role }) => grantsOf(role, byName));
  return grants.some((grant) => grant.resources.length > 0 && grant.actions.some((pattern) => isLike(pattern, action)));
}

/**
 * Estimates how much grants allow: a pattern counts for more than a name.
 * @param {Api.Grant[]} grants
 */
function breadth(grants) {
  const weight = (/** @type {string} */ name) => (name === "*" ? 100 : /\*|^(tag|classification):/.test(name) ? 10 : 1);
  const total = (/** @type {string[]} */ names) => names.reduce((sum, name) => sum + weight(name), 0);
  return grants.reduce((sum, grant) => sum + total(grant.actions) * total(grant.resources), 0);
}

/**
 * Returns the roles that grant it, the narrowest first.
 * @param {Api.Role[]} roles
 * @param {Wanted} wanted
 */
export function granting(roles, wanted) {
  const byName = new Map(roles.map((role) => [role.name, role]));
  const allows = (/** @type {Api.Grant} */ grant) =>
    grant.actions.some((action) => isLike(action, wanted.action)) && grant.resources.some((resource) => covers(resource, wanted));
  const found = roles.map((role) => ({ role, grants: grantsOf(role.name, byName) })).filter(({ grants }) => grants.some(allows));
  return found.sort((left, right) => breadth(left.grants) - breadth(right.grants)).map(({ role }) => role);
}

/**
 * Returns whether a role grants this and nothing else.
 * @param {Api.Role} role
 * @param {Wanted} wanted
 */
export const grantsOnly = ({ inherits, grants }, { action, resource }) =>
  !inherits.length && grants.length === 1 && String(grants[0]?.actions) === action && String(grants[0]?.resources) === resource;
