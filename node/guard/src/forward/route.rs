use aesp_call::MAY_HAVE_RUN;
use aesp_cluster::{Held, Ownership, Shard};
use aesp_proto::{Entropy, Error, Incarnation};
use aesp_session::MOVING;
use aesp_storage::shard_of;
use http::HeaderMap;
use tonic::{Code, Status};

use super::about::About;

/// Where a request can be answered, as this node knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Route {
    Here,
    There(Incarnation),
    /// Nowhere at this moment: what it is about is moving, or its owner is dead.
    Nowhere,
}

/// Returns where a request can be answered.
pub(super) fn route(ownership: &Ownership, about: About, entropy: &Entropy) -> Route {
    let own = ownership.own();
    match about {
        About::Nothing => Route::Here,
        About::Session(session) => {
            let shard = ownership.shard(shard_of(session.as_bytes()));
            match (shard.held, shard.owner) {
                (Held::Yes, _) => Route::Here,
                (Held::No, Some(owner)) if owner != own => Route::There(owner),
                (Held::No | Held::Leaving, _) => Route::Nowhere,
            }
        }
        About::NewSession if ownership.holds_any() => Route::Here,
        About::NewSession => {
            let shards = ownership.shards();
            let owners: Vec<_> =
                shards.iter().filter_map(|shard| shard.owner).filter(|o| *o != own).collect();
            if owners.is_empty() {
                return Route::Nowhere;
            }
            // Who owns more shards takes more of the new sessions.
            let drawn = usize::try_from(entropy.below(owners.len() as u64)).unwrap_or_default();
            Route::There(owners[drawn])
        }
    }
}

/// What was known of a request's place when it was begun here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Ground(Option<Shard>);

impl Ground {
    pub(super) fn of(ownership: &Ownership, about: About) -> Self {
        match about {
            About::Session(session) => Self(Some(ownership.shard(shard_of(session.as_bytes())))),
            About::NewSession | About::Nothing => Self(None),
        }
    }

    /// Returns whether a request failed because its session moved. If so, that says nothing about the request itself.
    pub(super) fn has_moved(self, ownership: &Ownership, about: About, status: &Status) -> bool {
        let is_interrupted = match status.code() {
            Code::Unavailable => true,
            Code::Unknown => may_have_run(status),
            _ => false,
        };
        // A shard that was too busy to leave looks as it did before.
        is_interrupted
            && (self.is_lost(ownership, about) || Error::from_status(status).told(MOVING).is_some())
    }

    /// As [`Ground::has_moved`], by the head or the trailers of an answer.
    pub(super) fn has_moved_by(self, ownership: &Ownership, about: About, headers: &HeaderMap) -> bool {
        Status::from_header_map(headers).is_some_and(|status| self.has_moved(ownership, about, &status))
    }

    /// Returns whether this node has since lost the request's shard.
    fn is_lost(self, ownership: &Ownership, about: About) -> bool {
        match about {
            About::Session(_) => {
                let now = Self::of(ownership, about);
                now != self || now.0.is_none_or(|shard| shard.held != Held::Yes)
            }
            About::NewSession => !ownership.holds_any(),
            About::Nothing => false,
        }
    }

    /// Returns whose it is.
    pub(super) fn owner(self) -> Option<Incarnation> {
        self.0.and_then(|shard| shard.owner)
    }
}

/// Returns whether a node failed after a tool that isn't idempotent may have run.
pub(super) fn may_have_run(status: &Status) -> bool {
    Error::from_status(status).told(MAY_HAVE_RUN).is_some()
}

#[cfg(test)]
mod tests {
    use aesp_proto::{Epoch, SessionId};

    use super::*;

    fn view(owner: Option<u64>, held: Held) -> Ownership {
        let ownership = Ownership::none(Incarnation(1));
        let shard = Shard { owner: owner.map(Incarnation), epoch: Epoch(3), held };
        ownership.replace(vec![shard; ownership.shards().len()].into());
        ownership
    }

    #[test]
    fn a_request_goes_to_the_owner_and_waits_while_there_is_none() {
        let entropy = Entropy::from_seed(1);
        let session = About::Session(SessionId::from_bytes([9; 16]));
        let routed = |ownership: &Ownership, about| route(ownership, about, &entropy);
        let cases = [
            (Some(1), Held::Yes, Route::Here, Route::Here),
            (Some(2), Held::No, Route::There(Incarnation(2)), Route::There(Incarnation(2))),
            (Some(1), Held::Leaving, Route::Nowhere, Route::Nowhere),
            (Some(1), Held::No, Route::Nowhere, Route::Nowhere),
            (None, Held::No, Route::Nowhere, Route::Nowhere),
        ];
        for (owner, held, of_session, of_new) in cases {
            let ownership = view(owner, held);
            assert_eq!(routed(&ownership, session), of_session, "{owner:?} {held:?}");
            assert_eq!(routed(&ownership, About::NewSession), of_new, "{owner:?} {held:?}");
            assert_eq!(routed(&ownership, About::Nothing), Route::Here);
        }
    }

    #[test]
    fn ground_is_lost_when_the_shard_leaves_moves_or_comes_back() {
        let session = About::Session(SessionId::from_bytes([9; 16]));
        let ownership = view(Some(1), Held::Yes);
        let ground = Ground::of(&ownership, session);
        assert!(!ground.is_lost(&ownership, session));
        for (owner, epoch, held) in [(1, 3, Held::Leaving), (2, 4, Held::No), (1, 5, Held::Yes)] {
            let shard = Shard { owner: Some(Incarnation(owner)), epoch: Epoch(epoch), held };
            ownership.replace(vec![shard; ownership.shards().len()].into());
            assert!(ground.is_lost(&ownership, session));
        }
    }

    #[test]
    fn a_request_that_met_a_leaving_shard_is_repeated_even_if_the_shard_stayed() {
        let session = About::Session(SessionId::from_bytes([9; 16]));
        let ownership = view(Some(1), Held::Yes);
        let ground = Ground::of(&ownership, session);
        let has_moved = |error: aesp_session::Error| {
            ground.has_moved(&ownership, session, &Status::from(Error::from(error)))
        };
        assert!(has_moved(aesp_session::Error::HandedOver));
        assert!(!has_moved(aesp_session::Error::RightsChanged));
        assert!(!has_moved(aesp_session::Error::Invalid));
    }
}
