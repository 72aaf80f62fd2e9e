//! Measures the detector's accuracy and speed on public data: `make bench-privacy DATA=folder`.
//!
//! `docs/reference/benchmarks.md` describes the folder's files. Time is the thread's CPU time, the least of several rounds.
#![expect(clippy::print_stdout, reason = "a benchmark prints its figures")]

mod code;
mod formats;
#[path = "../../tests/detect/rendering/mod.rs"]
mod rendering;

use std::{collections::BTreeMap, error::Error, fs, hint::black_box, path::Path};

use aesp_detect::{Detector, Finding, Hints, StreamScanner};
use rustix::time::{ClockId, clock_gettime};
use serde_json::{Value, json};

/// The node's.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const CORE: [&str; 6] = ["CREDIT_CARD", "PHONE_NUMBER", "EMAIL_ADDRESS", "IBAN_CODE", "US_SSN", "IP_ADDRESS"];
const FIELDS: [(&str, &str); 6] = [
    ("first_name", "PERSON"),
    ("last_name", "PERSON"),
    ("address1", "LOCATION"),
    ("zip", "LOCATION"),
    ("email", "EMAIL_ADDRESS"),
    ("dob", "DATE_OF_BIRTH"),
];
/// Repeated to make input that is slow to scan.
#[rustfmt::skip]
const SLOW: [&str; 19] = [
    "1", "1 ", "4111 ", "+1 (", "a@", "a.a@a.", "a:", "://a:", "name:", "password='", "phone 1 ", "sk-", "eyJ-", "-----BEGIN PRIVATE KEY-----",
    "<A_", "zip,name\n", "a\n", "{", "x/b=",
];

fn scan(json: &str) -> Vec<Finding> {
    Detector::builtin().scan(json.as_bytes(), &Hints::default()).expect("the data is JSON within the limits")
}

fn seconds(rounds: usize, mut work: impl FnMut()) -> f64 {
    let now = || {
        let time = clock_gettime(ClockId::ThreadCPUTime);
        time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
    };
    let mut round = |_| {
        let start = now();
        work();
        now() - start
    };
    (0..rounds).map(&mut round).fold(f64::MAX, f64::min)
}

fn sentences(lines: &[Value]) {
    // Right findings, findings, labels found, labels.
    let mut counts = BTreeMap::<&str, [usize; 4]>::new();
    for line in lines {
        let findings = scan(&line["text"].to_string());
        for name in CORE {
            let offset = |span: &Value, end: &str| span[end].as_u64().unwrap_or_default() as usize;
            let spans = line["spans"].as_array().into_iter().flatten().filter(|span| span["type"] == name);
            let labels: Vec<_> = spans.map(|span| (offset(span, "start"), offset(span, "end"))).collect();
            let found: Vec<_> = findings
                .iter()
                .filter(|one| one.data_type.name == name)
                .map(|one| (one.start, one.end))
                .collect();
            let overlapping = |these: &[(usize, usize)], those: &[(usize, usize)]| {
                these
                    .iter()
                    .filter(|this| those.iter().any(|that| this.0 < that.1 && that.0 < this.1))
                    .count()
            };
            let new = [overlapping(&found, &labels), found.len(), overlapping(&labels, &found), labels.len()];
            for total in [name, "core types"] {
                counts.entry(total).or_default().iter_mut().zip(new).for_each(|(count, new)| *count += new);
            }
        }
    }
    for (name, [right, found, recalled, labels]) in counts {
        let precision = right as f64 / found as f64;
        let recall = recalled as f64 / labels as f64;
        let baselines = match name {
            "core types" => "  (goal 0.97 / 0.90; Presidio 0.93 / 0.79; ContextForge 0.99 / 0.62)",
            "PHONE_NUMBER" => "  (Presidio 0.73 / 0.59; ContextForge 1.00 / 0.22)",
            _ => "",
        };
        println!("{name:14} precision / recall {precision:.3} / {recall:.3} of {labels}{baselines}");
    }
}

fn ordinary(documents: &[String]) {
    let findings: Vec<_> = documents.iter().map(|document| scan(document)).collect();
    let wrong = findings.iter().filter(|found| found.iter().any(|one| one.data_type.identifies)).count();
    println!(
        "ordinary documents with a false identifier: {wrong} of {}  (goal 3; Presidio 65; ContextForge 60)",
        documents.len()
    );
    let mut counts = BTreeMap::<&str, usize>::new();
    findings.iter().flatten().for_each(|one| *counts.entry(&one.data_type.name).or_default() += 1);
    println!("  all findings in them: {counts:?}");
}

/// Collects the pointers of the labelled fields, with their types.
fn fields(value: &Value, pointer: &str, labelled: &mut Vec<(String, &str)>) {
    match value {
        Value::Object(members) => {
            members.iter().for_each(|(name, inner)| fields(inner, &format!("{pointer}/{name}"), labelled))
        }
        Value::Array(items) => items
            .iter()
            .enumerate()
            .for_each(|(at, inner)| fields(inner, &format!("{pointer}/{at}"), labelled)),
        _ => labelled.extend(
            FIELDS
                .iter()
                .filter(|(key, _)| pointer.rsplit('/').next() == Some(key))
                .map(|(_, name)| (pointer.into(), *name)),
        ),
    }
}

fn customers(json: &str) -> Result<(), Box<dyn Error>> {
    let mut labelled = Vec::new();
    fields(&serde_json::from_str(json)?, "", &mut labelled);
    let findings: BTreeMap<_, _> = scan(json).into_iter().map(|one| (one.pointer, one.data_type)).collect();
    let found = labelled
        .iter()
        .filter(|(pointer, name)| findings.get(pointer).is_some_and(|one| one.name == *name))
        .count();
    println!(
        "customers' fields: {found} of {}  (goal 99 %; Presidio 76 %; ContextForge 10 %)",
        labelled.len()
    );
    Ok(())
}

fn phones(lines: &[Value]) {
    for (form, key, before) in [
        ("e164", "text", ""),
        ("international", "text", ""),
        ("national", "phone", ""),
        ("national", "text", "Call me on "),
        ("national", "text", ""),
    ] {
        let is_found = |line: &&Value| {
            let number = line[form].as_str().unwrap_or_default();
            let findings = scan(&json!({ key: format!("{before}{number}") }).to_string());
            findings.iter().any(|one| one.data_type.name == "PHONE_NUMBER" && one.value == number)
        };
        println!(
            r#"phones found whole in {{"{key}": "{before}<{form}>"}}: {} of {}"#,
            lines.iter().filter(is_found).count(),
            lines.len()
        );
    }
}

fn speed(name: &str, documents: &[String]) {
    let time = seconds(30, || documents.iter().for_each(|document| drop(black_box(scan(document)))));
    let megabytes = documents.iter().map(String::len).sum::<usize>() as f64 / 1e6;
    println!(
        "{name}: {:.0} MB/s  (aim 100; Presidio 0.08; ContextForge 35 on nested JSON)",
        megabytes / time
    );
}

fn slow() {
    println!("ns per byte of repeated text at 128 KiB and 1 MiB: as a document, as a stream");
    for piece in SLOW {
        let inputs = [128 << 10, 1 << 20].map(|bytes| json!(piece.repeat(bytes / piece.len())).to_string());
        let each = |work: &dyn Fn(&[u8])| {
            inputs.each_ref().map(|json| seconds(2, || work(json.as_bytes())) * 1e9 / json.len() as f64)
        };
        let whole = each(&|json| drop(black_box(Detector::builtin().scan(json, &Hints::default()))));
        let stream = each(&|json| {
            drop(black_box(StreamScanner::new(Detector::builtin(), None, Vec::new()).push(json.into())))
        });
        println!("  {:32} {whole:4.0?} {stream:4.0?}", format!("{piece:?}"));
    }
}

fn measure(folder: &Path) -> Result<(), Box<dyn Error>> {
    let read = |name: &str| {
        fs::read_to_string(folder.join(name))
            .map_err(|error| format!("{}: {error}", folder.join(name).display()))
    };
    let lines = |name: &str| -> Result<Vec<Value>, Box<dyn Error>> {
        Ok(read(name)?.lines().map(serde_json::from_str).collect::<Result<_, _>>()?)
    };
    let start = seconds(1, || drop(scan(r#"{"email": "ada@example.org", "note": "call 415-555-0132"}"#)));
    println!("first scan, with compilation: {:.1} ms", start * 1e3);

    let labelled = lines("sentences.jsonl")?;
    let customer_map = read("customers.json")?;
    let documents: Vec<_> = lines("ordinary.jsonl")?.iter().map(|line| line["doc"].to_string()).collect();
    sentences(&labelled);
    ordinary(&documents);
    customers(&customer_map)?;
    let finds_formats = formats::measure(&customer_map)?;
    phones(&lines("phones.jsonl")?);
    speed("ordinary documents", &documents);
    speed(
        "sentences",
        &labelled.iter().map(|line| json!({ "text": line["text"] }).to_string()).collect::<Vec<_>>(),
    );
    speed("customers", &[customer_map]);
    slow();
    if finds_formats { Ok(()) } else { Err("a format is below the goal".into()) }
}

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    match &arguments[..] {
        [option, folders @ ..] if option == "--code" => {
            Ok(folders.iter().try_for_each(|folder| code::list(Path::new(folder)))?)
        }
        [folder] => measure(Path::new(folder)),
        _ => Err("usage: detection FOLDER, or detection --code FOLDER...".into()),
    }
}
