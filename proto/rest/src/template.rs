use percent_encoding::percent_decode_str;

/// A path with places for fields: `/v1/sessions/{session_id}/tools/{call.name}:call`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Template {
    segments: Vec<Segment>,
    /// What is done to it, behind the last colon; empty for the thing itself.
    verb: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Segment {
    Name(String),
    /// The way to the field, through messages.
    Field(Vec<String>),
}

impl Template {
    /// Reads a template; `None` if it is none.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (path, verb) = split(text.strip_prefix('/')?);
        let segment = |text: &str| {
            if text.is_empty() {
                return None;
            }
            let Some(field) = text.strip_prefix('{') else { return Some(Segment::Name(text.to_owned())) };
            Some(Segment::Field(field.strip_suffix('}')?.split('.').map(str::to_owned).collect()))
        };
        Some(Self { segments: path.split('/').map(segment).collect::<Option<_>>()?, verb: verb.to_owned() })
    }

    /// Returns the fields that stand in the path, in their order.
    pub(crate) fn fields(&self) -> impl Iterator<Item = &[String]> {
        self.segments.iter().filter_map(|segment| match segment {
            Segment::Name(_) => None,
            Segment::Field(way) => Some(way.as_slice()),
        })
    }

    /// Returns what stands for each field in a path, if the path is of this form.
    pub(crate) fn matches(&self, path: &str) -> Option<Vec<String>> {
        let (path, verb) = split(path.strip_prefix('/')?);
        if verb != self.verb {
            return None;
        }
        let mut parts = path.split('/');
        let mut values = Vec::new();
        for segment in &self.segments {
            let part = parts.next().filter(|part| !part.is_empty())?;
            match segment {
                Segment::Name(name) if name == part => {}
                Segment::Name(_) => return None,
                Segment::Field(_) => values.push(percent_decode_str(part).decode_utf8().ok()?.into_owned()),
            }
        }
        parts.next().is_none().then_some(values)
    }

    /// Returns how exactly it names its paths: of two that match, the one with the larger answer is meant.
    pub(crate) fn exactness(&self) -> Vec<bool> {
        self.segments.iter().map(|segment| matches!(segment, Segment::Name(_))).collect()
    }

    /// Returns the path as the OpenAPI document has it, with `{name}` for `{call.name}`.
    pub(crate) fn documented(&self) -> String {
        let segments = self.segments.iter().map(|segment| match segment {
            Segment::Name(name) => format!("/{name}"),
            Segment::Field(way) => format!("/{{{}}}", way.last().map_or("", String::as_str)),
        });
        let verb = if self.verb.is_empty() { String::new() } else { format!(":{}", self.verb) };
        segments.chain([verb]).collect()
    }
}

/// Takes the verb off. A colon that belongs to a value is written `%3A`.
fn split(path: &str) -> (&str, &str) {
    let last = path.rfind('/').map_or(0, |slash| slash + 1);
    match path[last..].rfind(':') {
        Some(colon) => (&path[..last + colon], &path[last + colon + 1..]),
        None => (path, ""),
    }
}
