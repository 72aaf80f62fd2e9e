//! Decides from the first rows of a table, or the first JSON records, which columns may hold indicators.

use std::{borrow::Cow, collections::HashMap};

use super::{
    Column,
    entry::Type,
    headings::Role,
    indicator::Indicator,
    span::Span,
    text::{compact, quote},
};

/// The rows from which the columns are inferred.
pub(super) const SAMPLE_ROWS: usize = 1_000;
/// So many columns are tried as the first address of a network.
const SPAN_COLUMNS: usize = 16;

/// One cell of a row.
pub(super) struct Field<'a> {
    /// Its heading or key. A column without a heading has its number, from 1.
    pub(super) name: Cow<'a, str>,
    pub(super) text: Cow<'a, str>,
}

/// The role of each column, by name.
pub(super) struct Columns {
    roles: HashMap<String, Role>,
    is_configured: bool,
    /// Whether the first column only points at the provider or a contact, while another one has the indicators.
    pub(super) starts_with_others: bool,
    /// The two columns that give each row's network, if there are such.
    pub(super) span: Option<Span>,
}

/// What the sample has in one column.
struct Profile<'a> {
    name: &'a str,
    role: Role,
    /// The cells that can be read as indicators.
    values: usize,
    /// Those of them that are URLs.
    links: usize,
    /// Those of them that are e-mail addresses.
    mails: usize,
    /// Those of them that are domains.
    names: usize,
    first_site: Option<String>,
    /// Whether they lie at several sites. A provider's own links and addresses lie at one.
    varies: bool,
}

impl Columns {
    pub(super) fn new(sample: &[Vec<Field<'_>>], column: Option<&Column>) -> Result<Self, String> {
        let mut profiles = profiles(sample);
        let rows = sample.len();
        let starts_with_contact = column.is_none() && rule_out_contacts(&mut profiles, rows);
        let starts_with_provider =
            profiles.first().is_some_and(|first| first.is_filled(rows) && !first.varies)
                && profiles.iter().any(|other| other.is_filled(rows) && other.varies);
        if let Some(column) = column {
            configure(&mut profiles, column);
        }
        let span = span(sample, &profiles);
        if column.is_none() {
            infer(&mut profiles, rows, starts_with_provider);
        }
        // A good row would not show what is wrong.
        let is_odd = |row: &&Vec<Field<'_>>| row.iter().all(|field| Indicator::parse(&field.text).is_none());
        if let Some(row) = sample.iter().find(is_odd).or(sample.first())
            && span.is_none()
            && !profiles.iter().any(|profile| profile.role.may_hold_indicators())
        {
            let names = Vec::from_iter(profiles.iter().map(|profile| profile.name));
            let cells = Vec::from_iter(row.iter().map(|field| &*field.text));
            return Err(match column {
                Some(_) => format!("it lacks the configured `column`: it has {}", quote(&names.join(", "))),
                None if cells.iter().any(|cell| cell.matches('#').count() > 1) => format!(
                    "`#` separates no cells; convert it to CSV: a row is {}",
                    quote(&cells.join(", "))
                ),
                None if cells.len() == 1 => format!(
                    "it has no indicators, and may be an error message; if it is a table, set `column`: a row is {}",
                    quote(cells[0])
                ),
                None => format!(
                    "no column clearly holds its indicators; set `column`: a row is {}",
                    quote(&cells.join(", "))
                ),
            });
        }
        let roles = profiles.iter().map(|profile| (profile.name.to_owned(), profile.role)).collect();
        let starts_with_others = starts_with_provider || starts_with_contact;
        Ok(Self { roles, is_configured: column.is_some(), starts_with_others, span })
    }

    pub(super) fn role(&self, name: &str) -> Role {
        // A later record may have a key that the sample lacks.
        self.roles.get(name).copied().unwrap_or_else(|| match Role::of(name) {
            Role::Unknown => Role::Descriptive,
            Role::Value | Role::Typed if self.is_configured => Role::Descriptive,
            role => role,
        })
    }
}

impl<'a> Profile<'a> {
    fn new(name: &'a str) -> Self {
        Self {
            name,
            role: Role::of(name),
            values: 0,
            links: 0,
            mails: 0,
            names: 0,
            first_site: None,
            varies: false,
        }
    }

    fn add(&mut self, text: &str) {
        let Some(indicator) = Indicator::parse(text) else { return };
        let site = indicator.site();
        self.values += 1;
        self.links += usize::from(text.contains("://"));
        self.mails += usize::from(Type::Email.read(text).is_some() && !text.contains('/'));
        self.names += usize::from(matches!(indicator, Indicator::Domain(_)));
        match &self.first_site {
            Some(first) => self.varies |= *first != site,
            None => self.first_site = Some(site),
        }
    }

    /// Returns whether most rows have an indicator here.
    fn is_filled(&self, rows: usize) -> bool {
        self.role.may_hold_indicators() && self.values * 2 > rows
    }
}

/// Returns the columns in the order in which they first occur.
fn profiles<'a>(sample: &'a [Vec<Field<'_>>]) -> Vec<Profile<'a>> {
    let mut profiles = Vec::new();
    let mut positions = HashMap::new();
    for field in sample.iter().flatten() {
        let name: &'a str = &field.name;
        let position = *positions.entry(name).or_insert(profiles.len());
        if position == profiles.len() {
            profiles.push(Profile::new(name));
        }
        profiles[position].add(&field.text);
    }
    profiles
}

/// Rules out the columns of e-mail addresses whose rows have other indicators, since those addresses are contacts. Returns whether
/// the first column is one.
fn rule_out_contacts(profiles: &mut [Profile<'_>], rows: usize) -> bool {
    let mut others = 0;
    let mut names = 0;
    for profile in profiles.iter().filter(|profile| profile.role.may_hold_indicators()) {
        let is_provider = rows > 1 && profile.links == rows && !profile.varies;
        if !is_provider {
            others += profile.values - profile.mails;
            names += profile.names;
        }
    }
    let mut is_first = false;
    for (position, profile) in profiles.iter_mut().enumerate() {
        let has_mails =
            matches!(profile.role, Role::Typed | Role::Unknown) && profile.mails * 2 > profile.values;
        // A list of senders may give the domain of each after it.
        let rivals = if position == 0 { others - names } else { others };
        // Otherwise each row may have one or the other.
        if has_mails && profile.mails + rivals > rows {
            profile.role = Role::Descriptive;
            is_first |= position == 0;
        }
    }
    is_first
}

/// Returns the two columns that give networks, unless a column of indicators comes first.
fn span(sample: &[Vec<Field<'_>>], profiles: &[Profile<'_>]) -> Option<Span> {
    if profiles.iter().any(|profile| profile.role == Role::Value && profile.values > 0) {
        return None;
    }
    let names = Vec::from_iter(profiles.iter().map(|profile| profile.name));
    let candidates = profiles.iter().enumerate().filter(|(_, profile)| profile.role.may_hold_indicators());
    for (position, profile) in candidates.take(SPAN_COLUMNS) {
        let span = Span::find(sample, profile.name, &names[position + 1..]);
        if span.is_some() || profile.is_filled(sample.len()) {
            return span;
        }
    }
    None
}

/// Leaves only the configured column as a source of indicators.
fn configure(profiles: &mut [Profile<'_>], column: &Column) {
    for (position, profile) in profiles.iter_mut().enumerate() {
        let is_chosen = match column {
            Column::Number(number) => *number == position + 1,
            Column::Heading(heading) => {
                compact(heading) == compact(profile.name) || heading.parse::<usize>() == Ok(position + 1)
            }
        };
        if is_chosen && profile.role != Role::Value {
            profile.role = Role::Typed;
        } else if !is_chosen && profile.role.may_hold_indicators() {
            profile.role = Role::Descriptive;
        }
    }
}

/// Rules out the columns whose content shows that they don't hold the indicators. Content alone counts only if no heading names them.
fn infer(profiles: &mut [Profile<'_>], rows: usize, starts_with_provider: bool) {
    let has_named_values =
        profiles.iter().any(|profile| profile.role.names_indicators() && profile.values > 0);
    let mut follows_values = false;
    for (position, profile) in profiles.iter_mut().enumerate() {
        let is_ruled_out = match profile.role {
            // A `value` may be a score.
            Role::Value => profile.values == 0 && has_named_values,
            // A `url` may be the provider's page about the indicator before it.
            Role::Typed => follows_values && profile.links * 2 > rows && !profile.varies,
            Role::Unknown => {
                let is_provider = if position == 0 { starts_with_provider } else { !profile.varies };
                is_provider || !profile.is_filled(rows)
            }
            _ => false,
        };
        follows_values |= profile.is_filled(rows) && profile.varies;
        if is_ruled_out {
            profile.role = Role::Descriptive;
        }
    }
    if profiles.iter().any(|profile| profile.role.names_indicators()) {
        for profile in profiles.iter_mut().filter(|profile| profile.role == Role::Unknown) {
            profile.role = Role::Descriptive;
        }
    }
}
