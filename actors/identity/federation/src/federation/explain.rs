//! Shows an administrator how a login would evaluate a token. Every check runs, even after one has failed.

use aesp_identity::SourceName;
use aesp_outbound::cut;
use aesp_proto::{TenantId, Timestamp, v1::TokenStep};
use jsonwebtoken::decode_header;

use super::{Arrival, Federation, arrival::time};
use crate::{
    ClaimPath, Error, Mapping, Provider, Refusal,
    claims::Claims,
    client::Known,
    verify::{Purpose, check_issuer, check_purpose, check_signature, check_time, kind, unverified},
};

impl Federation {
    /// Returns the steps of a login by this token, and who it would be. Nobody is logged in.
    ///
    /// # Errors
    /// [`Error::Unknown`]; [`Error::NotOffered`] for a SAML provider; [`Error::Unavailable`]; the store's.
    pub async fn explain(
        &self,
        tenant: TenantId,
        named: &SourceName,
        token: &str,
    ) -> Result<(Vec<TokenStep>, Option<Arrival>), Error> {
        let (client, _) = self.choose(tenant, Some(named)).await?;
        let provider = &client.provider;
        let known = client.known().await?;
        let (mut steps, claims) = match unverified(token) {
            Ok(claims) => {
                let known = client.newer(Some(&known)).await?;
                (verification(token, &claims, provider, &known, self.now()), claims)
            }
            Err(_) if provider.introspect => match self.introspected(&client, token, None).await {
                Ok(claims) => {
                    (vec![step("introspection", Ok(()), "active, and for this Host".into())], claims)
                }
                Err(Error::Refused(refusal)) => {
                    return Ok((
                        vec![step("introspection", Err(refusal), "asked the provider".into())],
                        None,
                    ));
                }
                Err(error) => return Err(error),
            },
            Err(refusal) => {
                let detail = "expected a signed JWT, three parts with dots between; an opaque token needs --introspect";
                return Ok((vec![step("format", Err(refusal), detail.into())], None));
            }
        };
        steps.extend(mapping(&claims, &provider.mapping, named));
        let arrival = self.arrival(provider, &claims, kind(&claims, provider));
        Ok((steps, arrival.ok()))
    }
}

fn step(name: &str, outcome: Result<(), Refusal>, seen: String) -> TokenStep {
    let detail = match outcome {
        Ok(()) => seen,
        Err(refusal) => format!("{refusal}: {seen}"),
    };
    TokenStep { step: name.into(), passed: outcome.is_ok(), detail: cut(detail) }
}

fn shown(claims: &Claims, path: &ClaimPath) -> String {
    claims.find(path).map_or_else(|| format!("no {path}"), |value| format!("{path} is {value}"))
}

fn listed<T: ToString>(items: impl IntoIterator<Item = T>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    if items.is_empty() { "none".into() } else { items.join(", ") }
}

fn verification(
    token: &str,
    claims: &Claims,
    provider: &Provider,
    known: &Known,
    now: Timestamp,
) -> Vec<TokenStep> {
    let access_issuer = if provider.is_adfs() { known.metadata.access_token_issuer.as_deref() } else { None };
    let purpose = Purpose::Login { bound: None, access_issuer };
    let claim = |name| shown(claims, &ClaimPath::known(name));
    let header = decode_header(token).map_or("the header can't be read".into(), |header| {
        let or_none = |text: Option<String>| text.unwrap_or_else(|| "none".into());
        format!("alg {:?}, kid {}, typ {}", header.alg, or_none(header.kid), or_none(header.typ))
    });
    let algorithms = listed(provider.algorithms.iter().map(|algorithm| format!("{algorithm:?}")));
    let at = |name: &str| {
        time(claims, name).ok().flatten().map_or(format!("no {name}"), |at| format!("{name} {at}"))
    };
    let dated =
        claims.seconds("iat").and_then(|issued| issued.ok_or(Refusal::Malformed)).and(claims.auth_time());
    let audience = match check_purpose(claims, provider, purpose) {
        // Only its holder can show the key.
        Err(Refusal::Bound) => Ok(()),
        checked => checked,
    };
    let named = ["aud", "azp", "client_id", "cnf"]
        .into_iter()
        .filter(|name| *name == "aud" || claims.get(name).is_some());
    vec![
        step(
            "signature",
            check_signature(token, provider, &known.keys, purpose).map(drop),
            format!("{header}; allowed are {algorithms}"),
        ),
        step(
            "issuer",
            check_issuer(claims, provider, purpose),
            format!(
                "{}; expected {}",
                claim("iss"),
                listed([provider.issuer.as_str()].into_iter().chain(access_issuer))
            ),
        ),
        step(
            "time",
            check_time(claims, provider, purpose, now).and(dated.map(drop)),
            format!("{}, {}, {}; now {now}", at("iat"), at("nbf"), at("exp")),
        ),
        step(
            "audience",
            audience,
            format!(
                "{}; expected the client {}, or one of --audience: {}",
                listed(named.map(claim)),
                provider.client_id,
                listed(&provider.audiences)
            ),
        ),
    ]
}

fn mapping(claims: &Claims, mapping: &Mapping, source: &SourceName) -> Vec<TokenStep> {
    let required = mapping.required.iter().map(|condition| {
        let holds = if condition.holds(claims) { Ok(()) } else { Err(Refusal::Required) };
        let expected =
            if condition.any_of.is_empty() { "any value".into() } else { listed(&condition.any_of) };
        step("required", holds, format!("{}; expected {expected}", shown(claims, &condition.claim)))
    });
    let mut steps: Vec<_> = required.collect();
    let looked_at = if mapping.subject.is_empty() { "sub".into() } else { listed(&mapping.subject) };
    steps.push(match mapping.subject(claims) {
        Some(id) => step("subject", Ok(()), id.to_owned()),
        None => step("subject", Err(Refusal::Nobody), format!("no {looked_at}; see --subject-claim")),
    });
    let groups = mapping.groups(claims);
    let names = groups.iter().flatten().map(|group| format!("{source}:{}", group.as_str()));
    steps.push(step(
        "groups",
        groups.as_ref().map(drop).map_err(|refusal| *refusal),
        format!("{}; {}", listed(names), shown(claims, &mapping.groups)),
    ));
    // The steps above have said what else keeps it from being somebody.
    let unconditional = Mapping { required: Vec::new(), ..mapping.clone() };
    match unconditional.person(source, claims) {
        Ok(person) => {
            let sort = if person.machine { "service account" } else { "user" };
            steps.push(step("name", Ok(()), format!("the {sort} {}", person.name)));
            let attributes = person.attributes.iter().map(|(name, value)| format!("{name}={value}"));
            steps.push(step("attributes", Ok(()), listed(attributes)));
        }
        Err(refusal) if groups.is_ok() && mapping.subject(claims).is_some() => {
            steps.push(step(
                "name",
                Err(refusal),
                format!("none of {}; see --name-claim", listed(&mapping.name)),
            ));
        }
        Err(_) => {}
    }
    steps
}
