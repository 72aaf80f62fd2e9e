use std::path::PathBuf;

use aesp_storage::Error;
use serde::{Deserialize, Serialize};

use crate::{SecretRef, http};

/// Which Azure Key Vault is used, and how the node logs in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct AzureConfig {
    /// For example `https://corp.vault.azure.net`.
    pub address: String,
    /// The name of the RSA key that wraps.
    pub key: String,
    /// How the node logs in.
    pub login: AzureLogin,
    /// `login = "managed-identity"`: empty for the machine's own, otherwise the client id of a user-assigned one.
    /// Other logins: the application's client id; `workload-identity` takes `AZURE_CLIENT_ID` if this is empty.
    pub client_id: String,
    /// The application's directory (tenant) id; `workload-identity` takes `AZURE_TENANT_ID` if this is empty.
    pub directory_id: String,
    /// `login = "client-credentials"`: the client secret, as a reference (`file:…` or `env:…`); read again at each login.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_secret: Option<SecretRef>,
    /// `login = "workload-identity"`: the file with the pod's token, read again at each login; absent for `AZURE_FEDERATED_TOKEN_FILE`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token_file: Option<PathBuf>,
    /// The authorities that the certificates of the vault and of `authority` must come from, PEM; absent for those of the system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
    /// Whether both may speak TLS 1.2 as well as 1.3.
    pub tls12: bool,
    /// Where tokens of applications come from; another one for national clouds.
    pub authority: String,
    /// Where tokens of managed identities come from.
    pub metadata: String,
    /// What tokens are for; another one for national clouds.
    pub resource: String,
}

/// How a node logs in at Azure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "kebab-case")]
pub enum AzureLogin {
    /// As the identity that Azure gave the machine.
    #[default]
    ManagedIdentity,
    /// As an application with a client secret.
    ClientCredentials,
    /// As an application that trusts the token of a Kubernetes service account (a federated credential).
    WorkloadIdentity,
}
aesp_proto::any_case!(AzureLogin);

const PUBLIC_CLOUD: &str = "https://login.microsoftonline.com";

impl Default for AzureConfig {
    fn default() -> Self {
        Self {
            address: String::new(),
            key: "aesp".into(),
            login: AzureLogin::ManagedIdentity,
            client_id: String::new(),
            directory_id: String::new(),
            client_secret: None,
            token_file: None,
            ca: None,
            tls12: false,
            authority: PUBLIC_CLOUD.into(),
            metadata: "http://169.254.169.254".into(),
            resource: "https://vault.azure.net".into(),
        }
    }
}

impl AzureConfig {
    /// Checks what can be checked without asking anybody.
    ///
    /// # Errors
    /// The name of the key that is wrong, and what would be right there.
    pub fn check(&self) -> Result<(), (&'static str, &'static str)> {
        let encrypted =
            |address: &str| address.starts_with("https://") && address.len() > 8 || http::is_local(address);
        if !encrypted(&self.address) {
            return Err(("address", "an address such as \"https://corp.vault.azure.net\""));
        }
        let word = |text: &str| {
            (1..=127).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-')
        };
        if !word(&self.key) {
            return Err(("key", "the name of a key: letters, digits and hyphens"));
        }
        if !encrypted(&self.authority) {
            return Err(("authority", "an https:// address"));
        }
        if !self.client_id.is_empty() && !word(&self.client_id) {
            return Err(("client_id", "a client id"));
        }
        if self.token_file.is_some() && self.login != AzureLogin::WorkloadIdentity {
            return Err(("token_file", "left out, unless login is \"workload-identity\""));
        }
        if self.login == AzureLogin::ClientCredentials {
            if self.client_id.is_empty() {
                return Err(("client_id", "the application's client id"));
            }
            if !word(&self.directory_id) {
                return Err(("directory_id", "the directory (tenant) id of the application"));
            }
            if !self.client_secret.as_ref().is_some_and(SecretRef::is_here) {
                return Err(("client_secret", "a reference to the client secret, `file:PATH` or `env:NAME`"));
            }
        } else if !http::is_link_local(&self.metadata) && !http::is_local(&self.metadata) {
            return Err((
                "metadata",
                "the address of the metadata service of this machine, http://169.254.169.254",
            ));
        }
        Ok(())
    }

    /// Fills in what a workload identity's settings leave out, from the variables that Azure's webhook gives a pod.
    ///
    /// Source: Azure Workload Identity, "Mutating Admission Webhook".
    pub(super) fn with_workload_identity(
        mut self,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Self, Error> {
        if self.login != AzureLogin::WorkloadIdentity {
            return Ok(self);
        }
        let needed = |key: &str, name: &str| {
            variable(name).filter(|value| !value.is_empty()).ok_or_else(|| {
                let remedy = "label the pod azure.workload.identity/use=true";
                Error::KeyProvider(format!("neither keys.azure.{key} nor {name} is set; {remedy}"))
            })
        };
        if self.client_id.is_empty() {
            self.client_id = needed("client_id", "AZURE_CLIENT_ID")?;
        }
        if self.directory_id.is_empty() {
            self.directory_id = needed("directory_id", "AZURE_TENANT_ID")?;
        }
        if self.token_file.is_none() {
            self.token_file = Some(needed("token_file", "AZURE_FEDERATED_TOKEN_FILE")?.into());
        }
        if self.authority == PUBLIC_CLOUD {
            self.authority = needed("authority", "AZURE_AUTHORITY_HOST").unwrap_or(self.authority);
        }
        Ok(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pods_variables_fill_in_what_the_settings_leave_out() {
        let login = AzureLogin::WorkloadIdentity;
        let config = AzureConfig { login, client_id: "own".into(), ..AzureConfig::default() };
        let filled = config.clone().with_workload_identity(|name| Some(name.into())).unwrap();
        assert_eq!((filled.client_id.as_str(), filled.directory_id.as_str()), ("own", "AZURE_TENANT_ID"));
        assert_eq!(filled.token_file, Some("AZURE_FEDERATED_TOKEN_FILE".into()));
        assert_eq!(filled.authority, "AZURE_AUTHORITY_HOST");
        let missing = config.with_workload_identity(|_| None).unwrap_err().to_string();
        assert!(missing.contains("keys.azure.directory_id nor AZURE_TENANT_ID"), "{missing}");
    }
}
