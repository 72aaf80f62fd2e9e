//! Reads a column that a query has renamed as the column itself.

use std::collections::BTreeMap;

use aesp_decode::{
    aliases::{Alias, NAME_COLUMNS, aliases_in, tables_in},
    expressions::{MAX_BYTES, shown_by_heading},
};
use aesp_values::key_words::words;

use super::{Key, Keys, Role};
use crate::{
    member_names::Uses,
    rule::{Rule, is_among},
    unusual::needs_digit,
};

/// Through how many subqueries a column is followed.
const MAX_RENAMINGS: usize = 4;
/// The members around a result's rows. With a column's type they would be masked themselves, so they are aliases only inside a text.
#[rustfmt::skip]
const ENVELOPE: [&str; 14] = [
    "type", "text", "content", "structuredcontent", "resource", "uri", "mimetype", "blob", "result", "results", "data", "rows", "columns", "fields",
];

/// Tables of people, in the singular.
#[rustfmt::skip]
const PEOPLE: [&str; 26] = [
    "customer", "user", "employee", "patient", "person", "people", "contact", "member", "student", "guest", "staff", "passenger", "applicant",
    "candidate", "teacher", "doctor", "pupil", "volunteer", "attendee", "participant", "subscriber", "resident", "nurse", "kunden", "mitarbeiter", "children",
];
/// Tables that have no `name`, in the singular.
#[rustfmt::skip]
const NAMELESS: [&str; 16] = [
    "order", "invoice", "payment", "transaction", "purchase", "sale", "booking", "reservation", "visit", "appointment", "ticket", "review",
    "comment", "session", "login", "loan",
];
/// What follows the word for a table's rows in its name.
#[rustfmt::skip]
const TABLE_SUFFIXES: [&str; 14] =
    ["backup", "bak", "old", "new", "copy", "tmp", "temp", "archive", "view", "table", "tbl", "list", "data", "master"];

/// Tables of things, whose names may read as people's.
#[rustfmt::skip]
const THINGS: [&str; 48] = [
    "product", "item", "track", "album", "song", "book", "movie", "film", "genre", "category", "categorie", "playlist", "plan", "role", "permission",
    "team", "project", "department", "organization", "organisation", "org", "workspace", "repository", "repositorie", "key", "token", "tag", "label",
    "course", "feature", "country", "countrie", "hotel", "resort", "ship", "airline", "airport", "destination", "tour", "venue", "store", "shop",
    "restaurant", "school", "event", "campaign", "fund", "warehouse",
];
/// What an alias of the value of a pair stands for.
const VALUE: &str = "value";

/// Returns whether a column is the `name` in a table of things.
fn names_thing(alias: &Alias<'_>) -> bool {
    matches!(alias.columns[..], [column] if column.eq_ignore_ascii_case("name"))
        && matches!(alias.tables[..], [table] if is_among(&THINGS, row_of(table)))
}

/// Returns what a table lists, in the singular: the `customer` of `crm_customers_2024`.
fn row_of(table: &str) -> &str {
    let is_telling = |word: &&str| word.starts_with(char::is_alphabetic) && !is_among(&TABLE_SUFFIXES, word);
    let word = words(table).filter(is_telling).last().unwrap_or_default();
    let word = word.trim_end_matches(|last: char| last.is_ascii_digit());
    word.strip_suffix(['s', 'S']).unwrap_or(word)
}

/// Orders the columns of an expression. The values of the later ones are found by their form too, so the first gives the key.
fn distinctness(key: &Key<'_>) -> (bool, bool, bool) {
    let has_form = key.rules.first().is_some_and(|rule| needs_digit(rule));
    (key.rules.is_empty(), key.is_mail(), has_form)
}

impl Keys {
    /// Returns the meaning of a key, or of the columns in an expression of SQL.
    pub(super) fn read_expression(&self, key: &[u8]) -> Key<'_> {
        let shown = shown_by_heading(key);
        let fields =
            shown.columns.iter().map(|column| self.read_name(column.as_bytes())).filter(Key::is_field);
        let has_several = fields.clone().filter(|field| !field.rules.is_empty()).nth(1).is_some();
        let Some(field) = fields.min_by_key(distinctness) else { return self.read_name(key) };
        let is_open = !field.rules.is_empty() && !field.is_mail() && field.role != Role::Person;
        Key { is_joined: is_open && (has_several || shown.is_joined), ..field }
    }

    /// Returns the sensitive columns that a query gives a name that says less, by that name in lower case.
    #[must_use]
    pub fn aliases_in(&self, query: &str) -> BTreeMap<String, String> {
        let aliases = aliases_in(query);
        let mut found = if aliases.is_empty() { BTreeMap::new() } else { self.named_by_tables(query) };
        for alias in (0..MAX_RENAMINGS).flat_map(|_| &aliases) {
            let name = alias.name.to_lowercase();
            let columns = alias.columns.iter().filter_map(|column| {
                let own = || self.is_sensitive(column).then(|| (*column).to_owned());
                let name = || self.key_of_name(alias, column).map(str::to_owned);
                // Another table's `name` may be a person's.
                let is_own_name = alias.is_stored && is_among(&NAME_COLUMNS, column);
                let renamed = if is_own_name { None } else { found.get(&column.to_lowercase()).cloned() };
                renamed.or_else(own).or_else(name)
            });
            let mut columns = Vec::from_iter(columns);
            // Beside a field, a role is rather a step of its path: `meta -> 'person' ->> 'dob'`.
            let is_role = |column: &String| self.read(column.as_bytes()).role == Role::Person;
            if !columns.iter().all(is_role) {
                columns.retain(|column| !is_role(column));
            }
            let column = self.combined(columns, alias.is_joined);
            // Each `SELECT` of a `UNION` may put another type under one name.
            let column = match (found.remove(&name), column) {
                (Some(earlier), Some(later)) if self.differ(&earlier, &later) => {
                    self.combined(vec![earlier, later], true)
                }
                (earlier, later) => earlier.or(later),
            };
            found.extend(column.map(|column| (name, column)));
        }
        // A count that is named after its column is read as `count_phone` is, unless a column has that name too.
        let names = aliases.iter().filter(|alias| alias.is_count).map(|alias| alias.name.to_lowercase());
        let counts =
            Vec::from_iter(names.filter(|name| self.is_sensitive(name) && !found.contains_key(name)));
        found.retain(|alias, column| self.hides(alias, column));
        found.extend(counts.into_iter().map(|name| (name.clone(), format!("count_{name}"))));
        let mut names = aliases.iter().filter(|alias| alias.name.eq_ignore_ascii_case("name")).peekable();
        // A table that has e-mail addresses itself may list people, whatever it is called.
        let may_list_people = || {
            let shows_person = |column: &&str| self.read(column.as_bytes()).shows_person();
            tables_in(query).len() == 1 && aliases.iter().any(|alias| alias.columns.iter().any(shows_person))
        };
        if names.peek().is_some() && names.all(names_thing) && !may_list_people() {
            found.insert("name".into(), "product_name".into());
        }
        let is_value = |name: &&str| Uses::of(name).has(Uses::VALUE);
        for alias in
            aliases.iter().filter(|alias| alias.columns.iter().any(is_value) && !is_value(&alias.name))
        {
            if !self.read(alias.name.as_bytes()).matters() {
                found.entry(alias.name.to_lowercase()).or_insert_with(|| VALUE.into());
            }
        }
        found
    }

    /// Returns the columns whose type only their table's name gives, such as the `key` of `api_keys`.
    fn named_by_tables(&self, query: &str) -> BTreeMap<String, String> {
        let mut found = BTreeMap::new();
        for table in tables_in(query) {
            let key = self.read_name(table.as_bytes());
            let Some(rule) = key.rules.first() else { continue };
            let own = match row_of(table).to_ascii_lowercase().as_str() {
                "key" | "token" if rule.data_type.is_secret() => "key",
                "code" if rule.data_type.is_secret() => "code",
                _ if rule.data_type.is_secret() => VALUE,
                _ if rule.data_type.identifies && !key.is_mail() => "number",
                _ => continue,
            };
            found.extend([own, VALUE].map(|column| (column.to_owned(), table.to_owned())));
        }
        found
    }

    /// Returns what a member may be used for. A query may have renamed the value of a pair.
    #[inline]
    #[must_use]
    pub fn uses_of(&self, name: &str) -> Uses {
        let is_value = !self.aliases.is_empty()
            && self.aliases.get(&name.to_lowercase()).is_some_and(|column| column == VALUE);
        if is_value { Uses::VALUE } else { Uses::of(name) }
    }

    /// Returns the key for one of an alias's columns, if it is a name in a table of people.
    fn key_of_name(&self, alias: &Alias<'_>, column: &str) -> Option<&'static str> {
        let has_people = |table: &str| is_among(&PEOPLE, row_of(table));
        // Clients and authors may be firms.
        let may_have_people =
            |table: &&str| has_people(table) || self.read_name(row_of(table).as_bytes()).role == Role::Person;
        let mut named = alias.tables.iter().filter(|table| !is_among(&NAMELESS, row_of(table))).peekable();
        let is_name = is_among(&NAME_COLUMNS, column);
        if named.peek().is_none() || !named.all(may_have_people) {
            // Only one of the tables has it, most likely the first.
            return (is_name && alias.tables.first().is_some_and(|table| has_people(table)))
                .then_some("customer");
        }
        if is_name && alias.tables.iter().any(|table| has_people(table)) {
            Some("full_name")
        } else {
            // A table may have no such column, so this key needs the form of a full name.
            (is_name || column == "*").then_some("customer")
        }
    }

    /// Returns the key for a value that has any of these columns.
    fn combined(&self, columns: Vec<String>, is_joined: bool) -> Option<String> {
        let is_joined = is_joined || columns.iter().any(|column| self.differ(column, &columns[0]));
        let first =
            columns.iter().min_by_key(|column| distinctness(&self.read_expression(column.as_bytes())))?;
        if !is_joined {
            return Some(first.clone());
        }
        let quoted = |column: &String| {
            if column.contains("||") { column.clone() } else { format!("\"{column}\"||''") }
        };
        let mut expression = quoted(first);
        for column in &columns {
            // Each pass over the aliases comes here again, so only a new type may lengthen it.
            let known = self.joined_rules(&expression);
            if self
                .joined_rules(column)
                .iter()
                .any(|rule| known.iter().all(|own| own.data_type != rule.data_type))
            {
                expression = format!("{expression}||{}", quoted(column));
            }
        }
        Some(expression)
    }

    fn joined_rules(&self, expression: &str) -> Vec<&Rule> {
        let columns = shown_by_heading(expression.as_bytes()).columns;
        let keys = columns
            .iter()
            .map(|column| self.read_name(column.as_bytes()))
            .chain([self.read_expression(expression.as_bytes())]);
        keys.filter_map(|key| key.rules.first().map(|rule| &**rule)).collect()
    }

    /// Returns a rule for each column that a query has joined under a key, or `None` for any other key.
    #[must_use]
    pub fn rules_of_columns(&self, key: &str) -> Option<Vec<&Rule>> {
        if key.len() > MAX_BYTES {
            return None;
        }
        let expression = self.aliases.get(&key.to_lowercase()).map_or(key, String::as_str);
        self.read_expression(expression.as_bytes()).is_joined.then(|| self.joined_rules(expression))
    }

    fn differ(&self, one: &str, other: &str) -> bool {
        let data_type =
            |column: &str| self.read_expression(column.as_bytes()).rules.first().map(|rule| rule.row.name);
        data_type(one) != data_type(other) || one.contains("||") != other.contains("||")
    }

    fn is_sensitive(&self, column: &str) -> bool {
        !self.read(column.as_bytes()).rules.is_empty()
    }

    /// Returns whether a column has a type that its alias doesn't give.
    fn hides(&self, alias: &str, column: &str) -> bool {
        let column = self.read(column.as_bytes());
        let alias = self.read(alias.as_bytes());
        let Some(rule) = column.rules.first() else { return false };
        let has_type = alias.rules.first().is_some_and(|own| own.data_type == rule.data_type);
        !has_type || alias.role == Role::Person || column.is_joined
    }

    /// Returns the keys for the answer to a query, with what [`Keys::aliases_in`] has found in it.
    #[must_use]
    pub fn with_aliases(&self, aliases: BTreeMap<String, String>) -> Self {
        Self { aliases, ..self.clone() }
    }

    /// Returns whether a key has its meaning from a query.
    #[must_use]
    pub fn is_alias(&self, key: &str) -> bool {
        self.read_alias(key.as_bytes()).is_some()
    }

    #[inline]
    pub(super) fn read_alias(&self, key: &[u8]) -> Option<Key<'_>> {
        if self.aliases.is_empty() {
            return None;
        }
        let key = str::from_utf8(key).ok()?;
        if is_among(&ENVELOPE, key) { None } else { self.read_inner_alias(key) }
    }

    /// Returns what a query has made of the key of a value inside a result's text, where it can't be one of the result's own members.
    #[inline]
    #[must_use]
    pub fn read_inner_alias(&self, key: &str) -> Option<Key<'_>> {
        if self.aliases.is_empty() {
            return None;
        }
        let column = self.aliases.get(&key.to_lowercase())?;
        let column = self.read_expression(column.as_bytes());
        let own = self.read_name(key.as_bytes());
        // A role asks for a full name, where a person's record lets any `name` count.
        let weak = if column.role == Role::Person && own.is_name() { own.weak } else { column.weak };
        Some(Key { is_third_party: column.is_third_party || own.is_third_party, weak, ..column })
    }
}
