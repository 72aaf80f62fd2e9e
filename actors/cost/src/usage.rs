//! Usage from outside the Host.

mod dated;

use std::sync::Arc;

use aesp_audit::Event;
use aesp_proto::{Error, ErrorCode, EventId, TenantId, Timestamp, v1};
use aesp_storage::{Blind, Kind, Row, Transaction};
use prost::Message;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::{
    Attribution, Costs, Ended, Micros, Period, Quote, Snapshot, Zone, built_in,
    calendar::{self, DAY_MS, QUARTER_HOUR_MS},
    card,
    charge::Item,
    exact::Exact,
    label,
    money::{MAX, bounded, wire},
    number::Number,
    quantity::Quantity,
};

/// Older usage is charged, and counts only in periods that still run. Accounts are kept for longer after their end.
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

impl UsageKey {
    /// Returns whether this is the usage, also if its date was read in another time zone then.
    fn is_of(&self, usage: &v1::AccountingEvent, zone: &Zone) -> bool {
        let has_time = |at: Timestamp| self.digest == digest(usage, at);
        let at = Timestamp(usage.timestamp_ms);
        has_time(at) || midnights_elsewhere(zone, at).into_iter().any(has_time)
    }

    /// Answers a request with this key.
    fn answer(
        &self,
        usage: &v1::AccountingEvent,
        zone: &Zone,
        replayed: bool,
    ) -> Result<v1::RecordUsageResponse, Error> {
        if !self.is_of(usage, zone) {
            return Err(Error::new(
                ErrorCode::StateConflict,
                "this idempotency_key was used for other usage",
            )
            .remedy("give a new key only to usage that is not charged yet, or it is charged twice; to correct what is charged: aesp cost adjust --help"));
        }
        Ok(v1::RecordUsageResponse {
            event_id: self.event.to_string(),
            cost_micros: self.cost_micros,
            replayed,
        })
    }
}

fn digest(usage: &v1::AccountingEvent, at: Timestamp) -> [u8; 32] {
    let plain = v1::AccountingEvent { metadata: Default::default(), timestamp_ms: at.0, ..usage.clone() };
    Sha256::digest(plain.encode_to_vec()).into()
}

/// If a day begins at this time, returns when that date begins in other time zones, from UTC+14 to UTC-12.
fn midnights_elsewhere(zone: &Zone, at: Timestamp) -> Vec<Timestamp> {
    let begins_day = |time: Timestamp| zone.period(Period::Day, time).start == time;
    if !begins_day(at) {
        return Vec::new();
    }
    let Some(in_utc) = Zone::default().day(&zone.format("%Y-%m-%d", at)) else { return Vec::new() };
    let all = (-56..=48_i64).map(|quarters| Timestamp(in_utc.0 + quarters * QUARTER_HOUR_MS));
    // Another midnight of this zone is another date.
    all.filter(|time| !begins_day(*time)).collect()
}

async fn earlier(tx: &Transaction, tenant: TenantId, key: &str) -> Result<(Blind, Option<UsageKey>), Error> {
    let key = tx.blind(tenant, Kind::USAGE_KEY, key).await?;
    Ok((key, tx.get(tenant, &key).await?))
}

/// Usage with its cost, before that is rounded.
struct Priced {
    /// The unit that charges count in.
    unit: String,
    quantity: Quantity,
    cost: Exact,
    rate_card: Option<u32>,
}

impl Priced {
    fn item(self, cost: Micros) -> Result<Item, Error> {
        Ok(Item {
            unit: self.unit,
            quantity: wire(self.quantity.whole())?,
            quantity_decimal: Some(self.quantity),
            cost_micros: wire(cost)?,
            uncapped: None,
        })
    }
}

/// Reads the field `NAME_decimal`, which stands in place of the integer `NAME`.
fn decimal_field<T>(
    name: &str,
    text: &str,
    has_integer: bool,
    convert: fn(&Number) -> Result<T, &'static str>,
) -> Result<T, Error> {
    if has_integer {
        return Err(Error::invalid(format!("give {name} or {name}_decimal, not both")));
    }
    let read = Number::plain(text).and_then(|number| convert(&number));
    read.map_err(|why| Error::invalid(format!("{name}_decimal can't be {text:?}: {why}")))
}

fn quantity(usage: &v1::AccountingEvent) -> Result<Quantity, Error> {
    if usage.quantity_decimal.is_empty() {
        return Ok(Quantity::of(bounded("the quantity", usage.quantity)?));
    }
    decimal_field("quantity", &usage.quantity_decimal, usage.quantity != 0, Quantity::from_number)
}

fn amount(name: &str, micros: Option<i64>, decimal: &str) -> Result<Option<Exact>, Error> {
    if decimal.is_empty() {
        return micros.map(|micros| bounded(name, micros).map(Exact::of_micros)).transpose();
    }
    decimal_field(name, decimal, micros.is_some(), Exact::from_number).map(Some)
}

/// Returns the cost that usage states itself.
fn own_cost(usage: &v1::AccountingEvent, quantity: Quantity) -> Result<Option<Exact>, Error> {
    let total = amount("total_cost", usage.total_cost, &usage.total_cost_decimal)?;
    let each = amount("unit_cost", usage.unit_cost, &usage.unit_cost_decimal)?;
    let product = each.map(|each| each.times(quantity));
    if let (Some(total), Some(product)) = (total, product)
        && Exact((total.0 - product.0).abs()).floor() > 0
    {
        return Err(Error::invalid("total_cost is not quantity times unit_cost")
            .remedy("give only one of the two costs"));
    }
    Ok(total.or(product))
}

/// Prices usage by its own cost, or by the rate card of its time.
fn priced(costs: &Snapshot, usage: &v1::AccountingEvent, tool: &str, at: Timestamp) -> Result<Priced, Error> {
    let unit = card::unit(&usage.unit)?;
    let given = quantity(usage)?;
    let mut priced = Priced { unit: unit.clone(), quantity: given, cost: Exact::default(), rate_card: None };
    if unit == card::SECOND {
        priced.unit = card::MILLISECOND.into();
    }
    if let Some(cost) = own_cost(usage, given)? {
        priced.quantity = built_in::convert(given, &unit, &priced.unit);
        priced.cost = cost;
    } else {
        let card = costs.card_at(at);
        let rates = card.map(|card| card.rates_of(tool)).unwrap_or_default();
        let rate = built_in::rate_for(&rates, &unit).ok_or_else(|| {
            Error::invalid(format!("no rate card of that time prices {tool:?} by {unit:?}"))
                .remedy("give the usage its cost, or add a rate: aesp cost card add --help")
        })?;
        rate.measured_unit().clone_into(&mut priced.unit);
        priced.quantity = built_in::convert(given, &unit, &priced.unit);
        priced.cost = rate.exact_cost(&rate.tiers, priced.quantity);
        priced.rate_card = card.map(|card| card.version);
    }
    if priced.quantity > Quantity::of(MAX) || priced.cost > Exact::of_micros(MAX) {
        return Err(Error::invalid("the usage is beyond 10^15 units or micro-units"));
    }
    Ok(priced)
}

/// Returns the time of the usage, at most `now`.
fn time_of(usage: &v1::AccountingEvent, now: Timestamp) -> Result<Timestamp, Error> {
    let at = calendar::given("timestamp_ms", usage.timestamp_ms)?.unwrap_or(now);
    if at.0 > now.0 + SKEW_MS {
        return Err(Error::invalid("the usage is dated in the future"));
    }
    if at < calendar::FIRST_BILLED {
        return Err(Error::invalid("the usage is dated before the year 2000, so no statement could have it"));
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

/// Says how to book usage that a budget's past period refuses. A higher amount would also hold for the period that runs.
fn late_remedy(zone: &Zone, at: Timestamp, cost: Micros) -> String {
    format!(
        "to book it without raising the present limit, leave this usage out, and give its tool, cost centre, project and principal to: aesp cost adjust {} --month {} --reason TEXT",
        crate::decimal(cost),
        zone.format("%Y-%m", at)
    )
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
        let zone = &costs.settings().zone;
        if let Some(row) = self.repeated(tenant, key, &events).await? {
            return row.answer(usage, zone, true);
        }
        costs.settings().check_currency(&usage.currency)?;
        let at = time_of(usage, now)?;
        attribute(&mut to, usage)?;
        let priced = priced(costs, usage, &to.tool, at)?;
        let mut covered = self.cover(costs, &to, at).await?;
        if now.0 - at.0 >= BUDGETED_DAYS * DAY_MS {
            covered.drop_ended(now);
        }
        covered.lacks_principal = usage.principal_id.is_empty();
        covered.late_remedy = Some(late_remedy(zone, at, priced.cost.ceil()));
        let quote = Quote {
            at,
            to,
            rate_card: priced.rate_card,
            currency: costs.settings().currency().into(),
            rates: Vec::new(),
            argument_bytes: 0,
        };
        let mut reservation =
            match self.reserve_amount(&covered, quote.clone(), priced.cost.ceil(), &[]).await {
                Ok(reservation) => reservation,
                // What it lacks may have gone to an earlier request with this key, which was still running.
                Err(shortfall) => {
                    let row = self.repeated(tenant, key, &events).await?.ok_or(shortfall)?;
                    return row.answer(usage, zone, true);
                }
            };
        let cost = self.0.remainders.round(tenant, &quote.to, &priced.unit, priced.cost);
        let charge = quote.charge_of(Ended::Succeeded, vec![priced.item(cost)?]);
        let uncharged = events.clone();
        let own = events
            .iter_mut()
            .find(|event| event.tenant == tenant)
            .ok_or_else(|| Error::internal("usage needs an event"))?;
        charge.annotate(own);
        own.details
            .fields
            .extend(usage.metadata.iter().map(|(name, text)| (format!("usage.{name}"), text.clone())));
        let digest = digest(usage, Timestamp(usage.timestamp_ms));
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
        row.answer(usage, zone, replayed)
    }

    /// Returns what is stored under a key that was seen before, once the repeat's events are recorded.
    async fn repeated(
        &self,
        tenant: TenantId,
        key: &str,
        events: &[Event],
    ) -> Result<Option<UsageKey>, Error> {
        let (_, row) = self.0.store.run_borrowing(|tx| Box::pin(earlier(tx, tenant, key))).await?;
        if row.is_some() {
            self.0.recorder.append(events.to_vec()).await?;
        }
        Ok(row)
    }
}
