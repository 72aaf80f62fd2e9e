//! Snapshots and point reads. One statement serves many of both.

use std::{collections::HashMap, sync::Arc};

use aesp_storage::Error;
use bytes::Bytes;
use tokio::sync::oneshot;

use super::{
    database::{Answer, Database},
    failure::Failure,
    queue::{Inbox, Queue, READ_TIME, queue},
    session::{Argument, Procedure},
    workers::Workers,
};

const WORKERS: usize = 2;
/// The most requests in one statement. With the largest values, its answer has 50 MB.
const BATCH_REQUESTS: usize = 512;

pub(super) struct Reads {
    database: Arc<Database>,
    queue: Queue<Request>,
}

enum Request {
    Version(oneshot::Sender<i64>),
    Value { point: Point, reply: oneshot::Sender<Result<Option<Bytes>, Error>> },
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Point {
    key: Bytes,
    version: i64,
}

impl Reads {
    pub(super) fn start(database: &Arc<Database>, workers: &mut Workers) -> Self {
        let (queue, inbox) = queue();
        for _ in 0..WORKERS {
            let database = Arc::clone(database);
            let inbox = Arc::clone(&inbox);
            workers.start("reads", move || serve(Arc::clone(&database), Arc::clone(&inbox)));
        }
        Self { database: Arc::clone(database), queue }
    }

    /// Returns a version that includes every commit that has returned, because its statement is sent after this call.
    pub(super) async fn latest_version(&self) -> Result<i64, Error> {
        let (reply, answer) = oneshot::channel();
        let version = self.queue.ask(Request::Version(reply), answer, READ_TIME).await;
        version.ok_or_else(|| self.database.unanswered())
    }

    pub(super) async fn get(&self, key: &[u8], version: i64) -> Result<Option<Bytes>, Error> {
        let (reply, answer) = oneshot::channel();
        let point = Point { key: Bytes::copy_from_slice(key), version };
        let value = self.queue.ask(Request::Value { point, reply }, answer, READ_TIME).await;
        value.unwrap_or_else(|| Err(self.database.unanswered()))
    }
}

impl Request {
    fn is_wanted(&self) -> bool {
        match self {
            Self::Version(reply) => !reply.is_closed(),
            Self::Value { reply, .. } => !reply.is_closed(),
        }
    }
}

/// The distinct points of some requests.
#[derive(Default)]
struct Points {
    all: Vec<Point>,
    places: HashMap<Point, usize>,
}

impl Points {
    fn of(requests: &[Request]) -> Self {
        let mut points = Self::default();
        for request in requests {
            if let Request::Value { point, .. } = request {
                let place = *points.places.entry(point.clone()).or_insert(points.all.len());
                if place == points.all.len() {
                    points.all.push(point.clone());
                }
            }
        }
        points
    }
}

async fn serve(database: Arc<Database>, inbox: Arc<Inbox<Request>>) {
    while let Some(requests) = inbox.take(BATCH_REQUESTS).await {
        let points = Points::of(&requests);
        let keys: Vec<&[u8]> = points.all.iter().map(|point| &point.key[..]).collect();
        let versions: Vec<i64> = points.all.iter().map(|point| point.version).collect();
        let arguments: [Argument<'_>; 2] = [&keys, &versions];
        let read =
            database.read(Procedure::Get, &arguments, || requests.iter().any(Request::is_wanted)).await;
        if let Some(answer) = read
            && let Err(failure) = deliver(&database, &answer, &points, requests)
        {
            database.note(&failure);
        }
    }
}

fn deliver(
    database: &Database,
    answer: &Answer,
    points: &Points,
    requests: Vec<Request>,
) -> Result<(), Failure> {
    let version = database.remember(answer)?;
    let pruned: i64 = answer.row.try_get(2)?;
    let values: Vec<Option<Vec<u8>>> = answer.row.try_get(3)?;
    if values.len() != points.all.len() {
        return Err(Failure::Broken("a read returned the wrong number of values".to_owned()));
    }
    let values: Vec<Option<Bytes>> = values.into_iter().map(|value| value.map(Bytes::from)).collect();
    // A caller that has gone needs no answer.
    for request in requests {
        match request {
            Request::Version(reply) => reply.send(version).ok(),
            Request::Value { point, reply } if point.version < pruned => {
                reply.send(Err(Error::Conflict)).ok()
            }
            Request::Value { point, reply } => reply.send(Ok(values[points.places[&point]].clone())).ok(),
        };
    }
    Ok(())
}
