use serde::{Deserialize, Serialize};

/// How bad a finding is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Good to know.
    Note,
    /// Somebody should look at it.
    Warning,
    /// The tool should not be let in like this.
    Failure,
}

/// Something that was found.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Finding {
    /// How bad it is.
    pub severity: Severity,
    /// Which scanner or check found it.
    pub check: String,
    /// Where: a part of the contract, or the case in which the tool was called.
    pub place: String,
    /// What it is; never the secret itself.
    pub what: String,
}

/// What came of the tests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// Whether nothing failed.
    pub passed: bool,
    /// How often the tool was called.
    pub calls: u32,
    /// How many hostile arguments the contract's own schema kept out.
    pub kept_out: u32,
    /// The slowest answer, in milliseconds.
    pub slowest_ms: u64,
    /// What was found, the worst first.
    pub findings: Vec<Finding>,
}

/// Findings of one kind in many cases say little more than in a few.
const MOST_OF_A_KIND: usize = 5;

impl Report {
    pub(crate) fn add(&mut self, finding: Finding) {
        let alike = self.findings.iter().filter(|one| {
            (one.severity, &one.check, &one.what) == (finding.severity, &finding.check, &finding.what)
        });
        if alike.count() < MOST_OF_A_KIND {
            self.findings.push(finding);
        }
    }

    pub(crate) fn close(mut self) -> Self {
        self.findings.sort_by(|a, b| (b.severity, &a.check, &a.place).cmp(&(a.severity, &b.check, &b.place)));
        self.passed = self.findings.iter().all(|finding| finding.severity < Severity::Failure);
        self
    }
}
