//! How amounts and dates are read.

use aesp_cost::Zone;
use aesp_node_command::{failure::Failure, when};
use aesp_proto::v1;

/// The tenant's currency and time zone, in which amounts and dates are read.
#[derive(Debug)]
pub struct Locale {
    /// An ISO 4217 code.
    pub currency: String,
    /// The zone of days and months.
    pub zone: Zone,
}

impl Locale {
    /// Fetches a tenant's.
    pub async fn of(client: &aesp_sdk::Client, tenant_id: String) -> Result<Self, Failure> {
        let settings =
            client.costs().get_cost_settings(v1::GetCostSettingsRequest { tenant_id }).await?.into_inner();
        Ok(Self { currency: settings.currency, zone: Zone::named(&settings.time_zone)? })
    }

    /// Reads a time. A date or a month alone begins in the tenant's time zone; `other` reads the rest.
    pub fn time(&self, text: &str, other: fn(&str) -> Result<i64, String>) -> Result<i64, String> {
        let local = self.zone.day(text.trim()).or_else(|| Some(self.zone.month(text).ok()?.start));
        local.map_or_else(|| other(text), |at| Ok(at.0))
    }

    /// Reads a flag's time; 0 if it is absent.
    pub fn flag(&self, name: &str, text: Option<&str>, is_past: bool) -> Result<i64, Failure> {
        let read =
            text.map_or(Ok(0), |text| self.time(text, if is_past { when::past } else { when::future }));
        read.map_err(|why| Failure::usage(format!("{name} is not a time"), why))
    }
}
