// Who is logged in, and what they may do in the tenant that is shown. The console hides the rest; the Host would refuse it anyway.
import { api, host, namesOf } from "./api.js";
import { param } from "./route.js";

/** The actions that the pages ask about, one a line. */
const ACTIONS = /** @type {const} */ ([
  // A person's own
  "access.own",
  "access.request",
  "approval.confirm",
  "connection.delete",
  "connection.list",
  "connection.open",
  "credential.delete",
  "credential.list",
  "credential.put",
  "self.read",
  "session.create",

  // Servers and tenants
  "runtime.admit",
  "server.create",
  "server.delete",
  "server.list",
  "server.logs",
  "server.read",
  "server.restart",
  "server.update",
  "server.upgrade",
  "tenant.create",
  "tenant.list",
  "tenant.read",

  // Tools and the cluster
  "backup.operate",
  "backup.read",
  "cluster.operate",
  "cluster.read",
  "contract.activate",
  "contract.create",
  "contract.list",
  "contract.read",
  "contract.retire",
  "contract.usage",
  "runtime.drain",
  "runtime.list",
  "runtime.revoke",
  "sink.read",
  "toolset.create",
  "toolset.delete",
  "toolset.list",
  "toolset.read",
  "toolset.update",

  // Approvals, security and the audit log
  "approval.decide",
  "approval.list",
  "approval.read",
  "audit.export",
  "audit.prove",
  "audit.query",
  "incident.contain",
  "incident.read",
  "incident.undo",
  "incident.update",
  "review.read",

  // Access
  "authorization.check",
  "authorization.search",
  "policy.activate",
  "policy.delete",
  "policy.list",
  "policy.read",
  "policy.simulate",
  "policy.update",
  "policy.validate",
  "principal.create",
  "principal.list",
  "principal.read",
  "principal.revoke",
  "principal.revoke_key",
  "principal.rotate_key",
  "principal.update",
  "role.assign",
  "role.create",
  "role.delete",
  "role.list",
  "role.revoke",
  "role.update",

  // Privacy, cost and compliance
  "budget.list",
  "budget.write",
  "compliance.check",
  "compliance.configure",
  "compliance.read",
  "config.read",
  "config.write",
  "cost.close",
  "cost.configure",
  "cost.correct",
  "cost.read",
  "privacy.erase",
  "privacy.export",
  "privacy.read",
  "privacy.request",
]);

/** @typedef {typeof ACTIONS[number]} Action */

export const me = { id: "", name: "", tenant: "", suspendedUntil: 0, actions: new Set([""]) };

/** @typedef {Action | Action[] | (() => boolean)} Needs An action, any of several, or a test. */

/** @param {Needs} [needs] */
export function may(needs) {
  if (typeof needs === "function") return needs();
  return !needs || [needs].flat().some((action) => me.actions.has(action));
}

/** @param {string} id */
async function tenantName(id) {
  const names = await namesOf([id]);
  return names[id] ?? id;
}

export const whoAmI = () => host("POST /v1/rpc/EnterpriseAuthenticationService/WhoAmI");

/** Throws if another tab has replaced the login. */
export async function checkLogin() {
  const { principal } = await whoAmI();
  if (principal?.principal_id !== me.id) throw new Error(`not sent: ${principal?.name} has logged in in another tab; reload the page`);
}

export async function loadMe() {
  const tenant = param("tenant");
  const [{ principal }, { actions }] = await Promise.all([
    whoAmI(),
    api("POST /v1/rpc/EnterpriseAuthenticationService/GetPermittedActions", { actions: [...ACTIONS] }),
  ]);
  const { principal_id: id = "", name = "", tenant_id = "", suspended_until_ms: suspendedUntil = 0 } = principal ?? {};
  // The frame repeats this every minute, and a principal stays in its tenant.
  const own = id === me.id ? me.tenant : await tenantName(tenant_id);
  if (tenant === param("tenant")) Object.assign(me, { id, name, tenant: own, suspendedUntil, actions: new Set(actions) });
}

export const isOwnTenant = () => ["", me.tenant].includes(param("tenant"));
