// A client and a resource server of OAuth 2.0, for the tests of tokens: the npm package oauth4webapi. Prints what became of it, as JSON.
//
//   OAUTH=…/build/index.js ISSUER=https://… HOSTS=https://…,https://… TENANT=… API_KEY=aesp_… NODE_EXTRA_CA_CERTS=… node oauth-client.mjs
//
// ISSUER is what the Host calls itself, HOSTS where its nodes are.
const oauth = await import(process.env.OAUTH);
const { ISSUER, HOSTS, TENANT, API_KEY } = process.env;

const nodes = HOSTS.split(',');
let last;
const at = (node) => ({
  [oauth.customFetch]: (url, options) => {
    last = { url: String(url).replace(ISSUER, node), options };
    return fetch(last.url, options);
  },
});
const there = at(nodes[0]);
const discover = async (issuer, algorithm) => {
  const found = await oauth.discoveryRequest(new URL(issuer), { ...there, algorithm });
  return oauth.processDiscoveryResponse(new URL(issuer), found);
};

const server = await discover(ISSUER, 'oauth2');
const client = { client_id: 'agent' };
const log_in = async (options) => {
  const secret = oauth.ClientSecretPost(API_KEY);
  const granted = await oauth.clientCredentialsGrantRequest(server, client, secret, new URLSearchParams(), { ...there, ...options });
  return oauth.processClientCredentialsResponse(server, client, granted);
};
const handle = async () => oauth.DPoP(client, await oauth.generateKeyPair('ES256'));

const DPoP = await handle();
const bound = await log_in({ DPoP });
const json = { 'content-type': 'application/json' };
const ask = async (node, DPoP, method, path) => {
  const address = new URL(`${ISSUER}${path}`);
  const body = method === 'POST' ? '{}' : undefined;
  try {
    return await oauth.protectedResourceRequest(bound.access_token, method, address, new Headers(json), body, { ...at(node), DPoP });
  } catch (error) {
    if (error.status) return error;
    throw error;
  }
};
const opened = await ask(nodes[0], DPoP, 'POST', '/v1/sessions');
const statuses = { proven: opened.status };
statuses.replayed = (await fetch(last.url, last.options)).status;
// The session is one node's; each of the others asks that one.
const session = `/v1/sessions/${(await opened.json()).session_id}`;
const each = async (look) => Promise.all(nodes.map(async (node) => (await look(node)).status));
statuses.at_each_node = await each((node) => ask(node, DPoP, 'GET', session));
const stranger = await handle();
statuses.another_key = await each((node) => ask(node, stranger, 'GET', session));
const stolen = { authorization: `Bearer ${bound.access_token}` };
statuses.stolen = await each((node) => fetch(`${node}${session}`, { headers: stolen }));

// A service that knows nothing but the tenant's issuer verifies a token.
const plain = await log_in({});
const issuer = await discover(`${ISSUER}/tenants/${TENANT}`, 'oidc');
const request = new Request('https://service.example/', { headers: { authorization: `Bearer ${plain.access_token}` } });
const claims = await oauth.validateJwtAccessToken(issuer, request, 'aesp', there);
console.log(JSON.stringify({ token_type: bound.token_type, expires_in: plain.expires_in, statuses, claims }));
