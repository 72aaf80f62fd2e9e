//! Ends every process that a server has started: also those that left its process group, and also if the bridge is killed.
//!
//! Without privileges there is no cgroup or PID namespace to rely on. Instead each server gets its own value of `RLIMIT_LOCKS` as a mark.
//! Linux has ignored that limit since 2.4.25, but it is inherited across `fork`, `exec`, `setsid` and a cleared environment.

use std::{
    env, fs,
    os::unix::process::CommandExt,
    process::{Child, Stdio},
    ptr,
    sync::{
        LazyLock, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use aesp_proto::Entropy;
use rustix::process::{
    Pid, Resource, Rlimit, Signal, getrlimit, kill_process, kill_process_group, setrlimit,
};
use tokio::{process::Command, time::sleep};
use tracing::warn;

/// A mark is the eleven digits of this process, and seven that count its servers.
static OURS: LazyLock<u64> = LazyLock::new(|| 10_000_000_000 + Entropy::from_system().below(90_000_000_000));
const SERVERS: u64 = 10_000_000;
static STARTED: AtomicU64 = AtomicU64::new(0);

/// Waits until its input ends, which is when this process has, and then ends the processes with our marks.
const WATCHDOG: &str = r#"
read -r _
signal() {
    files=$(grep -ls "^Max file locks  *$1[0-9]\{7\} " /proc/[0-9]*/limits)
    for file in $files; do file=${file#/proc/}; kill -s "$2" "${file%/limits}"; done
    [ -n "$files" ]
}
signal "$1" TERM && sleep 1
signal "$1" KILL && signal "$1" KILL && signal "$1" KILL
"#;
static RUNNING_WATCHDOG: Mutex<Option<Child>> = Mutex::new(None);

/// What is left of a server has this many pauses between SIGTERM and SIGKILL.
const PAUSES: u32 = 20;
const PAUSE: Duration = Duration::from_millis(50);
/// A process may fork while it is being killed.
const KILL_ROUNDS: u32 = 3;

/// The processes of one server. Dropping it kills them.
pub(crate) struct Descendants {
    mark: u64,
    group: Option<Pid>,
}

impl Descendants {
    /// Marks a command that is about to be started.
    #[expect(unsafe_code, reason = "the mark must be set before the program can fork")]
    pub(crate) fn of(command: &mut Command) -> Self {
        keep_watchdog();
        let mark = *OURS * SERVERS + STARTED.fetch_add(1, Ordering::Relaxed) % SERVERS;
        let limit = Rlimit { current: Some(mark), ..getrlimit(Resource::Locks) };
        let set_mark = move || {
            // Under a lower hard limit only the process group is known.
            let _unmarked = setrlimit(Resource::Locks, limit);
            Ok(())
        };
        // SAFETY: the closure makes one system call, and neither allocates nor locks.
        unsafe { command.pre_exec(set_mark) };
        Self { mark, group: None }
    }

    /// Notes the started process, which leads a group.
    pub(crate) fn led_by(&mut self, leader: u32) {
        self.group = i32::try_from(leader).ok().and_then(Pid::from_raw);
    }

    /// Ends what is left after the server's own process: SIGTERM, and SIGKILL a second later.
    pub(crate) async fn end(&mut self) {
        if self.signal(Signal::TERM) {
            for _ in 0..PAUSES {
                sleep(PAUSE).await;
                if self.marked().is_empty() {
                    break;
                }
            }
            self.kill();
        }
        // The system may give the group's number to another process from now on.
        self.group = None;
    }

    fn kill(&self) {
        for _ in 0..KILL_ROUNDS {
            if !self.signal(Signal::KILL) {
                return;
            }
        }
    }

    /// Returns whether any process got the signal.
    fn signal(&self, signal: Signal) -> bool {
        let mut reached = self.group.is_some_and(|group| kill_process_group(group, signal).is_ok());
        for process in self.marked() {
            reached |= kill_process(process, signal).is_ok();
        }
        reached
    }

    fn marked(&self) -> Vec<Pid> {
        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        let processes = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        processes.filter(|process| mark_of(*process) == Some(self.mark)).filter_map(Pid::from_raw).collect()
    }
}

impl Drop for Descendants {
    fn drop(&mut self) {
        if self.group.is_some() {
            self.kill();
        }
    }
}

#[expect(unsafe_code, reason = "rustix reads another process's limit only while it sets one")]
fn mark_of(process: libc::pid_t) -> Option<u64> {
    let mut limit = libc::rlimit64 { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: a null pointer sets nothing, and the other points to a value that outlives the call.
    let outcome = unsafe { libc::prlimit64(process, libc::RLIMIT_LOCKS, ptr::null(), &raw mut limit) };
    (outcome == 0).then_some(limit.rlim_cur)
}

/// Starts the watchdog unless it runs. It leads its own process group, so what kills the bridge's group spares it.
fn keep_watchdog() {
    let mut watchdog = RUNNING_WATCHDOG.lock().unwrap_or_else(PoisonError::into_inner);
    if watchdog.as_mut().is_some_and(|child| matches!(child.try_wait(), Ok(None))) {
        return;
    }
    let mut command = std::process::Command::new("/bin/sh");
    command.args(["-c", WATCHDOG, "aesp-bridge-watchdog", &OURS.to_string()]);
    command
        .env_clear()
        .envs(env::var_os("PATH").map(|path| ("PATH", path)))
        .current_dir("/")
        .process_group(0);
    match command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn() {
        Ok(child) => *watchdog = Some(child),
        Err(error) => warn!(%error, "/bin/sh does not start, so a killed bridge may leave processes behind"),
    }
}
