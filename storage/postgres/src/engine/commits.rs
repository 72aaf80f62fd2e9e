//! Group commit: a worker sends the transactions that wait as one batch.

use std::{
    collections::VecDeque,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use aesp_storage::{Commit, Error, Mutation, Observed, TRANSACTION_TIME, Versionstamp};
use tokio::sync::oneshot;

use super::{
    batch::{Batch, versionstamp},
    database::Database,
    queue::{Inbox, Queue, queue},
    session::Session,
    workers::Workers,
};

/// One applies its batch while the other waits for the disk.
const WORKERS: usize = 2;
const BATCH_TRANSACTIONS: usize = 256;

type Reply = oneshot::Sender<Result<Versionstamp, Error>>;

pub(super) struct Commits {
    database: Arc<Database>,
    queue: Queue<Job>,
}

struct Job {
    snapshot: i64,
    observed: Vec<Observed>,
    mutations: Vec<Mutation>,
    claim: Claim,
    reply: Reply,
}

/// Decides once whether a worker sends a transaction or its caller withdraws it.
#[derive(Clone, Default)]
struct Claim(Arc<AtomicBool>);

impl Claim {
    fn take(&self) -> bool {
        !self.0.swap(true, Ordering::SeqCst)
    }
}

impl Commits {
    pub(super) fn start(database: &Arc<Database>, workers: &mut Workers) -> Self {
        let (queue, inbox) = queue();
        for _ in 0..WORKERS {
            let database = Arc::clone(database);
            let inbox = Arc::clone(&inbox);
            workers.start("commits", move || serve(Arc::clone(&database), Arc::clone(&inbox)));
        }
        Self { database: Arc::clone(database), queue }
    }

    /// Commits what a transaction wrote, if what it read at version `snapshot` is unchanged.
    pub(super) async fn commit(&self, commit: Commit, snapshot: i64) -> Result<Versionstamp, Error> {
        let Commit { observed, mutations, .. } = commit;
        let (reply, answer) = oneshot::channel();
        let claim = Claim::default();
        let job = Job { snapshot, observed, mutations, claim: claim.clone(), reply };
        let outcome = match self.queue.ask(job, answer, TRANSACTION_TIME).await {
            Some(outcome) => outcome,
            None if claim.take() => Err(self.database.unanswered()),
            None => Err(Error::CommitUnknown),
        };
        match outcome {
            Err(Error::Conflict) => self.database.metrics.conflicts.inc(),
            Err(Error::CommitUnknown) => self.database.metrics.unknown_commits.inc(),
            _ => {}
        }
        outcome
    }
}

async fn serve(database: Arc<Database>, inbox: Arc<Inbox<Job>>) {
    while let Some(jobs) = inbox.take(BATCH_TRANSACTIONS).await {
        let mut jobs = VecDeque::from(jobs);
        while let Some(session) = database.session_while(|| is_wanted(&jobs)).await {
            commit_batch(&database, session, &mut jobs).await;
        }
    }
}

fn is_wanted(jobs: &VecDeque<Job>) -> bool {
    jobs.iter().any(|job| !job.reply.is_closed())
}

/// Sends the first jobs, and never twice: only the runner knows whether a second time is right.
async fn commit_batch(database: &Database, mut session: Session, jobs: &mut VecDeque<Job>) {
    let mut batch = Batch::default();
    let mut waiting: Vec<(u16, Reply)> = Vec::new();
    while !batch.is_full() {
        let Some(job) = jobs.pop_front() else { break };
        if !job.reply.is_closed() && job.claim.take() {
            let place = batch.add(job.snapshot, job.observed, job.mutations);
            waiting.push((place, job.reply));
        }
    }
    database.metrics.batch_transactions.observe(waiting.len() as f64);
    let committed = database.commit(&mut session, &batch).await;
    match &committed {
        Ok(_) => database.release(session),
        Err(failure) => database.note(failure),
    }
    for (place, reply) in waiting {
        let outcome = match &committed {
            Ok(committed) if committed.refused.contains(&i32::from(place)) => Err(Error::Conflict),
            Ok(committed) => Ok(versionstamp(committed.version, place)),
            Err(failure) => Err(failure.to_commit_error()),
        };
        // The caller may have gone; the commit stands all the same.
        reply.send(outcome).ok();
    }
}
