//! TLS for a server, and certificates for its clients.

use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};

use super::Postgres;

/// The authority of a server's certificate. The server trusts it for clients too.
pub struct Authority {
    certificate: PathBuf,
    issuer: Issuer<'static, KeyPair>,
}

/// The files for `sslcert` and `sslkey`, PEM.
#[derive(Clone, Debug)]
pub struct ClientCertificate {
    /// The certificate.
    pub certificate: PathBuf,
    /// Its key.
    pub key: PathBuf,
}

impl Postgres {
    /// Turns TLS on, with a certificate for these host names and addresses. [`Postgres::authenticate`] can then require it.
    ///
    /// # Errors
    /// When the server is down.
    pub async fn enable_tls(&self, names: &[&str]) -> anyhow::Result<Authority> {
        let authority = Authority::new(self.folder().join("ca.pem"))?;
        self.install_certificate(&authority, names)?;
        self.set("ssl_ca_file", "root.crt").await?;
        self.set("ssl", "on").await?;
        Ok(authority)
    }

    fn install_certificate(&self, authority: &Authority, names: &[&str]) -> anyhow::Result<()> {
        let key = KeyPair::generate()?;
        let own = CertificateParams::new(Vec::from_iter(names.iter().map(|&name| name.to_owned())))?;
        self.write("server.crt", &own.signed_by(&key, &authority.issuer)?.pem())?;
        self.write("server.key", &key.serialize_pem())?;
        self.write("root.crt", &fs::read_to_string(&authority.certificate)?)
    }
}

impl Authority {
    fn new(certificate: PathBuf) -> anyhow::Result<Self> {
        let mut root = CertificateParams::default();
        root.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        root.distinguished_name.push(DnType::CommonName, "PostgreSQL test authority");
        let key = KeyPair::generate()?;
        fs::write(&certificate, root.self_signed(&key)?.pem())?;
        Ok(Self { certificate, issuer: Issuer::new(root, key) })
    }

    /// Returns the file for `sslrootcert`, PEM.
    #[must_use]
    pub fn certificate(&self) -> &Path {
        &self.certificate
    }

    /// Issues a certificate whose common name is `role`, as the method `cert` of `pg_hba.conf` needs it.
    ///
    /// # Errors
    /// When the files can't be written.
    pub fn client(&self, role: &str) -> anyhow::Result<ClientCertificate> {
        let pair = KeyPair::generate()?;
        let mut own = CertificateParams::default();
        own.distinguished_name.push(DnType::CommonName, role);
        let certificate = self.certificate.with_file_name(format!("client-{role}.pem"));
        let key = certificate.with_extension("key");
        fs::write(&certificate, own.signed_by(&pair, &self.issuer)?.pem())?;
        fs::write(&key, pair.serialize_pem())?;
        fs::set_permissions(&key, fs::Permissions::from_mode(0o600))?;
        Ok(ClientCertificate { certificate, key })
    }
}
