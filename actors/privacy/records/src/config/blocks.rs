//! Nests entries by their indentation and sections, and decides where one record ends and the next begins.

use aesp_record_model::{Container, Key, Records, Value, Vocabulary, titles};

use super::{lines::Line, markup};

/// The lines under one parent key or section, or those under none.
struct Block<'t> {
    key: Key<'t>,
    /// The full name of its section.
    section: Option<&'t str>,
    /// A line left of this column ends the block.
    column: usize,
    /// Whether it is a list whose bullets stand in the column of its key, so that a line without a bullet there ends it.
    is_flush: bool,
    is_list: bool,
    /// Whether it is a list in a list, whose items are cells.
    is_row: bool,
    /// How many containers are open around it.
    depth: usize,
    /// Where the line with its key begins, until its first record has begun there.
    heading: Option<usize>,
    record: Option<Record<'t>>,
}

/// The open record of a block.
#[derive(Default)]
struct Record<'t> {
    first_key: Option<&'t str>,
    first_known_key: Option<&'t str>,
    mail_key: Option<&'t str>,
    name_key: Option<&'t str>,
    last_key: &'t str,
    /// The indentation of its first line.
    indent: usize,
    /// The column of its first line's bullet.
    bullet: Option<usize>,
    /// Whether it has a line without a bullet. Then the next bullet begins a record, as in YAML, and not a field, as in Markdown.
    has_plain_line: bool,
    /// How many entries it has since the last blank line.
    paragraph_entries: usize,
    /// The common beginning of the last dotted keys, for which a record is open.
    prefix: Option<&'t str>,
}

/// What stands between the last entry and this line.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Gap {
    None,
    Blank,
    /// A blank line, and then prose or a heading.
    Paragraph,
}

/// The open blocks of a text.
pub(super) struct Blocks<'t, 'r> {
    pub(super) records: &'r mut Records<'t>,
    vocabulary: &'r dyn Vocabulary,
    stack: Vec<Block<'t>>,
    gap: Gap,
    /// The first key of the outermost records that have blank lines inside.
    pub(super) spaced_key: Option<&'t str>,
    /// The end of the last line that belongs to the open records.
    pub(super) end: usize,
}

impl<'t, 'r> Blocks<'t, 'r> {
    pub(super) fn new(records: &'r mut Records<'t>, vocabulary: &'r dyn Vocabulary) -> Self {
        Self { records, vocabulary, stack: Vec::new(), gap: Gap::None, spaced_key: None, end: 0 }
    }

    pub(super) fn is_in_section(&self) -> bool {
        self.stack.get(1).is_some_and(|block| block.section.is_some())
    }

    /// Returns whether the open block may be the data of a Kubernetes Secret, whose keys can have any name.
    pub(super) fn may_be_in_secret(&self) -> bool {
        let key = self.stack.last().and_then(|block| block.key.as_deref());
        matches!(key, Some("data" | "stringData")) && self.vocabulary.knows("kind")
    }

    /// Returns the first key of the open record, if that is an outermost one without a bullet, and its last line has an entry.
    pub(super) fn outermost_first_key(&self) -> Option<&'t str> {
        let [Block { record: Some(record), .. }] = &self.stack[..] else { return None };
        if self.gap == Gap::None && record.bullet.is_none() { record.first_key } else { None }
    }

    /// Returns the indentation of the open record, if that is an outermost one, and no blank line has followed it.
    pub(super) fn outermost_indent(&self) -> Option<usize> {
        let [Block { record: Some(record), .. }] = &self.stack[..] else { return None };
        (self.gap == Gap::None).then_some(record.indent)
    }

    fn innermost(&self) -> Option<&Record<'t>> {
        self.stack.last()?.record.as_ref()
    }

    /// Returns whether the open record has a key for a name.
    pub(super) fn has_name(&self) -> bool {
        self.innermost().is_some_and(|record| record.name_key.is_some())
    }

    /// Returns whether a key repeats the open record's first, or that of its name or e-mail address.
    pub(super) fn is_of_next_record(&self, key: &str) -> bool {
        self.innermost().is_some_and(|record| {
            [record.first_key, record.first_known_key, record.mail_key, record.name_key].contains(&Some(key))
        })
    }

    /// Returns whether a key is somebody's name, so that its line is about her alone: `Ann Trew: 020 7946 0958`.
    fn is_persons(&self, key: &str) -> bool {
        key.starts_with(char::is_uppercase)
            && key.contains(' ')
            && self.vocabulary.is_name(key)
            && !self.vocabulary.knows(key)
    }

    fn is_spaced(&self, record: &Record<'_>) -> bool {
        self.spaced_key.is_some() && record.first_key == self.spaced_key
    }

    /// Notes a blank line. It ends an outermost record whose last key the next paragraph has too.
    pub(super) fn blank(&mut self, next_has: impl Fn(&str) -> bool) {
        if self.gap != Gap::None {
            return;
        }
        let is_repeated = |record: &Record<'_>| {
            !self.is_spaced(record)
                && record.paragraph_entries == 1
                && record.bullet.is_none()
                && next_has(record.last_key)
        };
        let has_ended = matches!(&self.stack[..], [root] if root.record.as_ref().is_some_and(is_repeated));
        self.gap = if has_ended { Gap::Paragraph } else { Gap::Blank };
    }

    /// Notes a line without a key. It belongs to the record of its paragraph.
    pub(super) fn prose(&mut self, line: &Line) {
        // The paragraphs below a key are its value.
        if self.stack.last().is_some_and(|block| (1..=line.indent).contains(&block.column)) {
            self.gap = Gap::None;
        }
        let is_about_other =
            |record: &Record<'_>| line.indent <= record.indent && self.is_persons(record.last_key);
        if self.innermost().is_some_and(is_about_other) {
            self.close_record();
        } else if self.gap == Gap::None {
            self.end = self.end.max(line.end);
        } else {
            self.gap = Gap::Paragraph;
        }
    }

    /// Ends a list's item, if a comment begins like it: the next item, commented out.
    pub(super) fn end_item_before(&mut self, comment: &str) {
        let Some(item) = comment.trim_start_matches(['#', ' ']).strip_prefix("- ") else { return };
        let Some((key, _)) = item.split_once(':') else { return };
        let is_alike = |record: &Record<'_>| record.bullet.is_some() && record.first_key == Some(key);
        let has_item = |block: &Block<'_>| block.record.as_ref().is_some_and(is_alike);
        if self.stack.iter().any(has_item) {
            self.pop_while(|block| !has_item(block));
            self.close_record();
        }
    }

    /// Ends the outermost record.
    pub(super) fn separate(&mut self) {
        self.pop_while(|_| true);
        self.close_record();
    }

    pub(super) fn finish(self) {
        if let Some(root) = self.stack.first() {
            self.records.close_to(root.depth, self.end);
        }
    }

    /// Ends the blocks that a line is outside of.
    pub(super) fn dedent(&mut self, line: &Line) {
        self.pop_while(|block| {
            line.indent < block.column || (block.is_flush && line.indent == block.column && !line.is_item)
        });
    }

    /// Opens the record that the entry of a line belongs to.
    pub(super) fn enter(&mut self, line: &Line, key: &'t str) {
        let gap = std::mem::replace(&mut self.gap, Gap::None);
        let is_root = self.stack.len() == 1;
        if let Some(record) = self.innermost() {
            let is_in_item = record.bullet.is_some_and(|bullet| line.indent > bullet);
            // Where each entry is a paragraph, as in Markdown, blank lines don't separate records.
            let ends_at_blank = record.paragraph_entries > 1 && !self.is_spaced(record);
            let is_apart = gap == Gap::Paragraph || (gap == Gap::Blank && ends_at_blank);
            let follows_item = record.bullet.is_some() && !is_in_item && record.has_plain_line;
            // The bullet of an item may have been cut off.
            let begins_item = line.is_item && (follows_item || (is_root && line.indent < record.indent));
            let repeats = record.first_key == Some(key)
                || (record.first_known_key == Some(key) && record.last_key != key)
                || record.first_key.is_some_and(|first| counts_on(first, record.last_key, key));
            if (is_root && is_apart && !is_in_item)
                || begins_item
                || (line.indent == record.indent
                    && [record.last_key, key].into_iter().any(|key| self.is_persons(key)))
                || (repeats && !(is_in_item && record.last_key == key))
            {
                self.close_record();
            }
        }
        let vocabulary = self.vocabulary;
        let record = self.open_record(line);
        record.first_key.get_or_insert(key);
        if record.first_known_key.is_none() && vocabulary.knows(key) {
            record.first_known_key = Some(key);
        }
        if markup::ends_with(key, "mail") {
            record.mail_key = Some(key);
        }
        if markup::ends_with(key, "name") {
            record.name_key = Some(key);
        }
        record.last_key = key;
        record.has_plain_line |= !line.is_item;
        record.paragraph_entries = if gap == Gap::None { record.paragraph_entries + 1 } else { 1 };
    }

    /// Puts the entries whose dotted keys have the same prefix in a record under that prefix.
    pub(super) fn group(&mut self, prefix: Option<&'t str>, start: usize) {
        let Some(block) = self.stack.last_mut() else { return };
        let Some(record) = block.record.as_mut().filter(|record| record.prefix != prefix) else { return };
        record.prefix = prefix;
        self.records.close_to(block.depth + usize::from(block.is_list) + 1, self.end);
        if let Some(prefix) = prefix {
            let name = prefix.trim_end_matches(|sign: char| sign.is_ascii_digit() || "[]._".contains(sign));
            self.records.open(Some(name.into()), Container::Record, start);
        }
    }

    /// Begins the block under the key of a line. `child` is its first line.
    pub(super) fn nest(&mut self, key: Key<'t>, parent: &Line, child: &Line) {
        let is_flush = child.indent == parent.column();
        let column = parent.column() + usize::from(!is_flush);
        let block = Block { column, is_flush, ..self.block(key, child.is_item) };
        self.push(block, parent.content);
    }

    /// Ends the item before a line. Returns whether a list is open for the line's own.
    pub(super) fn begin_item(&mut self, line: &Line) -> bool {
        if self.stack.is_empty() {
            self.push(self.block(None, true), line.start + line.indent);
        }
        let is_in_list = self.stack.last().is_some_and(|block| block.is_list);
        if is_in_list {
            self.close_record();
        }
        is_in_list
    }

    /// Begins a list in a list, at a line with two bullets. Returns whether a list is open for it.
    pub(super) fn row(&mut self, line: &Line) -> bool {
        if !self.begin_item(line) {
            return false;
        }
        let key = self.stack.last().and_then(|table| table.key.clone()).unwrap_or("rows".into());
        self.push(
            Block { column: line.indent + 1, is_row: true, ..self.block(Some(key), true) },
            line.start + line.indent,
        );
        true
    }

    pub(super) fn is_in_row(&self) -> bool {
        self.stack.last().is_some_and(|block| block.is_row)
    }

    /// Keeps the place of a row's cell that has no value.
    pub(super) fn empty_cell(&mut self, at: usize) {
        if self.is_in_row() {
            self.records.open(None, Container::Record, at);
            self.records.close(at);
        }
    }

    /// Returns the key of the list that an item without a key belongs to, and ends the item before it.
    pub(super) fn list_key(&mut self, line: &Line) -> Key<'t> {
        let block = self.stack.last().filter(|block| block.is_list && block.section.is_none())?;
        let bullet = block.record.as_ref().and_then(|record| record.bullet);
        let key = block.key.clone();
        if bullet.is_some_and(|bullet| line.indent > bullet) || (key.is_none() && line.content < line.end) {
            return None;
        }
        self.close_record();
        key
    }

    /// Begins `[name]`, or an item of `[[name]]`.
    pub(super) fn section(&mut self, line: &Line, name: &'t str, is_list: bool) {
        let below = |block: &Block<'t>| name.strip_prefix(block.section?)?.strip_prefix('.');
        let is_same_list = |block: &Block<'t>| is_list && block.is_list && block.section == Some(name);
        self.pop_while(|block| below(block).is_none() && !is_same_list(block));
        self.gap = Gap::None;
        if self.stack.last().is_some_and(is_same_list) {
            self.close_record();
            return;
        }
        self.open_record(line);
        self.group(None, line.content);
        let key = self.stack.last().and_then(below).unwrap_or(name);
        let block = Block { section: Some(name), ..self.block(Some(key.into()), is_list) };
        self.push(block, line.content);
        if titles::has_identifier(name) {
            self.open_record(line);
        }
    }

    /// Begins a record at the line that names it. It has the lines from `column` on.
    pub(super) fn title(&mut self, line: &Line, name: &'t str, column: usize) {
        self.gap = Gap::None;
        let block = Block { column, ..self.block(Some(name.into()), false) };
        self.push(block, line.content);
        self.open_record(line);
        self.end = self.end.max(line.end);
    }

    pub(super) fn value(&mut self, value: Value<'t>) {
        self.end = self.end.max(value.span.end);
        self.records.value(value);
    }

    fn block(&self, key: Key<'t>, is_list: bool) -> Block<'t> {
        Block {
            key,
            section: None,
            column: 0,
            is_flush: false,
            is_list,
            is_row: false,
            depth: self.records.depth(),
            heading: None,
            record: None,
        }
    }

    fn push(&mut self, mut block: Block<'t>, start: usize) {
        if block.is_list {
            let key = if block.is_row { None } else { block.key.clone() };
            self.records.open(key, Container::List, start);
        } else {
            block.heading = Some(start);
        }
        self.end = self.end.max(start);
        self.stack.push(block);
    }

    /// Ends blocks from the innermost on, but not the outermost.
    fn pop_while(&mut self, has_ended: impl Fn(&Block<'t>) -> bool) {
        while self.stack.len() > 1
            && let Some(block) = self.stack.pop_if(|block| has_ended(block))
        {
            self.records.close_to(block.depth, self.end);
        }
    }

    fn open_record(&mut self, line: &Line) -> &mut Record<'t> {
        let start = line.start + line.indent;
        if self.stack.is_empty() {
            self.push(self.block(None, true), start);
        }
        let block = self.stack.last_mut().expect("the outermost block was just added");
        block.record.get_or_insert_with(|| {
            let key = if block.is_list { None } else { block.key.clone() };
            self.records.open(key, Container::Record, block.heading.take().unwrap_or(start));
            self.end = self.end.max(start);
            Record { indent: line.indent, bullet: line.is_item.then_some(line.indent), ..Record::default() }
        })
    }

    pub(super) fn close_record(&mut self) {
        if let Some(block) = self.stack.last_mut() {
            block.record = None;
            self.records.close_to(block.depth + usize::from(block.is_list), self.end);
        }
    }
}

/// Returns whether a key begins the next of some numbered records: `USER2_NAME` after `USER1_NAME` and `USER1_EMAIL`.
fn counts_on(first: &str, last: &str, key: &str) -> bool {
    fn letters(key: &str) -> impl Iterator<Item = u8> {
        key.bytes().filter(|byte| !byte.is_ascii_digit())
    }
    fn digits(key: &str) -> impl Iterator<Item = u8> {
        key.bytes().filter(u8::is_ascii_digit)
    }
    // The first record may be cut, so that the next begins with another key.
    let has_same_prefix =
        || first.split_once('_').is_some_and(|(prefix, _)| key.split('_').next() == Some(prefix));
    let final_number = |key: &str| key.rsplit_once('_')?.1.parse::<u32>().ok();
    let has_next_number = || final_number(first).zip(final_number(key)).is_some_and(|(own, next)| own < next);
    // Dotted keys are grouped by their prefixes.
    !key.contains('.')
        && digits(first).next().is_some()
        && (letters(first).eq(letters(key)) || (has_same_prefix() && has_next_number()))
        && digits(first).eq(digits(last))
        && first != last
}
