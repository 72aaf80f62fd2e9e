/// A revision of the protocol that the Host speaks. Later ones compare as greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Revision {
    /// 2024-11-05: text, images and embedded resources.
    Initial,
    /// 2025-03-26: adds audio, tool annotations and progress messages. The only one with batches.
    Batching,
    /// 2025-06-18: adds structured content, resource links, titles, `_meta` on everything, and the version header.
    Structured,
    /// 2025-11-25: adds icons. The last one with a handshake and a session.
    Handshake,
    /// 2026-07-28: each request says everything itself.
    Stateless,
}

impl Revision {
    /// Every revision that is spoken, the newest first.
    pub const ALL: [Self; 5] =
        [Self::Stateless, Self::Handshake, Self::Structured, Self::Batching, Self::Initial];

    /// Returns its date, which is its name.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Initial => "2024-11-05",
            Self::Batching => "2025-03-26",
            Self::Structured => "2025-06-18",
            Self::Handshake => "2025-11-25",
            Self::Stateless => "2026-07-28",
        }
    }

    /// Returns the revision of this name, if it is spoken.
    #[must_use]
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|revision| revision.as_str() == name)
    }

    /// Returns the names of all.
    #[must_use]
    pub fn names() -> Vec<&'static str> {
        Self::ALL.into_iter().map(Self::as_str).collect()
    }

    /// Returns whether clients begin with `initialize` and keep a session.
    #[must_use]
    pub fn has_sessions(self) -> bool {
        self < Self::Stateless
    }

    /// Returns the revision of a session whose client asks for `wanted`: that one if it has sessions, otherwise the latest that does.
    ///
    /// Source: MCP 2025-11-25, Lifecycle, "Version Negotiation".
    #[must_use]
    pub fn negotiate(wanted: &str) -> Self {
        Self::parse(wanted).filter(|revision| revision.has_sessions()).unwrap_or(Self::Handshake)
    }
}
