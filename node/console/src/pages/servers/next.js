// The one thing that a server needs next.
import { number } from "../../format.js";
import { mayStartBridge, startBridge } from "./bridge.js";
import { setUpLogin } from "./change.js";
import { missingTools } from "./outage.js";
import { review } from "./review.js";
import { awaitsReview, isOutOfReach, isServing, lacksBridge, needsOtherCommand, plainCause, wantsLogin } from "./state.js";

/** @typedef {{ tone: "info" | "warning" | "danger", title: string, about: string, button?: View }} Need */

/**
 * @param {Server} server
 * @param {"primary"} [tone] Of the button.
 * @param {Contract[]} [unserved] Active tools that nothing runs.
 * @returns {Need | undefined}
 */
export function needOf(server, tone, unserved = []) {
  const cause = plainCause(server.cause);
  if (wantsLogin(server)) {
    return { tone: "warning", title: "It wants a login", about: "Use OAuth, or give it an API key.", button: setUpLogin(server, tone) };
  }
  if (lacksBridge(server)) {
    const about = mayStartBridge() ? cause : `${cause}. Ask a platform administrator to start one.`;
    return { tone: "warning", title: "It needs a bridge", about, button: startBridge(server, tone) };
  }
  if (isOutOfReach(server)) {
    const about = `${cause}. Or ${mayStartBridge() ? "start" : "ask a platform administrator for"} a bridge that may reach its network.`;
    return { tone: "danger", title: "It is in a private network", about, button: startBridge(server, tone) };
  }
  const button = needsOtherCommand(server) ? startBridge(server, tone) : undefined;
  const advice = needsOtherCommand(server) && !mayStartBridge() ? `${cause}. Ask a platform administrator.` : cause;
  if (server.state === "SERVER_STATE_FAILING") return { tone: "danger", title: "It is failing", about: advice, button };
  if (server.changed_tools > 0) {
    const about = `Changed or gone: ${number(server.changed_tools)}. A changed tool is not served until you accept it.`;
    return { tone: "warning", title: "Its tools have changed", about, button: review(server, "Review the changes", tone) };
  }
  if (awaitsReview(server)) {
    const about = "Agents get them once you have activated them.";
    return { tone: "info", title: "Tools wait for your review", about, button: review(server, "Review the tools", tone) };
  }
  if (!cause) return missingTools(server, unserved);
  return { tone: "warning", title: isServing(server) ? "It serves, with a warning" : "It is not serving", about: advice, button };
}
