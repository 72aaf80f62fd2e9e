//! The server's children. Each leads a process group of its own, so a signal to the server's group misses them.

use std::{fs, time::Duration};

use rustix::process::{Pid, Signal, kill_process};

/// A tick of `/proc`.
const TICK: Duration = Duration::from_millis(10);

/// What Linux reports about a process.
///
/// Source: proc_pid_stat(5), fields 3, 4, and 14 to 17.
struct Stat {
    id: u32,
    parent: u32,
    is_zombie: bool,
    /// Its processor time, and that of the children that it has waited for.
    ticks: u32,
}

impl Stat {
    fn of(id: u32) -> Option<Self> {
        let line = fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
        let fields = Vec::from_iter(line.rsplit_once(')')?.1.split_whitespace());
        let times = fields.get(11..15)?.iter().map(|field| field.parse::<u32>().ok());
        let ticks = times.sum::<Option<u32>>()?;
        Some(Self { id, parent: fields[1].parse().ok()?, is_zombie: fields[0] == "Z", ticks })
    }
}

fn children(server: u32) -> Vec<Stat> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let ids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    ids.filter_map(Stat::of).filter(|process| process.parent == server).collect()
}

/// Sends a signal to each living child of the server. Returns how many there were.
pub(super) fn signal(server: u32, signal: Signal) -> usize {
    let living = children(server).into_iter().filter(|child| !child.is_zombie);
    let pids = Vec::from_iter(living.filter_map(|child| Pid::from_raw(child.id.try_into().ok()?)));
    for &pid in &pids {
        // Gone already is fine.
        let _ = kill_process(pid, signal);
    }
    pids.len()
}

/// Returns the processor time of the server and of all children that it ever had.
pub(super) fn processor_time(server: u32) -> Duration {
    let all = Stat::of(server).into_iter().chain(children(server));
    TICK * all.map(|process| process.ticks).sum::<u32>()
}
