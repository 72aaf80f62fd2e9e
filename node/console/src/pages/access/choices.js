// What the pickers offer: roles, principals, groups, actions and resources. A list that the user may not read is empty.

import { allItems, api } from "../../api.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { linkButton } from "../../ui/layout.js";
import { allContracts } from "../servers/state.js";
import { CLASSIFICATIONS, isFingerprint, isInService } from "../tools/state.js";
import { kindOf } from "./standing.js";

/** The actions that no built-in role has. */
const OTHER_ACTIONS = ["data.access", "data.detokenize", "data.disclose", "data.retain", "data.share"];

export async function allRoles() {
  return may("role.list") ? allItems("roles", (page) => api("GET /v1/roles", page)) : [];
}

export async function allPrincipals() {
  return may("principal.list") ? allItems("principals", (page) => api("GET /v1/principals", page)) : [];
}

/** @param {string} principal_id */
export async function findPrincipal(principal_id) {
  if (may("principal.read")) return api("GET /v1/principals/{principal_id}", { principal_id });
  return (await allPrincipals()).find((one) => one.principal_id === principal_id);
}

export async function allPolicies() {
  return may("policy.list") ? allItems("policies", (page) => api("GET /v1/policies", page)) : [];
}

export async function groupRoles() {
  return may("role.list") ? (await api("POST /v1/rpc/EnterpriseAuthorizationService/ListGroupRoles")).roles : [];
}

/**
 * Returns the tools that can be called, in each such version.
 * @param {string} [name_prefix]
 */
export async function toolsInService(name_prefix) {
  return may("contract.list") ? (await allContracts({ name_prefix })).filter(isInService) : [];
}

/**
 * Returns whether a tool is known to have no version in service.
 * @param {string} name Empty for what is no tool.
 */
export async function isGone(name) {
  if (!name || !may("contract.list")) return false;
  const versions = await toolsInService(name);
  return !versions.some((tool) => tool.name === name);
}

export const GONE = "The tool is gone: it was retired, or its server was removed.";

/** @param {string[]} names */
const distinct = (names) => [...new Set(names)].sort();

/**
 * Returns the tenant's own roles first.
 * @param {Api.Role[]} roles
 * @returns {Option[]}
 */
export const roleOptions = (roles) =>
  [...roles.filter((role) => !role.built_in), ...roles.filter((role) => role.built_in)].map((role) => ({
    value: role.name,
    about: role.description,
  }));

/**
 * @param {Api.Principal[]} principals
 * @returns {Option[]}
 */
export function principalOptions(principals) {
  const option = (/** @type {Api.Principal} */ one) => {
    const known = one.persons.flatMap((person) => [person.display_name, person.email]);
    return { value: one.principal_id, label: one.name, about: [kindOf(one), ...known].filter(Boolean).join(" · ") };
  };
  const living = principals.filter((one) => one.status !== "PRINCIPAL_REVOKED");
  return living.map(option).sort((left, right) => left.label.localeCompare(right.label));
}

/**
 * @param {Api.Principal[]} principals
 * @param {Api.GroupRole[]} given
 * @returns {Option[]}
 */
export function groupOptions(principals, given) {
  const joined = principals.flatMap((one) => one.persons.flatMap((person) => person.groups));
  return distinct([...joined, ...given.map((one) => one.group)]).map((value) => ({ value }));
}

/**
 * The built-in roles name the Host's actions, so the list is that of the node's release.
 * @param {Api.Role[]} roles
 * @returns {Option[]}
 */
export function actionOptions(roles) {
  const granted = roles.filter((role) => role.built_in).flatMap((role) => role.grants.flatMap((grant) => grant.actions));
  const single = [...granted, ...OTHER_ACTIONS].filter((action) => !action.includes("*"));
  const kinds = distinct(single.map((action) => action.split(".")[0] ?? ""));
  return [
    { value: "tool.invoke", label: "Call tools", about: "tool.invoke" },
    { value: "*.read", label: "Read everything", about: "*.read" },
    { value: "*.list", label: "List everything", about: "*.list" },
    ...distinct(single).map((value) => ({ value })),
    ...kinds.map((kind) => ({ value: `${kind}.*`, about: `Every action that begins with ${kind}.` })),
  ];
}

/**
 * Returns servers, tools and tags, as `tag:TAG` and `tool:NAME`.
 * @param {Contract[]} tools
 * @returns {Option[]}
 */
export function toolOptions(tools) {
  const tags = distinct(tools.flatMap((tool) => tool.compliance_tags)).filter((tag) => !isFingerprint(tag));
  const isServer = (/** @type {string} */ tag) => tag.startsWith("server:");
  const server = (/** @type {string} */ tag) => ({
    value: `tag:${tag}`,
    label: `All tools of ${tag.slice("server:".length)}`,
    about: "Also those that it gets later",
  });
  const descriptions = new Map(tools.map((tool) => [tool.name, tool.description]));
  return [
    ...tags.filter(isServer).map(server),
    ...[...descriptions].map(([name, description]) => ({ value: `tool:${name}`, label: name, about: description.slice(0, 120) })),
    ...tags.filter((tag) => !isServer(tag)).map((tag) => ({ value: `tag:${tag}`, label: `Tools tagged ${tag}` })),
  ];
}

/**
 * @param {Contract[]} tools
 * @returns {Option[]}
 */
export const resourceOptions = (tools) => [
  ...toolOptions(tools),
  { value: "*", label: "Everything", about: "Every tool, also future ones. Actions of administration take only this." },
  { value: "session:own", label: "Their own sessions" },
  ...Object.keys(CLASSIFICATIONS).map((name) => ({ value: `classification:${name}`, label: `Tools classified ${name.toLowerCase()}` })),
  ...Object.keys(CLASSIFICATIONS).map((name) => ({ value: `data:${name}`, label: `Data classified ${name.toLowerCase()}` })),
];

// Names the policies that the Host gives by their ids: ID, a canary as ID@VERSION, and a guard-rail as platform:ID.

export const GUARD_RAIL = "platform:";

/**
 * @param {string} source
 * @param {Api.Policy[]} policies
 */
export function policyOf(source, policies) {
  const [id] = source.replace(GUARD_RAIL, "").split("@");
  return policies.find((one) => one.policy_id === id);
}

/**
 * @param {string} source
 * @param {Api.Policy[]} policies
 */
export function policyName(source, policies) {
  const policy = policyOf(source, policies);
  if (policy) return `the policy ${policy.name}`;
  return source.startsWith(GUARD_RAIL) ? "a guard-rail of the platform" : "a policy";
}

/**
 * Returns nothing if the user can't open it.
 * @param {string} source
 * @param {Api.Policy[]} policies
 */
export function openPolicy(source, policies) {
  const policy = policyOf(source, policies);
  if (!policy || !may("policy.read")) return undefined;
  const version = source.split("@")[1] ?? policy.active_version;
  return linkButton(to(["access", "policy", policy.name], { version }), `Open ${policy.name}`);
}
