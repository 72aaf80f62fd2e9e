//! Distinguishes the names of businesses and places from those of people, where only a postal address stands beside them.

use std::sync::LazyLock;

use aesp_records::is_among;
use ahash::AHashSet;

use crate::{everyday, given_names::has_given_name, patterns::list, things};

/// Words that are common surnames, such as `Hall`, `Park` and `Church`, are left out.
const WORDS: &str = "shop|shops|store|stores|market|supermarket|mart|mall|outlet|boutique|bakery|butchers|grocery|groceries|deli|pharmacy|\
    drugstore|books|bookshop|bookstore|florist|flowers|hardware|electronics|furniture|foods|food|goods|beverages|drinks|markets|delicacies|provisions|supply|supplies|traders|trading|\
    imports|exports|wholesale|retail|salon|spa|barbers|laundry|cleaners|garage|motors|auto|cycles|sports|toys|gym|fitness|studio|studios|\
    cafe|café|coffee|roasters|tea|bar|pub|tavern|grill|bistro|diner|kitchen|restaurant|pizza|pizzeria|burger|burgers|sushi|taco|tacos|\
    steakhouse|delicatessen|brewery|brewing|winery|wines|cellars|vineyards|emporium|brasserie|trattoria|ristorante|hotel|hotels|motel|hostel|inn|resort|suites|apartments|residence|\
    guesthouse|plaza|palace|hilton|marriott|hyatt|sheraton|radisson|novotel|ibis|offices|headquarters|hq|branch|campus|site|depot|\
    warehouse|plant|factory|works|facility|hub|center|centre|datacenter|building|tower|terminal|station|airport|harbour|harbor|marina|\
    school|academy|college|institute|library|museum|gallery|theatre|theater|cinema|stadium|arena|club|hospital|clinic|dental|medical|\
    health|lab|labs|bank|insurance|agency|partners|associates|consulting|holdings|industries|enterprises|ventures|solutions|systems|\
    technologies|software|logistics|shipping|freight|express|international|global|national|limited|llp|ag|bv|sarl|srl|sons|bros|\
    brothers|foundation|association|society|council|accounts|payable|receivable|department|helpdesk|city|county|village|square|avenue|road|gardens|heights|springs|falls|valley|\
    downtown|uptown|midtown|central|riverside|lakeside|seaside|westside|eastside|northside|southside|view|corner|\
    bäckerei|apotheke|gasthaus|gasthof|filiale|markt|büro|lager|boulangerie|pharmacie|librairie|hôtel|auberge|magasin|agence|tienda|\
    farmacia|panadería|mercado|restaurante|oficina|albergo|bakkerij|winkel|kantoor";
/// These begin the names of places, and end those of people.
#[rustfmt::skip]
const FIRST_WORDS: [&str; 33] = [
    "new", "old", "north", "south", "east", "west", "upper", "lower", "san", "santa", "los", "las", "la", "el", "chez", "casa", "saint", "st",
    "st.", "fort", "port", "lake", "mount", "grand", "royal", "golden", "blue", "green", "red", "little", "big", "best", "main",
];

#[rustfmt::skip]
const LEGAL_FORMS: [&str; 19] = [
    "inc", "llc", "ltd", "limited", "llp", "plc", "corp", "gmbh", "ag", "ug", "kg", "bv", "nv", "sarl", "sas", "srl", "aps", "oy", "pty",
];

static KNOWN: LazyLock<AHashSet<&str>> = LazyLock::new(|| list(WORDS).collect());

/// Returns whether a name is plainly a firm's: it ends with a legal form, or with a word of a business and has no common given name.
pub fn names_firm(value: &str) -> bool {
    let Some((_, last)) = value.rsplit_once(' ') else { return false };
    let last = last.replace('.', "").to_lowercase();
    is_among(&LEGAL_FORMS, &last) || (KNOWN.contains(last.as_str()) && !has_given_name(value))
}

/// Returns whether capitalised words rather name a business, a place or a thing: `Corner Bakery`, `Rosa's`, `San Remo`.
pub fn names_place(value: &str) -> bool {
    let lower = value.to_lowercase();
    let is_telling = |word: &str| KNOWN.contains(word) || word.ends_with("'s") || word.ends_with("’s");
    lower.split_once(' ').is_some_and(|(first, _)| is_among(&FIRST_WORDS, first))
        || lower.split([' ', ',', '.', '-', '(', ')']).any(is_telling)
        || things::names_thing(value)
        || everyday::is_ordinary_phrase(value)
}
