// The pages before the console: the login, and the question that a login link asks.
import { html, Store } from "../html.js";
import { me } from "../me.js";
import { param, waitingPage } from "../route.js";
import { logIn } from "../session.js";
import { Form, form } from "../ui/form.js";
import { brand, guide, problem, text } from "../ui/layout.js";
import { useState } from "../vendor/hooks.js";

const TO_CONNECT = "Log in as yourself to connect your account.";
const TO_CONFIRM = "Log in by single sign-on or the directory to decide on your agent's call. An API key won't do.";

/** The token of a login link that has been opened and not yet used. */
export const linked = new Store("");

/** @returns {Record<string, { label: string, fields: Field[] }>} */
function ways() {
  const tenant = { name: "tenant", label: "Tenant", required: true, autocomplete: "organization", value: param("tenant") };
  const secret = /** @type {const} */ ({ type: "password", required: true, autocomplete: "current-password" });
  return {
    provider: {
      label: "Single sign-on",
      fields: [tenant, { name: "provider", label: "Identity provider", hint: "Only if the tenant has several." }],
    },
    password: {
      label: "Directory",
      fields: [
        tenant,
        { name: "username", label: "User name", required: true, autocomplete: "username" },
        { name: "password", label: "Password", verbatim: true, ...secret },
      ],
    },
    key: {
      label: "API key",
      fields: [
        { name: "api_key", label: "API key", ...secret },
        { name: "code", label: "One-time code", hint: "Only if the account has a second factor.", autocomplete: "one-time-code" },
      ],
    },
  };
}

/** @param {{ why?: unknown }} props */
export function LoginPage({ why }) {
  const isToConfirm = waitingPage().startsWith("/confirm/");
  const offered = Object.entries(ways()).filter(([key]) => !isToConfirm || key !== "key");
  const [by, setBy] = useState(offered.find(([key]) => key === localStorage.getItem("login"))?.[0] ?? "provider");
  const fields = ways()[by]?.fields ?? [];
  const run = async (/** @type {Values} */ value) => {
    localStorage.setItem("login", by);
    await logIn({ by, ...Object.fromEntries(fields.map(({ name }) => [name, value(name)])) });
  };
  return html`
    <main class="login card">
      ${brand()}
      <h1>Log in</h1>
      ${waitingPage() && html`<p class="lead">${isToConfirm ? TO_CONFIRM : TO_CONNECT}</p>`}
      ${why && problem(why)}
      <div class="tabs" role="group" aria-label="Ways to log in">
        ${offered.map(([key, { label }]) => html`<button type="button" aria-pressed=${key === by} onClick=${() => setBy(key)}>${label}</button>`)}
      </div>
      <${Form} key=${by} fields=${fields} buttons=${[{ label: "Log in", tone: "primary", run }]} />
      <footer class="note">
        ${!waitingPage() && html`<p>Is this Host new? Choose “API key”, and enter the administrator's key that was printed when it was set up.</p>`}
        ${guide("console", "Guide to the console")}
      </footer>
    </main>`;
}

/**
 * Anyone can send a link to an account of theirs, and would then get what its victim enters there.
 * @param {{ token: string }} props
 */
export function ReplaceLogin({ token }) {
  const stay = async () => linked.set("");
  const replace = async () => {
    await logIn({ by: "link", token });
    // Nothing of the earlier login may stay on the page.
    location.reload();
  };
  return html`
    <main class="login card">
      ${brand()}
      <h1>Replace your login?</h1>
      <p>You are logged in as <strong>${text(me.name)}</strong> of <strong>${text(me.tenant)}</strong>.</p>
      <p>The link logs in to an account that its sender chose. Use it only if you trust the sender.</p>
      ${form([], { label: "Stay logged in", tone: "primary", run: stay }, { label: "Use the link", run: replace })}
    </main>`;
}
