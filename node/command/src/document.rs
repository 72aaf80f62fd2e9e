//! Writes a signed or private JSON document.

use std::{
    fs::{File, OpenOptions},
    io::Write,
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
};

use serde_json::Value;

use super::{context::Context, failure::Failure};

/// Where a document goes. A file is created first, so that a wrong path fails before anything is done, and removed unless it is written.
pub struct Output(Option<(File, PathBuf)>);

impl Output {
    /// Creates the file. No path, or `-`, is standard output.
    pub fn create(path: Option<&Path>) -> Result<Self, Failure> {
        let Some(path) = path.filter(|path| *path != "-") else { return Ok(Self(None)) };
        let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
        let file = file.map_err(|error| {
            Failure::usage(
                format!("can't create {}: {error}", path.display()),
                "name a new file in a folder that exists",
            )
        })?;
        Ok(Self(Some((file, path.to_owned()))))
    }

    /// Writes the document, and shows `summary` if it went to a file.
    pub fn write(mut self, ctx: &Context, document: &Value, mut summary: Value) -> Result<(), Failure> {
        let Some((file, path)) = &mut self.0 else { return ctx.console.line(&format!("{document:#}")) };
        file.write_all(format!("{document:#}\n").as_bytes()).and_then(|()| file.sync_all())?;
        summary["file"] = path.display().to_string().into();
        self.0 = None;
        ctx.console.value(&summary)
    }
}

impl Drop for Output {
    fn drop(&mut self) {
        if let Some((_, path)) = &self.0 {
            // The command's own failure is the one to report.
            drop(std::fs::remove_file(path));
        }
    }
}
