use std::time::Duration;

use crate::{
    ceilings::Ceiling,
    counts::{Counts, Each, Limit},
    message::Report,
    meter::Level,
    starts::LIFE,
};

/// The credits that one node holds and asks for, as the allocator knows them.
#[derive(Debug, Default)]
pub(crate) struct NodeCredits {
    /// The number of the last report; none before the first one under this term.
    pub(crate) last_report: Option<u64>,
    /// When the last report arrived.
    pub(crate) reported_at: Duration,
    /// Whether that report may still be answered.
    pub(crate) open: bool,
    /// The node's use of each limit, as last reported.
    pub(crate) levels: Each<Level>,
    /// The most that the node holds now.
    pub(crate) held: Counts,
    /// The longest call that may start there.
    pub(crate) longest: Duration,
    /// How many more credits it asks for.
    pub(crate) wanted: Counts,
    /// Changes with each new request, so that a repeated report keeps its place in the queue.
    wishes: Counts,
    /// The longest call that it asks to start.
    pub(crate) wanted_longest: Duration,
    /// Since when it has waited, for each limit.
    pub(crate) asked_at: Each<Option<Duration>>,
    /// Sessions that it has stored.
    pub(crate) stored: u64,
    /// When it last got credits of the rate limit.
    pub(crate) starts_at: Option<Duration>,
    /// Whether it was seen alive.
    pub(crate) seen: bool,
    /// When it was seen dead.
    pub(crate) gone: Option<Duration>,
}

impl NodeCredits {
    /// Starts from what an earlier allocator may have granted the node.
    pub(crate) fn of(ceiling: Ceiling, lives: bool, now: Duration) -> Self {
        let mut credits =
            Self { held: ceiling.held, longest: ceiling.longest, seen: true, ..Self::default() };
        if !lives {
            credits.mark_dead(now);
        }
        credits
    }

    /// Applies the node's report.
    pub(crate) fn apply_report(&mut self, report: &Report, now: Duration) {
        self.last_report = Some(report.number);
        self.reported_at = now;
        self.open = true;
        self.levels = report.levels;
        self.held = Each::new(|limit| report.levels[limit].held());
        self.longest = report.allowed;
        self.wanted = report.wanted;
        self.wanted_longest = report.longest;
        self.stored = report.stored;
        for limit in Limit::ALL {
            let before = if self.wishes[limit] == report.wishes[limit] { self.asked_at[limit] } else { None };
            self.asked_at[limit] = (report.wanted[limit] > 0).then(|| before.unwrap_or(now));
        }
        self.wishes = report.wishes;
    }

    /// Returns whether the node waits for an answer.
    pub(crate) fn waits(&self) -> bool {
        self.open && self.waiting_since().is_some()
    }

    /// Returns since when the node waits.
    pub(crate) fn waiting_since(&self) -> Option<Duration> {
        Limit::ALL.into_iter().filter_map(|limit| self.asked_at[limit]).min()
    }

    /// Returns whether the node may hold something that it does not use.
    pub(crate) fn may_idle(&self, limit: Limit, now: Duration) -> bool {
        let holds = match limit {
            Limit::Starts => self.starts_at.is_some_and(|at| now < at + LIFE),
            _ => self.held[limit] > 0,
        };
        holds && self.gone.is_none()
    }

    /// Marks the node as dead. Its Runtimes are gone with it; its calls may still run, and its last sessions are not counted yet.
    pub(crate) fn mark_dead(&mut self, now: Duration) {
        self.gone = Some(now);
        self.open = false;
        self.held[Limit::Runtimes] = 0;
        self.asked_at = Each::default();
        self.starts_at = None;
    }

    /// Frees the slots of a dead node's calls once they must have ended.
    pub(crate) fn end_calls(&mut self, now: Duration) -> bool {
        let ended = self.gone.is_some_and(|gone| now >= gone + self.longest) && self.held[Limit::Calls] > 0;
        if ended {
            self.held[Limit::Calls] = 0;
        }
        ended
    }

    /// Returns the most that the node may hold.
    pub(crate) fn ceiling(&self) -> Ceiling {
        let longest = if self.held[Limit::Calls] > 0 { self.longest } else { Duration::ZERO };
        Ceiling { held: self.held, longest }
    }
}
