//! Divides free text into records: a `{…}` with those that are its members' values, or else a line.

#[derive(Clone, Copy)]
pub(crate) struct Group {
    /// The offset of the innermost open brace.
    pub(crate) brace: Option<usize>,
    /// Counts from 0, the first line.
    pub(crate) record: u32,
}

pub(crate) struct Groups<'t> {
    text: &'t [u8],
    read: usize,
    open: Vec<Group>,
    line: u32,
    pub(crate) last_record: u32,
}

impl<'t> Groups<'t> {
    pub(crate) fn new(text: &'t [u8]) -> Self {
        Self { text, read: 0, open: Vec::new(), line: 0, last_record: 0 }
    }

    /// Returns the group of an offset. Offsets must ascend.
    pub(crate) fn at(&mut self, offset: usize) -> Group {
        for at in
            memchr::memchr3_iter(b'{', b'}', b'\n', &self.text[self.read..offset]).map(|at| self.read + at)
        {
            let before = &self.text[at.saturating_sub(8)..at];
            match self.text[at] {
                b'{' => {
                    let is_member = match before.trim_ascii_end() {
                        [.., b'0'..=b'9', b':'] | [.., b'0'..=b'9', b'"' | b'\'', b':'] => false,
                        before => before.ends_with(b":") || before.ends_with(b"="),
                    };
                    let parent = if is_member { self.open.last() } else { None };
                    self.last_record += u32::from(parent.is_none());
                    let record = parent.map_or(self.last_record, |parent| parent.record);
                    self.open.push(Group { brace: Some(at), record });
                }
                b'}' => self.open.truncate(self.open.len().saturating_sub(1)),
                _ => {
                    self.last_record += 1;
                    self.line = self.last_record;
                    // A brace that prose left open ends with its paragraph.
                    if before.ends_with(b"\n") {
                        self.open.clear();
                    }
                }
            }
        }
        self.read = offset;
        self.open.last().copied().unwrap_or(Group { brace: None, record: self.line })
    }
}
