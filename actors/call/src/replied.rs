//! The last stage: answers a recorded call, if its permission still holds and its masking is current.

use std::sync::Arc;

use aesp_audit::{
    Event,
    fields::{ARGUMENTS_CONTENT, POLICY_ARGUMENTS},
};
use aesp_cost::Ended;
use aesp_proto::{
    Error, actions,
    v1::{EventType, Outcome},
};

use crate::{
    Calls,
    disclosure::masking_changed,
    ending::{Reply, Unmasked},
    permitted::Permitted,
    unrecorded::invites_retry,
};

impl Calls {
    /// Answers a call whose tool has run.
    pub(crate) async fn answer(&self, mut permitted: Box<Permitted>, reply: Reply) -> Result<Reply, Error> {
        match self.answer_if_permitted(&mut permitted, reply).await {
            Err(error) if invites_retry(&error) => Err(permitted.unrecorded(error)),
            answer => answer,
        }
    }

    /// Answers, if the right still holds at this moment.
    ///
    /// INVARIANT R1: the last hop decides again when permissions have changed since the permit.
    async fn answer_if_permitted(&self, permitted: &mut Permitted, mut reply: Reply) -> Result<Reply, Error> {
        if permitted.repeats_question(&reply) {
            reply = match Box::pin(permitted.follow_answers(self, reply)).await {
                Ok(latest) => latest,
                Err(error) => return Err(Box::pin(self.refuse(&permitted.validated.admitted, error)).await),
            };
        }
        let mut recorded = permitted.permit.decision();
        let mut due = reply.replayed;
        // The Runtime may have delivered it after the call had ended.
        if due && let Some(inspection) = &permitted.validated.admitted.inspection {
            Box::pin(inspection.keep_result(&reply.result, reply.event)).await?;
        }
        loop {
            if let Err(error) = permitted.recheck(self).await {
                let mut event =
                    self.event(permitted, EventType::Authorization, actions::TOOL_ANSWER, Outcome::Denied);
                event.details.reason = format!("{}: withheld", error.code().as_str_name());
                Box::pin(self.recorder().append(vec![event])).await?;
                return Err(error);
            }
            let who = permitted.disclosure(self);
            let is_masked = !who.view.masks()
                || reply.unmasked.as_ref().is_some_and(|unmasked| who.accepts_masking_of(&unmasked.view));
            if is_masked && !due && recorded == permitted.permit.decision() {
                let right = (Arc::clone(&permitted.validated.admitted.view), Arc::clone(&permitted.standing));
                return Ok(Reply { right: Some(right), ..reply });
            }
            let event = if is_masked {
                self.event(permitted, EventType::DataAccess, actions::TOOL_ANSWER, Outcome::Success)
            } else {
                Box::pin(self.mask_reply(permitted, &mut reply)).await?
            };
            let receipt = if due {
                Box::pin(self.append_charged(&permitted.validated.admitted, Ended::Replayed, event)).await?
            } else {
                Some(Box::pin(self.recorder().append_with_receipt(event)).await?)
            };
            if reply.replayed {
                reply.receipt = receipt;
            }
            // Permissions may have changed while this was written.
            due = false;
            recorded = permitted.permit.decision();
        }
    }

    /// Masks a replayed answer, or one whose rules have changed, under the current view. Returns the record of that.
    async fn mask_reply(&self, permitted: &Permitted, reply: &mut Reply) -> Result<Event, Error> {
        let admitted = &permitted.validated.admitted;
        let mut event =
            self.plain_event(permitted, EventType::DataAccess, actions::TOOL_ANSWER, Outcome::Success);
        // The call's own record has these, as far as they may be kept.
        event.details.fields.retain(|(name, _)| name != POLICY_ARGUMENTS && name != ARGUMENTS_CONTENT);
        let result = reply.unmasked.take().map_or_else(|| reply.result.clone(), |unmasked| unmasked.result);
        let protection = admitted.protection.as_deref();
        let mut named = protection.map_or(&[][..], |protection| &protection.data.named);
        let mut known = protection.map(|protection| protection.known()).unwrap_or_default();
        if let Some(later) = &reply.continuation {
            named = later.subjects.as_slice();
            known.extend(later.known.clone());
        }
        let masked = self.masked_again(permitted.disclosure(self), named, known, &result, &mut event).await;
        match masked
            .and_then(|masked| if reply.last.is_empty() { Ok(masked) } else { Err(masking_changed()) })
        {
            Ok(masked) => {
                reply.result = masked;
                reply.unmasked = Some(Box::new(Unmasked { result, view: Arc::clone(&admitted.view) }));
                Ok(event)
            }
            Err(error) => {
                event.outcome = Outcome::Denied;
                event.details.reason = format!("{}: withheld", error.code().as_str_name());
                self.recorder().append(vec![event]).await?;
                Err(error)
            }
        }
    }
}
