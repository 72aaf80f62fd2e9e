//! What of the machine the program of a server may reach, as the kernel enforces it.

use std::{collections::BTreeMap, env::consts::ARCH, io, path::PathBuf, thread};

use landlock::{
    ABI, Access, AccessFs, CompatLevel, Compatible, Ruleset, RulesetAttr, RulesetCreated, RulesetCreatedAttr,
    Scope, path_beneath_rules,
};
use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter, SeccompRule,
    TargetArch,
};
use tokio::runtime::Handle;

/// What programs need of a system to start at all.
const SYSTEM: [&str; 9] = ["/usr", "/lib", "/lib64", "/bin", "/sbin", "/etc", "/opt", "/proc", "/dev"];
/// What they may write to of it.
const SINKS: [&str; 3] = ["/dev/null", "/dev/zero", "/dev/urandom"];
/// What a kernel must know; what newer ones know besides is asked of them, too.
const LEAST: ABI = ABI::V2;
const MOST: ABI = ABI::V6;
/// What leads to others beside `socket`: the queues that open sockets unseen, and those that another process has.
const WAYS_OUT: [i64; 3] = [libc::SYS_io_uring_setup, libc::SYS_pidfd_getfd, libc::SYS_ptrace];
/// The bits of a socket's type that are no flags.
const SOCKET_TYPE: u64 = 0xf;
/// Marks the same calls where a program makes them as x32 does.
const X32: i64 = 0x4000_0000;
/// The version of the interface by which capabilities are set.
const CAPABILITIES: u32 = 0x2008_0522;

/// What a program and those that it starts may reach.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Confinement {
    /// Which files; all that its user may, without it.
    pub files: Option<Files>,
    /// That it has no network, not even that of this machine.
    pub no_network: bool,
}

/// The files that a program may reach, beside those of the system, which it may read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Files {
    /// Files and folders that it may read and run.
    pub read: Vec<PathBuf>,
    /// Those that it may also change.
    pub write: Vec<PathBuf>,
}

impl Confinement {
    /// Starts a program that is confined. A thread takes the confinement on, and what it starts inherits that; no other thread does.
    pub(crate) fn spawn<T: Send>(&self, spawn: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
        if self.files.is_none() && !self.no_network {
            return spawn();
        }
        let runtime = Handle::current();
        thread::scope(|scope| {
            let confined = scope.spawn(|| {
                let _entered = runtime.enter();
                self.take_on()?;
                spawn()
            });
            confined.join().unwrap_or_else(|_| Err(io::Error::other("the thread that starts it broke")))
        })
    }

    fn take_on(&self) -> io::Result<()> {
        leave_privileges()?;
        if self.no_network {
            seccompiler::apply_filter(&socket_filter(&[])?).map_err(without_seccomp)?;
        }
        self.ruleset()?.restrict_self().map(drop).map_err(without_landlock)
    }

    /// Returns the rules for files and other processes, which are not yet in force.
    pub(crate) fn ruleset(&self) -> io::Result<RulesetCreated> {
        match &self.files {
            Some(files) => files.ruleset(),
            // Who writes another process's memory has its network. Any domain of landlock, also one of all files, shuts those outside it.
            None => Files { read: Vec::new(), write: vec!["/".into()] }.ruleset(),
        }
    }
}

/// Gives up what root may beyond others: it reads the environment of any process, whatever landlock says. Nothing that is started from here
/// on gets it back, for whoever is confined gains no privileges.
#[expect(unsafe_code, reason = "the C library has a number for it, and no function")]
pub(crate) fn leave_privileges() -> io::Result<()> {
    let mut this_thread = [CAPABILITIES, 0];
    let nothing = [0_u32; 6];
    // SAFETY: both are as long as this version of the interface has them, and the kernel keeps neither.
    let left = unsafe { libc::syscall(libc::SYS_capset, this_thread.as_mut_ptr(), nothing.as_ptr()) };
    if left == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

/// Returns the filter that allows sockets of these families only. What is refused fails as if it were not permitted.
pub(crate) fn socket_filter(families: &[i32]) -> io::Result<BpfProgram> {
    compile_filter(families).map_err(|error| without_seccomp(error.into()))
}

fn compile_filter(families: &[i32]) -> Result<BpfProgram, seccompiler::BackendError> {
    let condition = |argument: u8, comparison: SeccompCmpOp, value: i32| {
        SeccompCondition::new(argument, SeccompCmpArgLen::Dword, comparison, value.unsigned_abs().into())
    };
    // A call without rules is always refused.
    let mut rules = BTreeMap::from(WAYS_OUT.map(|call| (call, Vec::new())));
    let of_socket = rules.entry(libc::SYS_socket).or_default();
    if !families.is_empty() {
        let is_other = families.iter().map(|family| condition(0, SeccompCmpOp::Ne, *family));
        of_socket.push(SeccompRule::new(is_other.collect::<Result<_, _>>()?)?);
    }
    // One of a pair of datagram sockets can send to any Unix socket that has a path.
    for kind in [libc::SOCK_DGRAM, libc::SOCK_RAW] {
        let is_of_kind = condition(1, SeccompCmpOp::MaskedEq(SOCKET_TYPE), kind)?;
        rules.entry(libc::SYS_socketpair).or_default().push(SeccompRule::new(vec![is_of_kind])?);
    }
    rules.extend(rules.clone().into_iter().map(|(call, rules)| (call | X32, rules)));
    let denied = SeccompAction::Errno(libc::EACCES.unsigned_abs());
    SeccompFilter::new(rules, SeccompAction::Allow, denied, TargetArch::try_from(ARCH)?)?.try_into()
}

fn without_seccomp(error: seccompiler::Error) -> io::Error {
    let next = "it takes a kernel with seccomp: run the server in a container without a network";
    io::Error::other(format!("it can't be kept from the network ({error}); {next}"))
}

fn without_landlock(error: landlock::RulesetError) -> io::Error {
    let next = "it takes Linux 5.19 or newer with landlock: run the server in a container instead";
    io::Error::new(
        io::ErrorKind::Unsupported,
        format!("it can't be kept from other files and processes ({error}); {next}"),
    )
}

impl Files {
    fn ruleset(&self) -> io::Result<RulesetCreated> {
        for path in self.read.iter().chain(&self.write) {
            // What is not there would silently not be allowed.
            path.metadata()
                .map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", path.display())))?;
        }
        let read = AccessFs::from_read(MOST);
        let all = AccessFs::from_all(MOST);
        Ruleset::default()
            .set_compatibility(CompatLevel::HardRequirement)
            .handle_access(AccessFs::from_all(LEAST))
            .map(|ruleset| ruleset.set_compatibility(CompatLevel::BestEffort))
            .and_then(|ruleset| ruleset.handle_access(all))
            // Nor does it signal those outside, or talk to them.
            .and_then(|ruleset| ruleset.scope(Scope::from_all(MOST)))
            .and_then(Ruleset::create)
            .and_then(|ruleset| ruleset.add_rules(path_beneath_rules(SYSTEM, read)))
            .and_then(|ruleset| ruleset.add_rules(path_beneath_rules(SINKS, all)))
            .and_then(|ruleset| ruleset.add_rules(path_beneath_rules(&self.read, read)))
            .and_then(|ruleset| ruleset.add_rules(path_beneath_rules(&self.write, all)))
            .map_err(without_landlock)
    }
}

#[cfg(test)]
mod tests {
    use std::{fs, path::Path, process::Command};

    use super::*;

    /// Runs a program that is confined; nothing if this kernel can't, which must be said so that it helps.
    fn ran(confinement: &Confinement, program: &str, argument: &Path) -> Option<bool> {
        match confinement.spawn(|| Command::new(program).arg(argument).output()) {
            Ok(output) => Some(output.status.success()),
            Err(error) => {
                assert!(error.to_string().contains("container"), "{error}");
                None
            }
        }
    }

    #[tokio::test]
    async fn a_program_reads_and_writes_what_it_may_and_nothing_else() {
        let folder = tempfile::tempdir().expect("is made");
        let [read, write, shut] = ["read", "write", "shut"].map(|name| folder.path().join(name));
        for one in [&read, &write, &shut] {
            fs::create_dir(one).expect("is made");
            fs::write(one.join("file"), "x").expect("is written");
        }
        let files = Files { read: vec![read.clone()], write: vec![write.clone()] };
        let confined = Confinement { files: Some(files), no_network: false };
        if ran(&confined, "cat", &read.join("file")).is_none() {
            return;
        }
        for (program, path, may) in [
            ("cat", read.join("file"), true),
            ("cat", write.join("file"), true),
            ("cat", shut.join("file"), false),
            ("touch", write.join("new"), true),
            ("touch", read.join("new"), false),
            ("touch", shut.join("new"), false),
        ] {
            assert_eq!(ran(&confined, program, &path), Some(may), "{program} {}", path.display());
        }
        // Nobody else is confined.
        fs::read(shut.join("file")).expect("is ours");
        let nowhere = Files { read: vec![folder.path().join("missing")], write: vec![] };
        let nowhere = Confinement { files: Some(nowhere), no_network: false };
        assert!(nowhere.spawn(|| Command::new("true").output()).is_err());
    }

    #[tokio::test]
    async fn a_program_without_a_network_reaches_no_other_process() {
        let confined = Confinement { files: None, no_network: true };
        // Of the same user and with as few privileges: nothing else stands between the two.
        let other =
            confined.spawn(|| tokio::process::Command::new("sleep").arg("60").kill_on_drop(true).spawn());
        let other = other.expect("starts");
        let opens = |process: &str, part: &str| {
            let open = format!("exec < /proc/{process}/{part}");
            confined
                .spawn(|| Command::new("bash").args(["-c", &open]).output())
                .expect("starts")
                .status
                .success()
        };
        for part in ["mem", "environ"] {
            assert!(opens("self", part), "its own {part}");
            assert!(!opens(&other.id().expect("runs").to_string(), part), "another's {part}");
        }
        let folder = tempfile::tempdir().expect("is made");
        assert_eq!(ran(&confined, "touch", &folder.path().join("new")), Some(true), "files are not limited");
    }

    #[tokio::test]
    async fn a_program_without_a_network_reaches_nobody() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("is free");
        let port = listener.local_addr().expect("listens").port();
        let connect =
            || Command::new("bash").args(["-c", &format!("echo > /dev/tcp/127.0.0.1/{port}")]).output();
        let free = Confinement::default().spawn(connect).expect("starts");
        assert!(free.status.success(), "{free:?}");
        let confined = Confinement { files: None, no_network: true };
        let shut = confined.spawn(connect).expect("starts");
        assert!(String::from_utf8_lossy(&shut.stderr).contains("Permission denied"), "{shut:?}");
        // What is no connection works as before.
        let piped = confined.spawn(|| Command::new("bash").args(["-c", "echo x | cat"]).output());
        assert_eq!(piped.expect("starts").stdout, b"x\n");
    }
}
