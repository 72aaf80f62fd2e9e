//! Costs as other systems read them: FOCUS 1.2, an hledger journal, and CSV.

mod journal;

use aesp_audit_formats::csv;
use aesp_proto::v1;
use serde_json::{Value, json};

pub use self::journal::{journal, shared_account};
use crate::{
    Period, Span, Zone, card, closings::StatementRow, correction::Category, decimal, measure::Measure,
    statement::Terms,
};

/// What a report must be grouped by to be exported.
pub const GROUP_BY: [&str; 8] =
    ["day", "cost_center", "project", "tool", "unit", "adjusts", "category", "reason"];

/// Source: FinOps Open Cost and Usage Specification 1.2.
const FOCUS: &str = "BilledCost BillingAccountId BillingAccountName BillingAccountType BillingCurrency BillingPeriodEnd BillingPeriodStart \
    ChargeCategory ChargeClass ChargeDescription ChargeFrequency ChargePeriodEnd ChargePeriodStart CommitmentDiscountStatus \
    ConsumedQuantity ConsumedUnit ContractedCost ContractedUnitPrice EffectiveCost InvoiceId InvoiceIssuerName ListCost ListUnitPrice \
    PricingCategory PricingCurrency PricingCurrencyContractedUnitPrice PricingCurrencyEffectiveCost PricingCurrencyListUnitPrice \
    PricingQuantity PricingUnit ProviderName PublisherName ResourceId ResourceName ResourceType ServiceCategory ServiceName \
    ServiceSubcategory SkuId SkuMeter SkuPriceId SubAccountId SubAccountName SubAccountType Tags SkuPriceDetails";
const PROVIDER: &str = "AESP Host";

/// Whose costs are exported.
pub struct Account {
    /// The tenant's id.
    pub id: String,
    /// Its name.
    pub name: String,
    /// Its currency.
    pub currency: String,
    /// Its time zone.
    pub zone: Zone,
    /// The exported time, at whose bounds a day's rows are cut.
    pub range: Span,
    /// Its closed months.
    pub closed: Vec<String>,
    /// Those of them for which [`keeps_first_form`] holds.
    pub first_form: Vec<String>,
    /// Those of them for which [`lacks_symbols`] holds.
    pub without_symbols: Vec<String>,
    /// Those of them for which [`merges_accounts`] holds.
    pub merged_accounts: Vec<String>,
    /// Those of them for which [`replaces_punctuation`] holds.
    pub without_punctuation: Vec<String>,
}

impl Account {
    fn is_revised(&self, row: &v1::UsageRow) -> bool {
        !self.first_form.iter().any(|month| row.time.starts_with(month.as_str()))
    }
}

/// Returns whether a statement has a term. One that can't be read has none.
fn has_term(invoice: &v1::Invoice, term: fn(&Terms) -> bool) -> bool {
    let Ok(signed) = serde_json::from_slice(&invoice.statement_json) else { return false };
    StatementRow(signed).content().is_ok_and(|content| term(&content.terms))
}

/// Returns whether an earlier release closed the statement's month, whose exports must read as they did then.
#[must_use]
pub fn keeps_first_form(invoice: &v1::Invoice) -> bool {
    !has_term(invoice, |terms| terms.revised_exports)
}

/// Returns whether the statement's month was closed when physical units were exported as nouns, as they must then stay.
#[must_use]
pub fn lacks_symbols(invoice: &v1::Invoice) -> bool {
    !has_term(invoice, |terms| terms.unit_symbols)
}

/// Returns whether the statement's month was closed when similar names shared a journal's account, as they must then go on doing.
#[must_use]
pub fn merges_accounts(invoice: &v1::Invoice) -> bool {
    !has_term(invoice, |terms| terms.distinct_accounts)
}

/// Returns whether the statement's month was closed when a journal's descriptions had `_` for punctuation, as they must then keep.
#[must_use]
pub fn replaces_punctuation(invoice: &v1::Invoice) -> bool {
    !has_term(invoice, |terms| terms.whole_descriptions)
}

/// Appends a line of CSV in which no text can become a formula. An empty cell has no quotes, so that it reads as null.
pub fn csv_line<'a>(out: &mut Vec<u8>, cells: impl IntoIterator<Item = &'a str>) {
    for (at, cell) in cells.into_iter().enumerate() {
        out.extend((at > 0).then_some(b','));
        if cell.strip_prefix('-').unwrap_or(cell).bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') {
            out.extend_from_slice(cell.as_bytes());
        } else {
            csv::line(out, [cell].into_iter());
            out.truncate(out.len() - 2);
        }
    }
    out.extend_from_slice(b"\r\n");
}

/// Appends the names of the FOCUS columns.
pub fn focus_head(out: &mut Vec<u8>) {
    out.extend_from_slice(format!("{}\r\n", Vec::from_iter(FOCUS.split_whitespace()).join(",")).as_bytes());
}

/// Appends a row in FOCUS. Its unit price is the average, since a day's calls may have had several.
pub fn focus(out: &mut Vec<u8>, account: &Account, row: &v1::UsageRow) {
    let zone = &account.zone;
    let is_usage = category(row) == Category::Usage;
    let start = zone.day(&row.time).unwrap_or_default();
    let day = zone.period(Period::Day, start);
    let charged = Span { start: day.start.max(account.range.start), end: day.end.min(account.range.end) };
    let month = zone.period(Period::Month, start);
    let period = zone.format("%Y-%m", start);
    let if_usage = |text: &str| if is_usage { text.to_owned() } else { String::new() };
    let mut measure = Measure::of(row);
    let mut priced = if account.is_revised(row) { Measure::priced(row) } else { Measure::of(row) };
    if !account.without_symbols.contains(&period) {
        measure = measure.with_symbol(&row.unit);
        priced = priced.with_symbol(&row.unit);
    }
    let tags = [("cost_center", &row.cost_center), ("project", &row.project)]
        .into_iter()
        .filter(|(_, label)| !label.is_empty());
    let tags = serde_json::Map::from_iter(tags.map(|(name, label)| (name.to_owned(), json!(label))));
    let cell = |column: &str| match column {
        "BillingAccountId" => account.id.clone(),
        "BillingAccountName" => account.name.clone(),
        "BillingAccountType" => "Tenant".into(),
        "BillingCurrency" | "PricingCurrency" => account.currency.clone(),
        "BillingPeriodStart" => month.start.rfc3339().unwrap_or_default(),
        "BillingPeriodEnd" => month.end.rfc3339().unwrap_or_default(),
        "ChargePeriodStart" => charged.start.rfc3339().unwrap_or_default(),
        "ChargePeriodEnd" => charged.end.rfc3339().unwrap_or_default(),
        "ChargeCategory" => charge_category(row).into(),
        "ChargeFrequency" => if is_usage { "Usage-Based" } else { "One-Time" }.into(),
        // FOCUS calls only that a correction which concerns an invoiced period.
        "ChargeClass" if !row.adjusts.is_empty() => "Correction".into(),
        "ChargeDescription" => description(account, row),
        "ConsumedQuantity" => if_usage(&measure.quantity),
        "PricingQuantity" => if_usage(&priced.quantity),
        "ConsumedUnit" => if_usage(&measure.unit),
        "PricingUnit" => if_usage(&priced.unit),
        "InvoiceId" if account.closed.contains(&period) => format!("{}/{period}", account.id),
        "InvoiceIssuerName" | "ProviderName" | "PublisherName" => PROVIDER.into(),
        "PricingCategory" => if_usage("Standard"),
        "ResourceId" | "ResourceName" => row.tool.clone(),
        "ResourceType" if !row.tool.is_empty() => "Tool".into(),
        "ServiceCategory" => "AI and Machine Learning".into(),
        "ServiceSubcategory" => "Other (AI and Machine Learning)".into(),
        "ServiceName" => "Tool calls".into(),
        "SkuId" | "SkuPriceId" => if_usage(&format!("{}/{}", row.tool, row.unit)),
        "SkuMeter" => if_usage(&row.unit),
        "SubAccountId" | "SubAccountName" => row.cost_center.clone(),
        "SubAccountType" if !row.cost_center.is_empty() => "Cost Center".into(),
        "Tags" if !tags.is_empty() => Value::Object(tags.clone()).to_string(),
        _ if column.ends_with("Cost") => decimal(row.cost_micros.into()),
        _ if column.ends_with("UnitPrice") => if_usage(&priced.unit_price),
        _ => String::new(),
    };
    csv_line(out, Vec::from_iter(FOCUS.split_whitespace().map(cell)).iter().map(String::as_str));
}

fn category(row: &v1::UsageRow) -> Category {
    Category::named(&row.category).unwrap_or_default()
}

/// Source: FOCUS 1.2, "Charge Category", and "Discount Handling" for what is credited after the fact.
fn charge_category(row: &v1::UsageRow) -> &'static str {
    match category(row) {
        Category::Usage => "Usage",
        Category::Discount | Category::Credit => "Credit",
        Category::Adjustment => "Adjustment",
    }
}

fn description(account: &Account, row: &v1::UsageRow) -> String {
    let v1::UsageRow { tool, unit, adjusts, reason, .. } = row;
    let is_time = unit == card::MILLISECOND && account.is_revised(row);
    let unit = if is_time { card::SECOND } else { unit.as_str() };
    let of_month = if adjusts.is_empty() { String::new() } else { format!(" for {adjusts}") };
    match category(row) {
        Category::Usage if adjusts.is_empty() => format!("Usage of {tool} by {unit}"),
        Category::Usage => format!("Late usage of {tool} by {unit} in {adjusts}"),
        Category::Discount => format!("Volume discount on {tool} by {unit}{of_month}"),
        Category::Credit => format!("Credit{of_month} - {reason}"),
        Category::Adjustment => format!("Adjustment{of_month} - {reason}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calendar::at;

    pub(super) fn acme() -> Account {
        Account {
            without_symbols: Vec::new(),
            id: "t".into(),
            name: "acme".into(),
            currency: "EUR".into(),
            zone: Zone::default(),
            range: Span { start: at("2026-10-01T00:00Z"), end: at("2026-11-03T09:15Z") },
            closed: Vec::new(),
            first_form: vec!["2026-10".into()],
            merged_accounts: vec!["2026-10".into()],
            without_punctuation: vec!["2026-10".into()],
        }
    }

    #[test]
    fn only_months_of_earlier_releases_keep_the_first_form() {
        let written = |day: &str| {
            let row = v1::UsageRow {
                time: day.into(),
                tool: "render".into(),
                unit: card::MILLISECOND.into(),
                cost_center: "unassigned".into(),
                category: "usage".into(),
                cost_micros: 9_000_000,
                ..Default::default()
            };
            let mut out = Vec::new();
            focus(&mut out, &acme(), &row);
            journal(&mut out, &acme(), &row);
            String::from_utf8(out).unwrap()
        };
        let first = written("2026-10-02");
        let revised = written("2026-11-02");
        for part in [",9.000000000000000,1.0,\"Units\",", "render by second", ":unassigned (named):"] {
            assert!(revised.contains(part) && !first.contains(part), "{part}: {first}{revised}");
        }
    }

    #[test]
    fn a_charge_period_is_the_part_of_its_day_that_is_exported() {
        let range = Span { start: at("2026-11-01T17:30Z"), end: at("2026-11-03T09:15Z") };
        let account = Account { range, ..acme() };
        for (day, start, end) in [
            ("2026-11-01", "2026-11-01T17:30:00Z", "2026-11-02T00:00:00Z"),
            ("2026-11-02", "2026-11-02T00:00:00Z", "2026-11-03T00:00:00Z"),
            ("2026-11-03", "2026-11-03T00:00:00Z", "2026-11-03T09:15:00Z"),
        ] {
            let row = v1::UsageRow { time: day.into(), unit: "call".into(), ..Default::default() };
            let mut out = Vec::new();
            focus(&mut out, &account, &row);
            let line = String::from_utf8(out).unwrap();
            assert!(line.contains(&format!(r#""{end}","{start}""#)), "{line}");
        }
    }

    #[test]
    fn names_stay_text() {
        let account = acme();
        let row = v1::UsageRow {
            time: "2026-11-02".into(),
            tool: "-1+1".into(),
            unit: "call".into(),
            cost_center: "=cmd()  5 EUR ; a:b".into(),
            category: "credit".into(),
            reason: "=1 ; a:b".into(),
            cost_micros: -1_500_000,
            ..Default::default()
        };
        let [focus, journal] = [focus, journal].map(|write| {
            let mut out = Vec::new();
            write(&mut out, &account, &row);
            String::from_utf8(out).unwrap()
        });
        assert!(
            focus.starts_with("-1.50,") && focus.contains(",\"'-1+1\",") && focus.contains(",\"'=cmd()"),
            "{focus}"
        );
        assert!(
            journal.contains("    expenses:tools:=cmd() %205 EUR %3B a%3Ab:-1+1  -1.50 EUR\n"),
            "{journal}"
        );
        assert!(journal.contains("\n2026-11-02 Credit - =1 , a:b\n"), "{journal}");
    }
}
