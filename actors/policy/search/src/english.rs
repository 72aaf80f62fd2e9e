//! What the ranking knows of English. Other languages match by their spelling, prefixes and parts.

use std::{collections::HashSet, sync::LazyLock};

use rust_stemmers::{Algorithm, Stemmer};

const FUNCTION_WORDS: &str = "\
    a about above after again against all also am an and any anyone anything are as at be because been before being below between both but by \
    can cannot could d did do does doing don down during each either else etc even ever every few for from further had has have having he her \
    here hers him his how however i if in into is it its itself just let ll m may me might more most much must my myself neither no nor not of \
    off on once only onto or other others our ours out over own per quite rather re really s same shall she should so some someone something \
    such t than that the their theirs them then there these they this those though through thus to too under until up upon us ve very via was \
    we were what whatever when where whether which while who whom whose why will with within without would yes yet you your yours";

/// Frequent in requests of any subject. A catalogue is too small, and too unlike a request, to show that they say little.
const COMMON_WORDS: &str = "\
    able actually already always amount appreciate ask assist available back based become begin believe best better big bit bring certain come \
    complete consider current detail different easy enough ensure especially exactly example feel find first fully general get give go good \
    great happen hello help hey hi hope idea important include information instead interested keep kind know large last later like little \
    long look lot main make many maybe mean need never new next now often okay one overall part particular perhaps please point possible \
    prefer provide put quick ready real recent regarding related relevant right say see seem several show simple small sort specific start \
    still suitable sure take tell thank thing think together tool try two understand use usual various want way well whole wish wonder";

/// The verbs that APIs use for one operation.
const OPERATIONS: [&str; 8] = [
    "create add make",
    "get read fetch retrieve show view",
    "update edit modify change",
    "delete remove erase destroy",
    "search find query lookup",
    "send post",
    "run execute launch",
    "stop cancel terminate abort",
];

static FUNCTION: LazyLock<HashSet<&str>> = LazyLock::new(|| FUNCTION_WORDS.split(' ').collect());
static COMMON: LazyLock<HashSet<String>> = LazyLock::new(|| COMMON_WORDS.split(' ').map(stem).collect());
static VERBS: LazyLock<[Vec<String>; 8]> =
    LazyLock::new(|| OPERATIONS.map(|verbs| verbs.split(' ').map(stem).collect()));

/// Source: the English (Porter2) stemmer of Snowball.
pub(crate) fn stem(word: &str) -> String {
    if !word.is_ascii() {
        return word.to_owned();
    }
    Stemmer::create(Algorithm::English).stem(word).into_owned()
}

pub(crate) fn is_function_word(word: &str) -> bool {
    FUNCTION.contains(word)
}

pub(crate) fn is_common(stem: &str) -> bool {
    COMMON.contains(stem)
}

/// Returns the stems of the other verbs for the same operation.
pub(crate) fn synonyms(stem: &str) -> impl Iterator<Item = &'static str> {
    let operation = VERBS.iter().find(|verbs| verbs.iter().any(|verb| verb == stem));
    operation.into_iter().flatten().map(String::as_str).filter(move |verb| *verb != stem)
}
