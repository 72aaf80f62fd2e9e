use aesp_proto::{PrincipalId, SessionId, TokenId};
use semver::Version;
use serde::{Deserialize, Serialize};

/// Who is decided by a new version of a policy while the others are decided by the one in force.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Canary {
    /// The version that is tried.
    pub version: Version,
    /// Of all sessions, in percent; always the same ones. What comes in no session counts by its principal.
    pub percent: u8,
    /// These in any case.
    pub principals: Vec<PrincipalId>,
    /// It is only asked: the version in force decides for them, too, and where the answers differ, the record says so.
    pub shadow: bool,
}

impl Canary {
    /// Returns whether a request is among those that the version is tried with.
    #[must_use]
    pub fn takes(&self, policy: TokenId, principal: PrincipalId, session: Option<SessionId>) -> bool {
        if self.principals.contains(&principal) {
            return true;
        }
        let drawn = session.map_or(*principal.as_bytes(), |session| *session.as_bytes());
        // Ids are random; with the policy's in it, it is not always the same ones for whom everything is new.
        let lot = drawn
            .iter()
            .zip(policy.as_bytes())
            .fold(0_u64, |lot, (a, b)| lot.wrapping_mul(0x0100_0000_01b3).wrapping_add(u64::from(a ^ b)));
        (lot >> 32) % 100 < u64::from(self.percent)
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::Entropy;

    use super::*;

    #[test]
    fn about_as_many_sessions_as_are_asked_for_are_taken_and_always_the_same() {
        let entropy = Entropy::from_seed(7);
        let sessions: Vec<_> = (0..10_000).map(|_| SessionId::random(&entropy)).collect();
        let policy = TokenId::random(&entropy);
        let nobody = PrincipalId::random(&entropy);
        let mut canary =
            Canary { version: Version::new(1, 0, 0), percent: 0, principals: vec![], shadow: false };
        let taken = |canary: &Canary| -> Vec<bool> {
            sessions.iter().map(|session| canary.takes(policy, nobody, Some(*session))).collect()
        };
        let mut before = taken(&canary);
        assert!(!before.contains(&true));
        for percent in [10_u8, 50, 100] {
            canary.percent = percent;
            let now = taken(&canary);
            let share = now.iter().filter(|taken| **taken).count() / 100;
            assert!(share.abs_diff(percent.into()) <= 2, "{share} for {percent}");
            assert!(
                before.iter().zip(&now).all(|(before, now)| !before || *now),
                "somebody was left out again"
            );
            before = now;
        }
        canary.percent = 0;
        canary.principals = vec![nobody];
        assert!(canary.takes(policy, nobody, None));
    }
}
