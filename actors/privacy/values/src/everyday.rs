//! Tells the values that mean one person wherever they stand from everyday words and small numbers.

use std::sync::LazyLock;

use ahash::AHashSet;

use crate::{patterns::list, plausible};

/// A shorter number is as likely an amount or an id.
const MIN_DIGITS: usize = 6;
/// Names of people and places that are everyday words in prose or code.
const EVERYDAY: &str = "april|art|august|bank|banks|bar|base|bath|bell|best|bill|black|block|blue|bond|book|box|branch|bridge|brown|can|\
    card|case|cash|center|chance|chase|child|church|city|close|code|cook|core|cross|dale|date|dawn|day|dean|doc|don|drew|early|east|else|\
    english|even|field|fields|file|first|ford|frame|free|french|friend|german|glass|gold|good|grace|grant|gray|green|grey|hall|hand|hash|head|\
    hill|hope|house|jan|job|jun|june|key|keys|king|lake|lane|large|last|law|light|line|link|list|little|lock|long|love|low|major|man|march|\
    mark|marks|master|max|miles|min|mobile|more|nice|normal|north|orange|page|park|parent|pass|path|place|point|pool|port|post|power|price|\
    read|reader|reading|red|rich|root|rose|row|royal|ruby|run|sale|self|set|sharp|short|small|son|south|spring|stack|star|start|state|still|\
    stone|storm|story|street|strong|summer|sun|swift|ten|the|tree|true|van|wall|ward|way|weeks|well|west|white|winter|wood|young|\
    batch|bold|boot|buffer|button|chain|chip|clock|cloud|counter|cursor|dash|drive|driver|fetch|flag|forward|header|hook|just|kind|\
    letter|level|loop|marker|marshal|match|merge|mesh|mode|next|node|pack|ping|pipe|plant|press|quick|race|ready|ring|rule|rush|rust|\
    safe|salt|seal|seed|shell|shift|sign|skip|slack|speed|stamp|step|stream|tab|tag|tape|thread|track|wait|watch|wheel|wing|word|work";
/// What systems and testers write in place of a name.
const STAND_INS: &str = "account|admin|administrator|anon|anonymised|anonymized|anonymous|archived|billing|blank|business|buyer|client|\
    company|contact|customer|default|deleted|demo|disabled|dummy|duplicate|employee|empty|erased|error|example|fake|finance|former|guest|\
    hidden|inactive|info|internal|invalid|invoice|item|lead|manager|member|merged|missing|model|name|new|nobody|office|online|operator|\
    order|orders|other|owner|patient|payment|pending|person|placeholder|private|product|redacted|recipient|removed|sales|sample|seller|sender|service|shop|\
    staff|store|student|supplier|support|system|team|temp|test|tester|testing|unassigned|undefined|unknown|unnamed|user|vendor|visitor|withheld";

/// What the sentences of a letter begin with.
const OPENERS: &str = "dear|hello|hallo|good|greetings|welcome|thank|thanks|please|your|you|our|this|that|these|there|here|they|what|when|\
    with|from|happy|congratulations|sorry|reminder|regards|sincerely|yours|cheers|liebe|lieber|sehr|vielen|ihre|cher|chère|bonjour|merci|\
    votre|hola|estimado|estimada|gracias";

/// Returns whether a word of a masked value belongs to the sentence around a name, as `Dear` and `Thank` do in a letter that a query builds.
pub fn is_of_sentence(value: &str, word: &str) -> bool {
    static WORDS: LazyLock<AHashSet<&str>> = LazyLock::new(|| list(OPENERS).collect());
    !value.ends_with(word) && WORDS.contains(word.to_lowercase().as_str())
}

/// Words in the names of teams, senders and reports, in headings, and of well-known vendors. Hardly anybody has one for a surname.
const BUSINESS: &str = include_str!("business_words.txt");

/// Returns whether all of several words are those of a team or a service: `Customer Success`.
pub fn is_business_phrase(value: &str) -> bool {
    value.contains(' ')
        && value.split(' ').all(|word| is_business_word(word) || is_stand_in(word))
        && !is_stand_in(value)
}

/// Returns whether one of several words is that of a team or a service: `Billing Worker`.
pub fn has_business_word(value: &str) -> bool {
    value.contains(' ') && value.split(' ').any(|word| is_business_word(word) || is_stand_in(word))
}

fn is_business_word(word: &str) -> bool {
    static WORDS: LazyLock<AHashSet<&str>> = LazyLock::new(|| BUSINESS.split_ascii_whitespace().collect());
    WORDS.contains(word.to_ascii_lowercase().as_str())
}

/// Returns whether another occurrence of a value, in any later result, is likely to mean the same.
pub fn is_distinctive(value: &str) -> bool {
    if !plausible::is_distinctive(value) {
        return false;
    }
    let signs = value.chars().filter(|sign| sign.is_alphanumeric()).count();
    if !value.contains(char::is_alphabetic) {
        return signs >= MIN_DIGITS;
    }
    signs > 1 && !is_everyday(value) && !is_stand_in(value) && !value.split(' ').all(is_business_word)
}

/// Returns whether a value has only words such as those of `Deleted User`.
pub fn is_stand_in(value: &str) -> bool {
    static WORDS: LazyLock<AHashSet<&str>> = LazyLock::new(|| list(STAND_INS).collect());
    value.split(' ').all(|word| WORDS.contains(word.to_ascii_lowercase().as_str()))
}

/// Returns whether a name is also an everyday word.
pub fn is_everyday(value: &str) -> bool {
    static WORDS: LazyLock<AHashSet<&str>> = LazyLock::new(|| list(EVERYDAY).collect());
    let is_word = value.bytes().all(|byte| byte.is_ascii_alphabetic());
    is_word && WORDS.contains(value.to_ascii_lowercase().as_str())
}
