//! Notification state of one receiver and one group of alerts: what is due and what was sent. Pure.

use std::{collections::BTreeMap, time::Duration};

use aesp_audit_formats::Severity;
use aesp_proto::{AlertId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{Alert, Silence, silence::silenced_until};

/// To whom, and of which group.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct NoteKey {
    pub(crate) receiver: String,
    pub(crate) group: String,
}

/// A receiver's notification state for one group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Note {
    pub(crate) key: NoteKey,
    /// From when the first message waits for more to go with it.
    created: Timestamp,
    /// When the last message went out.
    sent: Option<Timestamp>,
    pub(crate) members: BTreeMap<AlertId, Notified>,
    pub(crate) trouble: Option<Trouble>,
}

/// What a receiver knows of an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Notified {
    Nothing,
    Firing { at: Timestamp },
    Acknowledged { at: Timestamp },
}

/// Why a message does not go out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Trouble {
    pub(crate) since: Timestamp,
    pub(crate) attempts: u32,
    pub(crate) cause: String,
    /// Not before then.
    pub(crate) again: Timestamp,
}

/// What a message says of an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Update {
    /// It began.
    Fired,
    /// It lasts, and it is time to say so again.
    Again,
    /// It lasts; something else in its group is news.
    Still,
    /// Somebody takes care of it.
    Acknowledged,
    /// It ended.
    Resolved,
}

impl Update {
    /// Returns the alert's state as people are shown it.
    pub(crate) fn status(self) -> &'static str {
        match self {
            Self::Resolved => "RESOLVED",
            Self::Acknowledged => "ACKNOWLEDGED",
            Self::Fired | Self::Again | Self::Still => "FIRING",
        }
    }

    /// Returns its name.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Fired => "fired",
            Self::Again => "again",
            Self::Still => "still",
            Self::Acknowledged => "acknowledged",
            Self::Resolved => "resolved",
        }
    }
}

/// How a receiver wants to be notified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Manner {
    pub(crate) group_by: GroupBy,
    pub(crate) wait: Duration,
    pub(crate) interval: Duration,
    pub(crate) repeat: Duration,
    /// It expires alerts that are not resent, so a repetition is routine.
    pub(crate) forgets: bool,
    /// It is notified of acknowledgements.
    pub(crate) acknowledges: bool,
    pub(crate) resolves: bool,
    /// It is notified of alerts of this severity or a higher one.
    pub(crate) least: Severity,
}

/// Which alerts go into one message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "lowercase")]
pub enum GroupBy {
    /// Those of one rule.
    #[default]
    Rule,
    /// Those of a tenant.
    Tenant,
    /// Each by itself.
    Alert,
}
aesp_proto::any_case!(GroupBy);

impl GroupBy {
    /// Names the group of an alert.
    pub(crate) fn group(self, alert: &Alert) -> String {
        match self {
            Self::Rule => format!("rule:{}", alert.rule),
            Self::Tenant => "tenant".to_owned(),
            Self::Alert => format!("alert:{}", alert.dedup_key),
        }
    }
}

/// The most alerts in a message.
const MEMBERS: usize = 100;

/// What is to be done about a member.
enum Need {
    /// There is news of it.
    News(Update),
    /// It is to be notified again then.
    Later(Timestamp),
    /// Nothing until then.
    Quiet(Timestamp),
    /// Nothing.
    Nothing,
    /// Never again.
    Over,
}

impl Note {
    pub(crate) fn new(key: NoteKey, created: Timestamp) -> Self {
        Self { key, created, sent: None, members: BTreeMap::new(), trouble: None }
    }

    /// Takes an alert in that the receiver is to be notified of.
    pub(crate) fn add(&mut self, alert: AlertId) {
        self.members.entry(alert).or_insert(Notified::Nothing);
    }

    /// Forgets alerts that need no more notifications. Returns whether there were any.
    pub(crate) fn tidy(
        &mut self,
        alerts: &BTreeMap<AlertId, Alert>,
        silences: &[Silence],
        manner: Manner,
        now: Timestamp,
    ) -> bool {
        let before = self.members.len();
        self.members.retain(|id, notified| {
            alerts
                .get(id)
                .is_some_and(|alert| !matches!(need(alert, *notified, silences, manner, now), Need::Over))
        });
        self.members.len() < before
    }

    /// Returns when the receiver must next be notified, if nothing happens before.
    pub(crate) fn due(
        &self,
        alerts: &BTreeMap<AlertId, Alert>,
        silences: &[Silence],
        manner: Manner,
        now: Timestamp,
    ) -> Option<Timestamp> {
        let news = match self.sent {
            Some(sent) => sent.plus(manner.interval),
            None => self.created.plus(manner.wait),
        };
        let each = self.members.iter().filter_map(|(id, notified)| {
            match need(alerts.get(id)?, *notified, silences, manner, now) {
                Need::News(_) => Some(news),
                Need::Later(at) | Need::Quiet(at) => Some(at),
                Need::Nothing | Need::Over => None,
            }
        });
        let due = each.min()?;
        Some(self.trouble.as_ref().map_or(due, |trouble| due.max(trouble.again)))
    }

    /// Returns the updates to send at `now`; empty if none is due.
    pub(crate) fn message(
        &self,
        alerts: &BTreeMap<AlertId, Alert>,
        silences: &[Silence],
        manner: Manner,
        now: Timestamp,
    ) -> Vec<(AlertId, Update)> {
        if self.due(alerts, silences, manner, now).is_none_or(|due| due > now) {
            return Vec::new();
        }
        let mut news = Vec::new();
        let mut rest = Vec::new();
        for (id, notified) in &self.members {
            let Some(alert) = alerts.get(id) else { continue };
            match need(alert, *notified, silences, manner, now) {
                Need::News(update) => news.push((*id, update)),
                Need::Later(at) if at <= now => news.push((*id, Update::Again)),
                Need::Later(_) => rest.push((*id, Update::Still)),
                Need::Quiet(_) | Need::Nothing | Need::Over => {}
            }
        }
        // A silence that has just ended, for example: the next poll handles it.
        if !news.is_empty() {
            news.append(&mut rest);
            news.truncate(MEMBERS);
        }
        news
    }

    /// Notes that the receiver was notified, or will never be.
    pub(crate) fn mark_sent(&mut self, updates: &[(AlertId, Update)], now: Timestamp) {
        for (id, update) in updates {
            let Some(notified) = self.members.get_mut(id) else { continue };
            match update {
                Update::Fired | Update::Again | Update::Still => *notified = Notified::Firing { at: now },
                Update::Acknowledged => *notified = Notified::Acknowledged { at: now },
                Update::Resolved => drop(self.members.remove(id)),
            }
        }
        self.sent = Some(now);
        self.trouble = None;
    }

    /// Notes that the receiver could not be notified; returns whether that is news.
    pub(crate) fn failed(&mut self, cause: &str, now: Timestamp, again: Timestamp) -> bool {
        let news = self.trouble.as_ref().is_none_or(|trouble| trouble.cause != cause);
        let (since, attempts) =
            self.trouble.as_ref().map_or((now, 0), |trouble| (trouble.since, trouble.attempts));
        self.trouble =
            Some(Trouble { since, attempts: attempts.saturating_add(1), cause: cause.into(), again });
        news
    }
}

fn need(alert: &Alert, notified: Notified, silences: &[Silence], manner: Manner, now: Timestamp) -> Need {
    let silenced = silenced_until(silences, &alert.labels, now);
    let repeat = match alert.repeat_ms {
        Some(ms) if !manner.forgets => Duration::from_millis(ms.unsigned_abs()),
        _ => manner.repeat,
    };
    match (notified, silenced) {
        (Notified::Nothing, Some(_)) if !alert.is_firing() => Need::Over,
        (Notified::Nothing, Some(until)) => Need::Quiet(until),
        (Notified::Nothing, None) => Need::News(Update::Fired),
        (Notified::Firing { .. } | Notified::Acknowledged { .. }, _) if !alert.is_firing() => {
            if manner.resolves { Need::News(Update::Resolved) } else { Need::Over }
        }
        (Notified::Firing { .. }, _) if alert.acknowledged.is_some() && manner.acknowledges => {
            Need::News(Update::Acknowledged)
        }
        (Notified::Firing { .. }, Some(until)) => Need::Quiet(until),
        (Notified::Firing { at }, None) if manner.forgets || alert.acknowledged.is_none() => {
            Need::Later(at.plus(repeat))
        }
        (Notified::Acknowledged { at }, None) if manner.forgets => Need::Later(at.plus(repeat)),
        (Notified::Firing { .. } | Notified::Acknowledged { .. }, _) => Need::Nothing,
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::{PrincipalId, SilenceId};

    use super::*;
    use crate::{Acknowledged, sample};

    const MANNER: Manner = Manner {
        group_by: GroupBy::Rule,
        wait: Duration::from_secs(5),
        interval: Duration::from_secs(60),
        repeat: Duration::from_secs(3_600),
        forgets: false,
        acknowledges: true,
        resolves: true,
        least: Severity::Informational,
    };

    /// A note about some alerts that began at 1 s, created then, and a clock.
    struct World {
        alerts: BTreeMap<AlertId, Alert>,
        silences: Vec<Silence>,
        note: Note,
        manner: Manner,
    }

    fn id(number: u8) -> AlertId {
        AlertId::from_bytes([number; 16])
    }

    impl World {
        fn new(count: u8) -> Self {
            let key = NoteKey { receiver: "a".into(), group: "g".into() };
            let mut note = Note::new(key, Timestamp(1_000));
            let mut alerts = BTreeMap::new();
            for number in 1..=count {
                let mut alert = sample::alert("r");
                alert.id = id(number);
                alert.labels.insert("number".into(), number.to_string());
                note.add(alert.id);
                alerts.insert(alert.id, alert);
            }
            Self { alerts, silences: Vec::new(), note, manner: MANNER }
        }

        /// Returns when the next message is due, and its updates, and marks them as sent.
        fn next(&mut self, now: i64) -> Option<(i64, Vec<(AlertId, Update)>)> {
            self.note.tidy(&self.alerts, &self.silences, self.manner, Timestamp(now));
            let due = self.note.due(&self.alerts, &self.silences, self.manner, Timestamp(now))?;
            let at = due.max(Timestamp(now));
            let early = Timestamp(due.0 - 1);
            if early.0 >= now {
                assert!(self.note.message(&self.alerts, &self.silences, self.manner, early).is_empty());
            }
            let message = self.note.message(&self.alerts, &self.silences, self.manner, at);
            self.note.mark_sent(&message, at);
            Some((at.0, message))
        }

        fn alert(&mut self, number: u8) -> &mut Alert {
            self.alerts.get_mut(&id(number)).unwrap()
        }
    }

    #[test]
    fn a_first_message_waits_for_more_and_later_ones_keep_their_distance() {
        let mut world = World::new(2);
        assert_eq!(world.next(1_000), Some((6_000, vec![(id(1), Update::Fired), (id(2), Update::Fired)])));
        world.alert(1).ended = Some(Timestamp(10_000));
        assert_eq!(
            world.next(10_000),
            Some((66_000, vec![(id(1), Update::Resolved), (id(2), Update::Still)]))
        );
        // Only alerts that still fire are repeated.
        assert_eq!(world.next(66_000), Some((66_000 + 3_600_000, vec![(id(2), Update::Again)])));
        world.alert(2).ended = Some(Timestamp(4_000_000));
        assert_eq!(world.next(4_000_000).unwrap().1, vec![(id(2), Update::Resolved)]);
        assert_eq!((world.next(5_000_000), world.note.members.len()), (None, 0));
    }

    #[test]
    fn an_alert_that_ends_before_its_notification_is_still_sent() {
        let mut world = World::new(1);
        world.alert(1).ended = Some(Timestamp(2_000));
        assert_eq!(world.next(2_000), Some((6_000, vec![(id(1), Update::Fired)])));
        assert_eq!(world.next(6_000), Some((66_000, vec![(id(1), Update::Resolved)])));
        let mut silent = World::new(1);
        silent.manner.resolves = false;
        silent.alert(1).ended = Some(Timestamp(2_000));
        assert_eq!(silent.next(2_000).unwrap().1, vec![(id(1), Update::Fired)]);
        assert_eq!(silent.next(6_000), None);
    }

    #[test]
    fn a_silence_holds_back_unsent_notifications() {
        let mut world = World::new(2);
        world.silences.push(Silence {
            id: SilenceId::from_bytes([1; 16]),
            matchers: vec!["number=1".parse().unwrap()],
            from: Timestamp(0),
            until: Timestamp(500_000),
            reason: String::new(),
            author: PrincipalId::from_bytes([1; 16]),
        });
        assert_eq!(world.next(1_000), Some((6_000, vec![(id(2), Update::Fired)])));
        assert_eq!(world.next(6_000), Some((500_000, vec![(id(1), Update::Fired), (id(2), Update::Still)])));
        // Nobody hears of what began and ended in silence.
        let mut over = World::new(1);
        over.silences = world.silences;
        over.alert(1).ended = Some(Timestamp(2_000));
        assert_eq!((over.next(2_000), over.note.members.len()), (None, 0));
    }

    #[test]
    fn an_acknowledgement_is_sent_and_ends_repetitions() {
        let taken = || Acknowledged {
            by: PrincipalId::from_bytes([1; 16]),
            at: Timestamp(7_000),
            note: String::new(),
        };
        let mut world = World::new(1);
        world.next(1_000);
        world.alert(1).acknowledged = Some(taken());
        assert_eq!(world.next(7_000), Some((66_000, vec![(id(1), Update::Acknowledged)])));
        assert_eq!(world.next(70_000), None);
        // A receiver that expires alerts keeps getting repetitions.
        let mut forgets = World::new(1);
        forgets.manner =
            Manner { forgets: true, acknowledges: false, repeat: Duration::from_secs(60), ..MANNER };
        forgets.next(1_000);
        forgets.alert(1).acknowledged = Some(taken());
        assert_eq!(forgets.next(7_000), Some((66_000, vec![(id(1), Update::Again)])));
        forgets.alert(1).ended = Some(Timestamp(70_000));
        assert_eq!(forgets.next(70_000).unwrap().1, vec![(id(1), Update::Resolved)]);
    }

    #[test]
    fn a_failure_is_news_once_and_holds_the_message_up() {
        let mut world = World::new(1);
        assert!(world.note.failed("busy", Timestamp(6_000), Timestamp(7_000)));
        assert!(!world.note.failed("busy", Timestamp(7_000), Timestamp(9_000)));
        assert!(world.note.failed("refused", Timestamp(9_000), Timestamp(20_000)));
        assert_eq!(
            world.note.trouble.as_ref().map(|one| (one.since, one.attempts)),
            Some((Timestamp(6_000), 3))
        );
        assert_eq!(world.next(9_000), Some((20_000, vec![(id(1), Update::Fired)])));
        assert_eq!(world.note.trouble, None);
    }

    #[test]
    fn a_message_has_so_many_alerts_and_the_rest_comes_next() {
        let mut world = World::new(150);
        let (at, first) = world.next(1_000).unwrap();
        let (later, rest) = world.next(at).unwrap();
        assert_eq!((first.len(), later), (MEMBERS, at + 60_000));
        assert_eq!(rest.iter().filter(|(_, update)| *update == Update::Fired).count(), 50);
        assert_eq!(rest.len(), MEMBERS);
    }
}
