use std::collections::BTreeMap;

use anyhow::Context as _;
use rustix::process::{Resource, Rlimit, setrlimit};
use samael::crypto::{CertificateDer, Crypto, CryptoProvider as _};
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};

const MEMORY_BYTES: u64 = 512 << 20;
const CPU_SECONDS: u64 = 4;

/// What is left to do: to compute, and to read and write what is open.
const CALLS: [i64; 26] = [
    libc::SYS_read,
    libc::SYS_write,
    libc::SYS_close,
    libc::SYS_lseek,
    libc::SYS_fstat,
    libc::SYS_newfstatat,
    libc::SYS_brk,
    libc::SYS_mmap,
    libc::SYS_munmap,
    libc::SYS_mremap,
    libc::SYS_mprotect,
    libc::SYS_madvise,
    libc::SYS_futex,
    libc::SYS_getrandom,
    libc::SYS_clock_gettime,
    libc::SYS_gettimeofday,
    libc::SYS_getpid,
    libc::SYS_gettid,
    libc::SYS_sysinfo,
    libc::SYS_sched_yield,
    libc::SYS_rt_sigaction,
    libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigreturn,
    libc::SYS_sigaltstack,
    libc::SYS_exit,
    libc::SYS_exit_group,
];

/// Gives up whatever this process could do beside computing. What it can't do from now on fails as if it were not permitted.
///
/// # Errors
/// When the system can't take it: then nothing is read.
pub(crate) fn confine() -> anyhow::Result<()> {
    // xmlsec loads its part for OpenSSL, and that its configuration, when they are first needed, which must be now. An empty certificate
    // is as good as any for that.
    drop(Crypto::verify_signed_xml("<a/>", &CertificateDer::from(Vec::new()), None));
    let limits = [
        (Resource::As, MEMORY_BYTES),
        (Resource::Cpu, CPU_SECONDS),
        (Resource::Core, 0),
        (Resource::Fsize, 0),
        (Resource::Nproc, 0),
    ];
    for (resource, limit) in limits {
        setrlimit(resource, Rlimit { current: Some(limit), maximum: Some(limit) })
            .context("a limit can't be set")?;
    }
    let rules: BTreeMap<_, _> = CALLS.iter().map(|call| (*call, Vec::new())).collect();
    let architecture = std::env::consts::ARCH.try_into()?;
    let denied = SeccompAction::Errno(libc::EPERM.unsigned_abs());
    let filter = SeccompFilter::new(rules, denied, SeccompAction::Allow, architecture)?;
    // Takes the way to new privileges first (PR_SET_NO_NEW_PRIVS).
    let program: BpfProgram = filter.try_into()?;
    seccompiler::apply_filter(&program).context("this kernel has no seccomp filters")
}
