//! `aesp-saml` parses untrusted SAML XML and returns the parts that an identity provider has signed. `aesp` starts it for each message;
//! it is not meant to be run directly.
//!
//! XML signatures need large C libraries (xmlsec, OpenSSL), so only this sandboxed process links them. It has no files, no network, an
//! empty environment, and little memory and time. Its only secrets are the Host's keys for one provider: one signs, and any may decrypt an
//! assertion.
//!
//! It reads only the bytes that xmlsec digested for a valid signature, never the message itself, which prevents signature wrapping attacks.

mod confine;

use std::io::{Read as _, Write as _};

use aesp_saml_protocol::MAX_BYTES;
use aesp_saml_worker::answer;
use anyhow::{Context as _, ensure};

fn main() -> anyhow::Result<()> {
    // Before any untrusted input is read.
    confine::confine()?;
    let mut asked = Vec::new();
    std::io::stdin().lock().take(MAX_BYTES as u64 + 1).read_to_end(&mut asked)?;
    ensure!(asked.len() <= MAX_BYTES, "the question has more than {MAX_BYTES} bytes");
    let question = serde_json::from_slice(&asked).context("this program is started by aesp")?;
    let answer = serde_json::to_vec(&answer(question))?;
    std::io::stdout().lock().write_all(&answer)?;
    Ok(())
}
