// The REST API. Routes are written as in the OpenAPI document, and their types are generated from it.
import { events, isRead, json, Problem, send, warningsOf } from "./http.js";
import { checkLogin } from "./me.js";
import { param } from "./route.js";
import { ended, renew } from "./session.js";

/** @typedef {keyof Api.Routes} Route */
/** @typedef {{ [R in Route]: "tenant_id" extends keyof Api.Routes[R][0] ? R : never }[Route]} TenantRoute */

/**
 * @param {string} route
 * @param {object} request
 * @param {AbortSignal} [signal]
 */
async function ask(route, request, signal) {
  const fields = new Map(Object.entries(request).filter(([, value]) => value !== undefined && value !== ""));
  const [method = "", template = ""] = route.split(" ");
  const path = template.replace(/\{(\w+)\}/g, (_, name) => {
    const value = String(fields.get(name) ?? "");
    // The browser would take these for another route.
    if (/^\.{0,2}$/.test(value)) throw new Error(`"${value}" is not a valid ${name}`);
    fields.delete(name);
    return encodeURIComponent(value);
  });
  const query = new URLSearchParams([...fields].flatMap(([name, value]) => [value].flat().map((one) => [name, String(one)])));
  const hasBody = method === "POST" || method === "PUT";
  const once = async () => {
    if (!isRead(method, path)) await checkLogin();
    return hasBody ? send(method, path, Object.fromEntries(fields), signal) : send(method, `${path}?${query}`, undefined, signal);
  };
  const unknown = (/** @type {unknown} */ error) =>
    error instanceof Problem && error.body.status === 401 && error.body.code !== "MFA_REQUIRED";
  try {
    return await once();
  } catch (error) {
    if (!unknown(error)) throw error;
  }
  // The token may have expired while the computer slept.
  await renew();
  return once().catch((error) => {
    if (unknown(error)) ended(error);
    throw error;
  });
}

/**
 * Asks what concerns no tenant, or the caller's own.
 * @template {Route} R
 * @param {R} route
 * @param {Api.Routes[R][0]} [request]
 * @returns {Promise<Api.Routes[R][1]>}
 */
export const host = async (route, request) => json(await ask(route, request ?? {}));

/**
 * Asks about the tenant that is shown.
 * @template {TenantRoute} R
 * @param {R} route
 * @param {Api.Routes[R][0]} [request]
 * @returns {Promise<Api.Routes[R][1]>}
 */
export const api = async (route, request) => json(await ask(route, { tenant_id: param("tenant"), ...request }));

/**
 * As `api`, for a dry run. Also returns what the Host would warn of.
 * @template {TenantRoute} R
 * @param {R} route
 * @param {Api.Routes[R][0]} request
 * @returns {Promise<{ plan: Api.Routes[R][1], warnings: string[] }>}
 */
export async function dryRun(route, request) {
  const response = await ask(route, { tenant_id: param("tenant"), ...request, dry_run: true });
  return { plan: await json(response), warnings: warningsOf(response) };
}

/**
 * Opens a stream about the tenant that is shown.
 * @template {TenantRoute} R
 * @param {R} route
 * @param {Api.Routes[R][0]} request
 * @param {AbortSignal} [signal]
 * @returns {AsyncGenerator<Api.Routes[R][1]>}
 */
export async function* stream(route, request, signal) {
  yield* events(await ask(route, { tenant_id: param("tenant"), ...request }, signal));
}

/** Returns the names of principals and tenants, by their ids. @param {string[]} ids */
export async function namesOf(ids) {
  const { names } = await api("POST /v1/rpc/EnterpriseAuthenticationService/GetNames", { ids });
  return names;
}

/**
 * Reads every page of a list.
 * @template {{ next_cursor: string }} T
 * @param {(page: Paging) => Promise<T>} get
 */
export async function allPages(get) {
  const pages = [];
  let cursor = "";
  do {
    const page = await get({ limit: 1000, cursor });
    pages.push(page);
    cursor = page.next_cursor;
  } while (cursor);
  return pages;
}

/**
 * Reads every page of a list, and returns the items.
 * @template {string} K
 * @template {{ next_cursor: string } & Record<K, unknown[]>} T
 * @param {K} member The one that holds a page's items.
 * @param {(page: Paging) => Promise<T>} get
 */
export async function allItems(member, get) {
  const pages = await allPages(get);
  return /** @type {T[K]} */ (pages.flatMap((page) => page[member]));
}
