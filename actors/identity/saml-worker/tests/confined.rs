//! What the process that reads untrusted XML could do if somebody took it over.
#![cfg(target_os = "linux")]

use std::{
    fs,
    process::{Command, Stdio},
};

/// Looks at the system's word for a process so many times: it is confined within milliseconds.
const LOOKS: u32 = 1_000_000;

#[test]
fn it_is_confined_before_it_reads_anything() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_aesp-saml"));
    command.env_clear().stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
    let mut worker = command.spawn().unwrap();
    let about = |what: &str| fs::read_to_string(format!("/proc/{}/{what}", worker.id())).unwrap();
    // It waits for its question, which never comes.
    let filtered = (0..LOOKS).any(|_| {
        std::thread::yield_now();
        about("status").contains("Seccomp:\t2")
    });
    let status = about("status");
    let limits = about("limits");
    worker.kill().unwrap();
    worker.wait().unwrap();
    assert!(filtered && status.contains("NoNewPrivs:\t1"), "{status}");
    let limit = |name: &str| {
        let line = limits.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default();
        line.split_whitespace().next().and_then(|soft| soft.parse::<u64>().ok())
    };
    assert_eq!(limit("Max cpu time"), Some(4), "{limits}");
    assert_eq!(limit("Max file size"), Some(0), "{limits}");
    assert_eq!(limit("Max address space"), Some(512 << 20), "{limits}");
}
