//! Shell completions and man pages, generated from the commands' definitions.

use std::{fs, path::Path};

use clap_complete::Shell;

use super::{context::Context, failure::Failure};

pub(crate) fn completions(ctx: &Context, shell: Shell) -> Result<(), Failure> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut crate::command(), "aesp", &mut script);
    ctx.console.line(&String::from_utf8_lossy(&script))
}

/// Prints the main page, or writes a page for every command.
pub(crate) fn pages(ctx: &Context, folder: Option<&Path>) -> Result<(), Failure> {
    let Some(folder) = folder else {
        let mut page = Vec::new();
        clap_mangen::Man::new(crate::command()).render(&mut page)?;
        return ctx.console.line(&String::from_utf8_lossy(&page));
    };
    fs::create_dir_all(folder).and_then(|()| clap_mangen::generate_to(crate::command(), folder)).map_err(
        |error| {
            Failure::local(
                format!("can't write to {}: {error}", folder.display()),
                "name a folder that you may use",
            )
        },
    )
}
