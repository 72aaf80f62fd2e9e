use aesp_proto::v1;
use clap::{Args, Subcommand};

use super::{context::Context, failure::Failure, page::Page, tenant_config::TenantConfig};

const COLUMNS: &[&str] = &["name", "tenant_id", "status", "display_name", "created_at_ms"];

#[derive(Subcommand, Debug)]
pub(crate) enum Tenant {
    /// Create a tenant.
    Create {
        /// A unique name of lower-case letters, digits and hyphens.
        name: String,
        /// A human-readable name.
        #[arg(long, default_value = "")]
        display_name: String,
        #[command(flatten)]
        quotas: Quotas,
    },
    /// List tenants.
    List(Page),
    /// Show a tenant, by name or id.
    Show {
        /// The tenant, by name or id.
        tenant: String,
    },
    /// Show a tenant's quota usage.
    Usage {
        /// The tenant, by name or id.
        tenant: String,
    },
    /// Suspend a tenant: refuse new calls and cancel running ones.
    Suspend {
        /// The tenant, by name or id.
        tenant: String,
        /// Why the tenant is suspended.
        #[arg(long)]
        reason: String,
    },
    /// Resume a suspended tenant.
    Resume {
        /// The tenant, by name or id.
        tenant: String,
    },
    /// Delete a tenant by destroying its keys, which makes its data unreadable. The audit log stays verifiable.
    Delete {
        /// The tenant, by name or id.
        tenant: String,
        /// The tenant's name again, as confirmation.
        #[arg(long, value_name = "NAME")]
        confirm: String,
    },
    /// Change a tenant's quotas. Omitted ones stay unchanged, and 0 is the platform's default.
    Quota {
        /// The tenant, by name or id.
        tenant: String,
        #[command(flatten)]
        quotas: Quotas,
    },
    /// Manage a tenant's configuration.
    #[command(subcommand)]
    Config(TenantConfig),
}

/// 0 stands for the platform's default.
#[derive(Args, Debug)]
pub(crate) struct Quotas {
    /// The maximum number of concurrent sessions.
    #[arg(long)]
    sessions: Option<u32>,
    /// The maximum number of concurrent calls.
    #[arg(long)]
    calls_in_flight: Option<u32>,
    /// The maximum number of calls per second.
    #[arg(long)]
    calls_per_second: Option<u32>,
    /// The maximum number of connected Runtimes.
    #[arg(long)]
    runtimes: Option<u32>,
}

impl Quotas {
    fn over(self, stored: v1::Quotas) -> v1::Quotas {
        v1::Quotas {
            sessions: self.sessions.unwrap_or(stored.sessions),
            calls_in_flight: self.calls_in_flight.unwrap_or(stored.calls_in_flight),
            calls_per_second: self.calls_per_second.unwrap_or(stored.calls_per_second),
            runtimes: self.runtimes.unwrap_or(stored.runtimes),
        }
    }
}

impl Tenant {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        if let Self::Config(command) = self {
            return command.run(ctx).await;
        }
        let mut tenants = ctx.client()?.tenants();
        let tenant = match self {
            Self::Create { name, display_name, quotas } => {
                let quotas = Some(quotas.over(v1::Quotas::default()));
                let request = v1::CreateTenantRequest { name, display_name, quotas, ..Default::default() };
                tenants.create_tenant(request).await?
            }
            Self::Show { tenant: tenant_id } => {
                tenants.get_tenant(v1::GetTenantRequest { tenant_id }).await?
            }
            Self::Suspend { tenant: tenant_id, reason } => {
                tenants.suspend_tenant(v1::SuspendTenantRequest { tenant_id, reason }).await?
            }
            Self::Resume { tenant: tenant_id } => {
                tenants.resume_tenant(v1::ResumeTenantRequest { tenant_id }).await?
            }
            Self::Quota { tenant: tenant_id, quotas } => {
                let request = v1::GetTenantRequest { tenant_id: tenant_id.clone() };
                let read = tenants.get_tenant(request).await.map_err(Failure::from);
                let found = read.map(|tenant| tenant.into_inner().quotas);
                let stored = crate::update::readable(ctx, found, "the tenant's quotas")?.unwrap_or_default();
                let request = v1::UpdateTenantQuotasRequest { tenant_id, quotas: Some(quotas.over(stored)) };
                tenants.update_tenant_quotas(request).await?
            }
            Self::List(page) => {
                let answer = tenants.list_tenants(v1::ListTenantsRequest { page: page.into() }).await?;
                return ctx.show_list("ListTenantsResponse", answer, "tenants", COLUMNS);
            }
            Self::Usage { tenant: tenant_id } => {
                let answer = tenants.get_tenant_usage(v1::GetTenantUsageRequest { tenant_id }).await?;
                return ctx.show("TenantUsage", answer);
            }
            Self::Delete { tenant: tenant_id, confirm: confirm_name } => {
                let request = v1::DeleteTenantRequest { tenant_id, confirm_name };
                return ctx.show("DeleteTenantResponse", tenants.delete_tenant(request).await?);
            }
            Self::Config(_) => unreachable!("handled above"),
        };
        ctx.show("Tenant", tenant)
    }
}
