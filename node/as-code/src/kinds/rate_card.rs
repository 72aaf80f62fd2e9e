//! The prices that hold now. A change is a new version of the card, which starts at once.

use aesp_cost::sheet;
use aesp_node_command::{failure::Failure, file};
use aesp_proto::v1;

use super::cost_settings;
use crate::{
    folder::Folder,
    kind::{Files, Kind},
    tenant::Tenant,
};

const FILE: &str = "rate-card.csv";

pub(super) struct RateCard;

async fn list(tenant: &Tenant, version: u32) -> Result<v1::ListRateCardsResponse, Failure> {
    let request = v1::ListRateCardsRequest { tenant_id: tenant.id.clone(), version };
    Ok(tenant.client.costs().list_rate_cards(request).await?.into_inner())
}

impl Kind for RateCard {
    type Object = Vec<v1::Rate>;

    fn name(&self) -> &'static str {
        "rate card"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Self::Object>, Failure> {
        let version = list(tenant, 0).await?.current_version;
        if version == 0 {
            return Ok(Vec::new());
        }
        let cards = list(tenant, version).await?.cards;
        Ok(cards.into_iter().map(|card| card.rates).filter(|rates| !rates.is_empty()).collect())
    }

    async fn read(&self, tenant: &Tenant, folder: &Folder) -> Result<Vec<Self::Object>, Failure> {
        let locale = cost_settings::locale(tenant, folder).await?;
        let rates = file::parse(&folder.path().join(FILE), |text| {
            let rates = sheet::rates(text, &locale.currency)
                .map_err(|why| Failure::usage(why, "correct the file; docs/guides/cost.md has its format"))?;
            Ok(aesp_cost::stored_rates(rates)?)
        })?;
        Ok(vec![rates])
    }

    fn key(&self, _: &Self::Object) -> String {
        String::new()
    }

    fn text(&self, rates: &Self::Object) -> String {
        sheet::write_rates(rates)
    }

    fn files(&self, cards: &[Self::Object]) -> Files {
        cards.iter().map(|rates| (FILE.to_owned(), self.text(rates))).collect()
    }

    async fn put(
        &self,
        tenant: &Tenant,
        rates: Self::Object,
        _: Option<Self::Object>,
    ) -> Result<(), Failure> {
        let card = v1::RateCard { rates, ..Default::default() };
        let request = v1::CreateRateCardRequest { tenant_id: tenant.id.clone(), card: Some(card) };
        tenant.client.costs().create_rate_card(request).await?;
        Ok(())
    }
}
