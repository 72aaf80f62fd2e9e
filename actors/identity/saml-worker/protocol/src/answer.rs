use serde::{Deserialize, Serialize};

use crate::Refusal;

/// What the worker has read.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// What a provider says of itself.
    Metadata(Metadata),
    /// What it has signed of somebody who logs in.
    Response(Box<Response>),
    /// That it lets nobody in. Nobody has signed that.
    Declined {
        /// The last part of its status code, such as `AuthnFailed`.
        status: String,
    },
    /// Whom it has logged out, signed.
    Logout(Logout),
    /// What became of a logout that it was asked for, signed.
    LoggedOut(LoggedOut),
    /// A message of the Host's own, with its signature within.
    Signed(String),
    /// It can't be read, or nobody trusted has signed it.
    Refused(Refusal),
}

/// What a provider says of itself.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Metadata {
    /// The certificates that it signs with, DER in base64. Never empty.
    pub certificates: Vec<String>,
    /// Where browsers take requests to log in.
    pub login: Option<Endpoint>,
    /// Where they take requests to log out.
    pub logout: Option<Endpoint>,
    /// Where they take answers to requests to log out.
    pub logged_out: Option<Endpoint>,
    /// Whether it takes signed requests only.
    pub wants_signed: bool,
    /// Until when all this holds, if it says so.
    pub valid_until: Option<i64>,
}

/// Where a provider takes messages of one kind.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Endpoint {
    /// The address.
    pub address: String,
    /// Whether it takes them in forms only (HTTP-POST), and not in addresses (HTTP-Redirect).
    pub form: bool,
}

/// A response to a login, with the one assertion that it has.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Response {
    /// What is written around the assertion.
    pub envelope: Envelope,
    /// What the provider has signed.
    pub assertion: Assertion,
}

/// What is written around an assertion. Where nobody signed it, it can only make things worse.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Envelope {
    /// Who says that it answers.
    pub issuer: Option<String>,
    /// Where the browser was to take it.
    pub destination: Option<String>,
    /// The request that it answers.
    pub in_response_to: Option<String>,
}

/// What a provider has signed of somebody.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Assertion {
    /// Names the assertion, for ever.
    pub id: String,
    /// Who says it.
    pub issuer: String,
    /// When it was said.
    pub issued_at: i64,
    /// Whether only this Host could read it.
    pub encrypted: bool,
    /// Who it is about.
    pub name_id: Option<NameId>,
    /// Who may show it, and where; for bearers only.
    pub confirmations: Vec<Confirmation>,
    /// From when it holds.
    pub not_before: Option<i64>,
    /// When it ends.
    pub not_on_or_after: Option<i64>,
    /// Whom it is for: somebody of every list.
    pub audiences: Vec<Vec<String>>,
    /// When the person proved who it is.
    pub authenticated_at: Option<i64>,
    /// How (`AuthnContextClassRef`).
    pub context: Option<String>,
    /// When its login at the provider ends.
    pub session_ends_at: Option<i64>,
    /// What the provider calls that login.
    pub session: Option<String>,
    /// What the provider says beside.
    pub attributes: Vec<(String, Vec<String>)>,
}

/// What a provider calls somebody.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NameId {
    /// The name.
    pub value: String,
    /// What kind of name, if it says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub format: Option<String>,
    /// Among whose names it is one (`NameQualifier`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub qualifier: Option<String>,
    /// For whom alone it is one (`SPNameQualifier`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sp_qualifier: Option<String>,
}

/// That whoever shows an assertion at a place may do so.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confirmation {
    /// The place.
    pub recipient: Option<String>,
    /// The request that it answers.
    pub in_response_to: Option<String>,
    /// Until when.
    pub not_on_or_after: Option<i64>,
}

/// A provider's word that somebody is to be logged out.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Logout {
    /// Names the request.
    pub id: String,
    /// Who says it.
    pub issuer: String,
    /// When it was said.
    pub issued_at: i64,
    /// Where it was sent.
    pub destination: Option<String>,
    /// When it ends.
    pub not_on_or_after: Option<i64>,
    /// Whom it is about.
    pub name_id: NameId,
}

/// A provider's answer to a request to log somebody out.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LoggedOut {
    /// The request.
    pub in_response_to: Option<String>,
    /// Who says it.
    pub issuer: String,
    /// When it was said.
    pub issued_at: i64,
    /// Where it was sent.
    pub destination: Option<String>,
    /// Why it was not done everywhere, such as `PartialLogout`; absent if it was.
    pub problem: Option<String>,
}
