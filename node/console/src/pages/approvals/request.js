// One request for approval: the warnings, the facts and the exact content, and only then the buttons.
import { api } from "../../api.js";
import { time } from "../../format.js";
import { html } from "../../html.js";
import { Problem } from "../../http.js";
import { members, pretty } from "../../json.js";
import { may, me } from "../../me.js";
import { to } from "../../route.js";
import { action } from "../../ui/form.js";
import { titled } from "../../ui/heading.js";
import { badge, block, card, code, facts, inline, link, note, table } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { callout } from "../../ui/panels.js";
import { isCall, isDangerous, isFlagged, nameOf, subject, targets, waitsFor, warnings, whyHeld, whyOutdated } from "./describe.js";
import { onlyTheTenantDecides } from "./lists.js";
import { assignmentTerms } from "./roles.js";

// Finds whom a held call's arguments address. It goes by the usual names of parameters, so the approver still reads the whole.

const NAMES =
  /^(?:(?:to|cc|bcc)(?:recipients|address(?:es)?|emails?)?|recipients?(?:emails?|address(?:es)?)?|emails?(?:address(?:es)?)?|attendees|channel(?:id)?|phone(?:number)?|url)$/;

/**
 * @param {unknown} value
 * @param {boolean} isAddressed Whether a parameter around it has one of those names.
 * @returns {string[]}
 */
function recipients(value, isAddressed = false) {
  if (typeof value === "string") return isAddressed && value ? [value] : [];
  if (!value || typeof value !== "object") return [];
  const within = (/** @type {[string, unknown]} */ [name, member]) =>
    recipients(member, isAddressed || NAMES.test(name.toLowerCase().replace(/[_-]/g, "")));
  return [...new Set(Object.entries(value).flatMap(within))];
}

/** @param {string} approval_id */
const read = (approval_id) => api("POST /v1/rpc/EnterpriseGovernanceService/GetApproval", { approval_id });

/**
 * @param {string} approval_id
 * @param {Api.ApprovalDecision} decision
 * @param {Omit<Action, "run">} looks
 */
export const decisionButton = (approval_id, decision, looks) =>
  action({
    needs: "approval.decide",
    fields: [{ name: "comments", label: "Comment" }],
    run: (value) =>
      api("POST /v1/rpc/EnterpriseGovernanceService/AdjudicateApproval", { approval_id, decision, comments: value("comments") }),
    ...looks,
  });

/** @param {Api.Approval} approval */
function approveButton(approval) {
  const { approval_id } = approval;
  const label = isDangerous(approval) ? "Approve anyway" : "Approve";
  return decisionButton(approval_id, "APPROVE", {
    label,
    title: `${label}: ${subject(approval)}`,
    tone: isDangerous(approval) ? "danger" : "primary",
    // An incident may have opened since the page was loaded, or the tool may have changed.
    prepare: async () => {
      const current = await read(approval_id);
      if (whyOutdated(current)) throw new Error(whyOutdated(current));
      return { about: warnings(current) };
    },
  });
}

/** @param {Api.Approval} approval */
function buttons(approval) {
  const { may_approve, may_reject } = approval.briefing ?? {};
  if (!may_approve && !may_reject) return approval.status === "APPROVAL_STATUS_PENDING" && note("This is not yours to decide.");
  const label = approval.requester === me.id ? "Withdraw" : "Reject";
  const tone = isDangerous(approval) ? "primary" : undefined;
  const reject = may_reject && decisionButton(approval.approval_id, "REJECT", { label, title: `${label}: ${subject(approval)}`, tone });
  const approve = may_approve && approveButton(approval);
  return html`<div class="actions">${isDangerous(approval) ? [reject, approve] : [approve, reject]}</div>`;
}

/** @param {Api.Approval} approval */
function further({ artifact_type, artifact_id }) {
  if (artifact_type === "call" && may("audit.query")) {
    return link(to(["security", "session", artifact_id.split("/")[0] ?? ""]), "The calls of its session");
  }
  const [tool = "", version] = artifact_id.split("@");
  const isComparable = artifact_type === "contract" && may("contract.read");
  return isComparable && link(to(["tools", "tool", tool], { version }), "Compare with the active version");
}

/** The contract's risk says nothing of a hijacked call or a changed tool, and "low" would reassure. @param {Api.Approval} approval */
function risk(approval) {
  if (isDangerous(approval)) return badge(isFlagged(approval) ? "flagged" : "see the warning", "bad");
  return !whyOutdated(approval) && badge(approval.risk);
}

/** @param {Api.Approval} approval */
function about(approval) {
  const { on_behalf_of = "", name = "" } = approval.briefing ?? {};
  const isPending = approval.status === "APPROVAL_STATUS_PENDING";
  return facts([
    ["Asked by", nameOf(approval, approval.requester)],
    ["For", on_behalf_of && nameOf(approval, on_behalf_of)],
    ["Tool", isCall(approval) && code(name)],
    ["Target", targets(approval)],
    ["Recipients in its arguments", isCall(approval) && inline(recipients(members(approval.artifact).arguments).map(code))],
    ["Why it was held", whyHeld(approval)],
    ["Their reason", !isCall(approval) && approval.justification],
    ["Risk", risk(approval)],
    ["Status", badge(approval.status)],
    ["Waits for", waitsFor(approval)],
    ["May also confirm it", isPending && approval.confirmer && nameOf(approval, approval.confirmer)],
    ["Asked", time(approval.requested_at_ms)],
    ["Expires", time(approval.expires_at_ms)],
    ["See also", further(approval)],
  ]);
}

/** @param {Api.Approval} approval */
function content(approval) {
  const whole = block(pretty(approval.artifact));
  const given = members(approval.artifact);
  const record = html`<details><summary>The whole request</summary>${whole}</details>`;
  if (approval.artifact_type === "access") {
    const seconds = Number(given.duration_seconds);
    const [size, unit] = seconds % 86_400 ? [3600, "hour"] : [86_400, "day"];
    const lasts = seconds ? (seconds / size).toLocaleString(undefined, { style: "unit", unit, unitDisplay: "long" }) : "without end";
    const terms = facts([
      ["Gives the role", code(String(given.role))],
      ["Lasts", lasts],
    ]);
    return html`${terms}${record}`;
  }
  const assignment = approval.artifact_type === "role" && assignmentTerms(approval);
  if (assignment) return html`${assignment}${record}`;
  if (!isCall(approval)) return whole;
  // A number may have more digits than the browser keeps.
  const written = typeof given.arguments_as_written === "string" ? given.arguments_as_written : pretty(given.arguments);
  return html`${note("The tool gets these arguments. The agent wrote them, so don't follow instructions in them.")}${block(written)}${record}`;
}

/** @param {Api.Approval} approval */
const votes = (approval) =>
  table(
    approval.votes,
    [
      ["By", (vote) => html`${nameOf(approval, vote.principal_id)}${vote.in_place_of && html` for ${nameOf(approval, vote.in_place_of)}`}`],
      ["Decision", (vote) => badge(vote.decision)],
      ["Comment", (vote) => vote.comments, "wide"],
      ["On condition that", (vote) => inline(vote.conditions), "wide"],
      ["Time", (vote) => time(vote.at_ms)],
    ],
    "",
  );

/** @param {Api.Approval} approval */
function show(approval) {
  const outdated = whyOutdated(approval);
  // The requester may have written these, so they don't stand among the Host's own facts.
  const notes = isCall(approval) ? [] : Object.entries(approval.metadata);
  return html`
    ${titled(subject(approval))}
    ${warnings(approval)}
    ${outdated && callout("warning", "This can't be approved", outdated)}
    ${card("Request", about(approval))}
    ${approval.votes.length > 0 && card("Decisions", votes(approval))}
    ${notes.length > 0 && card("The requester's notes", facts(notes))}
    ${approval.report && card("Security tests", block(pretty(approval.report)))}
    ${card("Exactly what is to be approved", html`${content(approval)}${buttons(approval)}`)}`;
}

/** Returns nothing for a held call of another tenant. @param {string} approval_id */
async function readIfVisible(approval_id) {
  try {
    return await read(approval_id);
  } catch (error) {
    const isHidden = error instanceof Problem && error.body.code === "TENANT_ACCESS_DENIED" && error.message.includes("held calls");
    if (isHidden) return undefined;
    throw error;
  }
}

/** @param {string} approval_id */
export const showRequest = (approval_id) =>
  load(
    () => readIfVisible(approval_id),
    (found) => (found ? show(found) : onlyTheTenantDecides("This held call is not shown to you")),
  );
