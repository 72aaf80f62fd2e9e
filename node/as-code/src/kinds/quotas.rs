use aesp_node_command::failure::Failure;
use aesp_proto::v1;
use serde::{Deserialize, Serialize};

use crate::{
    folder::Folder,
    kind::{Files, Kind, to_toml},
    tenant::Tenant,
};

const FILE: &str = "quotas.toml";

pub(super) struct Quotas;

/// 0 stands for the platform's default.
#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Limits {
    sessions: u32,
    calls_in_flight: u32,
    calls_per_second: u32,
    runtimes: u32,
}

impl Kind for Quotas {
    type Object = Limits;

    fn name(&self) -> &'static str {
        "quotas"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Limits>, Failure> {
        let v1::Quotas { sessions, calls_in_flight, calls_per_second, runtimes } = tenant.quotas;
        Ok(vec![Limits { sessions, calls_in_flight, calls_per_second, runtimes }])
    }

    async fn read(&self, _: &Tenant, folder: &Folder) -> Result<Vec<Limits>, Failure> {
        let Limits { sessions, calls_in_flight, calls_per_second, runtimes } = folder.toml(FILE)?;
        let aesp_tenant::Quotas { sessions, calls_in_flight, calls_per_second, runtimes } =
            v1::Quotas { sessions, calls_in_flight, calls_per_second, runtimes }.into();
        Ok(vec![Limits { sessions, calls_in_flight, calls_per_second, runtimes }])
    }

    fn key(&self, _: &Limits) -> String {
        String::new()
    }

    fn text(&self, limits: &Limits) -> String {
        to_toml(limits)
    }

    fn files(&self, objects: &[Limits]) -> Files {
        objects.iter().map(|limits| (FILE.to_owned(), to_toml(limits))).collect()
    }

    async fn put(&self, tenant: &Tenant, wanted: Limits, _: Option<Limits>) -> Result<(), Failure> {
        let Limits { sessions, calls_in_flight, calls_per_second, runtimes } = wanted;
        let quotas = Some(v1::Quotas { sessions, calls_in_flight, calls_per_second, runtimes });
        let request = v1::UpdateTenantQuotasRequest { tenant_id: tenant.id.clone(), quotas };
        tenant.client.tenants().update_tenant_quotas(request).await?;
        Ok(())
    }
}
