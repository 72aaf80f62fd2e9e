//! The names that a setting mentions, and the warning for one that names nothing.

use aesp_proto::nearest;

/// What a name stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum NameKind {
    /// A tool.
    Tool,
    /// A tag of tools.
    Tag,
    /// A role.
    Role,
    /// An approval workflow.
    Workflow,
    /// An alert rule.
    AlertRule,
    /// A receiver of alerts.
    Receiver,
    /// Versions of a tool: `NAME@VERSION`.
    ToolVersion,
    /// A principal, by its id.
    Principal,
    /// An identity provider or a directory.
    Provider,
    /// A type of personal data.
    DataType,
    /// A label of such types.
    Label,
    /// A toolset.
    Toolset,
}

impl NameKind {
    const ALL: [Self; 12] = [
        Self::Tool,
        Self::Tag,
        Self::Role,
        Self::Workflow,
        Self::AlertRule,
        Self::Receiver,
        Self::ToolVersion,
        Self::Principal,
        Self::Provider,
        Self::DataType,
        Self::Label,
        Self::Toolset,
    ];

    fn noun(self) -> &'static str {
        match self {
            Self::Tool => "tool",
            Self::Tag => "tag",
            Self::Role => "role",
            Self::Workflow => "workflow",
            Self::AlertRule => "alert rule",
            Self::Receiver => "receiver",
            Self::ToolVersion => "tool version",
            Self::Principal => "principal",
            Self::Provider => "identity provider or directory",
            Self::DataType => "data type",
            Self::Label => "label",
            Self::Toolset => "toolset",
        }
    }

    fn list_command(self) -> &'static str {
        match self {
            Self::Tool | Self::Tag | Self::ToolVersion => "aesp tool list",
            Self::Role => "aesp role list",
            Self::Workflow => "aesp approval workflow list",
            Self::AlertRule => "aesp alert rules list",
            Self::Receiver => "aesp alert receivers list",
            Self::Principal => "aesp account list",
            Self::Provider => "aesp identity provider list, aesp directory list",
            Self::DataType | Self::Label => "aesp privacy types",
            Self::Toolset => "aesp toolset list",
        }
    }
}

/// A name that a role, policy or other setting mentions.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Reference {
    /// What it should stand for.
    pub kind: NameKind,
    /// A name, or a prefix and `*`.
    pub name: String,
}

impl Reference {
    /// Makes a reference.
    #[must_use]
    pub fn new(kind: NameKind, name: &str) -> Self {
        Self { kind, name: name.to_owned() }
    }

    /// Makes a reference to the provider of a group, `SOURCE:GROUP`. The group itself is unknown until a member logs in.
    #[must_use]
    pub fn to_provider_of(group: &str) -> Self {
        Self::new(NameKind::Provider, group.split_once(':').map_or(group, |(source, _)| source))
    }

    /// Returns whether it names `existing`, which is of its kind.
    #[must_use]
    pub fn matches(&self, existing: &str) -> bool {
        match self.name.strip_suffix('*') {
            Some(prefix) => existing.starts_with(prefix),
            None => existing == self.name,
        }
    }

    /// Returns the warning that `subject` has this reference and that none of `known` is it.
    #[must_use]
    pub fn warning(&self, subject: &str, known: &[&str]) -> String {
        let remedy = match self.suggestion(known) {
            Some(name) => format!("did you mean {name:?}?"),
            None => format!("list them: {}", self.kind.list_command()),
        };
        format!("{subject} names the {} {:?}, but there is none; {remedy}", self.kind.noun(), self.name)
    }

    /// Returns the reference that a [`warning`](Self::warning) is about.
    #[must_use]
    pub fn of_warning(warning: &str) -> Option<Self> {
        NameKind::ALL.into_iter().find_map(|kind| {
            let (_, rest) = warning.split_once(&format!(" names the {} \"", kind.noun()))?;
            let (name, _) = rest.split_once('"')?;
            Some(Self::new(kind, name))
        })
    }

    fn suggestion(&self, known: &[&str]) -> Option<String> {
        if let Some(prefix) = self.name.strip_suffix('*') {
            // A prefix that ends with a word is compared with whole words.
            let length_in = |name: &str| match prefix.matches('_').count() {
                words if prefix.ends_with('_') => {
                    name.match_indices('_').nth(words - 1).map(|(at, _)| at + 1)
                }
                _ => Some(prefix.len()),
            };
            let beginnings: Vec<&str> =
                known.iter().filter_map(|name| name.get(..length_in(name)?)).collect();
            return nearest(prefix, &beginnings).map(|beginning| format!("{beginning}*"));
        }
        // Imports put the server's name before a tool's own, and `server:` before its tag.
        let with_prefix = known.iter().copied().find(|name| {
            name.strip_suffix(self.name.as_str()).is_some_and(|before| before.ends_with(['_', ':']))
        });
        let has_as_word = |name: &&str| name.split('_').any(|word| word.eq_ignore_ascii_case(&self.name));
        let continued = known
            .iter()
            .copied()
            .find(|name| name.strip_prefix(self.name.as_str()).is_some_and(|after| after.starts_with('_')));
        let found = with_prefix.or(continued).or_else(|| nearest(&self.name, known));
        found.or_else(|| known.iter().copied().find(has_as_word)).map(str::to_owned)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warning_suggests_the_nearest_name_and_gives_its_reference_back() {
        for (name, remedy) in [
            ("Search", r#"did you mean "search"?"#),
            ("read_file", r#"did you mean "files_read_file"?"#),
            ("mail_read", r#"did you mean "mail_read_inbox"?"#),
            ("fiels_*", r#"did you mean "files_*"?"#),
            ("filess_*", r#"did you mean "files_*"?"#),
            ("transfer", "list them: aesp tool list"),
        ] {
            let reference = Reference::new(NameKind::Tool, name);
            let warning = reference
                .warning("the role \"r\"", &["search", "files_read_file", "mail_send", "mail_read_inbox"]);
            assert!(warning.ends_with(remedy), "{warning}");
            assert_eq!(Reference::of_warning(&warning), Some(reference));
        }
    }
}
