import { html } from "../html.js";
import { waitingPage } from "../return.js";
import { param } from "../route.js";
import { logIn } from "../session.js";
import { Form } from "../ui/form.js";
import { problem } from "../ui/layout.js";
import { useState } from "../vendor/hooks.js";

const TO_CONNECT = "Log in as yourself to connect your account.";
const TO_CONFIRM = "Log in by single sign-on or the directory to decide on your agent's call. An API key won't do.";

/** @returns {Record<string, { label: string, fields: import("../ui/form.js").Field[] }>} */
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
  const [by, setBy] = useState(localStorage.getItem("login") ?? "provider");
  const fields = ways()[by]?.fields ?? [];
  const run = async (/** @type {import("../ui/form.js").Values} */ value) => {
    localStorage.setItem("login", by);
    await logIn({ by, ...Object.fromEntries(fields.map(({ name }) => [name, value(name)])) });
  };
  return html`
    <main class="login card">
      <div class="brand"><img src="icon.svg" alt="" width="26" height="26" />AESP Host</div>
      <h1>Log in</h1>
      ${waitingPage() && html`<p class="lead">${waitingPage().startsWith("/confirm/") ? TO_CONFIRM : TO_CONNECT}</p>`}
      ${why && problem(why)}
      <div class="tabs" role="group" aria-label="Ways to log in">
        ${Object.entries(ways()).map(([key, { label }]) => html`<button type="button" aria-pressed=${key === by} onClick=${() => setBy(key)}>${label}</button>`)}
      </div>
      <${Form} key=${by} fields=${fields} buttons=${[{ label: "Log in", tone: "primary", run }]} />
    </main>`;
}
