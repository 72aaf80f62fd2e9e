//! `aesp-saml` reads what strangers' browsers bring in XML, and says what an identity provider has signed of it. `aesp` starts it for each
//! message; it is of no use by itself.
//!
//! XML signatures need large libraries in C. So all of that is here, in a process that has nothing to lose: it has no files, no network, an
//! empty environment and little memory and time, and knows no secret but the Host's keys for one provider: one signs, and for each an assertion may be encrypted.
//!
//! What is read of a message is only what xmlsec says it has digested for a good signature, never the message itself: there is nothing to
//! wrap.

mod confine;

use std::io::{Read as _, Write as _};

use aesp_saml_protocol::MAX_BYTES;
use aesp_saml_worker::answer;
use anyhow::{Context as _, ensure};

fn main() -> anyhow::Result<()> {
    // Before anything of a stranger is looked at.
    confine::confine()?;
    let mut asked = Vec::new();
    std::io::stdin().lock().take(MAX_BYTES as u64 + 1).read_to_end(&mut asked)?;
    ensure!(asked.len() <= MAX_BYTES, "the question has more than {MAX_BYTES} bytes");
    let question = serde_json::from_slice(&asked).context("this program is started by aesp")?;
    let answer = serde_json::to_vec(&answer(question))?;
    std::io::stdout().lock().write_all(&answer)?;
    Ok(())
}
