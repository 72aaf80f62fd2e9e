use aesp_saml_protocol::Refusal as Unreadable;

/// Why nobody comes in by what a browser brought from a provider. For logs and records; whoever logs in hears less.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum Refusal {
    /// It can't be read, or nobody trusted has signed it.
    #[error("{0}")]
    Message(Unreadable),
    /// Of another provider.
    #[error("the assertion is of another issuer")]
    Issuer,
    /// For another service provider, or for everybody.
    #[error("the assertion is for another audience")]
    Audience,
    /// To be shown elsewhere.
    #[error("the assertion is for another recipient")]
    Recipient,
    /// Sent elsewhere.
    #[error("the message was sent to another destination")]
    Destination,
    /// The answer to another login, or to none where one was begun.
    #[error("the assertion does not answer this login")]
    Request,
    /// Its time is over.
    #[error("the assertion has expired")]
    Expired,
    /// Its time has not come.
    #[error("the assertion is not valid yet")]
    NotYetValid,
    /// The provider must encrypt, and did not.
    #[error("the assertion is not encrypted")]
    Open,
    /// Somebody has come in by it already.
    #[error("the assertion was used before")]
    Replayed,
    /// Its name for the person is another one the next time.
    #[error(
        "the assertion has no lasting name for the person: have the provider send a persistent name id, or name an attribute"
    )]
    Transient,
}

impl Refusal {
    /// Returns its name, for labels and records.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Message(unreadable) => unreadable.name(),
            Self::Issuer => "issuer",
            Self::Audience => "audience",
            Self::Recipient => "recipient",
            Self::Destination => "destination",
            Self::Request => "request",
            Self::Expired => "expired",
            Self::NotYetValid => "not_yet_valid",
            Self::Open => "not_encrypted",
            Self::Replayed => "replayed",
            Self::Transient => "transient",
        }
    }
}
