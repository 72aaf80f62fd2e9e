//! OpenLDAP and Samba as a domain controller of Active Directory, for tests of directories.

use std::{
    env,
    fs::{self, Permissions},
    net::{IpAddr, Ipv4Addr, TcpListener},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Stdio,
    sync::atomic::{AtomicU8, Ordering},
};

use anyhow::{Context, ensure};
use data_encoding::BASE64;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, SanType};
use tempfile::TempDir;
use tokio::{io::AsyncWriteExt, process::Command, time::timeout};

use crate::{DEADLINE, Process, reserve_port};

/// A real directory server on loopback, in a folder and a process group of its own. It dies with this value.
pub struct Ldap {
    folder: TempDir,
    kind: Kind,
    address: IpAddr,
    ports: [u16; 2],
    server: Option<Process>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    OpenLdap,
    ActiveDirectory,
}

/// The password of everybody whom the tests make.
pub const PASSWORD: &str = "S3cret!word";

const SLAPD: &str = "include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload memberof
moduleload refint
moduleload syncprov
moduleload ppolicy
pidfile @DIR@/slapd.pid
TLSCACertificateFile @DIR@/ca.crt
TLSCertificateFile @DIR@/srv.crt
TLSCertificateKeyFile @DIR@/srv.key
TLSVerifyClient allow
# As Debian installs it. Otherwise every request is sent to syslog, whether there is one or not.
loglevel none
# Four for each of two cores. A connection gets half of them, and searches that stay open count.
threads 8
serverID 1
sizelimit unlimited
sortvals member
authz-regexp \"cn=aesp\" \"cn=admin,dc=ex,dc=test\"
database mdb
suffix \"dc=ex,dc=test\"
rootdn \"cn=admin,dc=ex,dc=test\"
rootpw secret
directory @DIR@/db
maxsize 1073741824
dbnosync
limits dn.exact=\"uid=limited,ou=people,dc=ex,dc=test\" size=2
limits dn.exact=\"uid=paging,ou=people,dc=ex,dc=test\" size=2 size.prtotal=unlimited
index objectClass,entryUUID,entryCSN eq
index uid,cn,mail,member eq
overlay refint
refint_attributes member
refint_nothing cn=admin,dc=ex,dc=test
overlay ppolicy
overlay syncprov
syncprov-checkpoint 100 10
syncprov-sessionlog 1000
database monitor
";

const SAMBA: &str = "[global]
netbios name = DC1
workgroup = ADTEST
realm = AD.TEST
server role = active directory domain controller
server services = ldap
private dir = @DIR@/dc/private
state directory = @DIR@/dc/state
cache directory = @DIR@/dc/cache
lock directory = @DIR@/dc
pid directory = @DIR@/dc
ncalrpc dir = @DIR@/dc/ncalrpc
interfaces = @IP@/8
bind interfaces only = yes
tls keyfile = @DIR@/srv.key
tls certfile = @DIR@/srv.crt
tls cafile = @DIR@/ca.crt
log level = 1
";

/// An empty organisation.
const SEED: &str = "dn: dc=ex,dc=test
objectClass: dcObject
objectClass: organization
o: ex

dn: ou=people,dc=ex,dc=test
objectClass: organizationalUnit

dn: ou=groups,dc=ex,dc=test
objectClass: organizationalUnit
";

fn program(path: &str) -> anyhow::Result<&str> {
    ensure!(Path::new(path).is_file(), "{path} is not there: run scripts/install-peers");
    Ok(path)
}

impl Ldap {
    /// Starts OpenLDAP with `dc=ex,dc=test`, which has `ou=people` and `ou=groups`, and with these entries below, LDIF. People called `limited` and
    /// `paging` get two entries a search; the second gets all if it asks page by page.
    ///
    /// # Errors
    /// When it is not installed or does not come up.
    pub async fn open(entries: &str) -> anyhow::Result<Self> {
        Self::open_with(entries, "").await
    }

    /// Starts it with one more overlay, such as `overlay memberof`.
    ///
    /// # Errors
    /// As [`open`](Self::open).
    pub async fn open_with(entries: &str, overlay: &str) -> anyhow::Result<Self> {
        program("/usr/sbin/slapd")?;
        program("/usr/bin/ldapmodify")?;
        let folder = tempfile::Builder::new().prefix("aesp-slapd-").tempdir()?;
        fs::create_dir(folder.path().join("db"))?;
        let address = IpAddr::V4(Ipv4Addr::LOCALHOST);
        let ports = [reserve_port()?, reserve_port()?];
        let mut ldap = Self { folder, kind: Kind::OpenLdap, address, ports, server: None };
        ldap.write(
            "slapd.conf",
            &SLAPD.replace("database monitor", &format!("{overlay}\ndatabase monitor")),
        )?;
        ldap.write("seed.ldif", &format!("{SEED}\n{entries}"))?;
        ldap.certificates()?;
        let mut seeded = Command::new("/usr/sbin/slapadd");
        seeded.arg("-q").arg("-f").arg(ldap.file("slapd.conf")).arg("-l").arg(ldap.file("seed.ldif"));
        let seeded = timeout(DEADLINE, seeded.output()).await??;
        ensure!(seeded.status.success(), "slapadd: {}", String::from_utf8_lossy(&seeded.stderr));
        ldap.start().await?;
        Ok(ldap)
    }

    /// Starts a copy of the domain `AD.TEST` that `scripts/install-peers` made.
    ///
    /// # Errors
    /// When it is not installed, may not listen on the ports of LDAP, or does not come up.
    pub async fn active_directory() -> anyhow::Result<Self> {
        program("/usr/sbin/samba")?;
        program("/usr/bin/ldapmodify")?;
        let home = env::var_os("HOME").context("HOME is not set")?;
        let peers = env::var_os("AESP_PEERS_DIR")
            .map_or_else(|| PathBuf::from(home).join(".cache/aesp"), PathBuf::from);
        let made = peers.join("active-directory/dc");
        ensure!(made.is_dir(), "{} is not there: run scripts/install-peers", made.display());
        // Its ports are fixed, so each has an address of its own.
        static NEXT: AtomicU8 = AtomicU8::new(100);
        let [.., high, low] = std::process::id().to_be_bytes();
        let address = Ipv4Addr::new(127, NEXT.fetch_add(1, Ordering::Relaxed), high, low.clamp(1, 254));
        TcpListener::bind((address, 389)).context("Samba needs port 389, which is for root")?;
        let folder = tempfile::Builder::new().prefix("aesp-samba-").tempdir()?;
        let copied = Command::new("cp").arg("-a").arg(&made).arg(folder.path().join("dc")).status();
        ensure!(timeout(DEADLINE, copied).await??.success(), "the domain can't be copied");
        let kind = Kind::ActiveDirectory;
        let mut ldap = Self { folder, kind, address: address.into(), ports: [389, 636], server: None };
        ldap.write("smb.conf", SAMBA)?;
        ldap.certificates()?;
        ldap.start().await?;
        Ok(ldap)
    }

    /// Starts it again after [`kill`](Self::kill), on its data.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn start(&mut self) -> anyhow::Result<()> {
        let command = match self.kind {
            Kind::OpenLdap => {
                let mut command = Command::new("/usr/sbin/slapd");
                command.arg("-h").arg(format!("{} {}", self.starttls(), self.url()));
                command.arg("-f").arg(self.file("slapd.conf")).args(["-d", "0"]);
                command
            }
            Kind::ActiveDirectory => {
                let mut command = Command::new("/usr/sbin/samba");
                command
                    .args(["-F", "-M", "single", "--no-process-group", "--debug-stdout", "-s"])
                    .arg(self.file("smb.conf"));
                command
            }
        };
        let server = Process::start(command, &self.file("log"))?;
        let search = async || self.run("ldapsearch", &["-s", "base", "-b", "", "supportedControl"], "").await;
        server.ready("the directory answers", search).await?;
        self.server = Some(server);
        Ok(())
    }

    /// Kills it, as a crash would.
    ///
    /// # Errors
    /// When it does not end.
    pub async fn kill(&mut self) -> anyhow::Result<()> {
        if let Some(mut server) = self.server.take() {
            server.kill().await?;
        }
        Ok(())
    }

    /// Stops it where it is: connections stay open, and nothing is answered.
    pub fn freeze(&self) {
        self.server.iter().for_each(Process::freeze);
    }

    /// Lets it go on.
    pub fn thaw(&self) {
        self.server.iter().for_each(Process::thaw);
    }

    /// Returns where it speaks TLS at once.
    #[must_use]
    pub fn url(&self) -> String {
        // Not by name: the tools of OpenLDAP take "localhost" for the machine's own.
        format!("ldaps://{}:{}", self.address, self.ports[1])
    }

    /// Returns where it begins TLS when it is asked to.
    #[must_use]
    pub fn starttls(&self) -> String {
        format!("ldap://{}:{}", self.address, self.ports[0])
    }

    /// Returns the authority of its certificate.
    #[must_use]
    pub fn ca(&self) -> PathBuf {
        self.file("ca.crt")
    }

    /// Returns a certificate by which a client is the administrator, and its key.
    #[must_use]
    pub fn client_certificate(&self) -> [PathBuf; 2] {
        [self.file("aesp.crt"), self.file("aesp.key")]
    }

    /// Returns the settings of a directory that is this server, TOML, to which more may be added.
    ///
    /// # Errors
    /// When the password's file can't be written.
    pub fn settings(&self) -> anyhow::Result<String> {
        let (kind, bind, password, base) = match self.kind {
            Kind::OpenLdap => ("ldap", ADMIN, "secret", "dc=ex,dc=test"),
            Kind::ActiveDirectory => ("active_directory", DOMAIN_ADMIN, DOMAIN_PASSWORD, "DC=ad,DC=test"),
        };
        self.write("password", password)?;
        Ok(format!(
            "kind = \"{kind}\"\nservers = [\"{}\"]\nbase = \"{base}\"\nbind = \"{bind}\"\npassword = \"file:{}\"\n",
            self.url(),
            self.file("password").display()
        ))
    }

    /// Changes entries, LDIF with or without `changetype`.
    ///
    /// # Errors
    /// What the server says.
    pub async fn change(&self, ldif: &str) -> anyhow::Result<()> {
        self.run("ldapmodify", &["-a"], ldif).await.map(drop)
    }

    /// Returns how many searches OpenLDAP has begun, with the one that asks.
    ///
    /// # Errors
    /// What the server says.
    pub async fn searches(&self) -> anyhow::Result<u64> {
        let asked = ["-LLL", "-s", "base", "-b", "cn=Search,cn=Operations,cn=Monitor", "monitorOpInitiated"];
        let answer = self.run("ldapsearch", &asked, "").await?;
        Ok(answer.split_whitespace().next_back().context("it does not count")?.parse()?)
    }

    async fn run(&self, program: &str, arguments: &[&str], input: &str) -> anyhow::Result<String> {
        let (name, password) = match self.kind {
            Kind::OpenLdap => (ADMIN, "secret"),
            Kind::ActiveDirectory => (DOMAIN_ADMIN, DOMAIN_PASSWORD),
        };
        let mut command = Command::new(format!("/usr/bin/{program}"));
        command.args(["-x", "-H", &self.url(), "-D", name, "-w", password]).args(arguments);
        command.env("LDAPTLS_CACERT", self.ca()).env("LDAPTLS_REQCERT", "demand");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
        let mut child = command.spawn()?;
        let mut stdin = child.stdin.take().context("standard input is piped")?;
        stdin.write_all(input.as_bytes()).await?;
        drop(stdin);
        let output = timeout(DEADLINE, child.wait_with_output()).await.context("it does not answer")??;
        ensure!(output.status.success(), "{program}: {}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    fn file(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn write(&self, name: &str, text: &str) -> anyhow::Result<()> {
        let text = text.replace("@DIR@", &self.folder.path().display().to_string());
        fs::write(self.file(name), text.replace("@IP@", &self.address.to_string()))?;
        fs::set_permissions(self.file(name), Permissions::from_mode(0o600))?;
        Ok(())
    }

    /// Makes an authority, and certificates of the server and of a client.
    fn certificates(&self) -> anyhow::Result<()> {
        let mut authority = CertificateParams::default();
        authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        authority.distinguished_name.push(DnType::CommonName, "the authority of a test");
        let key = KeyPair::generate()?;
        self.write("ca.crt", &authority.self_signed(&key)?.pem())?;
        let issuer = Issuer::new(authority, key);
        for (file, name) in [("srv", "localhost"), ("aesp", "aesp")] {
            let mut params = CertificateParams::new(vec![name.to_owned()])?;
            params.subject_alt_names.push(SanType::IpAddress(self.address));
            params.distinguished_name = rcgen::DistinguishedName::new();
            params.distinguished_name.push(DnType::CommonName, name);
            let key = KeyPair::generate()?;
            self.write(&format!("{file}.crt"), &params.signed_by(&key, &issuer)?.pem())?;
            self.write(&format!("{file}.key"), &key.serialize_pem())?;
        }
        Ok(())
    }
}

const ADMIN: &str = "cn=admin,dc=ex,dc=test";
const DOMAIN_ADMIN: &str = "administrator@ad.test";
const DOMAIN_PASSWORD: &str = "Passw0rd!x";

/// Returns the entry of somebody at OpenLDAP, LDIF.
#[must_use]
pub fn person(name: &str) -> String {
    format!(
        "dn: uid={name},ou=people,dc=ex,dc=test\nobjectClass: inetOrgPerson\ncn: {name}\nsn: x\nmail: {name}@ex.test\nuserPassword: {PASSWORD}\n\n"
    )
}

/// Returns the entry of a group at OpenLDAP, LDIF. Members are `uid=NAME` or `cn=GROUP`.
#[must_use]
pub fn group(name: &str, members: &[&str]) -> String {
    let mut text = format!("dn: cn={name},ou=groups,dc=ex,dc=test\nobjectClass: groupOfNames\n");
    for member in members {
        let unit = if member.starts_with("uid=") { "people" } else { "groups" };
        text += &format!("member: {member},ou={unit},dc=ex,dc=test\n");
    }
    text + "\n"
}

/// Returns the entry of somebody in Active Directory, LDIF.
#[must_use]
pub fn domain_user(name: &str) -> String {
    let password: Vec<u8> = format!("\"{PASSWORD}\"").encode_utf16().flat_map(u16::to_le_bytes).collect();
    format!(
        "dn: CN={name},CN=Users,DC=ad,DC=test\nobjectClass: user\nsAMAccountName: {name}\nuserPrincipalName: {name}@ad.test\n\
         userAccountControl: 512\nunicodePwd:: {}\n\n",
        BASE64.encode(&password)
    )
}

/// Returns the entry of a group in Active Directory, LDIF.
#[must_use]
pub fn domain_group(name: &str, members: &[&str]) -> String {
    let mut text =
        format!("dn: CN={name},CN=Users,DC=ad,DC=test\nobjectClass: group\nsAMAccountName: {name}\n");
    for member in members {
        text += &format!("member: CN={member},CN=Users,DC=ad,DC=test\n");
    }
    text + "\n"
}
