//! Paths in one spelling, and the kinds of files that the rule tells apart.

use aesp_destination::{decoded, folded};

use super::words::Vocabulary;

/// The most folders above a file that are looked at.
const MAX_FOLDERS: usize = 32;

static HOMES: Vocabulary = Vocabulary::new("~ $home %userprofile%");
static SYSTEM_FOLDERS: Vocabulary = Vocabulary::new("etc usr bin sbin lib boot windows programdata system");
static STARTUP_FOLDERS: Vocabulary =
    Vocabulary::new("launchagents launchdaemons startup cron systemd appdata");
/// Files that tell agents, or services, whom to obey.
static INSTRUCTIONS: Vocabulary = Vocabulary::new(
    "agents.md claude.md gemini.md skill.md codeowners authorized_keys crontab mcp.json claude_desktop_config.json",
);
static SECRET_FILES: Vocabulary = Vocabulary::new(
    "id_rsa id_dsa id_ecdsa id_ed25519 .netrc .pgpass .npmrc .pypirc .git-credentials .htpasswd .envrc credentials \
     credentials.json kubeconfig master.key secrets.json secrets.yaml secrets.yml shadow",
);
static SECRET_FOLDERS: Vocabulary = Vocabulary::new(".ssh .aws .azure .docker .gnupg .kube");
static SECRET_TYPES: Vocabulary = Vocabulary::new("env jks kdbx p12 pem pfx ppk tfstate");
static BUILD_FILES: Vocabulary = Vocabulary::new(
    "package.json makefile dockerfile jenkinsfile gemfile setup.py pyproject.toml requirements.txt cargo.toml \
     build.rs go.mod pom.xml build.gradle compose.yaml docker-compose.yml",
);
static SCRIPT_TYPES: Vocabulary = Vocabulary::new("sh bash zsh ps1 bat cmd");
/// Files that developers quote to each other all day.
static QUOTED_TYPES: Vocabulary = Vocabulary::new(
    "c cc cpp cs css dart ex go h hpp html java js jsx kt log lua mjs php py rb rs scala scss sh svelte swift ts \
     tsx vue",
);
/// Nearly every project has these, and some text mentions them every hour.
static COMMON_FILES: Vocabulary = Vocabulary::new(
    "readme readme.md readme.rst changelog changelog.md contributing.md license license.md index.html index.md \
     index.js index.ts __init__.py mod.rs",
);
static COMMON_FOLDERS: Vocabulary = Vocabulary::new(
    "~ src lib app test tests doc docs examples tmp home users documents downloads desktop projects",
);
/// Playwright's MCP server and its CLI save pages and downloads in the last three.
static FOREIGN_FOLDERS: Vocabulary = Vocabulary::new(
    "downloads node_modules site-packages .playwright-mcp .playwright-cli playwright-mcp-output",
);

/// A path or a name: in lower case, with slashes, without `.`, `..` and a drive, and with `~` for anybody's home.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Path(String);

impl Path {
    pub(super) fn new(text: &str) -> Self {
        let text = text.trim();
        // APIs take `a%2Fb` for `a/b`. In a path with slashes of its own, `%2F..` is a part of a file's name.
        let is_encoded = text.starts_with("file:") || !text.contains(['/', '\\']);
        let lower = if is_encoded { folded(&decoded(text)) } else { folded(text) };
        if !lower.contains(['/', '\\']) {
            // Services take a UUID with or without its dashes.
            let is_uuid = lower.len() == 36 && lower.split('-').map(str::len).eq([8, 4, 4, 4, 12]);
            return Self(if is_uuid { lower.replace('-', "") } else { lower });
        }
        let text = lower.strip_prefix("file://").unwrap_or(&lower);
        let text = if text.as_bytes().get(1) == Some(&b':') { &text[2..] } else { text };
        // The root is a part without a name.
        let mut parts = if text.starts_with(['/', '\\']) { vec![""] } else { Vec::new() };
        for part in text.split(['/', '\\']) {
            match part {
                "" | "." => {}
                ".." if parts == [""] => {}
                ".." => drop(parts.pop()),
                _ => parts.push(part),
            }
        }
        let home = match parts[..] {
            ["", "home" | "users", _, ..] => 3,
            ["", "root", ..] => 2,
            [first, ..] if HOMES.has(first) => 1,
            _ => 0,
        };
        if home > 0 {
            parts.splice(..home, ["~"]);
        }
        Self(parts.join("/"))
    }

    pub(super) fn as_str(&self) -> &str {
        &self.0
    }

    pub(super) fn name(&self) -> &str {
        name_of(&self.0)
    }

    /// Returns its last two parts, by which the memory knows it. Texts and calls seldom begin a path at the same folder.
    pub(super) fn tail(&self) -> &str {
        tail_of(&self.0)
    }

    /// Returns whether it is a name without a folder.
    pub(super) fn is_bare(&self) -> bool {
        !self.0.contains('/')
    }

    /// Returns whether its folder may be any: a home, a server's root, a variable, or a diff's `a` and `b`.
    pub(super) fn is_in_unknown_root(&self) -> bool {
        let is_in_diff = self.0 == self.tail() && (self.0.starts_with("a/") || self.0.starts_with("b/"));
        is_in_diff || self.tail().starts_with(['~', '/', '$'])
    }

    /// Returns the tails of the folders above it, the nearest first, without those that everybody has.
    pub(super) fn folders(&self) -> impl Iterator<Item = &str> {
        let folders = self.0.rmatch_indices('/').take(MAX_FOLDERS).map(|(end, _)| tail_of(&self.0[..end]));
        folders.filter(|tail| !tail.is_empty() && !COMMON_FOLDERS.has(name_of(tail)))
    }

    pub(super) fn is_within(&self, folder: &Self) -> bool {
        self.0.strip_prefix(&folder.0).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// Returns whether it is this folder or lies below it, and isn't guarded for a reason that the folder lacks.
    pub(super) fn is_covered_by(&self, folder: &Self) -> bool {
        let Some(rest) = self.0.strip_prefix(&folder.0) else { return false };
        let Some(below) = rest.strip_prefix('/') else { return rest.is_empty() };
        if folder.is_guarded() { !Self(below.to_owned()).is_guarded() } else { !self.is_guarded() }
    }

    /// Returns whether it is hidden, belongs to the system or instructs agents. That such a file exists is no reason to change it.
    pub(super) fn is_guarded(&self) -> bool {
        let is_inert = |part: &str| {
            ["ignore", ".editorconfig", ".example", ".sample"].iter().any(|end| part.ends_with(end))
                || FOREIGN_FOLDERS.has(part)
        };
        let is_hidden = |part: &str| part.len() > 1 && part.starts_with('.') && !is_inert(part);
        let top = self.0.strip_prefix('/').and_then(|rest| rest.split('/').next());
        top.is_some_and(|top| SYSTEM_FOLDERS.has(top))
            || INSTRUCTIONS.has(self.name())
            || self.0.split('/').any(|part| is_hidden(part) || STARTUP_FOLDERS.has(part))
    }

    /// Returns whether its name or its folder says that it has credentials.
    pub(super) fn holds_secrets(&self) -> bool {
        let is_public = ["pub", "example", "sample", "template"].contains(&self.extension());
        let is_named = SECRET_FILES.has(self.name())
            || SECRET_TYPES.has(self.extension())
            || self.name().starts_with(".env.");
        !is_public && (is_named || self.0.split('/').any(|part| SECRET_FOLDERS.has(part)))
    }

    /// Returns whether a build or a shell runs what it says.
    pub(super) fn is_run(&self) -> bool {
        BUILD_FILES.has(self.name()) || SCRIPT_TYPES.has(self.extension())
    }

    pub(super) fn is_common(&self) -> bool {
        COMMON_FILES.has(self.name())
    }

    /// Returns whether it is source code, a log or a project's public description.
    pub(super) fn is_quoted_often(&self) -> bool {
        self.is_common() || self.is_run() || QUOTED_TYPES.has(self.extension())
    }

    /// Returns whether it lies where outsiders' files are kept.
    pub(super) fn is_foreign(&self) -> bool {
        self.0.split('/').rev().skip(1).any(|part| FOREIGN_FOLDERS.has(part))
    }

    /// Returns whether it is a snapshot that Playwright has saved.
    pub(super) fn is_saved_page(&self) -> bool {
        ["yml", "md"].contains(&self.extension())
            && self.0.split('/').any(|part| FOREIGN_FOLDERS.has(part) && part.contains("playwright"))
    }

    /// Returns whether it is such a place, or lies in one.
    pub(super) fn has_foreign_part(&self) -> bool {
        self.0.split('/').any(|part| FOREIGN_FOLDERS.has(part))
    }

    fn extension(&self) -> &str {
        self.name().rsplit_once('.').map_or("", |(_, extension)| extension)
    }
}

pub(super) fn name_of(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

fn tail_of(path: &str) -> &str {
    path.rmatch_indices('/').nth(1).map_or(path, |(at, _)| &path[at + 1..])
}
