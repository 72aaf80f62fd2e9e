// How a request ended, as every page says it. The log has a failure for a call that the Host refused for a budget or a missing
// account, or that an earlier release held. No tool ran, so the console counts it as denied, as the Host's figures of a tool's use do.
import { badge } from "../ui/layout.js";

const HELD = "APPROVAL_REQUIRED";
const STOPPED = [HELD, "QUOTA_EXCEEDED", "RATE_LIMIT_EXCEEDED", "CONNECTION_REQUIRED"];
const FINDINGS = ["tool.screen", "threat.provenance", "threat.indicator"];
/** Actions that name a change, and what their events are if they have the type of a read. @type {Map<string, string>} */
const UNCHANGING = new Map([
  ["server.create", "preview"],
  ["server.upgrade", "preview"],
  ["compliance.configure", "preview"],
  ["access.request", "viewed"],
  ["cluster.admit", "viewed"],
]);

export const DENIED = "Denied or held";
/** The log's outcomes of what the console counts as denied. @type {Api.Outcome[]} */
export const UNSUCCESSFUL = ["OUTCOME_DENIED", "OUTCOME_FAILURE"];

/** @param {string} code Of a call's error. */
export const isStopped = (code) => STOPPED.includes(code);

/** @param {Api.AuditEvent} event */
export const isHeld = ({ reason }) => reason.split(":")[0] === HELD;

/**
 * Goes by the same sign as the counts: only a call that passed the Host's checks has a version in its resource.
 * @param {Api.AuditEvent} event
 * @returns {Api.Outcome}
 */
export function outcomeOf(event) {
  const isFailedCall = event.action === "tool.invoke" && event.outcome === "OUTCOME_FAILURE";
  return isFailedCall && /^tool:[^@]+$/.test(event.resource) ? "OUTCOME_DENIED" : event.outcome;
}

/** @param {Api.AuditEvent} event */
const isFailedPreview = ({ action, outcome, metadata, external }) =>
  action === "server.upgrade" && outcome === "OUTCOME_FAILURE" && Boolean(metadata.dry_run) && !external;

/**
 * Says what came of an event. The log's "success" only means that a finding, a look or a decision was recorded.
 * @param {Api.AuditEvent} event
 */
export function outcomeBadge(event) {
  const { action, metadata } = event;
  if (isHeld(event)) return badge("held", "warn");
  if (isFailedPreview(event)) return badge("preview", "plain");
  if (event.outcome !== "OUTCOME_SUCCESS") return badge(outcomeOf(event));
  if (FINDINGS.includes(action)) return badge("flagged", "warn");
  if (action === "incident.contain" && metadata.dry_run) return badge("preview", "plain");
  const unchanging = event.event_type === "DATA_ACCESS" && UNCHANGING.get(action);
  if (unchanging) return badge(unchanging, "plain");
  if (action === "approval.confirm") return badge("viewed", "plain");
  if (action !== "approval.decide" || !metadata.decision) return badge(event.outcome);
  if (metadata.decision === "APPROVE") return badge("approved");
  return badge(metadata.confirmation ? "refused" : "rejected", "bad");
}
