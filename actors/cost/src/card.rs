//! Rate cards: versions of a tenant's prices, of which the last to start holds, until its end.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use aesp_proto::{Error, ErrorCode, TenantId, Timestamp, v1};
use aesp_storage::{Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{Settings, calendar, closings, label, measure, rate::Rate};

const MAX_RATES: usize = 10_000;
const MAX_CARDS: usize = 1_000;
/// So that a charge fits one field of its audit event.
const MAX_UNITS: usize = 16;
pub(crate) const CALL: &str = "call";
pub(crate) const BYTE: &str = "byte";
/// Priced in seconds, and measured in milliseconds.
pub(crate) const SECOND: &str = "second";
pub(crate) const MILLISECOND: &str = "millisecond";

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Card {
    pub(crate) version: u32,
    pub(crate) starts_at: Timestamp,
    pub(crate) ends_at: Option<Timestamp>,
    /// Whether the card before it holds again from its end. After one that release 0.2.0 stored, none holds.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) interrupts: bool,
    /// Whether a tag such as `max-units:bytes` caps its rates by `byte` and `second`. A card that was stored without that keeps its prices.
    #[serde(default)]
    pub(crate) reads_cap_spellings: bool,
    /// By tool, or by a prefix and `*`.
    rates: BTreeMap<String, Vec<Arc<Rate>>>,
}

impl Row for Card {
    const KIND: Kind = Kind::RATE_CARD;
    const TRACKED: bool = true;
    type Key = u32;
}

/// Returns a unit's name as rates have it.
pub(crate) fn unit(text: &str) -> Result<String, Error> {
    let unit = text.trim().to_lowercase().replace([' ', '-'], "_").replace('/', "_per_");
    let is_plain = unit.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    if !is_plain || !(1..=32).contains(&unit.len()) {
        return Err(Error::invalid(format!("the unit {text:?} is not 1 to 32 letters, digits or `_`")));
    }
    Ok(match unit.as_str() {
        "calls" | "seconds" | "bytes" => unit.trim_end_matches('s').to_owned(),
        _ => unit,
    })
}

impl Card {
    pub(crate) fn from_wire(wire: &v1::RateCard, version: u32, now: Timestamp) -> Result<Self, Error> {
        if wire.rates.len() > MAX_RATES {
            return Err(Error::invalid(format!("a rate card has at most {MAX_RATES} rates")));
        }
        let mut rates = BTreeMap::<String, Vec<Arc<Rate>>>::new();
        for given in &wire.rates {
            let tool = label("a tool", &given.tool)?;
            let about =
                |why: &str| Error::invalid(format!("the rate for {tool:?} by {:?}: {why}", given.unit));
            if tool.is_empty() || tool.strip_suffix('*').unwrap_or(&tool).contains('*') {
                return Err(about("its tool is a name, a prefix and `*`, or `*`"));
            }
            let rate = Rate::from_wire(given).map_err(|error| about(error.message()))?;
            let same_tool = rates.entry(tool.clone()).or_default();
            if same_tool.iter().any(|other| measure::is_same(&other.unit, &rate.unit)) {
                return Err(about("the card has it twice"));
            }
            same_tool.push(Arc::new(rate));
        }
        let starts_at = calendar::given("starts_at_ms", wire.starts_at_ms)?.unwrap_or(now);
        let ends_at = calendar::given("ends_at_ms", wire.ends_at_ms)?;
        if ends_at.is_some_and(|end| end <= starts_at) {
            return Err(Error::invalid("the rate card ends before it starts")
                .remedy("give it a start before its end; without one it starts now"));
        }
        let interrupts = ends_at.is_some();
        let card = Self { version, starts_at, ends_at, interrupts, reads_cap_spellings: true, rates };
        match card.rates.keys().find(|tool| card.rates_of(tool.trim_end_matches('*')).len() > MAX_UNITS) {
            Some(tool) => Err(Error::invalid(format!("{tool:?} is priced by more than {MAX_UNITS} units"))),
            None => Ok(card),
        }
    }

    /// Returns a tool's rate for each unit: that of its name, or of the longest prefix.
    pub(crate) fn rates_of(&self, tool: &str) -> Vec<Arc<Rate>> {
        let mut rates = self.rates_by_spelling(tool);
        if rates.len() > 1 {
            let mut units = BTreeSet::new();
            rates.retain(|rate| units.insert(measure::identity(&rate.unit)));
        }
        rates
    }

    /// Returns a tool's rate for each spelling of a unit, the closest first. A charge has the spelling of the rate that priced it.
    pub(crate) fn rates_by_spelling(&self, tool: &str) -> Vec<Arc<Rate>> {
        let mut found = self.rates.get(tool).cloned().unwrap_or_default();
        let mut pattern = tool.to_owned();
        loop {
            pattern.push('*');
            for rate in self.rates.get(&pattern).into_iter().flatten() {
                if found.iter().all(|closer| closer.unit != rate.unit) {
                    found.push(Arc::clone(rate));
                }
            }
            pattern.pop();
            if pattern.pop().is_none() {
                return found;
            }
        }
    }

    fn to_wire(&self, currency: &str, with_rates: bool) -> v1::RateCard {
        let rates = if with_rates {
            self.rates.iter().flat_map(|(tool, rates)| rates.iter().map(|rate| rate.to_wire(tool))).collect()
        } else {
            Vec::new()
        };
        v1::RateCard {
            version: self.version,
            starts_at_ms: self.starts_at.0,
            ends_at_ms: self.ends_at.map_or(0, |end| end.0),
            currency: currency.to_owned(),
            rates,
        }
    }

    pub(crate) fn has_monthly_tiers(&self) -> bool {
        self.rates.values().flatten().any(|rate| !rate.monthly_tiers.is_empty())
    }

    /// Returns the names and prefixes that it has rates for.
    pub(crate) fn tools(&self) -> impl Iterator<Item = &str> {
        self.rates.keys().map(String::as_str)
    }

    pub(crate) fn has_ended(&self, at: Timestamp) -> bool {
        self.ends_at.is_some_and(|end| end <= at)
    }

    /// Returns when a later card replaces this temporary one for good, if that is before its end.
    fn cut_short_at<'a>(&self, cards: impl Iterator<Item = &'a Self>) -> Option<Timestamp> {
        let starts = cards.filter(|other| !other.interrupts).map(|other| other.starts_at);
        let next = starts.filter(|start| *start > self.starts_at).min()?;
        (self.interrupts && !self.has_ended(next)).then_some(next)
    }

    /// Returns whether a stored card has this new one's start, or would keep it from holding at its end.
    fn conflicts_with(&self, stored: &Self) -> bool {
        let cuts_short = self.ends_at.is_some_and(|end| {
            let is_nested = stored.interrupts && stored.ends_at.is_some_and(|own_end| own_end < end);
            self.starts_at < stored.starts_at && stored.starts_at < end && !is_nested
        });
        cuts_short || self.starts_at == stored.starts_at
    }
}

/// Returns the card that holds at a time, of cards in the order of their starts.
pub(crate) fn holding<'a>(
    mut cards: impl DoubleEndedIterator<Item = &'a Card>,
    at: Timestamp,
) -> Option<&'a Card> {
    let is_over = |card: &Card| card.interrupts && card.has_ended(at);
    let last = cards.rfind(|card| card.starts_at <= at && !is_over(card))?;
    (!last.has_ended(at)).then_some(last)
}

/// Returns rates in the order and the spelling that a stored card has.
///
/// # Errors
/// `INVALID_REQUEST`.
pub fn stored_rates(rates: Vec<v1::Rate>) -> Result<Vec<v1::Rate>, Error> {
    let card = Card::from_wire(&v1::RateCard { rates, ..Default::default() }, 0, Timestamp::default())?;
    Ok(card.to_wire("", true).rates)
}

/// Adds a rate card.
///
/// # Errors
/// `STATE_CONFLICT` if it has another's start, if a later one would cut it short, or if it would replace one in a closed month; `INVALID_REQUEST`.
pub async fn add_card(
    tx: &Transaction,
    tenant: TenantId,
    wire: &v1::RateCard,
    now: Timestamp,
) -> Result<v1::RateCard, Error> {
    let settings = Settings::load(tx, tenant).await?;
    settings.check_currency(&wire.currency)?;
    let mut others = tx.scan_all::<Card>(tenant, Vec::new()).await?;
    if others.len() >= MAX_CARDS {
        return Err(Error::invalid(format!("a tenant has at most {MAX_CARDS} rate cards")));
    }
    let card = Card::from_wire(wire, others.last().map_or(1, |last| last.version + 1), now)?;
    if let Some(other) = others.iter().find(|other| card.conflicts_with(other)) {
        let message = format!(
            "the rate card overlaps version {}, which starts at {}",
            other.version,
            other.starts_at.rfc3339().unwrap_or_default()
        );
        return Err(Error::new(ErrorCode::StateConflict, message)
            .remedy("give it another start or end; aesp cost card list shows the others"));
    }
    let lasting = Vec::from_iter(others.iter().filter(|other| !other.interrupts));
    if !card.interrupts
        && let Some(newer) =
            lasting.iter().find(|other| card.starts_at < other.starts_at && other.starts_at <= now)
    {
        let message = format!(
            "the rate card would price no call: version {} starts after it, and has started",
            newer.version
        );
        let later = others.iter().map(|other| other.starts_at).filter(|start| card.starts_at < *start);
        let next_start = later.min().and_then(Timestamp::rfc3339).unwrap_or_default();
        let remedy = format!(
            "leave out the start, so that it starts now; to price the time before the next card, give it the end {next_start}"
        );
        return Err(Error::new(ErrorCode::StateConflict, message).remedy(remedy));
    }
    others.sort_by_key(|other| other.starts_at);
    let replaces_one = holding(others.iter(), card.starts_at).is_some();
    if replaces_one || card.has_ended(now) {
        closings::check_card_start(tx, tenant, &settings.zone, card.starts_at).await?;
    }
    tx.put(tenant, &card.version, &card).await?;
    tx.bump_revision(tenant).await?;
    Ok(card.to_wire(settings.currency(), true))
}

/// Deletes a rate card that has not started.
///
/// # Errors
/// `NOT_FOUND`; `STATE_CONFLICT` if it has.
pub async fn delete_card(
    tx: &Transaction,
    tenant: TenantId,
    version: u32,
    now: Timestamp,
) -> Result<v1::RateCard, Error> {
    let card = tx.get::<Card>(tenant, &version).await?.ok_or_else(no_card)?;
    if card.starts_at <= now {
        return Err(Error::new(ErrorCode::StateConflict, "the rate card has started, so it is kept")
            .remedy("add a newer one with the right prices"));
    }
    tx.delete::<Card>(tenant, &version).await?;
    tx.bump_revision(tenant).await?;
    Ok(card.to_wire(Settings::load(tx, tenant).await?.currency(), true))
}

/// Lists the rate cards, or returns one version with its rates. A temporary card has the end at which it really stops.
///
/// # Errors
/// `NOT_FOUND`.
pub fn cards(
    costs: &crate::Snapshot,
    version: u32,
    now: Timestamp,
) -> Result<v1::ListRateCardsResponse, Error> {
    let wanted = costs.cards.iter().filter(|card| version == 0 || card.version == version);
    let mut cards = Vec::new();
    for card in wanted {
        let mut wire = card.to_wire(costs.settings().currency(), version != 0);
        if let Some(cut) = card.cut_short_at(costs.cards.iter().map(|other| &**other)) {
            wire.ends_at_ms = cut.0;
        }
        cards.push(wire);
    }
    if version != 0 && cards.is_empty() {
        return Err(no_card());
    }
    Ok(v1::ListRateCardsResponse {
        cards,
        current_version: costs.card_at(now).map_or(0, |card| card.version),
    })
}

fn no_card() -> Error {
    Error::new(ErrorCode::NotFound, "there is no such rate card")
        .remedy("list the versions: aesp cost card list")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rate(tool: &str, unit: &str, price_micros: i64) -> v1::Rate {
        v1::Rate { tool: tool.into(), unit: unit.into(), price_micros, ..v1::Rate::default() }
    }

    fn card(rates: Vec<v1::Rate>) -> Result<Card, Error> {
        Card::from_wire(&v1::RateCard { rates, ..v1::RateCard::default() }, 1, Timestamp(1))
    }

    #[test]
    fn the_longest_match_prices_each_unit() {
        let card = card(vec![
            rate("*", "calls", 1),
            rate("db_*", "call", 2),
            rate("db_read", "Row", 3),
            rate("db*", "row", 4),
        ])
        .unwrap();
        let prices = |tool| Vec::from_iter(card.rates_of(tool).iter().map(|rate| rate.price));
        assert_eq!(
            [prices("db_read"), prices("db_write"), prices("mail")],
            [vec![3, 2], vec![2, 4], vec![1]]
        );
    }

    #[test]
    fn a_rate_that_is_wrong_or_would_do_nothing_is_refused() {
        let tiers = vec![v1::RateTier { above: 5, price_micros: 9 }];
        for (rates, cause) in [
            (vec![rate("a", "call", -1)], "from 0"),
            (vec![rate("a", "call", i64::MAX)], "from 0"),
            (vec![rate("a*b", "call", 1)], "prefix"),
            (vec![rate("a", "call", 1), rate("a", "Calls", 2)], "twice"),
            (vec![rate("a", "hour", 1), rate("a", "Hours", 2)], "twice"),
            (vec![v1::Rate { tiers: tiers.clone(), ..rate("a", "call", 1) }], "monthly_tiers"),
            (vec![v1::Rate { monthly_tiers: tiers, ..rate("a", "call", 1) }], "discount"),
            (vec![v1::Rate { charge: vec!["refused".into()], ..rate("a", "row", 1) }], "only the unit"),
        ] {
            let error = card(rates).unwrap_err();
            assert!(error.message().contains(cause), "{error}");
        }
    }
}
