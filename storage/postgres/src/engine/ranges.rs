//! Range reads, page by page. They have workers of their own, so a long scan delays no point read.

use std::sync::Arc;

use aesp_storage::{Error, Range};
use bytes::Bytes;
use tokio::sync::oneshot;
use tokio_postgres::Row;

use super::{
    database::Database,
    failure::Failure,
    queue::{Inbox, Queue, READ_TIME, queue},
    session::{Argument, Procedure},
    workers::Workers,
};

const WORKERS: usize = 3;
const PAGE_ROWS: u16 = 1_000;
/// A page ends with the value that reaches this.
const PAGE_BYTES: i32 = 4 << 20;

pub(super) struct Ranges {
    database: Arc<Database>,
    queue: Queue<Request>,
}

struct Request {
    range: Range,
    version: i64,
    reply: oneshot::Sender<Result<Page, Error>>,
}

struct Page {
    rows: Vec<(Bytes, Bytes)>,
    /// Whether the page's own limits may have ended it.
    is_full: bool,
}

impl Ranges {
    pub(super) fn start(database: &Arc<Database>, workers: &mut Workers) -> Self {
        let (queue, inbox) = queue();
        for _ in 0..WORKERS {
            let database = Arc::clone(database);
            let inbox = Arc::clone(&inbox);
            workers.start("ranges", move || serve(Arc::clone(&database), Arc::clone(&inbox)));
        }
        Self { database: Arc::clone(database), queue }
    }

    pub(super) async fn read(&self, range: &Range, version: i64) -> Result<Vec<(Bytes, Bytes)>, Error> {
        let mut left = range.clone();
        let mut rows: Vec<(Bytes, Bytes)> = Vec::new();
        while left.start < left.end && left.limit > 0 {
            let page = self.page(left.clone(), version).await?;
            left.limit = left.limit.saturating_sub(page.rows.len());
            rows.extend(page.rows);
            match rows.last() {
                Some((last, _)) if page.is_full && left.reverse => left.end = last.to_vec(),
                Some((last, _)) if page.is_full => left.start = [&last[..], &[0]].concat(),
                _ => break,
            }
        }
        Ok(rows)
    }

    async fn page(&self, range: Range, version: i64) -> Result<Page, Error> {
        let (reply, answer) = oneshot::channel();
        let page = self.queue.ask(Request { range, version, reply }, answer, READ_TIME).await;
        page.unwrap_or_else(|| Err(self.database.unanswered()))
    }
}

async fn serve(database: Arc<Database>, inbox: Arc<Inbox<Request>>) {
    while let Some(requests) = inbox.take(1).await {
        for request in requests {
            answer(&database, request).await;
        }
    }
}

async fn answer(database: &Database, request: Request) {
    let Request { range, version, reply } = request;
    let limit = i32::from(u16::try_from(range.limit).unwrap_or(PAGE_ROWS).min(PAGE_ROWS));
    let arguments: [Argument<'_>; 6] =
        [&range.start, &range.end, &version, &range.reverse, &limit, &PAGE_BYTES];
    let Some(answer) = database.read(Procedure::Range, &arguments, || !reply.is_closed()).await else {
        return;
    };
    let page = match page_of(&answer.row, version) {
        Ok(page) => page.ok_or(Error::Conflict),
        Err(failure) => Err(failure.to_error()),
    };
    // A caller that has gone needs no answer.
    reply.send(page).ok();
}

/// Returns the page, unless its version is pruned.
fn page_of(row: &Row, version: i64) -> Result<Option<Page>, Failure> {
    let pruned: i64 = row.try_get(0)?;
    if version < pruned {
        return Ok(None);
    }
    let keys: Vec<Vec<u8>> = row.try_get(1)?;
    let values: Vec<Vec<u8>> = row.try_get(2)?;
    let is_cut: bool = row.try_get(3)?;
    let is_full = is_cut || keys.len() == usize::from(PAGE_ROWS);
    let rows = keys.into_iter().map(Bytes::from).zip(values.into_iter().map(Bytes::from)).collect();
    Ok(Some(Page { rows, is_full }))
}
