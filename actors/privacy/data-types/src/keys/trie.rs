//! A trie of words, read from their ends without separators and case, so that most keys fail within three bytes.

use ahash::AHashMap;

/// ASCII's letters and digits.
const CLASSES: usize = 36;

/// Words with a number each, which are matched from their end.
#[derive(Clone)]
pub struct Trie {
    /// For each node, the next node by the class of a byte; 0 for none.
    next: Vec<[u16; CLASSES]>,
    /// The next node by a node and a byte beyond ASCII.
    beyond_ascii: AHashMap<(u16, u8), u16>,
    /// For each node, the number of the word that is complete there; 0 for none.
    words: Vec<u16>,
}

/// The class of each byte, or [`CLASSES`] if it has none.
const CLASS_OF: [u8; 256] = {
    let mut table = [0; 256];
    let mut byte = 0;
    while byte < table.len() {
        table[byte] = match byte as u8 {
            letter @ (b'a'..=b'z' | b'A'..=b'Z') => (letter | 0x20) - b'a',
            digit @ b'0'..=b'9' => digit - b'0' + 26,
            _ => CLASSES as u8,
        };
        byte += 1;
    }
    table
};

#[inline]
fn class(byte: u8) -> Option<usize> {
    let class = usize::from(CLASS_OF[usize::from(byte)]);
    (class < CLASSES).then_some(class)
}

/// Returns whether a byte stands between the words of a key.
#[inline]
pub fn is_separator(byte: u8) -> bool {
    byte.is_ascii() && !byte.is_ascii_alphanumeric()
}

impl Default for Trie {
    fn default() -> Self {
        Self { next: vec![[0; CLASSES]], beyond_ascii: AHashMap::new(), words: vec![0] }
    }
}

impl Trie {
    /// Returns the place for a word's number, which is 0 if the word is new.
    pub fn entry(&mut self, word: &[u8]) -> &mut u16 {
        let mut node = 0;
        for byte in word.iter().rev().filter(|byte| !is_separator(**byte)) {
            let new = u16::try_from(self.next.len()).expect("the tables and a tenant's fields are bounded");
            let edge = match class(*byte) {
                Some(class) => &mut self.next[usize::from(node)][class],
                None => self.beyond_ascii.entry((node, *byte)).or_default(),
            };
            if *edge == 0 {
                *edge = new;
            }
            node = *edge;
            if node == new {
                self.next.push([0; CLASSES]);
                self.words.push(0);
            }
        }
        &mut self.words[usize::from(node)]
    }

    /// Reports the number and start of each word that ends a key, from the shortest to the longest.
    #[inline]
    pub fn endings(&self, key: &[u8], mut found: impl FnMut(usize, usize)) {
        let mut node = 0;
        for (start, byte) in key.iter().enumerate().rev() {
            node = match class(*byte) {
                Some(class) => self.next[usize::from(node)][class],
                None if byte.is_ascii() => continue,
                None => self.beyond_ascii.get(&(node, *byte)).copied().unwrap_or(0),
            };
            if node == 0 {
                return;
            }
            let word = self.words[usize::from(node)];
            if word != 0 {
                found(usize::from(word), start);
            }
        }
    }
}
