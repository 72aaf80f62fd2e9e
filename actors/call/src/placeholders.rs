//! Keeps placeholders from tools that change things: written back, they would replace the values that they stand for.

use aesp_catalog::Effects;
use aesp_privacy::{CallData, Placeholder, with_blobs_decoded};
use aesp_proto::{Error, ErrorCode};

use crate::disclosure::Disclosure;

impl Disclosure<'_> {
    /// Refuses arguments in which the tool would get a token or a mask that the caller `sent`.
    pub(crate) async fn check_placeholders(
        &self,
        data: &CallData,
        sent: &[u8],
        outgoing: &[u8],
    ) -> Result<(), Error> {
        let only_reads =
            self.contract.is_some_and(|compiled| compiled.contract().effects() == Effects::ReadOnly);
        if !self.view.masks() || only_reads || self.rules()?.takes_placeholders(self.tool) {
            return Ok(());
        }
        let schema = self.contract.map(|compiled| compiled.contract().parameters());
        let sent = with_blobs_decoded(sent, schema);
        let outgoing = with_blobs_decoded(outgoing, schema);
        match self.calls.privacy().returned_placeholder(data, &sent, &outgoing).await? {
            Some(placeholder) => Err(refusal(self.tool, &placeholder)),
            None => Ok(()),
        }
    }
}

fn refusal(tool: &str, placeholder: &Placeholder) -> Error {
    let what = match placeholder {
        Placeholder::Token(data_type) => {
            format!("a token of the type {data_type} that isn't reversed for {tool}")
        }
        Placeholder::Mask(mask) if mask.starts_with('*') => {
            "stars like those of a partial mask that this account was given, whose value can't be put back"
                .to_owned()
        }
        Placeholder::Mask(hash) if hash.contains(':') => {
            format!("the mask {hash}, whose value can't be put back")
        }
        Placeholder::Mask(mask) => format!(
            "the mask {mask}, which this account was given in the last 30 days, and whose value can't be put back"
        ),
    };
    let remedy = match placeholder {
        Placeholder::Token(_) => {
            "leave the masked text out, or pass the token exactly as it came and have an administrator"
        }
        Placeholder::Mask(_) => {
            "change only the parts without a mask, or have an administrator tokenise such data and"
        }
    };
    let policy = format!(
        r#"permit (principal, action == AESP::Action::"data.detokenize", resource) when {{ resource has tool && resource.tool == {tool:?} }};"#
    );
    Error::new(ErrorCode::PolicyViolation, format!("the arguments have {what}; the tool would use it in place of the real value"))
        .remedy(format!(
            "{remedy} apply this policy: {policy} Only a tool that keeps notes should get placeholders as they are, because a query would \
             find nothing and a write would overwrite the real values: aesp privacy enable --placeholder-tool {tool}"
        ))
}
