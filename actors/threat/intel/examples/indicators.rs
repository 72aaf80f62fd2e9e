//! Prints the memory and look-up time of a million indicators: `cargo run --release -p aesp-intel --example indicators`.
//!
//! With `FILE [VALUE…]`, reads that list (or STIX bundle, if it ends in `.json` or `.stix2`) and prints what each value matches.
#![expect(clippy::print_stdout, clippy::disallowed_methods, reason = "it measures time and prints it")]

use std::{env, error::Error, fs, hint::black_box, net::Ipv4Addr, time::Instant};

use aesp_destination::Destination;
use aesp_intel::{FeedKind, Intel};
use aesp_proto::{Clock, SystemClock};

const INDICATORS: u32 = 1_000_000;
const LOOKUPS: u32 = 200_000;
const BATCH: u32 = 50;

fn main() -> Result<(), Box<dyn Error>> {
    let now = SystemClock.now();
    let mut arguments = env::args().skip(1);
    if let Some(file) = arguments.next() {
        let kind = if [".json", ".stix2"].iter().any(|end| file.to_lowercase().ends_with(end)) {
            FeedKind::Stix
        } else {
            FeedKind::List
        };
        let intel = Intel::read("file", kind, &fs::read(file)?, now)?;
        println!("{} indicators, {} skipped", intel.status()[0].indicators, intel.status()[0].skipped);
        for value in arguments {
            let hit = Destination::parse(&value).and_then(|value| intel.destination(&value, now));
            println!("{value}: {}", hit.as_ref().map_or("no match", |hit| &hit.indicator));
        }
        return Ok(());
    }

    let list = String::from_iter((0..INDICATORS).map(|n| match n % 5 {
        0 => format!("{}\n", address(n, 64)),
        1 => format!("{}/{}\n", address(n, 64), 16 + n % 16),
        2 => format!("host{n}.example\n"),
        3 => format!("https://site{n}.example/download/{n}\n"),
        _ => format!("{n:064x}\n"),
    }));
    let before = resident_kib()?;
    let started = Instant::now();
    let intel = Intel::read("million", FeedKind::List, list.as_bytes(), now)?;
    let took = started.elapsed();
    let mib = resident_kib()?.saturating_sub(before) / 1_024;
    println!(
        "{} indicators from {INDICATORS} lines: read in {took:.1?}, {mib} MiB",
        intel.status()[0].indicators
    );

    let measure = |what: &str, value: &dyn Fn(u32) -> String| {
        let values = Vec::from_iter((0..LOOKUPS).filter_map(|n| Destination::parse(&value(n))));
        let mut times = Vec::new();
        let mut hits = 0;
        // The median of short batches leaves out the time in which other processes ran.
        let (batches, _) = values.as_chunks::<{ BATCH as usize }>();
        for batch in batches {
            let started = Instant::now();
            hits += batch.iter().filter_map(|value| black_box(intel.destination(value, now))).count();
            times.push(started.elapsed() / BATCH);
        }
        times.sort();
        println!("{what}: {:?} each, {hits} of {} match", times[times.len() / 2], values.len());
    };
    measure("unlisted address, 17 prefix lengths", &|n| address(n, 128).to_string());
    measure("the same, for 100 clients", &|n| address(n % 100, 128).to_string());
    measure("unlisted URL", &|n| format!("https://api.good{n}.example/v1/items?page=2"));
    measure("listed domain", &|n| format!("mail.host{}.example", n * 5 + 2));
    Ok(())
}

/// Scatters numbers over the /3 network that starts at `first`.
fn address(n: u32, first: u32) -> Ipv4Addr {
    Ipv4Addr::from_bits((first << 24) | (n.wrapping_mul(2_654_435_761) >> 3))
}

fn resident_kib() -> Result<u64, Box<dyn Error>> {
    let status = fs::read_to_string("/proc/self/status")?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).ok_or("no VmRSS")?;
    Ok(line.trim_end_matches("kB").trim().parse()?)
}
