// Assigns roles. The Host replaces an assignment whole, so one that exists keeps its terms here.
import { api } from "../../api.js";
import { moment, sentence } from "../../format.js";
import { Problem } from "../../http.js";
import { may } from "../../me.js";
import { findPrincipal, groupRoles } from "./choices.js";

/** @typedef {{ role: string, expires_at_ms: number, condition: string, group?: string }} Assignment */

/** @param {{ expires_at_ms: number }} dated */
export const hasEnded = ({ expires_at_ms }) => expires_at_ms > 0 && expires_at_ms <= Date.now();

/**
 * Says when and where an assignment counts; nothing if it always does.
 * @param {Assignment} assignment
 */
export function terms(assignment) {
  const end = assignment.expires_at_ms > 0 && `${hasEnded(assignment) ? "ended" : "until"} ${moment(assignment.expires_at_ms)}`;
  return [end, assignment.condition && `only when ${assignment.condition}`].filter(Boolean).join(", ");
}

/**
 * Returns one error for all the roles that the Host refused. It names those that were assigned.
 * @param {Map<string, Problem>} refused
 * @param {string[]} assigned
 */
function partly(refused, assigned) {
  const reasons = [...refused].map(([role, { message }]) => `the role ${role} is not assigned: ${message}.`);
  if (assigned.length) reasons.push(`assigned, and staying so: ${assigned.join(", ")}.`);
  return new Problem({ ...[...refused.values()].at(-1)?.body, detail: reasons.map(sentence).join(" ") });
}

/**
 * Returns a sentence about each assignment that differs from what was asked for.
 * @param {Assignment[]} held
 * @param {string[]} roles
 * @param {number} expires_at_ms
 * @param {(assignment: Assignment) => Promise<unknown>} put
 */
async function assignEach(held, roles, expires_at_ms, put) {
  const remarks = [];
  const assigned = [];
  /** @type {Map<string, Problem>} */
  const refused = new Map();
  for (const role of roles) {
    const before = held.find((one) => one.role === role);
    const condition = before?.condition ?? "";
    if (!before || hasEnded(before)) {
      // Each role may need an approval of its own, so one refusal doesn't stop the others.
      try {
        await put({ role, expires_at_ms, condition });
        assigned.push(role);
      } catch (error) {
        if (!(error instanceof Problem)) throw error;
        refused.set(role, error);
      }
      if (condition) remarks.push(`The role ${role} keeps its earlier condition: ${condition}`);
    } else if (condition || before.expires_at_ms !== expires_at_ms) {
      remarks.push(
        `The role ${role} was assigned already, and stays as it is: ${terms(before) || "without end"}. To change that, remove it first.`,
      );
    }
  }
  if (refused.size) throw partly(refused, assigned);
  return remarks;
}

/** Whether the user may assign roles, and see what that would replace. */
export const mayAssign = () => may("role.assign") && may("role.list") && may(["principal.read", "principal.list"]);

/**
 * @param {string} principal_id
 * @param {string[]} roles
 * @param {number} [expires_at_ms]
 */
export async function assignToPrincipal(principal_id, roles, expires_at_ms = 0) {
  const put = (/** @type {Assignment} */ one) => api("PUT /v1/principals/{principal_id}/roles/{role}", { principal_id, ...one });
  const principal = await findPrincipal(principal_id);
  return assignEach(principal?.assignments ?? [], roles, expires_at_ms, put);
}

/**
 * @param {string} group
 * @param {string[]} roles
 * @param {number} expires_at_ms
 */
export async function assignToGroup(group, roles, expires_at_ms) {
  const held = (await groupRoles()).filter((one) => one.group === group);
  const put = (/** @type {Assignment} */ one) => api("POST /v1/rpc/EnterpriseAuthorizationService/AssignGroupRole", { group, ...one });
  return assignEach(held, roles, expires_at_ms, put);
}
