// Tells an incident in sentences, in the order of time: its findings, its alerts, and what people did.
import { sentence, time, words } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { badge, code, link, note } from "../../ui/layout.js";
import { named, who } from "../../ui/names.js";
import { eventLink } from "../events.js";
import { actor } from "./responses.js";

/** @typedef {{ at_ms: number, isAlarming: boolean, says: View, links: View[] }} Step */

/** The findings about one call. The others are about behaviour over time. */
const OF_A_CALL = ["destination", "exfiltration", "indicator", "provenance"];

/** @type {Record<string, string>} */
const HELD = {
  pending: "The Host holds the call until somebody decides on it.",
  approved: "The Host held the call. It was approved, and runs when the agent repeats it.",
  used: "The Host held the call, and it was then approved.",
  rejected: "The Host held the call, and it was rejected.",
  withdrawn: "The Host held the call, and it was withdrawn.",
  expired: "The Host held the call, and its request expired.",
};

/** @param {Api.IncidentFinding} finding */
function deed({ finding, principal_id, on_behalf_of, tool, target, source_tool, reason }) {
  const agent = principal_id ? who(principal_id) : "A Runtime";
  const doer = html`<strong>${agent}</strong>${on_behalf_of && html`, acting for ${who(on_behalf_of)},`}`;
  if (finding === "destination" && source_tool) {
    const [, withheld] = /^\[withheld: (.*)\]$/.exec(target) ?? [];
    const destination = withheld ? "a target" : code(target);
    const omission = withheld && note(`The log doesn't name the target, because ${withheld}.`);
    return html`${doer} got a result of ${code(source_tool)} that named ${destination}, and then called ${code(tool)} with it.${omission}`;
  }
  const why = reason && html` ${named(sentence(reason))}.`;
  if (!OF_A_CALL.includes(finding)) return html`${doer} departed from its usual behaviour (${words(finding)}).${why}`;
  return html`${doer} called ${code(tool) || "a tool"}${target && html` with ${code(target)}`}, and the call was flagged.${why}`;
}

/**
 * @param {Api.IncidentFinding} finding
 * @returns {Step}
 */
function found(finding) {
  const { at_ms, event_id, session_id, source_event_id, source_tool, approval_id, approval_state } = finding;
  const held = approval_id && html`<div>${HELD[approval_state] ?? "The Host held the call."} ${badge(approval_state)}</div>`;
  const links = [
    source_event_id && eventLink(source_event_id, source_tool ? `The result of ${source_tool}` : "The event behind it"),
    approval_id && may("approval.read") && link(to(["approvals", "approval", approval_id]), "The held call"),
    session_id && link(to(["security", "session", session_id]), "The session"),
    eventLink(event_id, "The finding's record", at_ms),
  ];
  return { at_ms, isAlarming: true, says: html`<div>${deed(finding)}</div>${held}`, links };
}

/** @param {Api.IncidentEntry} entry */
function said({ kind, text: what, by }) {
  const doer = html`<strong>${actor(by)}</strong>`;
  if (kind === "alert") return html`An alert fired: ${named(what)}`;
  if (kind === "owner") return html`${doer} made ${who(what)} the owner.`;
  if (kind === "state") return html`${doer} set the state to ${badge(what)}`;
  if (kind === "approval") return html`${doer} ${what}.`;
  const verb = { note: "noted", action: "responded", undo: "undid a response" }[kind];
  return verb ? html`${doer} ${verb}: ${named(what)}` : named(sentence(what));
}

/**
 * @param {Api.IncidentEntry} entry
 * @returns {Step}
 */
function noted(entry) {
  const { at_ms, kind, event_ids } = entry;
  // An alert's own event comes after those that caused it.
  const label = (/** @type {number} */ index) => (index === event_ids.length - 1 ? "Its record" : `Cause ${index + 1}`);
  const links = may("audit.query") ? event_ids.map((id, index) => eventLink(id, label(index))) : [];
  return { at_ms, isAlarming: kind === "alert" || kind === "finding", says: html`<div>${said(entry)}</div>`, links };
}

/** @param {Step} step */
const item = ({ at_ms, isAlarming, says, links }) => html`
  <li class=${isAlarming && "flagged"}>
    <div class="note">${time(at_ms)}</div>
    ${says}
    <div class="links">${links}</div>
  </li>`;

/** @param {Api.Incident} incident */
export function story({ findings, findings_note, timeline }) {
  const told = new Set(findings.map((finding) => finding.event_id));
  const entries = timeline.filter(({ kind, event_ids }) => kind !== "finding" || !event_ids.some((id) => told.has(id)));
  const steps = [...findings.map(found), ...entries.map(noted)].sort((left, right) => left.at_ms - right.at_ms);
  const gap = findings_note.replace(/; aesp audit search finds them$/, "; the audit log has them");
  return html`${gap && note(`Findings are missing: ${gap}.`)}<ol class="timeline">${steps.map(item)}</ol>`;
}
