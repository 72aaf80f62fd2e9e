// What one person has in their own tenant. The Host answers for the caller alone.
import { isOwnTenant, may } from "../me.js";
import { access } from "./mine/access.js";
import { accounts } from "./mine/accounts.js";
import { calls } from "./mine/calls.js";
import { client, noRole, tools } from "./mine/tools.js";

/** In another tenant, these views would show the caller's own tenant under that one's name. */
const mayReadOwn = () => isOwnTenant() && may("self.read");

/** @type {Page} */
export const mine = {
  title: "My tools",
  about: "What you and your agents may use, and what they have done.",
  guide: "my-tools",
  views: {
    tools: { label: "Tools", needs: isOwnTenant, show: () => (may("self.read") ? tools() : noRole()) },
    client: { label: "Set up a client", needs: mayReadOwn, show: client },
    accounts: { label: "Accounts", needs: mayReadOwn, show: accounts },
    calls: { label: "Calls", needs: mayReadOwn, show: calls },
    access: { label: "Get access", needs: () => isOwnTenant() && may("access.request"), show: access },
  },
};
