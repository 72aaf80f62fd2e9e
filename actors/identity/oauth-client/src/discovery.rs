//! Finds a server's provider. Source: MCP 2026-07-28, "Authorization Server Discovery"; RFC 8414.

use aesp_proto::{
    redact_url,
    v1::{OauthGrant, ServerOauth},
};
use url::Url;

use crate::{
    Challenge, Failure, OauthClient, Provider,
    failure::quote,
    http::{Answer, parse_url, shown},
    resource::{canonical, covers, with_path},
    scopes,
};

const SET_ENDPOINTS: &str = "set the server's OAuth authorization_endpoint, token_endpoint and client_id";

impl OauthClient {
    /// Asks the server at `url` for its challenge, and follows that to its provider. What `settings` names replaces what is discovered.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] or [`Failure::Unusable`].
    pub async fn discover(&self, url: &str, settings: &ServerOauth) -> Result<Provider, Failure> {
        let server = parse_url("the server's URL", url)?;
        let challenge = self.challenge(&server).await?;
        self.follow(&server, &challenge, settings).await
    }

    /// As [`discover`](Self::discover), for a REST API. It isn't asked for a challenge, because a POST to its URL may have an effect.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] or [`Failure::Unusable`].
    pub async fn discover_for_rest(&self, url: &str, settings: &ServerOauth) -> Result<Provider, Failure> {
        let server = parse_url("the server's URL", url)?;
        self.follow(&server, &Challenge::default(), settings).await
    }

    async fn follow(
        &self,
        server: &Url,
        challenge: &Challenge,
        settings: &ServerOauth,
    ) -> Result<Provider, Failure> {
        let metadata = self.resource_metadata(server, challenge).await?;
        let resource = resource(server, metadata.as_ref(), settings)?;
        let mut provider = if has_endpoints(settings) {
            configured(settings)?
        } else {
            self.read_provider(&issuer(server, metadata.as_ref(), settings), settings).await?
        };
        provider.resource = resource;
        provider.scopes = first_scopes(settings, challenge, metadata.as_ref());
        self.check_endpoints(&provider)?;
        Ok(provider)
    }

    async fn read_provider(&self, issuer: &str, settings: &ServerOauth) -> Result<Provider, Failure> {
        let urls = metadata_urls(&parse_url("the issuer", issuer)?);
        let Some(metadata) = self.first_document(urls, "issuer").await? else {
            return Err(Failure::Unusable(format!(
                "{} has no OAuth metadata; {SET_ENDPOINTS}",
                quote(issuer)
            )));
        };
        from_metadata(issuer, &metadata, settings)
    }

    /// Refuses before the login what would fail after it. Only the browser goes to the authorization endpoint, so it may be private.
    fn check_endpoints(&self, provider: &Provider) -> Result<(), Failure> {
        let check = |url: &Url| {
            let refusal = |why| Failure::Unusable(format!("{} can't be used: {why}", shown(url)));
            self.destinations.check(url).map_err(refusal)
        };
        if let Some(endpoint) = &provider.authorization_endpoint {
            let url = parse_url("the authorization endpoint", endpoint)?;
            if url.scheme() != "https" {
                check(&url)?;
            }
        }
        for endpoint in provider.revocation_endpoint.iter().chain(&provider.registration_endpoint) {
            parse_url("each endpoint of the provider", endpoint)?;
        }
        check(&parse_url("the token endpoint", &provider.token_endpoint)?)
    }
}

fn needs_login(settings: &ServerOauth) -> bool {
    settings.grant() != OauthGrant::ClientCredentials
}

fn has_endpoints(settings: &ServerOauth) -> bool {
    let lacks_login = needs_login(settings) && settings.authorization_endpoint.is_empty();
    !settings.token_endpoint.is_empty() && !lacks_login
}

fn set(value: &str) -> Option<&str> {
    (!value.is_empty()).then_some(value)
}

/// Returns the resource exactly as the server publishes it. A server that named another's would get tokens that are valid there.
fn resource(
    server: &Url,
    metadata: Option<&Answer>,
    settings: &ServerOauth,
) -> Result<Option<String>, Failure> {
    // Nothing that the server names is used then.
    if settings.omit_resource && has_endpoints(settings) {
        return Ok(None);
    }
    let resource = match metadata.map(|metadata| metadata.text("resource").unwrap_or_default()) {
        None => canonical(server),
        Some(published) if covers(published, server) => published.to_owned(),
        Some(published) => {
            let published = quote(&redact_url(published));
            return Err(Failure::Unusable(format!(
                "the server's metadata is for another resource ({published}) than its URL; correct the URL, or {SET_ENDPOINTS} \
                 with omit_resource"
            )));
        }
    };
    Ok((!settings.omit_resource).then_some(resource))
}

/// A server of MCP 2025-03-26 has no metadata, and is its own provider.
fn issuer(server: &Url, metadata: Option<&Answer>, settings: &ServerOauth) -> String {
    let named = metadata.and_then(|metadata| metadata.body["authorization_servers"][0].as_str());
    set(&settings.issuer).or(named).map_or_else(|| shown(server), str::to_owned)
}

fn first_scopes(settings: &ServerOauth, challenge: &Challenge, metadata: Option<&Answer>) -> Vec<String> {
    let published = metadata.map(|metadata| metadata.texts("scopes_supported")).unwrap_or_default();
    let chosen = [&settings.scopes, &challenge.scopes, &published].into_iter().find(|list| !list.is_empty());
    chosen.map(|list| scopes::union(list, &[])).unwrap_or_default()
}

fn metadata_urls(issuer: &Url) -> Vec<Url> {
    let path = issuer.path().trim_end_matches('/');
    let paths = [
        format!("/.well-known/oauth-authorization-server{path}"),
        format!("/.well-known/openid-configuration{path}"),
        format!("{path}/.well-known/openid-configuration"),
    ];
    paths.iter().map(|path| with_path(issuer, path)).collect()
}

fn configured(settings: &ServerOauth) -> Result<Provider, Failure> {
    let endpoint = set(&settings.authorization_endpoint).unwrap_or(&settings.token_endpoint);
    let origin = shown(&parse_url("each endpoint of the provider", endpoint)?);
    Ok(Provider {
        issuer: set(&settings.issuer).map_or(origin, str::to_owned),
        authorization_endpoint: set(&settings.authorization_endpoint).map(str::to_owned),
        token_endpoint: settings.token_endpoint.clone(),
        revocation_endpoint: set(&settings.revocation_endpoint).map(str::to_owned),
        is_configured: true,
        is_issuer_assumed: settings.issuer.is_empty(),
        ..Provider::default()
    })
}

pub(crate) fn from_metadata(
    issuer: &str,
    metadata: &Answer,
    settings: &ServerOauth,
) -> Result<Provider, Failure> {
    let unusable = |fault: &str| Failure::Unusable(format!("the metadata of {} {fault}", quote(issuer)));
    let stated = metadata.text("issuer").unwrap_or_default();
    // URL libraries add a final slash to issuers. Both spellings have their metadata at the same URL.
    if stated.strip_suffix('/').unwrap_or(stated) != issuer.strip_suffix('/').unwrap_or(issuer) {
        return Err(unusable(&format!(
            "names another issuer, {}; if that is right, set it as the server's OAuth issuer",
            quote(stated)
        )));
    }
    let endpoint = |configured: &str, name: &str| set(configured).or(metadata.text(name)).map(str::to_owned);
    let token_endpoint = endpoint(&settings.token_endpoint, "token_endpoint");
    let token_endpoint =
        token_endpoint.ok_or_else(|| unusable(&format!("has no token_endpoint; {SET_ENDPOINTS}")))?;
    let mut authorization_endpoint = None;
    if needs_login(settings) {
        if !metadata.texts("code_challenge_methods_supported").iter().any(|method| method == "S256") {
            return Err(unusable(&format!(
                "doesn't list PKCE with S256; if the provider has it, {SET_ENDPOINTS}"
            )));
        }
        let found = endpoint(&settings.authorization_endpoint, "authorization_endpoint");
        authorization_endpoint =
            Some(found.ok_or_else(|| unusable(&format!("has no authorization_endpoint; {SET_ENDPOINTS}")))?);
    }
    let list = |name: &str| scopes::union(&metadata.texts(name), &[]);
    Ok(Provider {
        issuer: stated.to_owned(),
        authorization_endpoint,
        token_endpoint,
        revocation_endpoint: endpoint(&settings.revocation_endpoint, "revocation_endpoint"),
        registration_endpoint: metadata.text("registration_endpoint").map(str::to_owned),
        scopes_supported: list("scopes_supported"),
        authentication_methods: list("token_endpoint_auth_methods_supported"),
        signing_algorithms: list("token_endpoint_auth_signing_alg_values_supported"),
        takes_client_documents: metadata.body["client_id_metadata_document_supported"] == true,
        sends_issuer: metadata.body["authorization_response_iss_parameter_supported"] == true,
        ..Provider::default()
    })
}
