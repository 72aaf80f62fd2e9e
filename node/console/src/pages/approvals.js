import { card } from "../ui/layout.js";
import { accessRequests, requestTool } from "./approvals/access.js";
import { history, pending } from "./approvals/lists.js";
import { showRequest } from "./approvals/request.js";
import { reviews, showReview } from "./approvals/reviews.js";

/** @type {Page} */
export const approvals = {
  title: "Approvals",
  about: "Calls, changes and access that wait for a person.",
  guide: "governance",
  views: {
    pending: { label: "Pending", needs: "approval.list", show: pending },
    history: { label: "History", needs: "approval.read", show: history },
    access: { label: "Access requests", needs: "access.request", show: accessRequests },
    reviews: { label: "Reviews", needs: "review.read", show: () => card("Access reviews", reviews()) },
    approval: { needs: "approval.read", show: showRequest },
    request: { needs: "access.request", parent: "access", show: requestTool },
    review: { needs: "review.read", parent: "reviews", show: showReview },
  },
};
