import { api } from "../api.js";
import { number, sentence, time, words } from "../format.js";
import { html } from "../html.js";
import { members, pretty } from "../json.js";
import { may, me } from "../me.js";
import { go, param, to } from "../route.js";
import { action, form } from "../ui/form.js";
import { badge, block, card, facts, inline, link, list, note, table, text } from "../ui/layout.js";
import { load, paged } from "../ui/load.js";
import { who } from "../ui/names.js";

/** @param {Api.Approval} approval */
const isOpenToMe = ({ status, requester, votes }) =>
  status === "APPROVAL_STATUS_PENDING" &&
  may("approval.decide") &&
  requester !== me.id &&
  !votes.some((vote) => vote.principal_id === me.id);

/**
 * Whether its present stage names me. The Host also lets delegates decide, and those to whom it has escalated.
 * @param {Api.Approval} approval
 */
export function isMyTurn(approval) {
  const approvers = approval.stages[approval.stage]?.approvers ?? [];
  return isOpenToMe(approval) && (!approvers.length || approvers.some((named) => me.aliases.includes(named)));
}

/**
 * A call's id says nothing to a person, and only GetApproval has its tool.
 * @param {Api.Approval} approval
 */
function subject({ artifact_type, artifact_id, artifact }) {
  const { tool } = members(artifact);
  if (artifact_type !== "call") return `${sentence(artifact_type)} ${artifact_id}`;
  return typeof tool === "string" ? `Call of ${tool}` : "Call of a tool";
}

/**
 * @param {Api.Approval[]} all
 * @param {string} advice
 */
const requests = (all, advice) =>
  table(
    all,
    [
      ["Request", (one) => html`${link(to(["approvals", "approval", one.approval_id]), subject(one))}${note(one.justification)}`, "wide"],
      ["From", (one) => who(one.requester)],
      ["Status", (one) => html`${badge(one.status)}${isMyTurn(one) && note("Your turn")}`],
      ["Asked", (one) => time(one.requested_at_ms)],
    ],
    advice,
  );

/** @param {Api.Approval} approval */
function decide(approval) {
  const { approval_id } = approval;
  const button = (/** @type {string} */ label, /** @type {Api.ApprovalDecision} */ decision) =>
    action({
      label,
      title: `${label}: ${subject(approval)}`,
      needs: "approval.decide",
      tone: decision === "APPROVE" ? "primary" : "danger",
      fields: [{ name: "comments", label: "Comment" }],
      run: (value) =>
        api("POST /v1/rpc/EnterpriseGovernanceService/AdjudicateApproval", { approval_id, decision, comments: value("comments") }),
    });
  if (isOpenToMe(approval)) return [button("Approve", "APPROVE"), button("Reject", "REJECT")];
  return approval.status === "APPROVAL_STATUS_PENDING" && approval.requester === me.id && button("Withdraw", "REJECT");
}

/** @param {Api.Approval} one */
function approval(one) {
  const stage = one.status === "APPROVAL_STATUS_PENDING" ? one.stages[one.stage] : undefined;
  const [tool = "", version] = one.artifact_id.split("@");
  const isCall = one.artifact_type === "call";
  const [flags, session] = [isCall && members(one.artifact).flagged_because, isCall && one.artifact_id.split("/")[0]];
  const about = facts([
    ["Status", badge(one.status)],
    ["From", who(one.requester)],
    ["Why", (Array.isArray(flags) && list(flags.map(String))) || one.justification],
    ["Session", session && may("audit.query") && link(to(["security", "session", session]), "Its calls so far")],
    [
      "Review",
      one.artifact_type === "contract" &&
        may("contract.read") &&
        link(to(["tools", "tool", tool], { version }), "Compare with the active version"),
    ],
    ["Risk", badge(one.risk)],
    ["Workflow", one.workflow],
    [
      "Waits for",
      stage &&
        html`${number(stage.quorum || 1)} of ${stage.approvers.length ? inline(stage.approvers.map((id) => who(id))) : "those who may decide"}`,
    ],
    ["May also confirm it", stage && one.confirmer && who(one.confirmer)],
    ["Asked", time(one.requested_at_ms)],
    ["Expires", time(one.expires_at_ms)],
  ]);
  const votes = table(
    one.votes,
    [
      ["By", (vote) => who(vote.principal_id)],
      ["Decision", (vote) => badge(vote.decision)],
      ["Comment", (vote) => vote.comments, "wide"],
      ["Time", (vote) => time(vote.at_ms)],
    ],
    "Nobody has decided yet.",
  );
  // The requester may have written these, so they don't stand among the Host's own facts.
  const notes = Object.entries(one.metadata);
  return html`
    ${card(text(subject(one)), about)}
    ${notes.length > 0 && card("Notes on the request", facts(notes))}
    ${card("Exactly what is to be approved", html`${block(pretty(one.artifact))}<div class="actions">${decide(one)}</div>`)}
    ${one.report && card("Security tests", block(pretty(one.report)))}
    ${card("Decisions", votes)}`;
}

/** @type {import("../ui/form.js").Field[]} */
const TERMS = [
  { name: "why", label: "Why you need it", required: true },
  { name: "for", label: "For", value: "604800", options: { 86400: "a day", 604800: "a week", 7776000: "90 days", "": "no set time" } },
];

/** @param {import("../ui/form.js").Values} value */
const terms = (value) => ({ justification: value("why"), duration_seconds: Number(value("for")) });

const requestAccess = () =>
  action({
    label: "Request access",
    tone: "primary",
    fields: [
      { name: "kind", label: "To", options: { tool: "a tool", role: "a role" } },
      { name: "name", label: "Name", required: true },
      ...TERMS,
    ],
    run: (value) => api("POST /v1/access-requests", { kind: value("kind"), name: value("name"), ...terms(value) }),
  });

/**
 * The page that a tool search links to. Nothing is requested until the form is sent.
 * @param {string} name
 */
function requestTool(name) {
  const principal_id = param("account");
  const run = async (/** @type {import("../ui/form.js").Values} */ value) => {
    await api("POST /v1/access-requests", { kind: "tool", name, principal_id, ...terms(value) });
    go(to(["approvals", "access"]));
  };
  const account = principal_id && html`<p>The account ${who(principal_id)} gets it. You must be its owner.</p>`;
  return card(text(`Request the tool ${name}`), html`${account}${form(TERMS, { label: "Request access", tone: "primary", run })}`);
}

const accessRequests = () =>
  paged(
    (page) => api("GET /v1/access-requests", { ...page, all: may("approval.read") }),
    (found) =>
      table(
        found.requests,
        [
          ["Access to", (one) => html`${text(`${one.kind} ${one.name}`)}${note(one.justification)}`, "wide"],
          ["For", (one) => one.principal_name],
          ["Status", (one) => badge(one.status)],
          ["Ends", (one) => time(one.ends_at_ms, "")],
          ["Actions", (one) => one.approval && decide(one.approval), "buttons"],
        ],
        "No requests. Ask for a tool or a role, and its owners decide.",
      ),
  );

const reviews = () =>
  paged(
    (page) => api("GET /v1/access-reviews", page),
    (found) =>
      table(
        found.reviews,
        [
          [
            "Review of",
            (one) => html`${link(to(["approvals", "review", one.review_id]), `${one.kind} ${one.name}`)}${note(one.description)}`,
            "wide",
          ],
          ["Status", (one) => badge(one.status)],
          ["Open", (one) => one.open, "number"],
          ["Confirmed", (one) => one.confirmed, "number"],
          ["Revoked", (one) => one.revoked, "number"],
          ["Due", (one) => time(one.due_at_ms)],
        ],
        "No reviews. Begin one with: aesp access review begin --role ROLE",
      ),
  );

/** @param {string} review_id */
function review(review_id) {
  const button = (/** @type {Api.ReviewItem} */ item, /** @type {string} */ label) =>
    action({
      label,
      title: `${label} the access of ${item.principal_name || item.group}`,
      needs: "review.decide",
      tone: label === "Revoke" ? "danger" : undefined,
      about:
        label === "Revoke" &&
        `This takes the role ${item.role} at once${item.gives_more ? ", which gives more than is under review" : ""}.`,
      fields: [{ name: "reason", label: "Reason" }],
      run: (value) =>
        api("POST /v1/access-reviews/{review_id}/items/{item_id}:decide", {
          review_id,
          item_id: item.item_id,
          decision: label.toUpperCase(),
          reason: value("reason"),
        }),
    });
  return paged(
    (page) => api("GET /v1/access-reviews/{review_id}", { ...page, review_id }),
    ({ review, items }) =>
      card(
        text(`Who still needs the ${words(review?.kind ?? "")} ${review?.name}?`),
        table(
          items,
          [
            ["Holder", (item) => item.principal_name || item.group],
            ["By role", (item) => item.role],
            ["Since", (item) => time(item.granted_at_ms, "")],
            ["Status", (item) => html`${badge(item.status)}${note(item.reason)}`],
            [
              "Actions",
              (item) => item.status === "OPEN" && [item.principal_id !== me.id && button(item, "Confirm"), button(item, "Revoke")],
              "buttons",
            ],
          ],
          "Nobody had it when the review began.",
        ),
      ),
  );
}

const pending = () =>
  paged(
    (page) => api("POST /v1/rpc/EnterpriseGovernanceService/ListPendingApprovals", page),
    (found) => requests(found.approvals, "Nothing waits. Calls and changes that need an approval appear here."),
    { every: 10_000 },
  );

const past = () =>
  paged(
    (page) => api("POST /v1/rpc/EnterpriseGovernanceService/GetApprovalHistory", page),
    (found) => requests(found.approvals, "Nobody has asked for an approval yet."),
  );

/** @type {import("../main.js").Page} */
export const approvals = {
  title: "Approvals",
  about: "Calls, changes and access that wait for a person.",
  views: {
    pending: { label: "Pending", needs: "approval.list", show: () => card("Pending", pending()) },
    history: { label: "History", needs: "approval.read", show: () => card("History", past()) },
    access: { label: "Access requests", needs: "access.request", show: () => card("Access requests", accessRequests(), requestAccess()) },
    reviews: { label: "Reviews", needs: "review.read", show: () => card("Access reviews", reviews()) },
    approval: {
      needs: "approval.read",
      show: (approval_id) => load(() => api("POST /v1/rpc/EnterpriseGovernanceService/GetApproval", { approval_id }), approval),
    },
    request: { needs: "access.request", show: requestTool },
    review: { needs: "review.read", show: review },
  },
};
