use aesp_proto::v1;
use clap::Subcommand;

use super::{context::Context, failure::Failure};

/// The keys that protect the data.
#[derive(Subcommand, Debug)]
pub enum Key {
    /// Show the key provider, the keys still wrapped under older master key versions, and unfinished rotations.
    #[command(visible_alias = "show", visible_alias = "list")]
    Status {
        /// Also show this tenant's keys.
        #[arg(long)]
        tenant: Option<String>,
    },
    /// Rotate the master key or, with --tenant, a tenant's data key. Existing keys or data are re-encrypted in the background.
    Rotate {
        /// The tenant whose data key to rotate.
        #[arg(long)]
        tenant: Option<String>,
    },
    /// Rewrap every tenant's keys under the latest version of the master key.
    Rewrap,
    /// Destroy a tenant's keys, which deletes the tenant. Data encrypted with them becomes unreadable, here and in every backup.
    Destroy {
        /// The tenant whose keys to destroy.
        #[arg(long)]
        tenant: String,
        /// The tenant's name again, as confirmation.
        #[arg(long, value_name = "NAME")]
        confirm: String,
    },
}

impl Key {
    /// Runs the command.
    pub async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let client = ctx.client()?;
        let mut keys = client.keys();
        match self {
            Self::Status { tenant } => {
                let request = v1::GetKeyStatusRequest { tenant_id: tenant.unwrap_or_default() };
                ctx.show("KeyStatus", keys.get_key_status(request).await?)
            }
            Self::Rotate { tenant: None } => {
                let answer = keys.rotate_master_key(v1::RotateMasterKeyRequest {}).await?;
                ctx.show("RotateMasterKeyResponse", answer)?;
                ctx.console.note("Next, until no key uses an older version:  aesp key status")
            }
            Self::Rotate { tenant: Some(tenant_id) } => {
                let answer = keys.rotate_data_key(v1::RotateDataKeyRequest { tenant_id }).await?;
                ctx.show("RotateDataKeyResponse", answer)?;
                ctx.console.note("Next, until the rotation is over:  aesp key status")
            }
            Self::Rewrap => {
                let answer = keys.rewrap_keys(v1::RewrapKeysRequest {}).await?;
                ctx.show("RewrapKeysResponse", answer)
            }
            Self::Destroy { tenant: tenant_id, confirm: confirm_name } => {
                let request = v1::DeleteTenantRequest { tenant_id: tenant_id.clone(), confirm_name };
                let answer = client.tenants().delete_tenant(request).await?;
                ctx.show("DeleteTenantResponse", answer)?;
                ctx.console.note(&format!(
                    "The keys of {tenant_id} are destroyed. Its configuration, accounts, contracts, roles, policies, sessions, outcomes of \
                     calls and the\nsensitive fields of its audit events can't be read any more, in this store and in every backup of it \
                     that holds no copy of the keys.\nWhat stays: its name, so that nobody else gets it, and its audit log as hashes, which \
                     still verifies."
                ))
            }
        }
    }
}
