// The open and the past requests for approval.
import { api } from "../../api.js";
import { time } from "../../format.js";
import { html } from "../../html.js";
import { isOwnTenant, may, me } from "../../me.js";
import { to } from "../../route.js";
import { action } from "../../ui/form.js";
import { badge, card, link, note, table, text } from "../../ui/layout.js";
import { paged } from "../../ui/load.js";
import { callout } from "../../ui/panels.js";
import { keyView } from "../access/keys.js";
import { isCall, nameOf, subject, targets, waitsFor, warningBadges, whyHeld, whyOutdated } from "./describe.js";

/** An outdated request still waits to be rejected. @param {Api.Approval} approval */
export function isMyTurn(approval) {
  const { may_approve, may_reject } = approval.briefing ?? {};
  return Boolean(whyOutdated(approval) ? may_reject && approval.requester !== me.id : may_approve);
}

/** @param {Api.Approval} approval */
function request(approval) {
  const title = subject(approval);
  const name = may("approval.read") ? link(to(["approvals", "approval", approval.approval_id]), title) : text(title);
  const suspects = targets(approval);
  const why = isCall(approval) ? whyHeld(approval) : approval.justification;
  return html`${name} ${warningBadges(approval)}${suspects.length > 0 && html`<div>To ${suspects}</div>`}${note(why)}`;
}

/** @param {Api.Approval} approval */
function asker(approval) {
  const person = approval.briefing?.on_behalf_of;
  return html`${nameOf(approval, approval.requester)}${person && html`<div class="note">for ${nameOf(approval, person)}</div>`}`;
}

/** @param {Api.Approval} approval */
function status(approval) {
  const approvers = !isMyTurn(approval) && waitsFor(approval);
  const vote = approval.status !== "APPROVAL_STATUS_PENDING" && approval.votes.at(-1);
  const decider = vote && html`<div class="note">Last decision by ${nameOf(approval, vote.principal_id)}</div>`;
  return html`${badge(approval.status)}${decider}${approvers && html`<div class="note">Waits for ${approvers}</div>`}`;
}

/**
 * @param {Api.Approval[]} all
 * @param {string} advice
 */
const requests = (all, advice) =>
  table(
    all,
    [
      ["Request", request, "wide"],
      ["Asked by", asker],
      ["Status", status],
      ["Asked", (one) => time(one.requested_at_ms)],
    ],
    advice,
  );

/** @param {Api.ListPendingApprovalsResponse} found */
function open({ approvals }) {
  if (!may("approval.decide")) {
    return card("Open requests", requests(approvals, "Nothing waits. Calls and changes that need an approval appear here."));
  }
  const others = approvals.filter((one) => !isMyTurn(one));
  return html`
    ${card("For you to decide", requests(approvals.filter(isMyTurn), "Nothing waits for you."))}
    ${others.length > 0 && card("Other open requests", requests(others, ""))}`;
}

export const pending = () => [
  !isOwnTenant() && onlyTheTenantDecides("Held calls are not listed for you"),
  paged((page) => api("POST /v1/rpc/EnterpriseGovernanceService/ListPendingApprovals", page), open, { every: 20_000, limit: 200 }),
];

export const history = () => [
  !isOwnTenant() && onlyTheTenantDecides("Held calls are not listed for you"),
  card(
    "History",
    paged(
      (page) => api("POST /v1/rpc/EnterpriseGovernanceService/GetApprovalHistory", page),
      (found) => requests(found.approvals, isOwnTenant() ? "Nobody has asked for an approval yet." : "No other requests."),
    ),
  ),
];

// The platform's administrators can't see a tenant's held calls. They can create an account that does.

/** @param {Values} value */
async function create(value) {
  const { api_key } = await api("POST /v1/service-accounts", { name: value("name"), roles: ["tenant-admin"] });
  return keyView(api_key, "Log out, or open a private window, and log in with it under API key. Then open Approvals.");
}

const createDecider = () =>
  action({
    label: "Create an administrator",
    icon: "add",
    needs: "principal.create",
    about: "The account gets the role tenant-admin. With it, it decides on held calls and manages the whole tenant.",
    fields: [{ name: "name", label: "Name", required: true, value: "call-approver", hint: "Lower-case letters, digits and . _ @ -" }],
    confirm: "Create",
    shows: true,
    run: create,
  });

/** @param {string} title */
export const onlyTheTenantDecides = (title) =>
  callout("info", title, "Only the tenant's own people and accounts see held calls. Log in as one that may decide.", createDecider());
