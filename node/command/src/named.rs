//! `NAME VERSION`, which every verb takes in the same ways.

use clap::Args;

use super::failure::Failure;

/// A tool's name and a version of its contract.
#[derive(Args, Debug)]
pub struct Named {
    /// The tool's name, or NAME@VERSION.
    name: String,
    /// The contract's version.
    version: Option<String>,
    /// The same as VERSION.
    #[arg(long, value_name = "VERSION")]
    contract: Option<String>,
}

impl Named {
    /// Returns the name and the version, which is empty if none is given.
    pub fn optional(self) -> Result<(String, String), Failure> {
        split(&self.name, [self.version, self.contract])
    }

    /// Returns the name and the version, which must be given.
    pub fn required(self) -> Result<(String, String), Failure> {
        match self.optional()? {
            (name, version) if version.is_empty() => Err(Failure::usage(
                format!("which version of {name}? Write NAME VERSION"),
                format!("list them: aesp tool list --prefix {name}"),
            )),
            named => Ok(named),
        }
    }
}

/// Returns the name and the version of `NAME@VERSION`, `NAME VERSION` or a flag.
pub fn split(name: &str, given: [Option<String>; 2]) -> Result<(String, String), Failure> {
    let (name, attached) = name.split_once('@').unwrap_or((name, ""));
    let mut versions: Vec<_> = given.into_iter().flatten().chain([attached.to_owned()]).collect();
    versions.retain(|version| !version.is_empty());
    versions.dedup();
    if let [first, second, ..] = versions.as_slice() {
        return Err(Failure::usage(format!("two versions are given: {first} and {second}"), "give one"));
    }
    Ok((name.to_owned(), versions.pop().unwrap_or_default()))
}
