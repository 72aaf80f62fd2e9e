//! Starts a program in a network namespace of its own, whose only way out is a proxy in the bridge.
//!
//! The namespace has a loopback interface and no route. The child listens on it before it runs the program, and hands that socket to the
//! bridge. A user namespace makes this possible without privileges. Only a process with one thread can enter one, so all of it happens
//! between `fork` and `exec`, where nothing may allocate or lock.

use std::{
    ffi::CStr,
    io, mem,
    net::{Ipv4Addr, SocketAddr, TcpListener},
    os::{
        fd::{AsRawFd, FromRawFd, RawFd},
        unix::net::UnixStream,
    },
};

use aesp_egress::AllowedHosts;
use landlock::RulesetCreated;
use process_wrap::tokio::{ChildWrapper, CommandWrap};
use rustix::{
    fs::{Mode, OFlags},
    process::{getegid, geteuid},
};
use seccompiler::BpfProgram;

use crate::confine::{Confinement, leave_privileges, socket_filter};

/// Where the program finds its proxy. Each namespace has its own ports.
const PROXY_PORT: u16 = 31_280;
/// The families of sockets that a network namespace confines. Unix sockets with a path would lead out of it.
const FAMILIES: [i32; 3] = [libc::AF_INET, libc::AF_INET6, libc::AF_NETLINK];

/// Starts the program, and returns the listener at which its connections arrive.
pub(crate) fn spawn(
    mut group: CommandWrap,
    confinement: &Confinement,
    hosts: &AllowedHosts,
) -> io::Result<(Box<dyn ChildWrapper>, tokio::net::TcpListener)> {
    let (bridge_end, child_end) = UnixStream::pair()?;
    group.command_mut().envs(hosts.variables(SocketAddr::from((Ipv4Addr::LOCALHOST, PROXY_PORT))));
    Sandbox::prepare(confinement)?.enter_before_exec(&mut group, child_end);
    // `spawn` returns after `exec` or its failure, so the child's message is there by now.
    match (group.spawn(), receive(&bridge_end)) {
        (Ok(child), Ok(Some(listener))) => {
            listener.set_nonblocking(true)?;
            Ok((child, tokio::net::TcpListener::from_std(listener)?))
        }
        (Err(error), Ok(None)) => {
            let next = "that takes unprivileged user namespaces and seccomp, which container runtimes and AppArmor often forbid: \
                allow them for the bridge, or set network to true or false";
            Err(io::Error::new(
                io::ErrorKind::Unsupported,
                format!("its list of hosts can't be enforced ({error}); {next}"),
            ))
        }
        (Err(error), _) => Err(error),
        (Ok(_), _) => Err(io::Error::other(
            "its proxy's socket did not arrive; the bridge may have too many open files",
        )),
    }
}

/// All that the child needs, allocated before the fork.
struct Sandbox {
    user_map: String,
    group_map: String,
    filter: BpfProgram,
    ruleset: Option<RulesetCreated>,
}

impl Sandbox {
    fn prepare(confinement: &Confinement) -> io::Result<Self> {
        Ok(Self {
            user_map: format!("{0} {0} 1", geteuid().as_raw()),
            group_map: format!("{0} {0} 1", getegid().as_raw()),
            filter: socket_filter(&FAMILIES)?,
            ruleset: Some(confinement.ruleset()?),
        })
    }

    #[expect(unsafe_code, reason = "a user namespace can be entered only between fork and exec")]
    fn enter_before_exec(mut self, group: &mut CommandWrap, bridge: UnixStream) {
        let enter = move || {
            let entered = self.enter();
            send(&bridge, entered.as_ref().ok())?;
            entered.map(drop)
        };
        // SAFETY: the closure only makes system calls, and its errors are error numbers. It neither allocates nor locks.
        unsafe { group.command_mut().pre_exec(enter) };
    }

    fn enter(&mut self) -> io::Result<TcpListener> {
        unshare()?;
        write(c"/proc/self/setgroups", "deny")?;
        write(c"/proc/self/uid_map", &self.user_map)?;
        write(c"/proc/self/gid_map", &self.group_map)?;
        let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, PROXY_PORT))?;
        raise_loopback(&listener)?;
        leave_privileges()?;
        seccompiler::apply_filter(&self.filter).map_err(|_| io::Error::last_os_error())?;
        let ruleset = self.ruleset.take().ok_or(io::ErrorKind::InvalidInput)?;
        ruleset.restrict_self().map_err(|_| io::Error::last_os_error())?;
        Ok(listener)
    }
}

fn write(path: &CStr, text: &str) -> io::Result<()> {
    let file = rustix::fs::open(path, OFlags::WRONLY | OFlags::CLOEXEC, Mode::empty())?;
    rustix::io::write(file, text.as_bytes())?;
    Ok(())
}

fn succeeded(has_succeeded: bool) -> io::Result<()> {
    if has_succeeded { Ok(()) } else { Err(io::Error::last_os_error()) }
}

#[expect(unsafe_code, reason = "the standard library has no namespaces")]
fn unshare() -> io::Result<()> {
    // SAFETY: it takes no pointer, and leaves memory and descriptors as they are.
    succeeded(unsafe { libc::unshare(libc::CLONE_NEWUSER | libc::CLONE_NEWNET) } == 0)
}

#[expect(unsafe_code, reason = "the standard library has no network interfaces")]
fn raise_loopback(socket: &TcpListener) -> io::Result<()> {
    // SAFETY: it consists of numbers and a union, for which zeros are valid.
    let mut request: libc::ifreq = unsafe { mem::zeroed() };
    request.ifr_name[..2].copy_from_slice(&[b'l' as _, b'o' as _]);
    request.ifr_ifru.ifru_flags = libc::IFF_UP as _;
    // SAFETY: this request reads one `ifreq`, and the kernel doesn't keep it.
    succeeded(unsafe { libc::ioctl(socket.as_raw_fd(), libc::SIOCSIFFLAGS as _, &raw const request) } == 0)
}

/// The control message that carries one descriptor. Source: cmsg(3).
#[repr(C)]
struct Rights {
    header: libc::cmsghdr,
    descriptor: RawFd,
}

impl Rights {
    #[expect(unsafe_code, reason = "some C libraries have private padding in it")]
    fn empty() -> Self {
        // SAFETY: it consists of numbers.
        unsafe { mem::zeroed() }
    }
}

/// Calls `transfer` with a message of one byte, which has `rights` if there are any. The message is valid during the call.
#[expect(unsafe_code, reason = "some C libraries have private padding in it")]
fn with_message(
    rights: Option<&mut Rights>,
    transfer: impl FnOnce(&mut libc::msghdr) -> isize,
) -> io::Result<()> {
    let mut byte = 0_u8;
    let mut data = libc::iovec { iov_base: (&raw mut byte).cast(), iov_len: 1 };
    // SAFETY: it consists of numbers and pointers, which may be null.
    let mut message: libc::msghdr = unsafe { mem::zeroed() };
    message.msg_iov = &raw mut data;
    message.msg_iovlen = 1;
    if let Some(rights) = rights {
        message.msg_control = std::ptr::from_mut(rights).cast();
        message.msg_controllen = size_of::<Rights>() as _;
    }
    succeeded(transfer(&mut message) == 1)
}

/// Sends the listener, or a message without one to say that the sandbox failed.
#[expect(unsafe_code, reason = "the standard library can't pass descriptors")]
fn send(bridge: &UnixStream, listener: Option<&TcpListener>) -> io::Result<()> {
    let mut rights = listener.map(|listener| Rights { descriptor: listener.as_raw_fd(), ..Rights::empty() });
    if let Some(Rights { header, .. }) = &mut rights {
        header.cmsg_len = (mem::offset_of!(Rights, descriptor) + size_of::<RawFd>()) as _;
        header.cmsg_level = libc::SOL_SOCKET;
        header.cmsg_type = libc::SCM_RIGHTS;
    }
    // SAFETY: the message is valid during the call.
    with_message(rights.as_mut(), |message| unsafe { libc::sendmsg(bridge.as_raw_fd(), message, 0) })
}

/// Receives what [`send`] sent, without waiting.
#[expect(unsafe_code, reason = "the standard library can't pass descriptors")]
fn receive(child: &UnixStream) -> io::Result<Option<TcpListener>> {
    let mut rights = Rights::empty();
    let flags = libc::MSG_DONTWAIT | libc::MSG_CMSG_CLOEXEC;
    // SAFETY: the message is valid during the call.
    with_message(Some(&mut rights), |message| unsafe { libc::recvmsg(child.as_raw_fd(), message, flags) })?;
    if rights.header.cmsg_type != libc::SCM_RIGHTS {
        return Ok(None);
    }
    // SAFETY: the kernel has just made this descriptor, and nothing else owns it.
    Ok(Some(unsafe { TcpListener::from_raw_fd(rights.descriptor) }))
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeMap, os::unix::net::UnixDatagram, process::Stdio};

    use tokio::io::AsyncReadExt;

    use super::*;
    use crate::McpCommand;

    /// Prints how each way to the test's own servers ends.
    const PROGRAM: &str = r#"
import http.client, os, socket, sys, urllib.parse
port, path = int(sys.argv[1]), sys.argv[2]
def proxied(host):
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(os.environ["HTTPS_PROXY"]).netloc)
    connection.set_tunnel(host, port)
    connection.connect()
for name, way in {
    "listed": lambda: proxied("localhost"),
    "unlisted": lambda: proxied("127.0.0.1"),
    "direct": lambda: socket.create_connection(("127.0.0.1", port)),
    "unix": lambda: socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(b"x", path),
    "pair": lambda: socket.socketpair(type=socket.SOCK_DGRAM)[0].sendto(b"x", path),
}.items():
    try:
        way()
        print(name)
    except OSError:
        pass
print(os.getuid())
print(*[line.split()[1] for line in open("/proc/self/status") if line.startswith("CapEff")])
"#;

    #[tokio::test]
    async fn a_program_reaches_its_listed_hosts_and_nothing_else() {
        let server = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = server.local_addr().unwrap().port().to_string();
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("socket");
        let _unix = UnixDatagram::bind(&path).unwrap();
        let command = McpCommand::new(["python3", "-c", PROGRAM, &port, path.to_str().unwrap()]).unwrap();
        let mut group = command.to_group(&BTreeMap::new());
        group.command_mut().stdout(Stdio::piped());
        let hosts = AllowedHosts::parse(&["localhost".to_owned()]).unwrap();
        let (mut child, listener) = match spawn(group, &Confinement::default(), &hosts) {
            Ok(started) => started,
            Err(error) => return assert!(error.to_string().contains("container"), "{error}"),
        };
        let mut output = child.stdout().take().unwrap();
        let mut printed = String::new();
        tokio::select! {
            read = output.read_to_string(&mut printed) => assert!(read.is_ok()),
            () = hosts.serve(listener, |_| ()) => unreachable!("serves until it is dropped"),
        }
        assert_eq!(printed, format!("listed\n{}\n0000000000000000\n", geteuid().as_raw()));
    }

    #[tokio::test]
    async fn a_missing_program_is_not_blamed_on_the_kernel() {
        let hosts = AllowedHosts::parse(&["localhost".to_owned()]).unwrap();
        let start = |program: &str| {
            let group = McpCommand::new([program]).unwrap().to_group(&BTreeMap::new());
            spawn(group, &Confinement::default(), &hosts).map(drop).map_err(|error| error.kind())
        };
        let expected = start("true").err().unwrap_or(io::ErrorKind::NotFound);
        assert_eq!(start("/no/such/program"), Err(expected));
    }
}
