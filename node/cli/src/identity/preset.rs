//! Settings that well-known identity providers need beyond the defaults. `docs/guides/identity.md` gives the reasons.

use aesp_proto::v1::IdentityProvider;
use clap::ValueEnum;

use crate::failure::Failure;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Preset {
    Entra,
    Okta,
    Google,
    Keycloak,
    Auth0,
    Cognito,
    Adfs,
    Kubernetes,
    #[value(alias = "github_actions")]
    GithubActions,
}

/// Each list that is empty leaves the usual setting.
#[derive(Default)]
struct Defaults {
    issuer: &'static str,
    client_id: &'static str,
    /// Whether access tokens for the client itself are taken.
    client_is_audience: bool,
    scopes: &'static [&'static str],
    subject_claims: &'static [&'static str],
    name_claims: &'static [&'static str],
    groups_claim: &'static str,
    /// Where everybody in the world gets tokens of the one issuer: the claims, one of which must narrow that down.
    narrowed_by: &'static [&'static str],
}

impl Defaults {
    /// Returns what the Host stores for options that are omitted.
    fn without_preset() -> Self {
        Self {
            scopes: &["profile", "email"],
            name_claims: &["preferred_username", "email", "sub"],
            groups_claim: "groups",
            ..Self::default()
        }
    }
}

impl Preset {
    fn defaults(self, issuer: &str) -> Defaults {
        let usual = Defaults::default();
        match self {
            // `sub` differs from one application to the next.
            Self::Entra => Defaults {
                client_is_audience: true,
                subject_claims: &["oid", "sub"],
                name_claims: &["preferred_username", "upn", "azp", "sub"],
                ..usual
            },
            // A custom authorisation server refuses a scope that it does not have.
            Self::Okta if issuer.contains("/oauth2/") => usual,
            Self::Okta => Defaults { scopes: &["profile", "email", "groups"], ..usual },
            Self::Google => Defaults {
                issuer: "https://accounts.google.com",
                name_claims: &["email", "sub"],
                narrowed_by: &["hd", "email", "sub"],
                ..usual
            },
            Self::Keycloak => {
                Defaults { client_is_audience: true, groups_claim: "realm_access.roles", ..usual }
            }
            Self::Auth0 => Defaults { name_claims: &["email", "sub"], groups_claim: "permissions", ..usual },
            Self::Cognito => Defaults {
                client_is_audience: true,
                name_claims: &["email", "cognito:username", "username", "sub"],
                groups_claim: "cognito:groups",
                ..usual
            },
            // Access tokens have no `sub`.
            Self::Adfs => Defaults {
                scopes: &["profile", "email", "allatclaims"],
                subject_claims: &["upn", "sub"],
                name_claims: &["upn", "unique_name", "sub", "appid"],
                groups_claim: "group",
                ..usual
            },
            Self::Kubernetes => Defaults {
                client_id: "aesp",
                client_is_audience: true,
                groups_claim: "/kubernetes.io/namespace",
                ..usual
            },
            Self::GithubActions => Defaults {
                issuer: "https://token.actions.githubusercontent.com",
                client_id: "aesp",
                client_is_audience: true,
                groups_claim: "repository",
                narrowed_by: &[
                    "repository_owner_id",
                    "repository_owner",
                    "repository_id",
                    "repository",
                    "enterprise_id",
                    "enterprise",
                    "sub",
                ],
                ..usual
            },
        }
    }

    /// Clears the settings of a stored provider that the preset has values for, except those that the operator chose.
    pub(super) fn clear(self, provider: &mut IdentityProvider) {
        let defaults = self.defaults(&provider.issuer);
        let presets = Self::value_variants().iter().map(|preset| preset.defaults(""));
        for known in presets.chain([Defaults::without_preset()]) {
            if !defaults.groups_claim.is_empty() && provider.groups_claim == known.groups_claim {
                provider.groups_claim.clear();
            }
            if !defaults.scopes.is_empty() && provider.scopes == known.scopes {
                provider.scopes.clear();
            }
            if !defaults.subject_claims.is_empty() && provider.subject_claims == known.subject_claims {
                provider.subject_claims.clear();
            }
            if !defaults.name_claims.is_empty() && provider.name_claims == known.name_claims {
                provider.name_claims.clear();
            }
        }
        // This audience follows the client id, which the command may change.
        if defaults.client_is_audience && provider.audiences == [provider.client_id.as_str()] {
            provider.audiences.clear();
        }
    }

    /// Sets what the options have left open.
    pub(super) fn apply(self, provider: &mut IdentityProvider) -> Result<(), Failure> {
        let defaults = self.defaults(&provider.issuer);
        for (given, default) in [
            (&mut provider.issuer, defaults.issuer),
            (&mut provider.client_id, defaults.client_id),
            (&mut provider.groups_claim, defaults.groups_claim),
        ] {
            if given.is_empty() {
                default.clone_into(given);
            }
        }
        for (given, default) in [
            (&mut provider.scopes, defaults.scopes),
            (&mut provider.subject_claims, defaults.subject_claims),
            (&mut provider.name_claims, defaults.name_claims),
        ] {
            if given.is_empty() {
                given.extend(default.iter().map(|text| (*text).to_owned()));
            }
        }
        if provider.issuer.is_empty() || provider.client_id.is_empty() {
            let missing = if provider.issuer.is_empty() { "--issuer" } else { "--client-id" };
            return Err(Failure::usage(
                format!("this preset needs {missing}"),
                "docs/guides/identity.md says where to find it",
            ));
        }
        if defaults.client_is_audience && provider.audiences.is_empty() {
            provider.audiences.push(provider.client_id.clone());
        }
        if self == Self::Auth0 && !provider.issuer.ends_with('/') {
            provider.issuer.push('/');
        }
        let is_narrowed = provider.required.iter().any(|condition| {
            !condition.any_of.is_empty()
                && defaults.narrowed_by.contains(&condition.claim.trim_start_matches('/'))
        });
        match defaults.narrowed_by.first() {
            Some(claim) if !is_narrowed => Err(Failure::usage(
                "anybody can get a token of this provider, so it needs a condition that names your organisation",
                format!("add --require {claim}=VALUE, or one on {}", defaults.narrowed_by[1..].join(", ")),
            )),
            _ => Ok(()),
        }
    }
}
