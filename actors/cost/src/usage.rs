//! Usage from outside the Host.

use std::sync::Arc;

use aesp_audit::Event;
use aesp_proto::{Error, ErrorCode, EventId, TenantId, Timestamp, v1};
use aesp_storage::{Blind, Kind, Row, Transaction};
use prost::Message;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::{
    Attribution, Costs, Ended, Micros, Quote, Snapshot,
    calendar::{self, DAY_MS},
    card,
    charge::Item,
    label,
    money::{MAX, bounded},
};

/// Older usage is charged, and counts towards no budget. Accounts are kept for longer.
pub(crate) const BUDGETED_DAYS: i64 = 90;
/// How far a client's clock may be ahead.
const SKEW_MS: i64 = 300_000;
const MAX_NOTES: usize = 16;

#[derive(Clone, Serialize, Deserialize)]
struct UsageKey {
    digest: [u8; 32],
    event: EventId,
    cost_micros: i64,
}

impl Row for UsageKey {
    const KIND: Kind = Kind::USAGE_KEY;
    type Key = Blind;
}

async fn earlier(tx: &Transaction, tenant: TenantId, key: &str) -> Result<(Blind, Option<UsageKey>), Error> {
    let key = tx.blind(tenant, Kind::USAGE_KEY, key).await?;
    Ok((key, tx.get(tenant, &key).await?))
}

/// Prices usage by its own cost, or by the rate card of its time.
fn priced(
    costs: &Snapshot,
    usage: &v1::AccountingEvent,
    tool: &str,
    at: Timestamp,
) -> Result<(Item, Option<u32>), Error> {
    let mut unit = card::unit(&usage.unit)?;
    let mut quantity = i128::from(bounded("the quantity", usage.quantity)?);
    let each = usage.unit_cost.map(|each| bounded("unit_cost", each)).transpose()?;
    let (cost, version) = match (usage.total_cost, each.map(|each| Micros::from(each) * quantity)) {
        (Some(total), Some(product)) if Micros::from(total) != product => {
            return Err(Error::invalid("total_cost is not quantity times unit_cost")
                .remedy("give only one of the two costs"));
        }
        (Some(total), _) => (bounded("total_cost", total)?.into(), None),
        (None, Some(product)) => (product, None),
        (None, None) => {
            let card = costs.card_at(at);
            let rates = card.map(|card| card.rates_of(tool)).unwrap_or_default();
            let rate = rates.iter().find(|rate| rate.unit == unit).ok_or_else(|| {
                Error::invalid(format!("no rate card of that time prices {tool:?} by {unit:?}"))
                    .remedy("give the usage its cost, or add a rate: aesp cost card add --help")
            })?;
            (rate.cost(&rate.tiers, quantity * i128::from(rate.scale())), card.map(|card| card.version))
        }
    };
    if unit == card::SECOND {
        unit = card::MILLISECOND.into();
        quantity *= 1_000;
    }
    let fit = |value: i128| i64::try_from(value).ok().filter(|value| *value <= MAX);
    let (quantity, cost_micros) = fit(quantity)
        .zip(fit(cost))
        .ok_or_else(|| Error::invalid("the usage is beyond 10^15 units or micro-units"))?;
    Ok((Item { unit, quantity, cost_micros, uncapped: None }, version))
}

/// Returns the time of the usage, at most `now`.
fn time_of(usage: &v1::AccountingEvent, now: Timestamp) -> Result<Timestamp, Error> {
    let at = calendar::given("timestamp_ms", usage.timestamp_ms)?.unwrap_or(now);
    if at.0 > now.0 + SKEW_MS {
        return Err(Error::invalid("the usage is dated in the future"));
    }
    Ok(at.min(now))
}

/// Sets the tool of an attribution, and its cost centre and project where the usage names them.
fn attribute(to: &mut Attribution, usage: &v1::AccountingEvent) -> Result<(), Error> {
    to.tool = label("resource_type", &usage.resource_type)?;
    if to.tool.is_empty() {
        return Err(Error::invalid("resource_type is missing: name what was used"));
    }
    for (own, given) in [(&mut to.cost_center, &usage.cost_center), (&mut to.project, &usage.project_id)] {
        *own = Some(label("a cost centre or project", given)?)
            .filter(|given| !given.is_empty())
            .unwrap_or(own.clone());
    }
    Ok(())
}

impl Costs {
    /// Charges usage in the tenant's own one of `events`, unless its key was seen. `to` has the principal with its labels.
    ///
    /// # Errors
    /// `STATE_CONFLICT` if the key was used for other usage; a budget's refusal; `INVALID_REQUEST`.
    pub async fn record_usage(
        &self,
        costs: &Snapshot,
        usage: &v1::AccountingEvent,
        key: &str,
        mut to: Attribution,
        mut events: Vec<Event>,
    ) -> Result<v1::RecordUsageResponse, Error> {
        let tenant = costs.tenant;
        let now = self.0.clock.now();
        if !(1..=256).contains(&key.len()) || usage.metadata.len() > MAX_NOTES {
            return Err(Error::invalid(format!(
                "usage has an idempotency_key of 1 to 256 bytes, and at most {MAX_NOTES} entries of metadata"
            )));
        }
        let plain = v1::AccountingEvent { metadata: Default::default(), ..usage.clone() };
        let digest = Sha256::digest(plain.encode_to_vec()).into();
        let answer = |row: UsageKey, replayed| {
            if row.digest != digest {
                return Err(Error::new(
                    ErrorCode::StateConflict,
                    "this idempotency_key was used for other usage",
                )
                .remedy("give each usage its own key"));
            }
            Ok(v1::RecordUsageResponse {
                event_id: row.event.to_string(),
                cost_micros: row.cost_micros,
                replayed,
            })
        };
        if let (_, Some(row)) = self.0.store.run_borrowing(|tx| Box::pin(earlier(tx, tenant, key))).await? {
            self.0.recorder.append(events).await?;
            return answer(row, true);
        }
        costs.settings().check_currency(&usage.currency)?;
        let at = time_of(usage, now)?;
        attribute(&mut to, usage)?;
        let (item, rate_card) = priced(costs, usage, &to.tool, at)?;
        let none = Snapshot::empty(tenant);
        let covered =
            self.cover(if now.0 - at.0 < BUDGETED_DAYS * DAY_MS { costs } else { &none }, &to, at).await?;
        let quote = Quote {
            at,
            to,
            rate_card,
            currency: costs.settings().currency().into(),
            rates: Vec::new(),
            argument_bytes: 0,
        };
        let charge = quote.charge_of(Ended::Succeeded, vec![item]);
        let mut reservation = self.reserve_amount(&covered, quote, charge.cost_micros.into(), &[]).await?;
        let uncharged = events.clone();
        let own = events
            .iter_mut()
            .find(|event| event.tenant == tenant)
            .ok_or_else(|| Error::internal("usage needs an event"))?;
        charge.annotate(own);
        own.details
            .fields
            .extend(usage.metadata.iter().map(|(name, text)| (format!("usage.{name}"), text.clone())));
        let row = UsageKey { digest, event: own.id, cost_micros: charge.cost_micros };
        let change = Arc::new((key.to_owned(), row, reservation.post(Some(&charge)), events, uncharged));
        let recorded = self.0.recorder.record_for(tenant, move |tx| {
            let change = Arc::clone(&change);
            Box::pin(async move {
                let (key, row, posting, events, uncharged) = &*change;
                let (key, first) = earlier(tx, tenant, key).await?;
                if let Some(first) = first {
                    return Ok(((first, true), uncharged.clone()));
                }
                posting.apply(tx).await?;
                tx.put(tenant, &key, row).await?;
                Ok::<_, Error>(((row.clone(), false), events.clone()))
            })
        });
        let (row, replayed) = recorded.await?;
        if !replayed {
            reservation.mark_charged(&charge);
        }
        answer(row, replayed)
    }
}
