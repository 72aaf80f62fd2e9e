use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use aesp_alerts::Wait;
use aesp_proto::{Error, ErrorCode, v1};
use aesp_sdk::{CallResult, StreamPart, ToolFailure};
use clap::{Args, Subcommand, ValueEnum};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{cell::cell, console::Format, context::Context, failure::Failure, receipt};

/// How long the session of a trial lives, should it not be ended.
const TRIAL: Duration = Duration::from_secs(600);

#[derive(Args, Debug)]
// A tool may be called `help`.
#[command(
    args_conflicts_with_subcommands = true,
    subcommand_negates_reqs = true,
    disable_help_subcommand = true
)]
pub(crate) struct Call {
    #[command(subcommand)]
    after: Option<After>,
    #[command(flatten)]
    make: Option<Make>,
}

/// Call a tool.
#[derive(Args, Debug)]
struct Make {
    /// The tool's name, or NAME@VERSION.
    tool: String,
    /// The contract's version [default: the active version].
    version: Option<String>,
    /// The session to call it in.
    #[arg(long, short)]
    session: String,
    /// The arguments, as a JSON object; @FILE reads a file, and - standard input.
    #[arg(long, default_value = "{}")]
    args: String,
    /// The same as VERSION.
    #[arg(long, value_name = "VERSION")]
    contract: Option<String>,
    /// The idempotency key: the call runs once, however often it is sent with this id.
    #[arg(long)]
    invocation_id: Option<String>,
    /// How long the call may take, in milliseconds.
    #[arg(long)]
    timeout_ms: Option<u64>,
    /// How long to wait if the call needs approval, such as 5m.
    #[arg(long, value_name = "TIME")]
    wait_for_approval: Option<Wait>,
    /// Print result chunks as they arrive.
    #[arg(long)]
    stream: bool,
    /// Append the result's signed receipt to this file, for aesp audit verify-receipt.
    #[arg(long, value_name = "FILE")]
    receipt: Option<PathBuf>,
}

#[derive(Subcommand, Debug)]
enum After {
    /// Show the recorded outcome of a call.
    Outcome {
        /// The session in which the call was made.
        #[arg(long, short)]
        session: String,
        /// The call's invocation id.
        invocation_id: String,
    },
    /// Cancel a call.
    Cancel {
        /// The session in which the call was made.
        #[arg(long, short)]
        session: String,
        /// The call's invocation id.
        invocation_id: String,
    },
    /// Resolve a call whose outcome is unknown.
    Resolve {
        /// The session in which the call was made.
        #[arg(long, short)]
        session: String,
        /// The call's invocation id.
        invocation_id: String,
        /// The actual outcome; `cancelled` means that the call never ran.
        #[arg(long = "as", value_enum)]
        status: Settled,
        /// How you determined the outcome; this is recorded.
        #[arg(long)]
        justification: String,
    },
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Settled {
    Succeeded,
    Failed,
    Cancelled,
}

impl Call {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        match (self.after, self.make) {
            (Some(after), _) => after.run(ctx).await,
            (None, Some(make)) => make.run(ctx).await,
            (None, None) => {
                Err(Failure::usage("no tool is named", "aesp call TOOL --session ID --args '{}'"))
            }
        }
    }
}

impl Make {
    async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let args = arguments(&self.args)?;
        let (tool, version) = crate::named::split(&self.tool, [self.version, self.contract])?;
        let session = ctx.client()?.resume(&self.session).await?;
        let named = versioned(&tool, &version);
        let mut call = session.call(tool, args);
        if !version.is_empty() {
            call = call.version(version);
        }
        if let Some(id) = self.invocation_id {
            call = call.with_invocation_id(id);
        }
        if let Some(limit) = self.timeout_ms {
            call = call.timeout(Duration::from_millis(limit));
        }
        if let Some(limit) = self.wait_for_approval {
            call = call.wait_for_approval(limit.0);
        }
        let repeat = repeat_command(&named, &self.session, call.invocation_id(), &self.args);
        let failed = |error| held(error, "once it is approved", &repeat);
        if !self.stream {
            return show(ctx, call.send().await.map_err(failed)?, self.receipt.as_deref());
        }
        let mut parts = call.stream().await.map_err(failed)?;
        while let Some(part) = parts.next().await.map_err(failed)? {
            match part {
                StreamPart::Chunk(chunk) => ctx.console.part(&match ctx.console.format {
                    Format::Json => format!("{:#}", json!({ "chunk": chunk })),
                    Format::Table => format!("chunk  {}", cell("chunk", &chunk)),
                })?,
                StreamPart::End(result) => return show(ctx, result, self.receipt.as_deref()),
            }
        }
        Ok(())
    }
}

/// Calls a tool once, in a session that is there for nothing else.
pub(super) async fn try_once(
    ctx: &Context,
    tool: String,
    version: String,
    args: &str,
    toolset: Option<&str>,
) -> Result<(), Failure> {
    let values = arguments(args)?;
    let session = crate::session::through(ctx.client()?, toolset).session(TRIAL).await?;
    let named = versioned(&tool, &version);
    let mut call = session.call(tool, values);
    if !version.is_empty() {
        call = call.version(version);
    }
    let repeat = repeat_command(&named, session.id(), call.invocation_id(), args);
    let began = Instant::now();
    let result = call.send().await;
    let took = began.elapsed();
    let result = match result {
        // Only in its session can the call be looked up, or repeated without running twice.
        Err(error) if error.told("invocation_id").is_some() => return Err(unfinished(error, session.id())),
        // An approval holds only in its session, so that stays open.
        Err(error) if error.code() == ErrorCode::ApprovalRequired => {
            let when = format!("once it is approved, within {} minutes", TRIAL.as_secs() / 60);
            return Err(held(error, &when, &repeat));
        }
        result => result,
    };
    // Otherwise it ends by itself.
    drop(session.close(true).await);
    let shown = show(ctx, result?, None);
    ctx.console.note(&format!("took {} ms", took.as_millis()))?;
    shown
}

/// Returns the failure of a trial whose tool may have run. `aesp tool try` can't repeat a call.
fn unfinished(error: Error, session: &str) -> Failure {
    let id = error.told("invocation_id").unwrap_or_default();
    let next = format!(
        "the tool may have run, and another trial would run it again. Within {} minutes, repeat it with \
         aesp call TOOL --session {session} --invocation-id {id} and the same --args, or check: aesp call outcome --session {session} {id}",
        TRIAL.as_secs() / 60
    );
    Failure::from(error).with_next(&next)
}

fn versioned(tool: &str, version: &str) -> String {
    if version.is_empty() { tool.to_owned() } else { format!("{tool}@{version}") }
}

/// Returns the command that makes the same call again. An approval is bound to the session and the invocation id.
fn repeat_command(tool: &str, session: &str, invocation: &str, args: &str) -> String {
    let [invocation, args] = [invocation, args].map(|word| word.replace('\'', r"'\''"));
    let note = if args == "-" { " # with the same standard input" } else { "" };
    format!("aesp call {tool} --session {session} --invocation-id '{invocation}' --args '{args}'{note}")
}

/// Converts a call's error. If the call is held, the next step ends with the command that repeats it.
fn held(error: Error, when: &str, repeat: &str) -> Failure {
    let Some(url) = error.told("url") else { return error.into() };
    if error.code() != ErrorCode::ApprovalRequired {
        return error.into();
    }
    let who = if error.told("confirmable").is_some() { "your user" } else { "an approver" };
    let next = format!(
        "ask {who} to decide at {url} and {when}, run as the same account (add your --token, if you gave one): {repeat}"
    );
    Failure::from(error).with_next(&next)
}

fn arguments(text: &str) -> Result<Value, Failure> {
    serde_json::from_str(&crate::file::arguments(text)?).map_err(|error| {
        Failure::usage(format!("--args is not JSON: {error}"), "quote it for the shell: --args '{\"a\": 1}'")
    })
}

fn show(ctx: &Context, result: CallResult, keep: Option<&Path>) -> Result<(), Failure> {
    let CallResult { invocation_id, correlation_id, event_id, replayed, outcome, receipt: signed } = result;
    let (status, content) = match &outcome {
        Ok(content) => ("SUCCESS", content.clone()),
        Err(failure) => ("ERROR", json!({ "type": failure.kind(), "message": failure.message() })),
    };
    ctx.console.value(&json!({
        "invocation_id": invocation_id,
        "correlation_id": correlation_id,
        "event_id": event_id,
        "replayed": replayed,
        "status": status,
        "result": content,
    }))?;
    // The answer is shown even if its receipt can't be kept.
    match (keep, &signed) {
        (Some(file), Some(signed)) => receipt::keep(file, signed)?,
        (Some(_), None) => {
            return Err(Failure::local("the Host gave no receipt", "it runs a release without receipts"));
        }
        (None, _) => {}
    }
    match outcome {
        Ok(_) => Ok(()),
        Err(failure) => {
            let next = match failure.kind() {
                ToolFailure::UPSTREAM_FORBIDDEN => "get access at the server, and call again",
                ToolFailure::NOT_FOUND => "the tool did not run; show the message to an administrator",
                ToolFailure::UNAVAILABLE => "call again later, or ask the tool's owner",
                _ => "correct the arguments, or ask the tool's owner",
            };
            Err(Failure::local(format!("the tool failed: {}", failure.message()), next))
        }
    }
}

impl After {
    async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut agent = ctx.client()?.agent();
        let invocation = match self {
            Self::Outcome { session: session_id, invocation_id } => {
                agent.get_invocation(v1::GetInvocationRequest { session_id, invocation_id }).await?
            }
            Self::Cancel { session: session_id, invocation_id } => {
                let request = v1::CancelInvocationRequest { session_id, invocation_id };
                return ctx.show("CancelInvocationResponse", agent.cancel_invocation(request).await?);
            }
            Self::Resolve { session: session_id, invocation_id, status, justification } => {
                let status = match status {
                    Settled::Succeeded => v1::InvocationStatus::InvocationSucceeded,
                    Settled::Failed => v1::InvocationStatus::InvocationFailed,
                    Settled::Cancelled => v1::InvocationStatus::InvocationCancelled,
                };
                let status = status.into();
                let request =
                    v1::ResolveInvocationRequest { session_id, invocation_id, status, justification };
                agent.resolve_invocation(request).await?
            }
        };
        ctx.show("Invocation", invocation)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_held_call_names_the_command_that_repeats_it() {
        let error = Error::new(ErrorCode::ApprovalRequired, "held").detail("url", "https://host.example/a");
        let repeat = repeat_command(&versioned("send", "1.0.0"), "ses_1", "one", r#"{"a":"it's"}"#);
        let failure = held(error, "then", &repeat);
        let next = failure.next().unwrap();
        assert!(next.starts_with("ask an approver to decide at https://host.example/a "), "{next}");
        let command =
            r#"aesp call send@1.0.0 --session ses_1 --invocation-id 'one' --args '{"a":"it'\''s"}'"#;
        assert!(next.ends_with(command), "{next}");
    }

    #[test]
    fn a_trial_that_may_have_run_names_the_command_that_repeats_it() {
        let error = Error::new(ErrorCode::OutcomeUnknown, "lost").detail("invocation_id", "one");
        let failure = unfinished(error, "ses_1");
        assert!(failure.next().unwrap().contains("--session ses_1 --invocation-id one"), "{failure:?}");
    }
}
