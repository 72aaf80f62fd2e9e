//! Measures what an access token costs: issuing it, verifying it the first time, verifying it again.
//!
//! `cargo run --release -p aesp-identity --example verify`

use std::{error::Error as StdError, hint::black_box};

use aesp_identity::{
    Error, PrincipalName, Snapshot, TokenOptions, Tokens, create_service_account, ensure_signing_key,
};
use aesp_proto::{Clock, Entropy, SystemClock, TenantId};
use aesp_storage::Store;
use tokio::time::Instant;

/// Enough for seconds, so that a busy moment of the machine is not all that is measured.
const TOKENS: usize = 40_000;
/// How many of them are verified again and again.
const IN_USE: usize = 2_000;
const REPEATS: usize = 1_000_000;
/// How many are timed together: a look at the clock takes as long as a check.
const BATCH: usize = 20;

/// The node's.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn StdError>> {
    let store = Store::for_tests();
    let entropy = Entropy::from_system();
    let tenant = TenantId::random(&entropy);
    let name: PrincipalName = "agent".parse()?;
    let now = SystemClock.now();
    let (principal, tokens, snapshot) = store
        .run::<_, Error, _>(|tx| {
            let entropy = entropy.clone();
            let name = name.clone();
            Box::pin(async move {
                tx.create_tenant_keys(tenant).await?;
                ensure_signing_key(tx, &entropy, now).await?;
                let (principal, _) = create_service_account(tx, tenant, &name, &entropy, now).await?;
                let tokens = Tokens::load(tx, TokenOptions::default()).await?;
                Ok((principal, tokens, Snapshot::load(tx, tenant).await?))
            })
        })
        .await?;

    let mut issued = Vec::with_capacity(TOKENS);
    measure("issue", TOKENS, |_| {
        tokens.issue(&principal, None, &entropy, now).map(|token| issued.push(token))
    })?;
    measure("verify, first time", TOKENS, |number| tokens.verify(issued[number].reveal(), now))?;
    measure("verify, again", REPEATS, |number| tokens.verify(issued[number % IN_USE].reveal(), now))?;
    let claims = tokens.verify(issued[0].reveal(), now)?;
    measure("check against the snapshot", REPEATS, |_| snapshot.check(black_box(&claims)))?;
    Ok(())
}

/// Prints the median time of a step, and the spread, over batches.
#[expect(clippy::print_stdout, reason = "a benchmark's output")]
fn measure<T, E>(what: &str, count: usize, mut step: impl FnMut(usize) -> Result<T, E>) -> Result<(), E> {
    let mut micros = Vec::with_capacity(count / BATCH);
    for first in (0..count).step_by(BATCH) {
        let started = Instant::now();
        for number in first..first + BATCH {
            black_box(step(number)?);
        }
        micros.push(started.elapsed().as_secs_f64() * 1e6 / BATCH as f64);
    }
    micros.sort_by(f64::total_cmp);
    let [low, median, high] = [1_usize, 5, 9].map(|tenths| micros[micros.len() * tenths / 10]);
    println!("{what:<28} {median:>9.2} us (median; p10 {low:.2}, p90 {high:.2})");
    Ok(())
}
