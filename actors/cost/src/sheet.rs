//! Reads rate cards and usage from CSV, as spreadsheets save it, and writes rate cards.

use std::collections::{BTreeMap, BTreeSet};

use aesp_proto::v1;

use crate::{
    dimension,
    money::{self, parse_amount},
};

const RATES: [&str; 8] = ["tool", "unit", "price", "per", "above", "monthly_above", "charge", "currency"];
const USAGE: [&str; 11] = [
    "key",
    "resource",
    "quantity",
    "unit",
    "time",
    "cost",
    "unit_cost",
    "principal",
    "cost_center",
    "project",
    "currency",
];
/// Columns for people, which are not read.
const NOTES: [&str; 6] = ["description", "note", "notes", "comment", "comments", "remarks"];
const NUMBERS: [&str; 7] = ["price", "per", "above", "monthly_above", "quantity", "cost", "unit_cost"];

struct Record<'a> {
    cells: BTreeMap<&'a str, &'a str>,
    currency: &'a str,
    comma_locale: bool,
}

impl Record<'_> {
    fn text(&self, column: &str) -> &str {
        self.cells.get(column).copied().unwrap_or_default()
    }

    fn given<T>(&self, column: &str, read: impl Fn(&str) -> Result<T, String>) -> Result<Option<T>, String> {
        Some(self.text(column))
            .filter(|text| !text.is_empty())
            .map(read)
            .transpose()
            .map_err(|why| format!("{column}: {why}"))
    }

    fn amount(&self, column: &str) -> Result<Option<i64>, String> {
        self.given(column, |text| parse_amount(text, self.currency, self.comma_locale))
    }

    fn count(&self, column: &str) -> Result<Option<i64>, String> {
        self.given(column, |text| {
            money::number(text, 0, self.comma_locale)
                .map_err(|why| format!("{text:?} is not a quantity: {why}"))
        })
    }
}

/// Visits the records. The first `required` of the columns must be there, and no others than these may be.
fn read(
    text: &str,
    columns: &[&str],
    required: usize,
    currency: &str,
    mut visit: impl FnMut(&Record<'_>) -> Result<(), String>,
) -> Result<(), String> {
    let text = text.trim_start_matches('\u{feff}');
    let is_skipped = |line: &&str| {
        line.starts_with("sep=") || line.trim_matches([',', ';', '\t', ' ', '\r', '\n']).is_empty()
    };
    let skipped = Vec::from_iter(text.split_inclusive('\n').take_while(is_skipped));
    let text = &text[skipped.concat().len()..];
    let first = text.lines().next().unwrap_or_default();
    let delimiter = [b'\t', b';', b',']
        .into_iter()
        .max_by_key(|mark| first.bytes().filter(|byte| byte == mark).count())
        .unwrap_or(b',');
    let mut reader = csv::ReaderBuilder::new()
        .delimiter(delimiter)
        .flexible(true)
        .trim(csv::Trim::All)
        .from_reader(text.as_bytes());
    let names = Vec::from_iter(reader.headers().map_err(|error| error.to_string())?.iter().map(dimension));
    let is_wrong = |(at, name): &(usize, &String)| {
        let is_known = columns.contains(&name.as_str()) || NOTES.contains(&name.as_str());
        !name.is_empty() && (!is_known || names[..*at].contains(name))
    };
    if let Some((_, name)) = names.iter().enumerate().find(is_wrong) {
        return Err(format!(
            "the column {name:?} is unknown or repeated; the columns are {}",
            columns.join(", ")
        ));
    }
    if let Some(missing) = columns[..required].iter().find(|column| !names.iter().any(|name| name == *column))
    {
        return Err(format!("the first line names no column {missing}"));
    }
    let rows = reader.records().collect::<Result<Vec<_>, _>>().map_err(|error| error.to_string())?;
    // The file's other numbers say what 1.000 is. If none does, its delimiter decides.
    let numbers = rows
        .iter()
        .flat_map(|row| names.iter().zip(row))
        .filter(|(name, _)| NUMBERS.contains(&name.as_str()));
    let marks = BTreeSet::from_iter(numbers.filter_map(|(_, cell)| crate::number::has_decimal_comma(cell)));
    let comma_locale = if marks.len() == 1 { marks.contains(&true) } else { delimiter == b';' };
    let mut count = 0;
    for (row, number) in rows.iter().zip(skipped.len() + 2..) {
        let at = |why: String| format!("row {number}: {why}");
        if row
            .iter()
            .enumerate()
            .any(|(at, cell)| !cell.is_empty() && names.get(at).is_none_or(String::is_empty))
        {
            return Err(at("a cell is under no column; put an amount with a comma in quotes".into()));
        }
        let record =
            Record { cells: names.iter().map(String::as_str).zip(row).collect(), currency, comma_locale };
        if record.cells.values().all(|cell| cell.is_empty()) {
            continue;
        }
        // A quote that isn't closed takes the following rows into its cell.
        if row.iter().any(|cell| cell.contains(['\n', '\r'])) {
            return Err(at("a cell has several lines, or a quote is not closed".into()));
        }
        if let Some(empty) = columns[..required].iter().find(|column| record.text(column).is_empty()) {
            return Err(at(format!("{empty} is empty")));
        }
        if !["", currency].contains(&record.text("currency").to_uppercase().as_str()) {
            return Err(at(format!("the tenant's currency is {currency}, and the Host converts none")));
        }
        visit(&record).map_err(at)?;
        count += 1;
    }
    if count == 0 { Err("it has no rows".into()) } else { Ok(()) }
}

/// Reads rates. A row with `above` or `monthly_above` is a tier of an earlier row's rate.
///
/// # Errors
/// The row that is wrong, and why.
pub fn rates(text: &str, currency: &str) -> Result<Vec<v1::Rate>, String> {
    let mut rates = Vec::<v1::Rate>::new();
    read(text, &RATES, 3, currency, |row| {
        let tool = row.text("tool");
        let unit = row.text("unit");
        let price_micros = row.amount("price")?.unwrap_or_default();
        let charge = Vec::from_iter(
            row.text("charge").split([' ', ',', ';']).filter(|name| !name.is_empty()).map(str::to_owned),
        );
        let per = row.count("per")?;
        let tiers =
            [row.count("above")?, row.count("monthly_above")?].map(|above| above.filter(|above| *above > 0));
        if per == Some(0) {
            return Err("per is 0".into());
        }
        if tiers == [None, None] {
            rates.push(v1::Rate {
                tool: tool.into(),
                unit: unit.into(),
                price_micros,
                per: per.unwrap_or(1),
                charge,
                ..Default::default()
            });
            return Ok(());
        }
        let rate = rates.iter_mut().rfind(|rate| rate.tool == tool && rate.unit.eq_ignore_ascii_case(unit));
        let rate = rate.ok_or("a tier follows a row of the same tool and unit that is no tier")?;
        if per.is_some_and(|per| per != rate.per) || !(charge.is_empty() || charge == rate.charge) {
            return Err("a tier has the `per` and `charge` of its rate".into());
        }
        for (above, tiers) in tiers.into_iter().zip([&mut rate.tiers, &mut rate.monthly_tiers]) {
            tiers.extend(above.map(|above| v1::RateTier { above, price_micros }));
        }
        Ok(())
    })?;
    Ok(rates)
}

/// Writes rates so that [`rates`] reads them again.
#[must_use]
pub fn write_rates(rates: &[v1::Rate]) -> String {
    let price = |micros: i64| money::decimal(micros.into());
    let mut text = String::from("tool,unit,price,per,above,monthly_above,charge\n");
    for rate in rates {
        let tool = if rate.tool.contains([',', '"']) {
            format!("\"{}\"", rate.tool.replace('"', "\"\""))
        } else {
            rate.tool.clone()
        };
        let unit = &rate.unit;
        text += &format!(
            "{tool},{unit},{},{},,,{}\n",
            price(rate.price_micros),
            rate.per.max(1),
            rate.charge.join(" ")
        );
        for tier in &rate.tiers {
            text += &format!("{tool},{unit},{},,{},,\n", price(tier.price_micros), tier.above);
        }
        for tier in &rate.monthly_tiers {
            text += &format!("{tool},{unit},{},,,{},\n", price(tier.price_micros), tier.above);
        }
    }
    text
}

/// Reads usage, each with its idempotency key.
///
/// # Errors
/// The row that is wrong, and why.
pub fn usage(
    text: &str,
    currency: &str,
    time: impl Fn(&str) -> Result<i64, String>,
) -> Result<Vec<(String, v1::AccountingEvent)>, String> {
    let mut all = Vec::new();
    read(text, &USAGE, 4, currency, |row| {
        // Rounded keys collide, and like usage under one key is charged once.
        if row.text("key").contains("E+") && row.text("key").replace(',', ".").parse::<f64>().is_ok() {
            return Err("a spreadsheet has rounded the key's number; format the column as text".into());
        }
        let event = v1::AccountingEvent {
            timestamp_ms: row.given("time", &time)?.unwrap_or_default(),
            principal_id: row.text("principal").into(),
            resource_type: row.text("resource").into(),
            quantity: row.count("quantity")?.unwrap_or_default(),
            unit: row.text("unit").into(),
            unit_cost: row.amount("unit_cost")?,
            total_cost: row.amount("cost")?,
            cost_center: row.text("cost_center").into(),
            project_id: row.text("project").into(),
            ..Default::default()
        };
        all.push((row.text("key").to_owned(), event));
        Ok(())
    })?;
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_card_reads_the_same_from_any_spreadsheet() {
        let plain =
            rates("tool,unit,price,per,above\nllm,token,2.5,1000000,\nllm,token,1250.00,,200000\n", "EUR")
                .unwrap();
        assert_eq!(
            (plain.len(), plain[0].price_micros, plain[0].tiers[0].price_micros),
            (1, 2_500_000, 1_250_000_000)
        );
        for text in [
            "\u{feff}sep=;\r\nTool;Unit;Price;Per;Above;\r\nllm;token;2,50 €;1.000.000;;\r\nllm;token;1.250,00 €;;200.000;\r\n;;;;;\r\n",
            "\"Tool\",\"Unit\",\"Price\",\"Per\",\"Above\",Notes\rllm,token,€2.50,1E+06,,list price\rllm,token,\"€1,250.00\",\"1,000,000\",\"200,000\"",
        ] {
            assert_eq!(rates(text, "EUR").as_ref(), Ok(&plain), "{text}");
        }
    }

    #[test]
    fn the_other_numbers_of_a_file_say_which_mark_is_for_thousands() {
        for text in [
            "tool;unit;price;per\na;row;0.50;1,000\nb;row;1.250;",
            "tool,unit,price,per\na,row,\"0,50 €\",1.000\nb,row,\"1,250\",",
            "tool\tunit\tprice\tper\na\trow\t0,500\t1.000\nb\trow\t1,250\t",
        ] {
            let read = rates(text, "EUR").unwrap();
            assert_eq!((read[0].per, read[1].price_micros), (1_000, 1_250_000), "{text}");
        }
    }

    #[test]
    fn a_key_that_a_spreadsheet_has_rounded_is_refused() {
        let error =
            usage("key,resource,quantity,unit\n1.23457E+11,gpu,1,hour", "USD", |_| Ok(0)).unwrap_err();
        assert!(error.contains("row 2: a spreadsheet has rounded"), "{error}");
    }

    #[test]
    fn a_wrong_row_is_named() {
        for (text, cause) in [
            ("tool,unit,price\na,call,1\nb,call,0,02", "row 3: a cell is under no column"),
            ("tool,unit,price\na,call,-1", "row 2: price"),
            ("tool,unit,price\na,call,", "price is empty"),
            ("tool,unit,price,currency\na,call,1,EUR", "converts none"),
            ("tool,unit,price,above\na,row,1,5", "a tier follows"),
            ("tool,unit,cost\n", "\"cost\" is unknown"),
            ("tool,unit,price,note\na,call,1,\"x\nb,call,2,", "quote"),
            ("tool,unit,price\n", "no rows"),
        ] {
            let error = rates(text, "USD").unwrap_err();
            assert!(error.contains(cause), "{error}");
        }
    }
}
