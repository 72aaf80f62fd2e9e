//! Decides whether a provider's signed message is valid for this Host at this time. No I/O.
//!
//! Source: SAML Profiles §4.1.4.3, §4.4.4.1; SAML Core §2.5.1.

use std::time::Duration;

use aesp_proto::Timestamp;

use crate::{LoggedOut, Logout, Refusal, Response};

/// How long after it was said an assertion lets somebody in, whatever it says itself. For so long it is remembered.
const LIFE: Duration = Duration::from_secs(600);
/// The most that the clocks of the Host and a provider may differ.
const MAX_LEEWAY: Duration = Duration::from_secs(300);
/// After what time, counted from when it was said, an assertion is good nowhere any more.
pub const KEPT: Duration = Duration::from_secs(LIFE.as_secs() + 2 * MAX_LEEWAY.as_secs());

/// What an answer must say.
#[derive(Clone, Copy, Debug)]
pub struct Expected<'a> {
    /// Who answers: the provider's entity id.
    pub issuer: &'a str,
    /// Whom it is for: the entity id of this Host.
    pub audience: &'a str,
    /// Where it was brought.
    pub recipient: &'a str,
    /// The request that it answers; absent if nobody here has asked.
    pub request: Option<&'a str>,
    /// How far the provider's clock may be off.
    pub leeway: Duration,
    /// Whether it must have been encrypted.
    pub encrypted: bool,
}

/// Checks an answer to a login.
///
/// # Errors
/// [`Refusal`] with the first thing that is wrong.
pub fn check(response: &Response, expected: &Expected<'_>, now: Timestamp) -> Result<(), Refusal> {
    let envelope = &response.envelope;
    let assertion = &response.assertion;
    if assertion.issuer != expected.issuer
        || envelope.issuer.as_ref().is_some_and(|issuer| issuer != expected.issuer)
    {
        return Err(Refusal::Issuer);
    }
    if expected.encrypted && !assertion.encrypted {
        return Err(Refusal::Open);
    }
    if envelope.destination.as_ref().is_some_and(|destination| destination != expected.recipient) {
        return Err(Refusal::Destination);
    }
    let window = Window { leeway_ms: milliseconds(expected.leeway), now };
    window.check_said(assertion.issued_at)?;
    window.check(assertion.not_before, assertion.not_on_or_after)?;
    window.check(None, assertion.session_ends_at)?;
    let is_here = |audiences: &Vec<String>| audiences.iter().any(|audience| audience == expected.audience);
    if assertion.audiences.is_empty() || !assertion.audiences.iter().all(is_here) {
        return Err(Refusal::Audience);
    }
    let answers = |request: &Option<String>| request.as_deref() == expected.request;
    if envelope.in_response_to.is_some() && !answers(&envelope.in_response_to) {
        return Err(Refusal::Request);
    }
    let mut refusal = Refusal::Recipient;
    for confirmation in &assertion.confirmations {
        if confirmation.recipient.as_deref() != Some(expected.recipient) {
            continue;
        }
        let in_time = match confirmation.not_on_or_after {
            // It must say until when.
            None => Err(Refusal::Expired),
            Some(_) => window.check(None, confirmation.not_on_or_after),
        };
        match in_time {
            Ok(()) if answers(&confirmation.in_response_to) => return Ok(()),
            Ok(()) => refusal = Refusal::Request,
            Err(why) => refusal = why,
        }
    }
    Err(refusal)
}

/// What a provider's signed word about a logout says of itself.
#[derive(Clone, Copy, Debug)]
pub struct Sent<'a> {
    issuer: &'a str,
    destination: Option<&'a str>,
    issued_at: i64,
    not_on_or_after: Option<i64>,
}

impl<'a> From<&'a Logout> for Sent<'a> {
    fn from(logout: &'a Logout) -> Self {
        Self {
            issuer: &logout.issuer,
            destination: logout.destination.as_deref(),
            issued_at: logout.issued_at,
            not_on_or_after: logout.not_on_or_after,
        }
    }
}

impl<'a> From<&'a LoggedOut> for Sent<'a> {
    fn from(answer: &'a LoggedOut) -> Self {
        Self {
            issuer: &answer.issuer,
            destination: answer.destination.as_deref(),
            issued_at: answer.issued_at,
            not_on_or_after: None,
        }
    }
}

impl Sent<'_> {
    /// Checks that it is a provider's, for this Host, and of this time.
    ///
    /// # Errors
    /// As [`check`].
    pub fn check(
        &self,
        issuer: &str,
        destination: &str,
        leeway: Duration,
        now: Timestamp,
    ) -> Result<(), Refusal> {
        if self.issuer != issuer {
            return Err(Refusal::Issuer);
        }
        if self.destination != Some(destination) {
            return Err(Refusal::Destination);
        }
        let window = Window { leeway_ms: milliseconds(leeway), now };
        window.check_said(self.issued_at)?;
        window.check(None, self.not_on_or_after)
    }
}

struct Window {
    leeway_ms: i64,
    now: Timestamp,
}

impl Window {
    fn check(&self, from: Option<i64>, until: Option<i64>) -> Result<(), Refusal> {
        let now = self.now.0;
        if from.is_some_and(|from| now.saturating_add(self.leeway_ms) < from) {
            return Err(Refusal::NotYetValid);
        }
        if until.is_some_and(|until| now >= until.saturating_add(self.leeway_ms)) {
            return Err(Refusal::Expired);
        }
        Ok(())
    }

    fn check_said(&self, at: i64) -> Result<(), Refusal> {
        self.check(Some(at), Some(at.saturating_add(milliseconds(LIFE))))
    }
}

fn milliseconds(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Assertion, Confirmation, Envelope};

    const NOW: Timestamp = Timestamp(1_800_000_000_000);
    const EXPECTED: Expected<'_> = Expected {
        issuer: "urn:idp",
        audience: "urn:aesp",
        recipient: "https://host/saml",
        request: Some("_1"),
        leeway: Duration::from_secs(60),
        encrypted: false,
    };

    fn good() -> Response {
        let text = |text: &str| Some(text.to_owned());
        let confirmation = Confirmation {
            recipient: text(EXPECTED.recipient),
            in_response_to: text("_1"),
            not_on_or_after: Some(NOW.0 + 60_000),
        };
        let envelope = Envelope {
            issuer: text("urn:idp"),
            destination: text(EXPECTED.recipient),
            in_response_to: text("_1"),
        };
        let assertion = Assertion {
            id: "_a".into(),
            issuer: "urn:idp".into(),
            issued_at: NOW.0,
            confirmations: vec![confirmation],
            not_before: Some(NOW.0),
            not_on_or_after: Some(NOW.0 + 60_000),
            audiences: vec![vec!["urn:other".into(), "urn:aesp".into()]],
            ..Assertion::default()
        };
        Response { envelope, assertion }
    }

    #[test]
    fn only_the_answer_to_this_login_for_this_host_at_this_time_lets_in() {
        check(&good(), &EXPECTED, NOW).unwrap();
        type Spoil = fn(&mut Response);
        let spoils: [(Refusal, Spoil); 18] = [
            (Refusal::Issuer, |r| r.assertion.issuer = "urn:evil".into()),
            (Refusal::Issuer, |r| r.envelope.issuer = Some("urn:evil".into())),
            (Refusal::Destination, |r| r.envelope.destination = Some("https://evil/".into())),
            (Refusal::Audience, |r| r.assertion.audiences.clear()),
            (Refusal::Audience, |r| r.assertion.audiences = vec![vec![]]),
            (Refusal::Audience, |r| r.assertion.audiences.push(vec!["urn:other".into()])),
            (Refusal::Recipient, |r| r.assertion.confirmations.clear()),
            (Refusal::Recipient, |r| r.assertion.confirmations[0].recipient = None),
            (Refusal::Recipient, |r| r.assertion.confirmations[0].recipient = Some("https://evil/".into())),
            (Refusal::Request, |r| r.assertion.confirmations[0].in_response_to = None),
            (Refusal::Request, |r| r.assertion.confirmations[0].in_response_to = Some("_2".into())),
            (Refusal::Request, |r| r.envelope.in_response_to = Some("_2".into())),
            (Refusal::Expired, |r| r.assertion.confirmations[0].not_on_or_after = None),
            (Refusal::Expired, |r| r.assertion.confirmations[0].not_on_or_after = Some(NOW.0 - 60_000)),
            (Refusal::Expired, |r| r.assertion.not_on_or_after = Some(NOW.0 - 60_000)),
            (Refusal::Expired, |r| r.assertion.issued_at = NOW.0 - 661_000),
            (Refusal::NotYetValid, |r| r.assertion.not_before = Some(NOW.0 + 60_001)),
            (Refusal::NotYetValid, |r| r.assertion.issued_at = NOW.0 + 60_001),
        ];
        for (number, (refusal, spoil)) in spoils.into_iter().enumerate() {
            let mut response = good();
            spoil(&mut response);
            assert_eq!(check(&response, &EXPECTED, NOW), Err(refusal), "{number}");
        }
        let encrypted = Expected { encrypted: true, ..EXPECTED };
        assert_eq!(check(&good(), &encrypted, NOW), Err(Refusal::Open));
    }

    #[test]
    fn what_answers_a_login_is_none_that_began_at_the_provider_and_the_other_way_round() {
        let unasked = Expected { request: None, ..EXPECTED };
        assert_eq!(check(&good(), &unasked, NOW), Err(Refusal::Request));
        let mut response = good();
        response.envelope.in_response_to = None;
        response.assertion.confirmations[0].in_response_to = None;
        check(&response, &unasked, NOW).unwrap();
        assert_eq!(check(&response, &EXPECTED, NOW), Err(Refusal::Request));
    }

    #[test]
    fn a_logout_is_for_this_host_and_this_time() {
        let logout = Logout {
            issuer: "urn:idp".into(),
            destination: Some("https://host/logout".into()),
            issued_at: NOW.0,
            ..Logout::default()
        };
        let checked = |logout: &Logout, now| {
            Sent::from(logout).check("urn:idp", "https://host/logout", Duration::from_secs(60), now)
        };
        checked(&logout, NOW).unwrap();
        assert_eq!(checked(&logout, NOW.plus(Duration::from_secs(700))), Err(Refusal::Expired));
        assert_eq!(checked(&Logout { destination: None, ..logout.clone() }, NOW), Err(Refusal::Destination));
        assert_eq!(checked(&Logout { issuer: "urn:evil".into(), ..logout }, NOW), Err(Refusal::Issuer));
    }
}
