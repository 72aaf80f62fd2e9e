//! Progress bars on standard error.

use std::io::{IsTerminal, stderr};

use aesp_backup::ops::Step;
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};

/// Returns a bar that counts bytes on a terminal, and shows nothing elsewhere.
pub fn bytes(doing: &'static str, total: Option<u64>) -> ProgressBar {
    if !stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let (bar, template) = match total {
        Some(total) => (ProgressBar::new(total), "{msg} {bytes}/{total_bytes} {bar:40} {bytes_per_sec}"),
        None => (ProgressBar::new_spinner(), "{spinner} {msg} {bytes} {bytes_per_sec}"),
    };
    let style = ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar());
    bar.with_style(style).with_message(doing)
}

/// Returns a bar that counts things on a terminal, and shows nothing elsewhere.
pub fn items(doing: &'static str, total: usize) -> ProgressBar {
    if !stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let style = ProgressStyle::with_template("{msg} {human_pos}/{human_len} {bar:40} {eta}");
    ProgressBar::new(total as u64)
        .with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
        .with_message(doing)
        .with_finish(ProgressFinish::AndClear)
}

/// Shows how far a restore has come.
#[derive(Default)]
pub struct Steps {
    bar: Option<ProgressBar>,
    verifying: bool,
}

impl Steps {
    /// Shows the latest step.
    pub fn show(&mut self, step: Step) {
        match step {
            Step::Reading(progress) => {
                let bar = self.bar.get_or_insert_with(|| bytes("restoring", Some(progress.total_bytes)));
                bar.set_length(progress.total_bytes);
                bar.set_position(progress.done_bytes);
            }
            Step::Verifying(logs) => {
                if !std::mem::replace(&mut self.verifying, true) {
                    self.finish();
                    self.bar = Some(events());
                }
                if let Some(bar) = &self.bar {
                    bar.set_position(logs.events);
                }
            }
        }
    }

    /// Removes the bar.
    pub fn finish(&mut self) {
        if let Some(bar) = self.bar.take() {
            bar.finish_and_clear();
        }
    }
}

fn events() -> ProgressBar {
    if !stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let style = ProgressStyle::with_template("{spinner} {msg} {human_pos} events");
    ProgressBar::new_spinner()
        .with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
        .with_message("verifying the audit logs:")
}
