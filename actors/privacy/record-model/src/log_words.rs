//! The capitalised words that a log or a note has before a name: `WARN Retrying Ada Byron <ada@example.org>`.

use crate::words::is_among;

#[rustfmt::skip]
const LEVELS: [&str; 12] = [
    "TRACE", "DEBUG", "INFO", "NOTICE", "WARN", "WARNING", "ERROR", "FATAL", "CRITICAL", "SEVERE", "TODO", "SUCCESS",
];
/// Verbs without their `ed` or `ing`. A list is needed because names have those endings too: `Alfred`, `Irving`.
const VERB_STEMS: &str = "accept add approv archiv assign authenticat block bounc call cancel cancell charg check confirm contact creat \
    deactivat declin defer deferr delet deliver deni disabl dropp email enabl encod enroll export fail fetch fix forward import invit \
    invoic load mail merg messag migrat notifi notify process queu refund register reject remind remov repli reply request resend \
    retri retry review sav send sign skipp subscrib suspend sync unsubscrib updat validat verifi verify welcom";
const OTHER_VERBS: [&str; 9] =
    ["sent", "resent", "found", "invite", "notify", "retry", "remind", "add", "remove"];

/// Returns whether a word is a log's level, or says what was done.
#[must_use]
pub fn is_log_word(word: &str) -> bool {
    let stem = word.strip_suffix("ed").or_else(|| word.strip_suffix("ing"));
    let is_verb = |stem: &str| VERB_STEMS.split(' ').any(|known| known.eq_ignore_ascii_case(stem));
    LEVELS.contains(&word) || is_among(&OTHER_VERBS, word) || stem.is_some_and(is_verb)
}
