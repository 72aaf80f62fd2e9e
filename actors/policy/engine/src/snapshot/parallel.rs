//! Compiles large batches on several cores.

use std::{num::NonZero, panic::resume_unwind, thread};

/// The fewest items that are worth a thread, and the most threads: other tenants' calls go on meanwhile.
const MIN_SHARE: usize = 128;
const MAX_THREADS: usize = 8;

/// Returns what `make` makes of each item, in their order.
pub(super) fn map<T: Sync, U: Send>(items: &[T], make: impl Fn(&T) -> U + Sync) -> Vec<U> {
    let work = &|share: &[T]| share.iter().map(&make).collect::<Vec<U>>();
    if items.len() < 2 * MIN_SHARE {
        return work(items);
    }
    let threads = thread::available_parallelism().map_or(1, NonZero::get).min(MAX_THREADS);
    let shares = items.chunks(items.len().div_ceil(threads).max(MIN_SHARE));
    thread::scope(|scope| {
        let mut begun = Vec::new();
        for share in shares {
            let builder = thread::Builder::new().name("policy-compiler".into());
            begun.push((share, builder.spawn_scoped(scope, move || work(share))));
        }
        let mut made = Vec::with_capacity(items.len());
        for (share, worker) in begun {
            made.extend(match worker {
                Ok(worker) => worker.join().unwrap_or_else(|panic| resume_unwind(panic)),
                // The system has no thread to spare.
                Err(_) => work(share),
            });
        }
        made
    })
}
