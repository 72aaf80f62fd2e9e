// Requests for access, and the page that makes one for a tool.

import { api } from "../../api.js";
import { time } from "../../format.js";
import { html } from "../../html.js";
import { may, me } from "../../me.js";
import { go, param, to } from "../../route.js";
import { form } from "../../ui/form.js";
import { titled } from "../../ui/heading.js";
import { card, link, linkButton, note, table, text } from "../../ui/layout.js";
import { paged } from "../../ui/load.js";
import { who } from "../../ui/names.js";
import { requestStatus, TERMS, terms } from "../mine/access.js";
import { decisionButton } from "./request.js";

/**
 * The page that a tool search links to. Nothing is requested until the form is sent.
 * @param {string} name
 */
export function requestTool(name) {
  const principal_id = param("account");
  const run = async (/** @type {Values} */ value) => {
    await api("POST /v1/access-requests", { kind: "tool", name, principal_id, ...terms(value) });
    go(to(["approvals", "access"]));
  };
  const account = principal_id && html`<p>The account ${who(principal_id)} gets it. You must be its owner.</p>`;
  const asking = form(
    TERMS.map((field) => ({ ...field, guard: true })),
    { label: "Request access", tone: "primary", run },
  );
  return html`${titled(`Request the tool ${name}`)}${card("Your request", html`${account}${asking}`)}`;
}

/**
 * Decisions are made on the request's own page, after its warnings.
 * @param {Api.AccessRequest} request
 */
function wanted({ request_id, kind, name, justification }) {
  const title = `${kind} ${name}`;
  return html`${may("approval.read") ? link(to(["approvals", "approval", request_id]), title) : text(title)}${note(justification)}`;
}

/** @param {Api.AccessRequest} request */
const withdraw = ({ request_id, kind, name, status, requester }) =>
  status === "PENDING" &&
  requester === me.id &&
  decisionButton(request_id, "REJECT", { label: "Withdraw", title: `Withdraw the request for the ${kind} ${name}` });

/** @param {Api.AccessRequest[]} requests */
const requestTable = (requests) =>
  table(
    requests,
    [
      ["Access to", wanted, "wide"],
      ["For", (one) => one.principal_name],
      ["Status", requestStatus],
      ["Ends", (one) => time(one.ends_at_ms, "")],
      ["Actions", withdraw, "buttons"],
    ],
    "No requests. Ask for a tool or a role, and its owners decide.",
  );

export const accessRequests = () =>
  card(
    "Access requests",
    paged(
      (page) => api("GET /v1/access-requests", { ...page, all: may("approval.read") }),
      (found) => requestTable(found.requests),
    ),
    !param("tenant") && linkButton(to(["mine", "access"]), "Request access"),
  );
