//! Makes a run depend on its seed alone.
//!
//! Two sources of chance lie outside turmoil's seed: the keys of `HashMap`s, and tokio's generator, which picks the order in which a
//! `watch` channel wakes its receivers. Both come from the standard library's `getrandom`, and tokio mixes in how many generators the
//! process made before. So this binary replaces `getrandom`, and each seed runs in a process of its own.

use std::{cell::Cell, env, process::Command};

/// Set in the process that runs one seed.
pub(super) const CHILD: &str = "AESP_SIMULATION_CHILD";

thread_local! {
    static STATE: Cell<u64> = const { Cell::new(0) };
}

/// The standard library looks this symbol up so that it can be replaced. Every thread gets the same sequence.
#[expect(unsafe_code, reason = "replaces a function of libc")]
#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(buffer: *mut u8, length: usize, _flags: u32) -> isize {
    for at in 0..length {
        // Knuth's 64-bit linear congruential generator.
        STATE
            .set(STATE.get().wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407));
        // SAFETY: the caller passes `length` writable bytes.
        unsafe { buffer.add(at).write(STATE.get().to_be_bytes()[0]) };
    }
    length.cast_signed()
}

/// Runs one seed in a new process, and returns its tally.
pub(super) fn run_apart(seed: u64) -> String {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["--exact", "random::one_seed_in_its_own_process", "--ignored", "--nocapture"]);
    let output = command.env(CHILD, seed.to_string()).output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "AESP_SEED={seed}\n{printed}{errors}");
    printed.split_once("tally: ").unwrap().1.lines().next().unwrap().to_owned()
}
