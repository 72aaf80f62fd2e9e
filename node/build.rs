//! Links debug programs at a fixed address. Relocating one takes longer than most commands, and the tests run thousands.

use std::env;

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    let is_debug = env::var("PROFILE").is_ok_and(|profile| profile == "debug");
    let has_glibc = env::var("TARGET").is_ok_and(|target| target.ends_with("-linux-gnu"));
    if is_debug && has_glibc {
        println!("cargo:rustc-link-arg-bins=-no-pie");
    }
}
