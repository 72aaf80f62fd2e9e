// A person's own calls, why one was refused, and those that wait for a decision.
import { host } from "../../api.js";
import { sentence, time, words } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { here, param, to } from "../../route.js";
import { causeOf } from "../../ui/causes.js";
import { copyButton } from "../../ui/copy.js";
import { badge, card, code, link, linkButton, note, table, text } from "../../ui/layout.js";
import { load, paged } from "../../ui/load.js";
import { plainReason } from "../../ui/remedies.js";
import { isStopped } from "../outcomes.js";
import { requestButton } from "./access.js";
import { heldCalls } from "./lists.js";

const REFRESH_MS = 30_000;

/** @param {Api.OwnCall} call */
function result(call) {
  if (call.outcome === "OUTCOME_SUCCESS") return badge("ran", "good");
  if (call.code === "APPROVAL_REQUIRED")
    return call.reason.includes("the request was refused") ? badge("refused", "bad") : badge("held", "warn");
  if (call.code === "OUTCOME_UNKNOWN") return badge("unknown", "warn");
  return call.outcome === "OUTCOME_DENIED" || isStopped(call.code) ? badge("denied", "bad") : badge("failed", "warn");
}

/** @param {Api.OwnCall} call */
function why(call) {
  const details = call.code === "TOOL_FAILED" ? "" : plainReason(call.reason);
  const cause = causeOf(call.code, call.reason) ?? sentence(words(call.code));
  return html`${cause}${!cause.startsWith(details) && note(details)}`;
}

/** @param {Api.OwnCall} call */
function remedy(call) {
  if (call.outcome === "OUTCOME_SUCCESS") return undefined;
  if (call.requestable) return requestButton("tool", call.tool);
  const lacksAccount = call.code === "CONNECTION_REQUIRED" || call.reason.includes("needs a credential of yours");
  if (lacksAccount) return linkButton(to(["mine", "accounts"]), "Connect your account");
  const report = [
    `tool: ${call.tool}`,
    `time: ${new Date(call.at_ms).toISOString()}`,
    `error: ${call.code} ${call.reason}`,
    `event: ${call.event_id}`,
  ];
  if (call.decision_id) report.push(`decision: ${call.decision_id}`);
  return copyButton(report.join("\n"), "details for an administrator", "Copy details");
}

/** @param {Api.OwnCall | Api.OwnHeldCall} call */
const toolOf = (call) => html`${code(call.tool)}${note(call.agent && `by the agent ${call.agent}`)}`;

/**
 * Only the Host's own page takes the decision. It checks that a person has logged in, and not a program with their key.
 * @param {Api.OwnHeldCall} call
 */
function decision(call) {
  if (!call.confirmable || !may("approval.confirm")) return text("An approver must decide.");
  return linkButton(`/confirm/${encodeURIComponent(call.approval_id)}`, "Review", "primary");
}

/** @param {Api.OwnHeldCall[]} held */
function waiting(held) {
  const list = table(
    held,
    [
      ["Tool", toolOf, "wide"],
      ["Held since", (call) => time(call.held_at_ms)],
      ["Expires", (call) => time(call.expires_at_ms)],
      ["Decision", decision, "buttons"],
    ],
    "No call of yours waits for a decision.",
  );
  return card("Held calls", list, may("approval.confirm") && link("/confirm/allowed", "Targets that you have allowed"));
}

/**
 * The Host may return an empty page before the last.
 * @param {Api.ListOwnCallsResponse} page
 * @param {boolean} unsuccessful
 */
function noCalls({ next_cursor }, unsuccessful) {
  if (next_cursor) return "None on this page. Earlier calls may be on the next.";
  if (param("cursor")) return "There are no earlier ones.";
  return unsuccessful
    ? "No call was refused or failed."
    : html`No calls yet. ${link(to(["mine", "client"]), "Set up your client")} to make one.`;
}

function past() {
  const unsuccessful = Boolean(param("unsuccessful"));
  const list = paged(
    (page) => host("GET /v1/self/calls", { ...page, unsuccessful }),
    (found) =>
      table(
        found.calls,
        [
          ["Time", (call) => time(call.at_ms)],
          ["Tool", toolOf],
          ["Result", result],
          ["Why", why, "wide"],
          ["What to do", remedy, "buttons"],
        ],
        noCalls(found, unsuccessful),
      ),
    { every: REFRESH_MS },
  );
  const other = unsuccessful
    ? linkButton(here({ unsuccessful: "" }), "Show all")
    : linkButton(here({ unsuccessful: "true" }), "Show only problems");
  return card("My calls", list, other);
}

export const calls = () => html`${load(heldCalls, waiting, { every: REFRESH_MS, address: "own" })}${past()}`;
