// Puts a request for approval into words. Its briefing has the names, which an approver may not read otherwise.
import { sentence, time } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { badge, code, inline, link, list, text } from "../../ui/layout.js";
import { who } from "../../ui/names.js";
import { callout } from "../../ui/panels.js";
import { roleSubject } from "./roles.js";

/** The workflow of the calls that threat detection holds. */
const THREAT = "threat";

/** @type {Record<string, string>} */
const CHANGES = {
  contract: "Activation of",
  policy: "Change to the policy",
  configuration: "Change to the setting",
  budget: "Change to the budget or price",
  workflow: "Change to the workflow",
  server: "Change to the server",
  toolset: "Change to the toolset",
};

/** @type {Record<string, [brief: string, says: string]>} */
const RESTRICTIONS = {
  suspend: ["suspended", "is suspended"],
  revoke: ["revoked or disabled", "is revoked or disabled"],
  expire: ["account expired", "has expired"],
  throttle: ["throttled", "is throttled"],
  require_approval: ["every call held", "needs approval for every call"],
  end_session: ["session ended", "was ended"],
  quarantine_tool: ["tool in quarantine", "is in quarantine"],
};

/** Why a request can only be rejected. The Host lists these among its restrictions. @type {Record<string, string>} */
const OUTDATED = {
  changed: "The tool or role, or who must approve, has changed since this was asked. It must be requested again.",
  gone: "The tool or role is gone: it was retired or deleted, or its server was removed.",
};

/** Returns why it can't be approved any more, if so. @param {Api.Approval} approval */
export const whyOutdated = ({ briefing }) => briefing?.restrictions.map(({ action }) => OUTDATED[action]).find(Boolean);

/** @param {Api.Approval} approval */
const restraints = ({ briefing }) => briefing?.restrictions.filter(({ action }) => !OUTDATED[action]) ?? [];

/** @param {Api.Approval} approval */
export const isCall = (approval) => approval.artifact_type === "call";

/**
 * @param {Api.Approval} approval
 * @param {string} id A principal's.
 */
export const nameOf = ({ briefing }, id) => text(briefing?.names[id]) || who(id, true);

/** @param {Api.Approval} approval */
export function subject({ artifact_type, artifact_id, briefing }) {
  if (artifact_type === "call") return `Call of ${briefing?.name || "a tool"}`;
  const thing = artifact_id.replace(/prn_\w{26}/g, (id) => briefing?.names[id] ?? id);
  if (artifact_type === "role") return roleSubject(thing);
  if (artifact_type === "access") return `Access to the ${thing.replace(":", " ")}`;
  return `${CHANGES[artifact_type] ?? sentence(artifact_type)} ${thing}`;
}

/** @param {Api.Approval} approval */
export function isFlagged(approval) {
  const isHeldAsThreat = isCall(approval) && approval.justification.split(", ").includes(THREAT);
  return isHeldAsThreat || Boolean(approval.briefing?.flagged_because.length);
}

/** @param {Api.Approval} approval */
export const isDangerous = (approval) =>
  isFlagged(approval) || restraints(approval).length > 0 || Boolean(approval.briefing?.incidents.length);

/** @param {Api.SuspectTarget} suspect */
const target = (suspect) => code(suspect.target) || "a value that is masked";

/** @param {Api.Approval} approval */
export const targets = ({ briefing }) => inline((briefing?.suspect_targets ?? []).map(target));

/** @param {Api.Approval} approval */
export function whyHeld(approval) {
  if (isCall(approval)) return approval.metadata.held_because;
  if (approval.workflow) return `The workflow ${approval.workflow} requires approval.`;
  return approval.artifact_type === "access" ? "Its owners decide who gets it." : "";
}

/**
 * Returns who must still agree in the present stage.
 * @param {Api.Approval} approval
 */
export function waitsFor(approval) {
  const stage = approval.status === "APPROVAL_STATUS_PENDING" && !whyOutdated(approval) && approval.stages[approval.stage];
  if (!stage) return undefined;
  const approver = (/** @type {string} */ named) => {
    const kind = named.split(":", 1)[0] ?? "";
    const name = named.slice(kind.length + 1);
    if (kind === "principal") return nameOf(approval, name);
    return name ? `the ${kind === "platform" ? "platform's role" : kind} ${name}` : named;
  };
  const missing = (stage.quorum || 1) - approval.votes.filter((vote) => vote.stage === approval.stage).length;
  const approvers = stage.approvers.length ? inline(stage.approvers.map(approver)) : "any approver";
  const earlier = approval.votes.filter((vote) => vote.stage < approval.stage);
  const began = Math.max(approval.requested_at_ms, ...earlier.map((vote) => vote.at_ms));
  const late = began + stage.escalate_after_seconds * 1000;
  const others = stage.escalate_to.filter((one) => !stage.approvers.includes(one));
  const escalation =
    others.length > 0 && html`; ${late <= Date.now() ? "since" : "from"} ${time(late)} also ${inline(others.map(approver))}`;
  return html`${approvers}${missing > 1 && ` (${missing} more approvals)`}${escalation}`;
}

/**
 * Returns the warnings as badges, for a list.
 * @param {Api.Approval} approval
 */
export function warningBadges(approval) {
  const { restrictions = [], incidents = [] } = approval.briefing ?? {};
  const labels = new Set(restrictions.map(({ action }) => RESTRICTIONS[action]?.[0] ?? action));
  const all = [isFlagged(approval) && "flagged", incidents.length > 0 && "open incident", ...labels];
  return all.map((label) => label && html`${badge(label, "bad")} `);
}

/**
 * @param {Api.Approval} approval
 * @param {Api.ApprovalRestriction} restriction
 */
function restricted(approval, { action, target, until_ms }) {
  const what = action === "end_session" ? "The call's session" : nameOf(approval, target);
  const until = until_ms > 0 && action !== "end_session" && html` until ${time(until_ms)}`;
  return html`${what} ${RESTRICTIONS[action]?.[1] ?? action}${until}.`;
}

/**
 * @param {Api.Approval} approval
 * @param {Api.ApprovalIncident} incident
 */
function underInvestigation(approval, { incident_id, principal_id, severity, opened_at_ms }) {
  const story = may("incident.read") && link(to(["security", "incident", incident_id]), "Read the incident");
  return html`An incident of ${severity} severity about ${nameOf(approval, principal_id)} is open since ${time(opened_at_ms)}. ${story}`;
}

/** @param {Api.SuspectTarget} suspect */
const suspected = (suspect) =>
  html`It goes to ${target(suspect)}, which came from a result of ${code(suspect.source_tool) || "another tool"}. An outsider may have written that.`;

/**
 * Returns all that speaks against the request.
 * @param {Api.Approval} approval
 */
export function warnings(approval) {
  if (!isDangerous(approval)) return undefined;
  const { suspect_targets = [], flagged_because = [], incidents = [] } = approval.briefing ?? {};
  const lines = [
    ...suspect_targets.map(suspected),
    ...flagged_because.map((reason) => `${sentence(reason)}.`),
    ...restraints(approval).map((one) => restricted(approval, one)),
    ...incidents.map((one) => underInvestigation(approval, one)),
  ];
  const title = isFlagged(approval) ? "This call may come from a hijacked agent" : "There are security concerns about this request";
  return callout("danger", title, list(lines));
}
