import { principals, showPrincipal } from "./access/principal.js";
import { refusals } from "./access/refusals.js";
import { groups, roles } from "./access/roles.js";
import { showPolicy } from "./policies/editor.js";
import { templates } from "./policies/gallery.js";
import { policies } from "./policies.js";

/** @type {Page} */
export const access = {
  title: "Access",
  about: "Who may do what, by roles and policies.",
  guide: "policies",
  views: {
    principals: { label: "People and accounts", needs: "principal.list", guide: "identity", show: principals },
    groups: { label: "Groups", needs: "role.list", guide: "identity", show: groups },
    roles: { label: "Roles", needs: "role.list", show: roles },
    policies: { label: "Policies", needs: "policy.list", show: policies },
    refusals: { label: "Refusals", needs: "audit.query", show: refusals },
    principal: { needs: "principal.read", parent: "principals", guide: "identity", show: showPrincipal },
    policy: { needs: "policy.read", parent: "policies", show: showPolicy },
    templates: { needs: "policy.update", parent: "policies", show: templates },
  },
};
