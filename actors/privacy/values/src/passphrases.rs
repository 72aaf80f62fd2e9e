//! Tells a passphrase from the other things that stand under `pass`: a compiler's stage, a test's result, a ticket.

use crate::plausible;

const MIN_WORDS: usize = 3;
const MIN_LETTERS: usize = 3;
/// Words of those other things.
const OTHER_WORDS: &str = "all|analysis|and|block|call|check|code|const|constant|convert|day|dead|elim|elimination|expand|fail|fold|for|\
    function|inline|insert|lint|loop|lower|merge|not|opt|optimize|pass|print|propagation|remove|render|rewrite|run|simplify|test|tests|\
    transform|type|types|unused|verify";

/// Returns whether a value is words with hyphens, as password managers generate them: `maple-otter-canyon`.
#[must_use]
pub fn is_hyphenated(value: &str) -> bool {
    let is_drawn = |word: &str| {
        word.len() >= MIN_LETTERS
            && word.bytes().all(|byte| byte.is_ascii_alphabetic())
            && !OTHER_WORDS.split('|').any(|other| other.eq_ignore_ascii_case(word))
    };
    value.split('-').count() >= MIN_WORDS && value.split('-').all(is_drawn) && plausible::password(value)
}
