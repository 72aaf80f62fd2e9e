use std::{
    collections::{HashMap, HashSet, VecDeque},
    pin::Pin,
    sync::{Arc, OnceLock, atomic::Ordering},
    time::Duration,
};

use aesp_proto::{
    ConnectionId, DispatchId, Error, ErrorCode, TenantId, stall,
    v1::{RuntimeFrame, ToolResult, host_frame::Frame as HostFrame, runtime_frame::Frame},
};
use arc_swap::ArcSwap;
use futures::Stream;
use prost::Message as _;
use ractor::{Actor, ActorProcessingErr, ActorRef};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot},
    task::JoinHandle,
    time::Instant,
};
use tonic::Status;

use crate::{
    Dispatch, Lost, LostReason, PeerIdentity, RuntimeSlot, Update,
    attempt::Reply,
    cancellations::Cancellation,
    chunks::ChunkSender,
    cluster, late,
    link::{Alarm, Backlog, HIGH_WATER_BYTES, LOW_WATER_BYTES, Link, MAX_BACKLOG_FRAMES, Outgoing},
    offers::Change,
    presence::Presence,
    read, record,
    servers::tasks,
    shared::Shared,
    state::{Count, Effect, Event, Farewell, Phase, ServerEffect, ServerEvent, State},
};

/// How long the tenants' quotas may take to answer.
const ADMISSION: Duration = Duration::from_secs(5);
/// How many kB of late results of one connection may wait to be settled; further ones are delivered again after a reconnect.
const LATE_KB: u32 = 32 << 10;
/// What the smallest result counts.
const LATE_LEAST_KB: u32 = 32;

pub(crate) enum Message {
    /// What arrived; the permit makes room for more when it is dropped.
    Frames(Vec<RuntimeFrame>, OwnedSemaphorePermit),
    /// Nothing more arrives; with the reason if it broke.
    Broken(Option<Status>),
    Dispatch(Box<Dispatch>, Untouched),
    Cancel(Cancellation),
    /// An end that its caller has left without reading.
    Unread(DispatchId, Box<Update>),
    Tick,
    Writable,
    /// The transport has gone.
    Disconnected,
    Admitted(Result<RuntimeSlot, Error>),
    Recheck(oneshot::Sender<()>),
    Servers(ServerEvent),
    Drain(Farewell),
    Close(Error, oneshot::Sender<()>),
}

/// A reply on its way to the actor. If it never gets there, nothing was sent to the Runtime, and the caller hears so.
pub(crate) struct Untouched(Option<Reply>);

impl Untouched {
    pub(crate) fn new(reply: Reply) -> Self {
        Self(Some(reply))
    }
}

impl Drop for Untouched {
    fn drop(&mut self) {
        if let Some(reply) = self.0.take() {
            let lost = Lost { sent: false, reason: LostReason::Disconnected, retry_after: None };
            // The caller may have gone.
            let _ = reply.end.send(Update::Lost(lost));
        }
    }
}

pub(crate) struct Arguments {
    pub(crate) id: ConnectionId,
    pub(crate) peer: PeerIdentity,
    pub(crate) shared: Arc<Shared>,
    pub(crate) inbound: Pin<Box<dyn Stream<Item = Result<RuntimeFrame, Status>> + Send>>,
    pub(crate) outgoing: mpsc::UnboundedSender<Outgoing>,
    pub(crate) backlog: Arc<Backlog>,
}

/// Performs what the state of one connection decides. A temporary child: its Runtime connects again.
pub(crate) struct ConnectionActor;

pub(crate) struct Connection {
    state: State<oneshot::Sender<Update>>,
    streams: HashMap<DispatchId, ChunkSender>,
    shared: Arc<Shared>,
    link: Arc<Link>,
    presence: Presence,
    late_places: Arc<Semaphore>,
    alarm: Alarm,
    reader: JoinHandle<()>,
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.reader.abort();
    }
}

impl Actor for ConnectionActor {
    type Msg = Message;
    type State = Connection;
    type Arguments = Arguments;

    #[expect(clippy::disallowed_methods, reason = "the connection's actor owns its reader")]
    async fn pre_start(
        &self,
        myself: ActorRef<Message>,
        arguments: Arguments,
    ) -> Result<Connection, ActorProcessingErr> {
        let Arguments { id, peer, shared, inbound, outgoing, backlog } = arguments;
        let now = Instant::now();
        let link = Arc::new(Link {
            id,
            actor: myself.clone(),
            outgoing,
            backlog,
            load: 0.into(),
            credits: 0.into(),
            outstanding: 0.into(),
            draining: false.into(),
            leaving: false.into(),
            closed: false.into(),
            streaming: true.into(),
            connected_at: shared.wiring.clock.now(),
            started: now,
            peer: peer.clone(),
            serving: false.into(),
            offered: false.into(),
            identity: OnceLock::new(),
            process: OnceLock::new(),
            terms: ArcSwap::from_pointee(None),
            offers: ArcSwap::default(),
            servers: ArcSwap::default(),
        });
        let presence = Presence::new(&shared, &link);
        let directory = Arc::clone(&shared.wiring.directory);
        let lease = Arc::clone(&shared.wiring.lease);
        let state = State::new(id, peer, directory, lease, shared.wiring.options.limits(), now);
        let reader = tokio::spawn(read::frames(inbound, myself.clone()));
        let mut connection = Connection {
            state,
            streams: HashMap::new(),
            shared,
            link,
            presence,
            late_places: Arc::new(Semaphore::new(LATE_KB as usize)),
            alarm: Alarm::default(),
            reader,
        };
        connection.alarm.set(connection.state.next_wake(), &myself);
        Ok(connection)
    }

    async fn handle(
        &self,
        myself: ActorRef<Message>,
        message: Message,
        connection: &mut Connection,
    ) -> Result<(), ActorProcessingErr> {
        connection.receive(&myself, message);
        connection.settle(&myself);
        Ok(())
    }
}

impl Connection {
    fn receive(&mut self, myself: &ActorRef<Message>, message: Message) {
        match message {
            Message::Frames(frames, _room) => {
                for frame in frames {
                    self.apply(myself, self.event(frame));
                }
            }
            Message::Broken(status) => self.apply(myself, read::broken(status)),
            Message::Dispatch(dispatch, mut reply) => {
                if let Some(Reply { end, chunks }) = reply.0.take() {
                    if let Some(chunks) = chunks {
                        self.streams.insert(dispatch.id, chunks);
                    }
                    self.apply(myself, Event::Dispatch(dispatch, end));
                }
            }
            Message::Cancel(cancellation) => {
                let (dispatch, reason) = cancellation.take();
                self.apply(myself, Event::Cancel(dispatch, reason));
            }
            Message::Unread(dispatch, end) => self.unread(dispatch, *end),
            Message::Tick => {
                self.alarm.rung();
                self.apply(myself, Event::Tick);
            }
            Message::Writable => self.apply(myself, Event::Writable(true)),
            Message::Disconnected => self.apply(myself, Event::Disconnected),
            Message::Admitted(answer) => {
                let answer = answer.map(|slot| self.presence.slot = Some(slot));
                self.apply(myself, Event::Admitted(answer));
            }
            Message::Recheck(done) => {
                self.apply(myself, Event::Recheck);
                self.publish_terms();
                // Whoever asked may have stopped waiting.
                let _ = done.send(());
            }
            Message::Servers(event) => self.apply(myself, Event::Servers(event)),
            Message::Drain(farewell) => self.apply(myself, Event::Drain(farewell)),
            Message::Close(error, done) => {
                self.apply(myself, Event::Close(error));
                let _ = done.send(());
            }
        }
    }

    /// Reads a frame. An update that says from when on it holds waits for that time, which is the Host's wall clock's.
    fn event(&self, frame: RuntimeFrame) -> Event<oneshot::Sender<Update>> {
        let update = match frame.frame {
            Some(Frame::CapabilityUpdate(update)) => update,
            other => return other.map_or(Event::Garbage, Event::Frame),
        };
        let wait_ms = update.effective_timestamp.saturating_sub(self.shared.wiring.clock.now().0);
        let Ok(wait_ms @ 1..) = u64::try_from(wait_ms) else {
            return Event::Frame(Frame::CapabilityUpdate(update));
        };
        match Instant::now().checked_add(Duration::from_millis(wait_ms)) {
            Some(at) => Event::Planned(at, update),
            None => Event::Garbage,
        }
    }

    /// Publishes the state's figures, and looks after the alarm and the backlog.
    fn settle(&mut self, myself: &ActorRef<Message>) {
        let backlog = &self.link.backlog;
        if backlog.frames.load(Ordering::Relaxed) > MAX_BACKLOG_FRAMES {
            let error =
                Error::new(ErrorCode::SuspiciousActivity, "the Runtime does not read what it is sent");
            self.apply(myself, Event::Close(error));
        } else if backlog.bytes.load(Ordering::Relaxed) > HIGH_WATER_BYTES
            && !backlog.stalled.swap(true, Ordering::Relaxed)
        {
            let backlog = Arc::clone(backlog);
            self.apply(myself, Event::Writable(false));
            // It may have drained before it could see that somebody waits.
            if backlog.bytes.load(Ordering::Relaxed) < LOW_WATER_BYTES
                && backlog.stalled.swap(false, Ordering::Relaxed)
            {
                self.apply(myself, Event::Writable(true));
            }
        }
        let left = self.state.take_left();
        let calls = self.state.calls();
        let leaving = self.state.is_leaving();
        self.link.publish(self.state.phase(), leaving, calls.outstanding(), calls.credits(), left);
        self.presence.gauge(calls.outstanding(), calls.queued());
        self.alarm.set(self.state.next_wake(), myself);
        if self.state.phase() == Phase::Closed {
            myself.stop(None);
        }
    }

    fn publish_terms(&self) {
        self.link.terms.store(Arc::new(self.state.terms().cloned()));
    }

    fn apply(&mut self, myself: &ActorRef<Message>, event: Event<oneshot::Sender<Update>>) {
        let now = Instant::now();
        let mut effects: VecDeque<_> = self.state.step(now, event).into();
        while let Some(effect) = effects.pop_front() {
            // Before an effect withdraws its servers: whoever misses them must not find it serving.
            if self.state.phase() == Phase::Closed {
                self.link.draining.store(true, Ordering::Release);
            }
            if let Some(event) = self.perform(myself, effect) {
                effects.extend(self.state.step(now, event));
            }
        }
    }

    /// Performs one effect; what it leads to at once is returned.
    fn perform(
        &mut self,
        myself: &ActorRef<Message>,
        effect: Effect<oneshot::Sender<Update>>,
    ) -> Option<Event<oneshot::Sender<Update>>> {
        match effect {
            Effect::Send(frame) => {
                if matches!(frame, HostFrame::Call(_)) {
                    self.shared.wiring.metrics.dispatches.inc();
                }
                self.link.send(frame);
            }
            Effect::End { dispatch, reply, update } => {
                self.streams.remove(&dispatch);
                // Who has gone has cancelled by a message of its own, or left the call to whoever owns its session by now.
                if let Err(end) = reply.send(update) {
                    self.unread(dispatch, end);
                }
            }
            Effect::Chunk(dispatch, chunk) => {
                let full = self.streams.get(&dispatch).is_some_and(|stream| !stream.push(chunk));
                return full.then_some(Event::Overflow(dispatch));
            }
            Effect::Admit(tenants) => self.admit(myself, tenants),
            Effect::Serving => {
                self.publish_terms();
                self.presence.serve();
                record::connected(&self.shared, &self.link);
            }
            Effect::Streaming(streams) => self.link.streaming.store(streams, Ordering::Relaxed),
            Effect::Offers(change) => self.offers(change),
            Effect::Late(dispatch, result) => self.late(dispatch, result),
            Effect::Open(dispatch) => self.open(dispatch),
            Effect::Unconfirmed { dispatch, reason } => self.shared.cancel_anywhere(dispatch, &reason),
            Effect::Report { seen, running } => {
                self.shared.cancellations.running(&self.link, &running);
                self.report(&seen);
            }
            Effect::Servers(effect) => self.servers(effect),
            Effect::Note(note) => record::note(&self.shared, &self.link, note),
            Effect::Count(count) => self.count(count),
            Effect::Close(error) => {
                self.presence.reason = error.message().to_owned();
                self.link.finish(error);
            }
        }
        None
    }

    fn admit(&self, myself: &ActorRef<Message>, tenants: Vec<TenantId>) {
        self.publish_terms();
        if let Some(terms) = self.state.terms() {
            // An announcement is accepted once.
            let _ = self.link.identity.set(terms.registration.certificate_identity.as_str().into());
            if let Some(process) = terms.process() {
                let _ = self.link.process.set(process);
            }
        }
        // A node's own bridge takes no slot from the tenant's Runtimes.
        if self.state.terms().is_some_and(|terms| terms.registration.is_built_in()) {
            return drop(myself.send_message(Message::Admitted(Ok(Box::new(())))));
        }
        let admission = Arc::clone(&self.shared.wiring.admission);
        let myself = myself.clone();
        self.shared.background_tasks.spawn(async move {
            let late =
                || Error::new(ErrorCode::ServiceUnavailable, "the tenants' quotas did not answer in time");
            let answer = stall::timeout(ADMISSION, admission.admit(&tenants)).await;
            let answer = answer.unwrap_or_else(|_| Err(late()));
            // A connection that has ended drops the slot with the message.
            drop(myself.send_message(Message::Admitted(answer)));
        });
    }

    fn offers(&self, change: Change) {
        let offers = self.state.offers();
        let begins = !change.added.is_empty() && !self.link.offered.load(Ordering::Acquire);
        self.link.offers.store(Arc::new(offers.granted()));
        self.shared.table.apply(&self.link, change, offers.development_tools());
        self.shared.cluster.touched();
        let ends_with_node = self.shared.is_leaving() && self.link.peer.is_in_process();
        if (ends_with_node || self.state.is_stopping())
            && self.state.phase() != Phase::Serving
            && let Some(process) = self.link.process.get()
        {
            crate::instances::release(&self.shared, *process);
        }
        if begins {
            self.link.offered.store(true, Ordering::Release);
            cluster::newest(&self.shared, &self.link);
        }
    }

    fn servers(&self, effect: ServerEffect) {
        let shared = Arc::clone(&self.shared);
        let link = Arc::clone(&self.link);
        let background = &self.shared.background_tasks;
        match effect {
            ServerEffect::Read { tenant, wanted } => {
                drop(background.spawn(tasks::read(shared, link, tenant, wanted)))
            }
            ServerEffect::Store { tenant, list } => {
                drop(background.spawn(tasks::store_tools(shared, link, tenant, list)))
            }
            ServerEffect::Claim { tenant, server, keys } => {
                crate::instances::claim(&shared, &link, tenant, &server, &keys);
            }
            ServerEffect::Publish { name, status } => tasks::publish(&shared, &link, name, status),
        }
    }

    /// Settles a call by an end that its caller never saw. The Runtime says nothing more of it, so it would stay unknown.
    fn unread(&self, dispatch: DispatchId, end: Update) {
        match (end, self.link.identity.get()) {
            (Update::Result(result), _) => self.late(dispatch, result),
            (Update::Lost(Lost { sent: false, .. }), Some(identity)) => {
                let report =
                    late::never_received(Arc::clone(&self.shared), Arc::clone(identity), vec![dispatch]);
                self.shared.background_tasks.spawn(report);
            }
            _ => {}
        }
    }

    fn late(&self, dispatch: DispatchId, result: ToolResult) {
        let kilobytes = u32::try_from(result.encoded_len() / 1024).unwrap_or(LATE_KB);
        let places = kilobytes.clamp(LATE_LEAST_KB, LATE_KB);
        let Ok(place) = Arc::clone(&self.late_places).try_acquire_many_owned(places) else {
            self.shared.wiring.metrics.results.with_label_values(&["unsettled"]).inc();
            return;
        };
        let shared = Arc::clone(&self.shared);
        let link = Arc::clone(&self.link);
        self.shared.background_tasks.spawn(late::settle(shared, link, dispatch, result, place));
    }

    fn open(&self, dispatch: DispatchId) {
        if let Some(terms) = self.state.terms()
            && let Some(instance) = &terms.instance
        {
            let process = (terms.registration.certificate_identity.clone(), instance.clone());
            self.shared.lost.add(&process, dispatch, Instant::now());
        }
    }

    fn report(&self, seen: &HashSet<DispatchId>) {
        let Some(terms) = self.state.terms() else { return };
        let Some(instance) = &terms.instance else { return };
        let Some(identity) = self.link.identity.get() else { return };
        let process = (terms.registration.certificate_identity.clone(), instance.clone());
        let missing = self.shared.lost.never_received(&process, seen, self.link.started);
        if !missing.is_empty() {
            let report = late::never_received(Arc::clone(&self.shared), Arc::clone(identity), missing);
            self.shared.background_tasks.spawn(report);
        }
    }

    fn count(&self, count: Count) {
        let metrics = &self.shared.wiring.metrics;
        match count {
            Count::Refused => metrics.refused.with_label_values(&["call"]).inc(),
            Count::RefusedTools(tools) => metrics.refused.with_label_values(&["tool"]).inc_by(tools as u64),
            Count::Duplicate => metrics.results.with_label_values(&["duplicate"]).inc(),
            Count::Failed => metrics.results.with_label_values(&["unusable"]).inc(),
            Count::Overdue => metrics.results.with_label_values(&["overdue"]).inc(),
            Count::Violation => metrics.violations.inc(),
            Count::Waited(time) => metrics.queue_wait.observe(time.as_secs_f64()),
        }
    }
}
