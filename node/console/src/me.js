// Who is logged in, and what they may do in the tenant that is shown. The console hides the rest; the Host would refuse it anyway.
import { api, host } from "./api.js";
import { param } from "./route.js";

const ACTIONS = /** @type {const} */ ([
  ...["access.request", "approval.decide", "approval.list", "approval.read", "review.decide", "review.read"],
  ...["audit.export", "audit.prove", "audit.query", "authorization.search", "session.create"],
  ...["backup.operate", "backup.read", "cluster.operate", "cluster.read", "runtime.drain", "runtime.list", "sink.read", "tenant.list"],
  ...["budget.list", "budget.write", "cost.close", "cost.read", "compliance.check", "compliance.configure", "compliance.read"],
  ...["contract.activate", "contract.create", "contract.list", "contract.read", "contract.retire", "contract.usage"],
  ...["incident.contain", "incident.read", "incident.undo", "incident.update"],
  ...["policy.activate", "policy.list", "policy.read", "policy.simulate", "policy.update", "policy.validate"],
  ...["principal.create", "principal.list", "principal.read", "principal.revoke", "principal.rotate_key"],
  ...["privacy.erase", "privacy.export", "privacy.read", "privacy.request"],
  ...["role.assign", "role.create", "role.delete", "role.list", "role.revoke"],
]);

/** @typedef {typeof ACTIONS[number]} Action */

export const me = { id: "", name: "", tenant: "", actions: new Set([""]), /** How workflows name it. */ aliases: [""] };

/** @param {Action} [action] */
export const may = (action) => !action || me.actions.has(action);

export async function loadMe() {
  const tenant = param("tenant");
  const [{ principal }, { actions }] = await Promise.all([
    host("POST /v1/rpc/EnterpriseAuthenticationService/WhoAmI"),
    api("POST /v1/rpc/EnterpriseAuthenticationService/GetPermittedActions", { actions: [...ACTIONS] }),
  ]);
  const { principal_id: id = "", name = "", tenant_id = "", roles = [], persons = [] } = principal ?? {};
  const { names } = await host("POST /v1/rpc/EnterpriseAuthenticationService/GetNames", { ids: [tenant_id] });
  const own = names[tenant_id] ?? tenant_id;
  const isOwn = ["", own, tenant_id].includes(tenant);
  const aliases = [
    ...[`principal:${id}`, `principal:${name}`],
    ...roles.map((role) => `${isOwn ? "role" : "platform"}:${role}`),
    ...persons.flatMap((person) => person.groups.map((group) => `group:${group}`)),
  ];
  if (tenant === param("tenant")) Object.assign(me, { id, name, tenant: own, actions: new Set(actions), aliases });
}
