// Access reviews, in which reviewers confirm or revoke what each holder has.
import { api } from "../../api.js";
import { time, words } from "../../format.js";
import { html } from "../../html.js";
import { to } from "../../route.js";
import { action } from "../../ui/form.js";
import { titled } from "../../ui/heading.js";
import { badge, card, guide, link, note, table } from "../../ui/layout.js";
import { paged } from "../../ui/load.js";

export const reviews = () =>
  paged(
    (page) => api("GET /v1/access-reviews", page),
    (found) =>
      table(
        found.reviews,
        [
          [
            "Review of",
            (one) => html`${link(to(["approvals", "review", one.review_id]), `The ${one.kind} ${one.name}`)}${note(one.description)}`,
            "wide",
          ],
          ["Status", (one) => badge(one.status)],
          ["Open", (one) => one.open, "number"],
          ["Confirmed", (one) => one.confirmed, "number"],
          ["Revoked", (one) => one.revoked, "number"],
          ["Left unconfirmed", (one) => one.reported, "number"],
          ["Due", (one) => time(one.due_at_ms)],
        ],
        html`No reviews. In one, reviewers confirm who still needs a role or a tool. ${guide("governance", "How to begin one")}`,
      ),
  );

/**
 * @param {string} review_id
 * @param {Api.ReviewItem} item
 */
function buttons(review_id, item) {
  const button = (/** @type {string} */ label, /** @type {Partial<Action>} */ looks = {}) =>
    action({
      label,
      title: `${label} the access of ${item.principal_name || item.group}`,
      fields: [{ name: "reason", label: "Reason", required: true }],
      run: (value) =>
        api("POST /v1/access-reviews/{review_id}/items/{item_id}:decide", {
          review_id,
          item_id: item.item_id,
          decision: label.toUpperCase(),
          reason: value("reason"),
        }),
      ...looks,
    });
  const members = item.group ? " from every member of the group" : "";
  const about = `This takes the role ${item.role}${members} at once.${item.gives_more ? " It gives more than is under review." : ""}`;
  return [item.may_confirm && button("Confirm"), item.may_revoke && button("Revoke", { tone: "danger", about })];
}

/**
 * @param {string} review_id
 * @param {Api.ReviewItem[]} items
 */
const holders = (review_id, items) =>
  table(
    items,
    [
      ["Holder", (item) => item.principal_name || item.group],
      ["By role", (item) => item.role],
      ["Since", (item) => time(item.granted_at_ms, "")],
      ["Status", (item) => html`${badge(item.status)}${note(item.reason)}`],
      ["Actions", (item) => buttons(review_id, item), "buttons"],
    ],
    "Nobody had it when the review began.",
  );

/** @param {string} review_id */
export const showReview = (review_id) =>
  paged(
    (page) => api("GET /v1/access-reviews/{review_id}", { ...page, review_id }),
    ({ review, items }) => html`
      ${titled(`Review of the ${words(review?.kind ?? "")} ${review?.name}`)}
      ${card("Who still needs it?", holders(review_id, items))}`,
  );
