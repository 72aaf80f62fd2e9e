//! Carries messages between allocators and holders, locally and over peer links, and runs the allocators' store operations.

use std::{
    collections::VecDeque,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use aesp_cluster::Fence;
use aesp_proto::{Incarnation, TenantId};
use aesp_storage::shard_of;
use bytes::Bytes;
use tokio::time::Instant;
use tracing::{debug, warn};

use crate::{
    Error, Tenants,
    allocator::{Allocator, Effect},
    ceilings::{Ceilings, CreditsRow},
    message::{Message, Report, Term},
    tenant::{Seat, Tenant},
    wire,
};

struct QuotaMessage {
    from: Incarnation,
    to: Incarnation,
    message: Message,
}

impl Tenants {
    /// Handles a peer's message about credits.
    pub fn receive(&self, from: Incarnation, payload: Bytes) {
        match wire::decode(&payload) {
            Some((tenant, message)) => {
                self.deliver(&self.known(tenant), QuotaMessage { from, to: self.own(), message });
            }
            None => warn!(%from, "received a malformed tenant limits message from a peer"),
        }
    }

    /// Sends a report to the tenant's allocator.
    pub(crate) fn report(&self, tenant: &Tenant, report: Report) {
        // While nobody owns it there is nobody to ask; whoever waits asks again.
        if let Some(to) = self.owner(tenant) {
            self.deliver(tenant, QuotaMessage { from: self.own(), to, message: Message::Report(report) });
        }
    }

    pub(crate) fn owner(&self, tenant: &Tenant) -> Option<Incarnation> {
        self.0.wiring.shards.shard(shard_of(tenant.id.as_bytes())).owner
    }

    pub(crate) fn own(&self) -> Incarnation {
        self.0.wiring.shards.own()
    }

    pub(crate) fn time(&self) -> Duration {
        self.0.base.elapsed()
    }

    /// Delivers a message, and all messages that it causes on this node.
    fn deliver(&self, tenant: &Tenant, envelope: QuotaMessage) {
        let own = self.own();
        let mut envelopes = VecDeque::from([envelope]);
        while let Some(QuotaMessage { from, to, message }) = envelopes.pop_front() {
            if to != own {
                if let Some(peers) = self.0.peers.get() {
                    peers.notify(to, wire::encode(tenant.id, &message));
                }
                continue;
            }
            match message {
                Message::Report(report) => {
                    envelopes
                        .extend(self.envelopes(tenant.id, self.report_to_allocator(tenant, from, report)));
                }
                Message::Collect(collect) => {
                    let report = tenant.holder().collect(collect, &tenant.gate, Instant::now());
                    let answer = report.map(|report| QuotaMessage {
                        from: own,
                        to: from,
                        message: Message::Report(report),
                    });
                    envelopes.extend(answer);
                }
                Message::Grant(grant) => {
                    if tenant.holder().grant(&grant, &tenant.gate, Instant::now()) {
                        tenant.heard.notify_waiters();
                    }
                }
            }
        }
    }

    /// Sends what an allocator wants to be sent, and starts what it wants of the store.
    pub(crate) fn carry_out(&self, tenant: &Tenant, effects: Vec<(Term, Effect)>) {
        for envelope in self.envelopes(tenant.id, effects) {
            self.deliver(tenant, envelope);
        }
    }

    #[expect(clippy::disallowed_methods, reason = "one transaction, whose result comes back as an event")]
    fn envelopes(&self, tenant: TenantId, effects: Vec<(Term, Effect)>) -> Vec<QuotaMessage> {
        let mut envelopes = Vec::new();
        for (term, effect) in effects {
            match effect {
                Effect::Send(to, message) => envelopes.push(QuotaMessage { from: self.own(), to, message }),
                Effect::Write(ceilings) => {
                    let tenants = self.clone();
                    tokio::spawn(async move { tenants.write(tenant, term, ceilings).await });
                }
                Effect::Count => {
                    let tenants = self.clone();
                    tokio::spawn(async move { tenants.count(tenant, term).await });
                }
            }
        }
        envelopes
    }

    /// Hands a report to the allocator, which begins if this node owns the tenant's shard.
    #[expect(clippy::disallowed_methods, reason = "one transaction, whose result comes back as an event")]
    fn report_to_allocator(&self, tenant: &Tenant, from: Incarnation, report: Report) -> Vec<(Term, Effect)> {
        // INVARIANT S1: only the owner of the shard grants. Should it lose the shard from here on, then the next allocator counts with
        // what the store says that this one could grant.
        let Some(fence) = self.standing(tenant.id) else {
            debug!(%from, tenant = %tenant.id, "report for a tenant owned elsewhere");
            return Vec::new();
        };
        let mut seat = tenant.seat();
        match &mut *seat {
            Seat::Taken(allocator) if allocator.term().epoch == fence.epoch().0 => {
                of(allocator.term(), allocator.hear(from, &report, self.time()))
            }
            Seat::Loading(epoch, waiting) if *epoch == fence.epoch().0 => {
                waiting.push((from, report));
                Vec::new()
            }
            _ => {
                *seat = Seat::Loading(fence.epoch().0, vec![(from, report)]);
                let tenants = self.clone();
                let id = tenant.id;
                tokio::spawn(async move { tenants.begin(id, fence).await });
                Vec::new()
            }
        }
    }

    pub(crate) fn standing(&self, tenant: TenantId) -> Option<Fence> {
        self.0.wiring.shards.running_fence(tenant.as_bytes()).ok()
    }

    /// Begins an allocator with what the store says that nodes may hold.
    async fn begin(&self, id: TenantId, fence: Fence) {
        let load = self.0.wiring.store.run(move |tx| {
            Box::pin(async move {
                // So that nothing is read while the previous allocator could still write.
                fence.check(tx).await?;
                Ok::<_, aesp_storage::Error>(tx.get::<CreditsRow>(id, &()).await?.unwrap_or_default())
            })
        });
        let tenant = self.known(id);
        let turn = tenant.store.lock().await;
        let loaded = load.await;
        drop(turn);
        let effects = {
            let mut seat = tenant.seat();
            let waiting = match &mut *seat {
                Seat::Loading(epoch, waiting) if *epoch == fence.epoch().0 => std::mem::take(waiting),
                _ => return,
            };
            match loaded {
                Ok(row) => {
                    let now = self.time();
                    let instance = self.0.allocators.fetch_add(1, Ordering::AcqRel) + 1;
                    let term = Term { epoch: fence.epoch().0, instance };
                    let living = (self.0.wiring.living)();
                    let (mut allocator, mut effects) = Allocator::new(term, row.into(), &living, now);
                    for (from, report) in waiting {
                        effects.extend(allocator.hear(from, &report, now));
                    }
                    *seat = Seat::Taken(Box::new(allocator));
                    of(term, effects)
                }
                Err(error) => {
                    warn!(tenant = %id, %error, "failed to start a tenant's allocator; holders will retry");
                    *seat = Seat::Empty;
                    return;
                }
            }
        };
        self.carry_out(&tenant, effects);
    }

    /// Stores the ceilings, for the allocator of this term.
    async fn write(&self, id: TenantId, term: Term, ceilings: Ceilings) {
        let tenant = self.known(id);
        let turn = tenant.store.lock().await;
        let current = matches!(&*tenant.seat(), Seat::Taken(allocator) if allocator.term() == term);
        if !current {
            return;
        }
        let stored = match self.standing(id).filter(|fence| fence.epoch().0 == term.epoch) {
            None => Err(aesp_storage::Error::Timeout),
            Some(fence) => {
                let row = Arc::new(CreditsRow::from(&ceilings));
                let nobody = ceilings.is_empty();
                let run = self.0.wiring.store.run(move |tx| {
                    let row = Arc::clone(&row);
                    Box::pin(async move {
                        fence.check(tx).await?;
                        if nobody {
                            tx.delete::<CreditsRow>(id, &()).await
                        } else {
                            tx.put(id, &(), &*row).await
                        }
                    })
                });
                run.await
            }
        };
        drop(turn);
        self.0.wiring.metrics.written.inc();
        if let Err(error) = &stored {
            debug!(tenant = %id, %error, "failed to store a tenant's credit ceilings");
        }
        let now = self.time();
        self.with_allocator(id, term, |allocator| allocator.written(stored.is_ok(), now));
    }

    /// Counts the tenant's sessions, for the allocator of this term.
    async fn count(&self, id: TenantId, term: Term) {
        let wiring = &self.0.wiring;
        let living = (wiring.living)();
        // INVARIANT Q1: a dead node could store sessions until its shards have new owners.
        let orphaned = wiring
            .shards
            .shards()
            .iter()
            .any(|shard| shard.owner.is_some_and(|owner| !living.contains(&owner)));
        let count = match self.stored_sessions(id).await {
            _ if orphaned => None,
            Ok(count) => Some(count),
            Err(error) => {
                warn!(tenant = %id, %error, "a tenant's sessions can't be counted");
                None
            }
        };
        wiring.metrics.counted.inc();
        let now = self.time();
        self.with_allocator(id, term, |allocator| allocator.counted(count, now));
    }

    pub(crate) async fn stored_sessions(&self, id: TenantId) -> Result<u64, Error> {
        match self.0.sessions.get() {
            Some(sessions) => Ok(sessions.count(id).await?),
            None => Ok(0),
        }
    }

    fn with_allocator(&self, id: TenantId, term: Term, act: impl FnOnce(&mut Allocator) -> Vec<Effect>) {
        let tenant = self.known(id);
        let effects = match &mut *tenant.seat() {
            Seat::Taken(allocator) if allocator.term() == term => of(term, act(allocator)),
            _ => return,
        };
        self.carry_out(&tenant, effects);
    }
}

/// Tags effects with the term of the allocator that asks for them.
pub(crate) fn of(term: Term, effects: Vec<Effect>) -> Vec<(Term, Effect)> {
    effects.into_iter().map(|effect| (term, effect)).collect()
}
