// Another page of the Host that needs the login sends the browser to `#/return/ADDRESS`, and gets it back once there is one.
import { route } from "./route.js";

/** Returns the page that waits for the login, or nothing. Only the pages that connect an account or confirm a call can. */
export function waitingPage() {
  const [name, encoded = ""] = route.value.path;
  if (name !== "return") return "";
  try {
    const address = atob(encoded.replaceAll("-", "+").replaceAll("_", "/"));
    return /^\/(connect|confirm)\/[\w-][\w.~-]*(\?|$)/.test(address) ? address : "";
  } catch {
    return "";
  }
}
