use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use aesp_policy::{CallName, Found, History};
use aesp_proto::{Clock, PrincipalId, SessionId, TenantId, Timestamp};
use aesp_supervision::Reply;
use ractor::{Actor, ActorProcessingErr, ActorRef};
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::{
    Error, Past,
    begin::Started,
    early_cancellations::EarlyCancellations,
    live::{LiveSessions, Shared, forget},
    new_ids::NewIds,
    rows::SessionRow,
    state::{Effect, Event, Refusal, State, Ticket},
};

/// One session in memory.
pub(crate) struct SessionActor;

pub(crate) struct Arguments {
    pub(crate) key: (TenantId, SessionId),
    /// No invocation id used so far begins with a later time.
    pub(crate) latest_id: u64,
    pub(crate) shared: Arc<Shared>,
    pub(crate) sessions: Arc<LiveSessions>,
    pub(crate) clock: Arc<dyn Clock>,
}

#[derive(Debug)]
pub(crate) enum Message {
    Begin {
        principal: PrincipalId,
        invocation: Arc<str>,
        digest: [u8; 32],
        past: Option<Arc<Past>>,
        reply: Reply<Result<Begun, Error>>,
    },
    /// What the store knows of the session's past; answered with what is known of it.
    Recall {
        stored: Arc<History>,
        reply: Reply<Arc<History>>,
    },
    /// A call that began never ran.
    TakeBack {
        name: CallName,
        reply: Reply<()>,
    },
    /// Adds data to what the session has read.
    Read {
        found: Found,
        reply: Reply<()>,
    },
    Finish {
        invocation: Arc<str>,
        ticket: Ticket,
        was_cancelled: bool,
    },
    Cancel {
        invocation: Arc<str>,
        reply: Reply<bool>,
    },
    CancelAll,
    Destroy {
        force: bool,
        reply: Reply<Result<usize, Error>>,
    },
    EndFailed,
    End,
    Renewed(Timestamp),
    Passivate {
        idle: Duration,
    },
    /// Leaves memory if no call runs; returns whether it does.
    Depart(Reply<bool>),
    /// Begins no call any more, and leaves memory if none runs; returns the ids of those that do.
    HandOver(Reply<BTreeSet<String>>),
    /// Returns the digest of a running call.
    Find {
        invocation: Arc<str>,
        reply: Reply<Option<[u8; 32]>>,
    },
    /// The shard is another node's, or about to be: whatever runs is cancelled.
    Leave,
}

/// What came of a [`Message::Begin`].
#[derive(Debug)]
pub(crate) enum Begun {
    New(Started),
    Join { over: CancellationToken },
}

pub(crate) struct Acting {
    arguments: Arguments,
    state: State,
    ids: NewIds,
    early: EarlyCancellations,
    calls: HashMap<Ticket, Call>,
}

/// The signals of a running call. Dropped with the actor, so that a crash cancels what nobody could cancel any more.
struct Call {
    cancel: DropGuard,
    /// There once somebody joined.
    over: Option<DropGuard>,
}

impl Actor for SessionActor {
    type Msg = Message;
    type State = Acting;
    type Arguments = Arguments;

    async fn pre_start(
        &self,
        _: ActorRef<Message>,
        arguments: Arguments,
    ) -> Result<Acting, ActorProcessingErr> {
        let row = arguments.shared.row.load();
        let state = State::new(row.principal, row.expires_at);
        drop(row);
        Ok(Acting {
            ids: NewIds::after(arguments.latest_id),
            arguments,
            state,
            early: EarlyCancellations::default(),
            calls: HashMap::new(),
        })
    }

    async fn handle(
        &self,
        myself: ActorRef<Message>,
        message: Message,
        acting: &mut Acting,
    ) -> Result<(), ActorProcessingErr> {
        if acting.perform(&myself, message) {
            let Arguments { sessions, key, shared, .. } = &acting.arguments;
            // First out of the map, so that who finds this one gone finds the next.
            forget(sessions, *key, shared);
            myself.stop(None);
        }
        Ok(())
    }
}

impl Acting {
    /// Performs one message; returns whether the actor is done.
    fn perform(&mut self, myself: &ActorRef<Message>, message: Message) -> bool {
        let now = self.arguments.clock.now();
        match message {
            Message::Begin { principal, invocation, digest, past, reply } => {
                self.arguments.shared.touch(now);
                let named = invocation.clone();
                let looks_back = past.is_some();
                let effects = self.state.step(now, Event::Begin { principal, invocation, digest, past });
                if looks_back {
                    self.publish_history();
                }
                let begun = effects.first().map(|effect| self.begun(*effect, myself, named, now));
                self.count();
                reply.send(begun.unwrap_or(Err(Error::Invalid)));
                false
            }
            Message::Recall { stored, reply } => {
                reply.send(self.state.recall(stored));
                false
            }
            Message::TakeBack { name, reply } => {
                self.state.take_back(name);
                self.publish_history();
                reply.send(());
                false
            }
            Message::Read { found, reply } => {
                self.state.has_read(&found);
                self.publish_history();
                reply.send(());
                false
            }
            Message::Destroy { force, reply } => {
                let effects = self.state.step(now, Event::Destroy { force });
                reply.send(match effects.first() {
                    Some(Effect::MayEnd { running }) => Ok(*running),
                    Some(Effect::Refused(refusal)) => Err((*refusal).into()),
                    _ => Err(Error::Invalid),
                });
                false
            }
            Message::Cancel { invocation, reply } => {
                reply.send(self.cancel_invocation(now, invocation));
                false
            }
            Message::Finish { invocation, ticket, was_cancelled } => {
                self.finish(now, invocation, ticket, was_cancelled)
            }
            Message::CancelAll => self.step(now, Event::CancelAll),
            Message::EndFailed => self.step(now, Event::EndFailed),
            Message::End => {
                self.arguments.shared.end();
                self.step(now, Event::End)
            }
            Message::Renewed(expires_at) => {
                self.change(|row| row.expires_at = row.expires_at.max(expires_at));
                self.step(now, Event::Renewed { expires_at })
            }
            Message::Depart(reply) => {
                let idle = self.state.running() == 0;
                reply.send(idle);
                idle
            }
            Message::HandOver(reply) => {
                reply.send(self.state.invocations());
                self.step(now, Event::HandOver)
            }
            Message::Find { invocation, reply } => {
                reply.send(self.state.digest(&invocation));
                false
            }
            // The signals of the running calls go with the actor, which cancels them.
            Message::Leave => true,
            Message::Passivate { idle } => {
                // It may have been used since this was sent.
                self.arguments.shared.is_idle(now, idle)
                    && !self.early.any_waits(now)
                    && self.step(now, Event::Idle)
            }
        }
    }

    fn finish(&mut self, now: Timestamp, invocation: Arc<str>, ticket: Ticket, was_cancelled: bool) -> bool {
        self.arguments.shared.touch(now);
        if was_cancelled {
            self.early.ended(Arc::clone(&invocation), now);
        }
        self.step(now, Event::Finish { invocation, ticket })
    }

    /// Cancels the call with this id, also one that has yet to begin; returns whether it runs.
    fn cancel_invocation(&mut self, now: Timestamp, invocation: Arc<str>) -> bool {
        let effects = self.state.step(now, Event::Cancel { invocation: Arc::clone(&invocation) });
        let Some(Effect::Cancel(ticket)) = effects.first().copied() else {
            if !self.arguments.shared.formers.had(&invocation) {
                self.early.add(invocation, now);
            }
            return false;
        };
        // A repeat that has joined the call begins it again if it leaves no outcome.
        if self.calls.get(&ticket).is_some_and(|call| call.over.is_some()) {
            self.early.add(invocation, now);
        }
        self.cancel(ticket);
        true
    }

    /// Publishes the session's history to readers outside the actor.
    fn publish_history(&self) {
        if let Some(published) = self.arguments.shared.published.get()
            && let Some(history) = self.state.history()
        {
            published.history.store(Arc::clone(history));
        }
    }

    /// Changes what others see.
    fn change(&self, change: impl Fn(&mut SessionRow)) {
        self.arguments.shared.row.rcu(|row| {
            let mut row = SessionRow::clone(row);
            change(&mut row);
            row
        });
    }

    fn step(&mut self, now: Timestamp, event: Event) -> bool {
        let effects = self.state.step(now, event);
        self.apply(effects)
    }

    fn apply(&mut self, effects: Vec<Effect>) -> bool {
        let mut stop = false;
        for effect in effects {
            match effect {
                Effect::Cancel(ticket) => self.cancel(ticket),
                Effect::Over(ticket) => self.over(ticket),
                Effect::Stop => stop = true,
                Effect::Started(_) | Effect::Joined(_) | Effect::Refused(_) | Effect::MayEnd { .. } => {}
            }
        }
        self.count();
        stop
    }

    fn begun(
        &mut self,
        effect: Effect,
        myself: &ActorRef<Message>,
        invocation: Arc<str>,
        now: Timestamp,
    ) -> Result<Begun, Error> {
        match effect {
            Effect::Started(ticket) => {
                let cancelled = CancellationToken::new();
                if self.early.take(&invocation, now) {
                    cancelled.cancel();
                }
                let call = Call { cancel: cancelled.clone().drop_guard(), over: None };
                self.calls.insert(ticket, call);
                let is_new = self.ids.take(&invocation);
                Ok(Begun::New(Started { actor: myself.clone(), invocation, ticket, cancelled, is_new }))
            }
            Effect::Joined(ticket) => {
                let call = self.calls.get_mut(&ticket).ok_or(Error::Invalid)?;
                let over = match call.over.take() {
                    Some(guard) => guard.disarm(),
                    None => CancellationToken::new(),
                };
                call.over = Some(over.clone().drop_guard());
                Ok(Begun::Join { over })
            }
            Effect::Refused(refusal) => Err(refusal.into()),
            Effect::Cancel(_) | Effect::Over(_) | Effect::MayEnd { .. } | Effect::Stop => Err(Error::Invalid),
        }
    }

    fn cancel(&mut self, ticket: Ticket) {
        if let Some(call) = self.calls.remove(&ticket) {
            let Call { cancel, over } = call;
            let cancelled = cancel.disarm();
            cancelled.cancel();
            self.calls.insert(ticket, Call { cancel: cancelled.drop_guard(), over });
        }
    }

    fn over(&mut self, ticket: Ticket) {
        if let Some(Call { cancel, over }) = self.calls.remove(&ticket) {
            // It ended by itself; what its caller still does with the signal is no cancellation.
            cancel.disarm();
            drop(over);
            self.count();
            self.arguments.shared.ended.notify_waiters();
        }
    }

    fn count(&self) {
        let running = u32::try_from(self.state.running()).unwrap_or(u32::MAX);
        self.arguments.shared.in_flight.store(running, Ordering::Relaxed);
    }
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::Invalid => Self::Invalid,
            Refusal::HandedOver => Self::HandedOver,
            Refusal::OtherArguments => Self::OtherArguments,
            Refusal::PastChanged => Self::PastChanged,
            Refusal::PastFull(full) => full.into(),
            Refusal::CallsRunning { running } => Self::CallsRunning { running },
        }
    }
}
