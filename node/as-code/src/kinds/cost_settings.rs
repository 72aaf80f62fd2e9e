use std::collections::BTreeMap;

use aesp_cost::Zone;
use aesp_node_command::failure::Failure;
use aesp_proto::v1;
use serde::{Deserialize, Serialize};

use crate::{
    folder::Folder,
    kind::{Files, Kind, to_toml},
    locale::Locale,
    tenant::Tenant,
};

const FILE: &str = "cost-settings.toml";

pub(super) struct CostSettings;

/// The weights of the other cost centres, by the one whose costs they share.
type Shared = BTreeMap<String, BTreeMap<String, u32>>;

/// What is missing in it stays unchanged.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SettingsFile {
    currency: Option<String>,
    time_zone: Option<String>,
    shared: Option<Shared>,
}

#[derive(Clone, Serialize)]
pub(super) struct Settings {
    currency: String,
    time_zone: String,
    shared: Shared,
}

async fn stored(tenant: &Tenant) -> Result<Settings, Failure> {
    let request = v1::GetCostSettingsRequest { tenant_id: tenant.id.clone() };
    let stored = tenant.client.costs().get_cost_settings(request).await?.into_inner();
    let shared = stored.shared.into_iter().map(|rule| (rule.cost_center, rule.weights.into_iter().collect()));
    Ok(Settings { currency: stored.currency, time_zone: stored.time_zone, shared: shared.collect() })
}

/// Returns the settings that the tenant has once the folder is applied.
async fn wanted(tenant: &Tenant, folder: &Folder) -> Result<Settings, Failure> {
    let mut settings = stored(tenant).await?;
    if !folder.has(&[FILE]) {
        return Ok(settings);
    }
    let file: SettingsFile = folder.toml(FILE)?;
    if let Some(currency) = file.currency {
        settings.currency = currency.trim().to_uppercase();
    }
    if let Some(name) = file.time_zone {
        let zone = Zone::named(&name).map_err(|error| Failure::from(error).about(FILE))?;
        zone.name().clone_into(&mut settings.time_zone);
    }
    if let Some(shared) = file.shared {
        settings.shared = shared;
    }
    Ok(settings)
}

/// Returns the currency and the time zone in which the folder's amounts and dates are read.
pub(super) async fn locale(tenant: &Tenant, folder: &Folder) -> Result<Locale, Failure> {
    let settings = wanted(tenant, folder).await?;
    Ok(Locale { currency: settings.currency, zone: Zone::named(&settings.time_zone)? })
}

impl Kind for CostSettings {
    type Object = Settings;

    fn name(&self) -> &'static str {
        "cost settings"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Settings>, Failure> {
        Ok(vec![stored(tenant).await?])
    }

    async fn read(&self, tenant: &Tenant, folder: &Folder) -> Result<Vec<Settings>, Failure> {
        Ok(vec![wanted(tenant, folder).await?])
    }

    fn key(&self, _: &Settings) -> String {
        String::new()
    }

    fn text(&self, settings: &Settings) -> String {
        to_toml(settings)
    }

    fn files(&self, objects: &[Settings]) -> Files {
        objects.iter().map(|settings| (FILE.to_owned(), to_toml(settings))).collect()
    }

    async fn put(&self, tenant: &Tenant, wanted: Settings, held: Option<Settings>) -> Result<(), Failure> {
        // Naming the default currency would fix it, once there are charges.
        let keeps_currency = held.is_some_and(|held| held.currency == wanted.currency);
        let shared = wanted.shared.into_iter().map(|(cost_center, weights)| v1::SharedCost {
            cost_center,
            weights: weights.into_iter().collect(),
        });
        let settings = v1::CostSettings {
            currency: if keeps_currency { String::new() } else { wanted.currency },
            time_zone: wanted.time_zone,
            shared: shared.collect(),
        };
        let request = v1::SetCostSettingsRequest { tenant_id: tenant.id.clone(), settings: Some(settings) };
        tenant.client.costs().set_cost_settings(request).await?;
        Ok(())
    }
}
