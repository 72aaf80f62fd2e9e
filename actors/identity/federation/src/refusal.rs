/// Why what a provider, or somebody in its name, presented was refused. For logs and records; whoever logs in hears less.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum Refusal {
    /// Not a signed JSON Web Token with claims that occur once each.
    #[error("the token is malformed")]
    Malformed,
    /// More than 32 kB.
    #[error("the token is too large")]
    TooLarge,
    /// Another algorithm than those of the provider's configuration, or none.
    #[error("the token has an algorithm that the provider is not configured for")]
    Algorithm,
    /// Made for something else, such as a logout.
    #[error("the token has another type")]
    Type,
    /// Its key is not among those that the provider publishes.
    #[error("the token is signed with a key that the provider does not publish")]
    UnknownKey,
    /// The signature is not the key's.
    #[error("the token's signature is wrong")]
    Signature,
    /// Of no issuer that the tenant trusts.
    #[error("the token is of an issuer that the tenant does not trust")]
    Issuer,
    /// For another client or resource.
    #[error("the token is for another audience")]
    Audience,
    /// Its time is over.
    #[error("the token has expired")]
    Expired,
    /// Its time has not come.
    #[error("the token is not valid yet")]
    NotYetValid,
    /// The answer to another login.
    #[error("the token belongs to another login")]
    Nonce,
    /// The login was begun too long ago, or never.
    #[error("the login has expired or was never begun")]
    Attempt,
    /// A token that only the holder of a key or certificate may use, presented without it.
    #[error("the token is bound to a key that was not shown")]
    Bound,
    /// The introspection endpoint says that it is over.
    #[error("the provider says that the token is not active")]
    Inactive,
    /// What the provider says can't be mapped to a person.
    #[error("the provider's claims identify no user")]
    Nobody,
    /// A required claim is missing or has another value.
    #[error("a claim that the configuration requires is missing or has another value")]
    Required,
    /// Too many groups for a token: the provider left them out, and nobody knows what that would permit or forbid.
    #[error("the provider left out the groups, because there are too many")]
    GroupsLeftOut,
    /// The groups claim has something else than names.
    #[error("the groups claim is no name or list of names, of at most 256 bytes each")]
    Groups,
    /// What a SAML provider sent is not good.
    #[error("{0}")]
    Saml(aesp_saml::Refusal),
}

impl Refusal {
    /// Returns its name, for labels and records.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Malformed => "malformed",
            Self::TooLarge => "too_large",
            Self::Algorithm => "algorithm",
            Self::Type => "type",
            Self::UnknownKey => "unknown_key",
            Self::Signature => "signature",
            Self::Issuer => "issuer",
            Self::Audience => "audience",
            Self::Expired => "expired",
            Self::NotYetValid => "not_yet_valid",
            Self::Nonce => "nonce",
            Self::Attempt => "attempt",
            Self::Bound => "bound",
            Self::Inactive => "inactive",
            Self::Nobody => "nobody",
            Self::Required => "required",
            Self::GroupsLeftOut => "groups_left_out",
            Self::Groups => "groups",
            Self::Saml(refusal) => refusal.name(),
        }
    }
}
