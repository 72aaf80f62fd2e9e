use std::{
    net::{Ipv4Addr, SocketAddr},
    path::PathBuf,
    time::Duration,
};

use aesp_keys::VaultConfig;
use serde::{Deserialize, Serialize};

/// Who makes certificates, and where revocation lists are fetched from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Config {
    /// Who makes them.
    pub issuer: IssuerKind,
    /// The folder with `ca.pem` and `ca.key` of the Host's own authority; absent for `pki` in the data directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub authority_dir: Option<PathBuf>,
    /// The names and addresses by which clients reach the node, for its certificate.
    pub names: Vec<String>,
    /// How long the node's certificate is to hold; 0 for what the issuer gives by itself.
    pub node_life_seconds: u32,
    /// The same for those of Runtimes.
    pub runtime_life_seconds: u32,
    /// URLs of revocation lists. They are signed, so plain HTTP is as good.
    pub crls: Vec<String>,
    /// How often they are fetched.
    pub crl_seconds: u32,
    /// The authorities that certificates of their https:// servers must come from, PEM; absent for those of the system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crl_ca: Option<PathBuf>,
    /// How often OCSP responders are asked, where a client's certificate names one; 0 for never.
    pub ocsp_seconds: u32,
    /// What holds when a responder does not answer, and said nothing before that still holds.
    pub ocsp_away: WhenUnknown,
    /// The PKI engine of Vault or OpenBao.
    pub vault: VaultPki,
    /// The ACME server.
    pub acme: Acme,
}

/// What holds for a certificate of which nobody says whether it was revoked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "lowercase")]
pub enum WhenUnknown {
    /// It is refused.
    #[default]
    Refuse,
    /// It goes as one that was not revoked.
    Accept,
}
aesp_proto::any_case!(WhenUnknown);

/// Who makes certificates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "lowercase")]
pub enum IssuerKind {
    /// Nobody makes the node's: somebody puts files where `[tls]` says. The development authority makes those of Runtimes, where its key is.
    #[default]
    Files,
    /// The Host's own authority makes the node's as well, so every node needs its key.
    Authority,
    /// A PKI engine of Vault or OpenBao.
    Vault,
    /// An ACME server makes the node's; the development authority those of Runtimes that enrol, for whom a node can answer no challenge.
    Acme,
}
aesp_proto::any_case!(IssuerKind);

/// The PKI engine of Vault or OpenBao.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct VaultPki {
    /// Where it is mounted.
    pub mount: String,
    /// The role for certificates of nodes.
    pub node_role: String,
    /// The role for certificates of Runtimes.
    pub runtime_role: String,
    /// The role of a client or Runtime that asks for its own; no node uses it.
    pub client_role: String,
    /// Where it is and how the node logs in, as `[keys.vault]`, whose own are used without this. Its `mount` and `key` mean nothing here.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub access: Option<VaultConfig>,
}

/// An ACME server, which convinces itself over HTTP that the node is who it says (HTTP-01).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Acme {
    /// The address of its directory.
    pub directory: String,
    /// Whom it writes to about the account, as `mailto:…`.
    pub contact: Vec<String>,
    /// Where the node answers its questions, which come to port 80 of each name. It listens only while it gets a certificate.
    pub listen: SocketAddr,
    /// The authorities that its certificate must come from, PEM; absent for those of the system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
}

impl Default for Acme {
    fn default() -> Self {
        Self {
            directory: String::new(),
            contact: Vec::new(),
            listen: (Ipv4Addr::UNSPECIFIED, 80).into(),
            ca: None,
        }
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            issuer: IssuerKind::Files,
            authority_dir: None,
            names: ["localhost", "127.0.0.1", "::1"].map(str::to_owned).into(),
            node_life_seconds: 0,
            runtime_life_seconds: 0,
            crls: Vec::new(),
            crl_seconds: 60,
            crl_ca: None,
            ocsp_seconds: 0,
            ocsp_away: WhenUnknown::Refuse,
            vault: VaultPki::default(),
            acme: Acme::default(),
        }
    }
}

impl Default for VaultPki {
    fn default() -> Self {
        Self {
            mount: "pki".into(),
            node_role: "aesp-node".into(),
            runtime_role: "aesp-runtime".into(),
            client_role: "aesp-client".into(),
            access: None,
        }
    }
}

impl Config {
    /// Returns how long the node's certificate is to hold.
    #[must_use]
    pub fn node_life(&self) -> Option<Duration> {
        life(self.node_life_seconds)
    }

    /// Returns how long certificates of Runtimes are to hold.
    #[must_use]
    pub fn runtime_life(&self) -> Option<Duration> {
        life(self.runtime_life_seconds)
    }
}

fn life(seconds: u32) -> Option<Duration> {
    (seconds > 0).then(|| Duration::from_secs(seconds.into()))
}
