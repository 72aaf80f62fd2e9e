// An OpenID provider for the tests of identity: the npm package oidc-provider with people who log in by their names alone.
//
//   OIDC_PROVIDER=…/oidc-provider/lib/index.js PORT=… node oidc-provider.mjs
//
// Its clients are `aesp` (people: codes and devices), `svc` (a program of its own) and `opaque` (a program whose tokens only the provider can
// read). People are whom `login_hint` names; their claims are set by POST /__people. POST /__rotate signs with new keys from then on,
// POST /__lie?what=… has the documents lie, POST /__sign makes a token of any claims.
import { generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import http from 'node:http';

const { Provider } = await import(process.env.OIDC_PROVIDER);
const port = Number(process.env.PORT);
const issuer = `http://127.0.0.1:${port}`;
const secret = 's3cret';

const key = (alg) => {
  const pair = alg === 'ES256'
    ? generateKeyPairSync('ec', { namedCurve: 'P-256' })
    : generateKeyPairSync('rsa', { modulusLength: 2048 });
  return { ...pair.privateKey.export({ format: 'jwk' }), kid: randomUUID(), use: 'sig', alg };
};

let keys = [key('RS256'), key('ES256')];
let people = {};
let lie = '';
let provider;

const resource = (format) => ({
  scope: 'api:read', audience: 'urn:aesp', accessTokenFormat: format, accessTokenTTL: 300,
  ...(format === 'jwt' ? { jwt: { sign: { alg: 'ES256' } } } : {}),
});

const start = () => {
  provider = new Provider(issuer, {
    jwks: { keys },
    cookies: { keys: ['cookies'] },
    clients: [
      {
        client_id: 'aesp', client_secret: secret, response_types: ['code'],
        grant_types: ['authorization_code', 'urn:ietf:params:oauth:grant-type:device_code'],
        // A program on the person's machine, or the Host's own page.
        ...(process.env.CALLBACK
          ? { application_type: 'web', redirect_uris: [process.env.CALLBACK] }
          : { application_type: 'native', redirect_uris: ['http://127.0.0.1/callback'] }),
        ...(process.env.LOGOUT_URI ? { backchannel_logout_uri: process.env.LOGOUT_URI } : {}),
      },
      ...['svc', 'opaque'].map((client_id) => ({
        client_id, client_secret: secret, grant_types: ['client_credentials'], redirect_uris: [], response_types: [], scope: 'api:read',
      })),
    ],
    pkce: { required: () => true, methods: ['S256'] },
    scopes: ['openid', 'profile', 'email', 'api:read'],
    claims: { openid: ['sub', 'groups', 'acr', 'amr', 'auth_time'], profile: ['preferred_username', 'name', 'department'], email: ['email'] },
    conformIdTokenClaims: false,
    acrValues: ['urn:mfa'],
    findAccount: (_ctx, id) => ({
      accountId: id,
      claims: () => ({ sub: id, preferred_username: id, email: `${id}@example.com`, groups: ['staff'], ...people[id] }),
    }),
    interactions: { url: (_ctx, interaction) => `/interaction/${interaction.uid}` },
    features: {
      devInteractions: { enabled: false },
      clientCredentials: { enabled: true },
      introspection: { enabled: true },
      deviceFlow: { enabled: true },
      backchannelLogout: { enabled: true },
      rpInitiatedLogout: { enabled: true },
      resourceIndicators: {
        enabled: true,
        defaultResource: (ctx) => (ctx.oidc?.client?.grantTypes.includes('client_credentials') ? 'urn:aesp' : undefined),
        useGrantedResource: () => true,
        getResourceServerInfo: (_ctx, _indicator, client) => resource(client.clientId === 'opaque' ? 'opaque' : 'jwt'),
      },
    },
  });
};

// Logs in whoever is named, and agrees to whatever is asked.
const interact = async (request, response) => {
  const { prompt, params, session, grantId } = await provider.interactionDetails(request, response);
  let result;
  if (prompt.name === 'login') {
    result = { login: { accountId: params.login_hint ?? 'ann', acr: 'urn:mfa', amr: ['pwd', 'otp'] } };
  } else {
    const grant = grantId
      ? await provider.Grant.find(grantId)
      : new provider.Grant({ accountId: session.accountId, clientId: params.client_id });
    const { missingOIDCScope, missingOIDCClaims, missingResourceScopes } = prompt.details;
    if (missingOIDCScope) grant.addOIDCScope(missingOIDCScope.join(' '));
    if (missingOIDCClaims) grant.addOIDCClaims(missingOIDCClaims);
    for (const [indicator, scopes] of Object.entries(missingResourceScopes ?? {})) {
      grant.addResourceScope(indicator, scopes.join(' '));
    }
    result = { consent: { grantId: await grant.save() } };
  }
  await provider.interactionFinished(request, response, result, { mergeWithLastSubmission: true });
};

const body = async (request) => {
  let text = '';
  for await (const part of request) text += part;
  return text;
};

const handle = async (request, response) => {
  const url = new URL(request.url, issuer);
  if (url.pathname === '/__rotate') {
    // The old ones are gone at once, as after a leak.
    keys = [key('RS256'), key('ES256')];
    start();
    return response.end('ok');
  }
  if (url.pathname === '/__people') {
    people = { ...people, ...JSON.parse(await body(request)) };
    return response.end('ok');
  }
  if (url.pathname === '/__sign') {
    const claims = { iss: issuer, aud: 'aesp', ...JSON.parse(await body(request)) };
    const parts = [{ alg: 'RS256', kid: keys[0].kid }, claims];
    const message = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    const signature = sign('sha256', Buffer.from(message), { key: keys[0], format: 'jwk' });
    return response.end(`${message}.${signature.toString('base64url')}`);
  }
  if (url.pathname === '/__lie') {
    lie = url.searchParams.get('what') ?? '';
    return response.end('ok');
  }
  if (lie && url.pathname.endsWith(lie === 'issuer' ? 'openid-configuration' : 'jwks')) {
    response.setHeader('content-type', 'application/json');
    if (lie === 'issuer') return response.end(JSON.stringify({ issuer: 'https://evil.example', jwks_uri: `${issuer}/jwks` }));
    if (lie === 'huge') return response.end(JSON.stringify({ keys: [{ pad: 'x'.repeat(1 << 20) }] }));
    if (lie === 'garbage') return response.end('<html>');
    if (lie === 'away') return request.socket.destroy();
  }
  if (url.pathname.startsWith('/interaction/')) return interact(request, response);
  return provider.callback()(request, response);
};

start();
http.createServer((request, response) => {
  handle(request, response).catch((error) => {
    console.error(error);
    response.statusCode = 500;
    response.end();
  });
}).listen(port, '127.0.0.1', () => console.log('ready'));
