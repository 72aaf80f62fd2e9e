use std::{collections::BTreeSet, path::PathBuf, time::Duration};

use aesp_identity::{OnTakenName, SourceName};
use aesp_keys::SecretRef;
use aesp_saml::{MetadataSource, Settings};
use aesp_storage::{Blind, Kind, Row};
use jsonwebtoken::Algorithm;
use serde::{Deserialize, Serialize};

use crate::{Error, Mapping};

/// The algorithms that are accepted unless a provider is configured otherwise. Never a shared secret, which whoever verifies could sign with.
const ALGORITHMS: [Algorithm; 5] =
    [Algorithm::RS256, Algorithm::PS256, Algorithm::ES256, Algorithm::ES384, Algorithm::EdDSA];
/// The largest metadata that is kept with a SAML provider.
const METADATA_BYTES: usize = 200_000;
/// Google's id tokens name this issuer with or without the scheme. Source: google-auth-library-python, `id_token.py`.
const GOOGLE: &str = "https://accounts.google.com";
const MAX_KEYS: usize = 4;
const MAX_LEEWAY: Duration = Duration::from_secs(300);
const SESSION: std::ops::RangeInclusive<u64> = 60..=30 * 24 * 3600;

/// An OpenID provider or OAuth authorisation server whose people and programs a tenant lets in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Provider {
    /// Names it, in groups too.
    pub name: SourceName,
    /// What its tokens say that they are from (`iss`), and where its metadata lies.
    pub issuer: String,
    /// What the provider calls this Host.
    pub client_id: String,
    /// Proves to the provider that this is the client; absent for a public client.
    pub client_secret: Option<SecretRef>,
    /// Whom access tokens of the provider must be for (`aud`) to be taken here. Id tokens must be for the client.
    pub audiences: BTreeSet<String>,
    /// How its tokens may be signed.
    pub algorithms: Vec<Algorithm>,
    /// What is asked for when somebody logs in, beside `openid`.
    pub scopes: Vec<String>,
    /// Whether to ask its userinfo endpoint as well when somebody logs in.
    pub userinfo: bool,
    /// Whether tokens that are no JSON Web Tokens are taken to its introspection endpoint.
    pub introspect: bool,
    /// How far its clock may be off.
    pub leeway_seconds: u64,
    /// How long a login lasts at most, however often it is refreshed. This bounds the access of a user who was deactivated only at the provider
    /// and who did not log out there.
    pub session_seconds: u64,
    /// What becomes of a person whose name another principal has.
    pub on_taken_name: OnTakenName,
    /// How its claims become a person.
    pub mapping: Mapping,
    /// The authorities of its certificate, PEM; absent for those of the system.
    pub ca: Option<PathBuf>,
    /// Whether it may speak TLS 1.2 as well as 1.3.
    #[serde(default)]
    pub tls12: bool,
    /// There if it speaks SAML. Then `issuer` is its entity id, `client_id` that of this Host, and attributes are its claims.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub saml: Option<Settings>,
}

impl Row for Provider {
    const KIND: Kind = Kind::IDENTITY_PROVIDER;
    /// The blind index of the name.
    type Key = Blind;
}

impl Provider {
    /// Makes a provider with the usual settings.
    #[must_use]
    pub fn new(name: SourceName, issuer: String, client_id: String) -> Self {
        Self {
            name,
            issuer,
            client_id,
            client_secret: None,
            audiences: BTreeSet::new(),
            algorithms: ALGORITHMS.to_vec(),
            scopes: vec!["profile".into(), "email".into()],
            userinfo: false,
            introspect: false,
            leeway_seconds: 60,
            session_seconds: 12 * 3600,
            on_taken_name: OnTakenName::Refuse,
            mapping: Mapping::default(),
            ca: None,
            tls12: false,
            saml: None,
        }
    }

    /// Checks what can be checked without asking the provider.
    ///
    /// # Errors
    /// [`Error::Invalid`] with the first thing that is wrong.
    pub fn check(&self) -> Result<(), Error> {
        let refuse = |what: &str| Err(Error::Invalid(what.to_owned()));
        if let Some(saml) = &self.saml {
            self.check_saml(saml)?;
        } else {
            let issuer = aesp_outbound::url(&self.issuer);
            if issuer.is_none_or(|url| url.query().is_some() || url.fragment().is_some()) {
                return refuse(
                    "issuer must be an https:// address without query and fragment, as the provider's tokens write it",
                );
            }
        }
        let token = |text: &String| {
            !text.is_empty() && text.len() <= 256 && text.bytes().all(|b| b.is_ascii_graphic())
        };
        if !token(&self.client_id) || !self.audiences.iter().all(token) || !self.scopes.iter().all(token) {
            return refuse("client_id, audiences and scopes have 1 to 256 visible characters each");
        }
        let secret = [Algorithm::HS256, Algorithm::HS384, Algorithm::HS512];
        if self.algorithms.is_empty() || self.algorithms.iter().any(|algorithm| secret.contains(algorithm)) {
            return refuse(
                "algorithms must be some of RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, EdDSA",
            );
        }
        if Duration::from_secs(self.leeway_seconds) > MAX_LEEWAY {
            return refuse("leeway_seconds is at most 300");
        }
        if !SESSION.contains(&self.session_seconds) {
            return refuse("session_seconds must be 60 to 2592000");
        }
        if self.introspect && self.client_secret.is_none() {
            return refuse("a provider answers introspection only to a client with a secret");
        }
        let mapping = &self.mapping;
        let conditions =
            mapping.rules.iter().map(|rule| rule.when.len()).sum::<usize>() + mapping.required.len();
        if mapping.name.is_empty()
            || mapping.name.len() > 8
            || mapping.subject.len() > 8
            || mapping.attributes.len() > 32
            || conditions > 200
        {
            return refuse(
                "a mapping has 1 to 8 claims for the name, at most 8 for the subject, 32 attributes and 200 conditions",
            );
        }
        if mapping.rules.iter().any(|rule| rule.when.is_empty()) {
            return refuse("a group that everybody is in needs no rule; say when");
        }
        Ok(())
    }

    fn check_saml(&self, saml: &Settings) -> Result<(), Error> {
        let refuse = |what: &str| Err(Error::Invalid(what.to_owned()));
        let is_entity =
            |text: &str| (1..=1_024).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_graphic());
        if !is_entity(&self.issuer) {
            return refuse("issuer must be the provider's entity id, as its metadata has it");
        }
        match &saml.metadata {
            MetadataSource::Address(address) if aesp_outbound::url(address).is_none() => {
                return refuse("a SAML provider's metadata is at an https:// address, or given as it is");
            }
            MetadataSource::Text(text) if !(1..=METADATA_BYTES).contains(&text.len()) => {
                return refuse("a SAML provider's metadata has 1 to 200,000 bytes");
            }
            _ => {}
        }
        if self.client_secret.is_some() || self.userinfo || self.introspect || !self.audiences.is_empty() {
            return refuse("a SAML provider has no client_secret, audiences, userinfo and introspection");
        }
        if !self.mapping.subject.is_empty() {
            return refuse(
                "a SAML provider has no subject_claims: name an id_attribute (--saml-id-attribute)",
            );
        }
        if saml.keys.len() > MAX_KEYS || (saml.encrypted && saml.keys.is_empty()) {
            return refuse(
                "a SAML provider has at most 4 keys of this Host, and one at least if it must encrypt",
            );
        }
        if self.saml_algorithms().is_empty() {
            return refuse("a SAML provider signs with RS256, RS384, RS512, ES256 or ES384");
        }
        Ok(())
    }

    /// Returns how a SAML provider may sign.
    pub(crate) fn saml_algorithms(&self) -> Vec<aesp_saml::Algorithm> {
        let same = |algorithm: &Algorithm| match algorithm {
            Algorithm::RS256 => Some(aesp_saml::Algorithm::Rs256),
            Algorithm::RS384 => Some(aesp_saml::Algorithm::Rs384),
            Algorithm::RS512 => Some(aesp_saml::Algorithm::Rs512),
            Algorithm::ES256 => Some(aesp_saml::Algorithm::Es256),
            Algorithm::ES384 => Some(aesp_saml::Algorithm::Es384),
            _ => None,
        };
        self.algorithms.iter().filter_map(same).collect()
    }

    /// Returns whether a token's `iss` names this provider.
    pub(crate) fn is_issuer(&self, issuer: &str) -> bool {
        self.issuer == issuer || (self.is_google() && GOOGLE.strip_prefix("https://") == Some(issuer))
    }

    pub(crate) fn is_google(&self) -> bool {
        self.issuer == GOOGLE
    }

    /// Returns whether it is AD FS, whose address always ends so, and whose access tokens have an issuer of their own.
    pub(crate) fn is_adfs(&self) -> bool {
        self.issuer.trim_end_matches('/').ends_with("/adfs")
    }

    pub(crate) fn leeway_ms(&self) -> i64 {
        i64::try_from(self.leeway_seconds * 1_000).expect("checked to be at most 300 s")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn provider() -> Provider {
        Provider::new("okta".parse().unwrap(), "https://idp.example".into(), "aesp".into())
    }

    #[test]
    fn what_would_not_be_safe_is_refused() {
        provider().check().unwrap();
        type Spoil = fn(&mut Provider);
        let spoils: [(&str, Spoil); 9] = [
            ("plain HTTP", |p| p.issuer = "http://idp.example".into()),
            ("a query", |p| p.issuer = "https://idp.example?x=1".into()),
            ("a password", |p| p.issuer = "https://a:b@idp.example".into()),
            ("a shared secret", |p| p.algorithms.push(Algorithm::HS256)),
            ("no algorithm", |p| p.algorithms.clear()),
            ("no client", |p| p.client_id.clear()),
            ("hours of leeway", |p| p.leeway_seconds = 3_600),
            ("for ever", |p| p.session_seconds = u64::MAX),
            ("introspection without proof", |p| p.introspect = true),
        ];
        for (what, spoil) in spoils {
            let mut provider = provider();
            spoil(&mut provider);
            assert!(matches!(provider.check(), Err(Error::Invalid(_))), "{what}");
        }
    }
}
