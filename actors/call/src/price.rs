//! What a call may cost, who pays for it, and its charge on the way into a commit.

use aesp_audit::Event;
use aesp_cost::{Charge, Ended, Held, Posting, Quote, Reservation, TAGS, Used};
use aesp_policy::{Context, Resource, Spending};
use aesp_proto::{Error, ErrorCode, PrincipalId, actions};
use aesp_session::{OutcomeRow, Settled};
use aesp_storage::Transaction;

use crate::{
    Caller, Calls, View,
    admitted::{Admitted, Priced},
};

impl View {
    /// Returns the cost centre and the project of a principal's charges: the user's for whom it acts, or else its own.
    #[must_use]
    pub fn cost_labels(&self, principal: PrincipalId, user: Option<PrincipalId>) -> [String; 2] {
        let of = |id| {
            let persons = self.identity.principal(id).map_or(&[][..], |principal| &principal.persons);
            self.costs.labels_of(id, persons.iter().map(|person| &person.attributes))
        };
        let mut labels = user.map(of).unwrap_or_default();
        for (label, own) in labels.iter_mut().zip(of(principal)).filter(|(label, _)| label.is_empty()) {
            *label = own;
        }
        labels
    }
}

impl Calls {
    /// Prices a call, and finds its budgets. A nested call is paid for by the caller of the outermost one.
    pub(crate) async fn priced(
        &self,
        admitted: &Admitted,
        contract: &aesp_catalog::Contract,
    ) -> Result<Box<Priced>, Error> {
        let view = &admitted.view;
        let payer = admitted.behalf.as_ref().unwrap_or(&admitted.caller);
        let principal = payer.principal_id();
        let user = payer.on_behalf_of();
        let now = self.access().clock.now();
        let mut labels = view.cost_labels(principal, user);
        for (label, tag) in labels.iter_mut().zip(self.tags(admitted, payer)?) {
            *label = tag.unwrap_or(std::mem::take(label));
        }
        let [cost_center, project] = labels;
        let session = Some(admitted.session.id);
        let tool = contract.name().to_owned();
        let to = aesp_cost::Attribution { principal, user, session, tool, cost_center, project };
        let argument_bytes = admitted.request.arguments.len() as u64;
        let timeout = admitted.lasts.min(contract.timeout());
        let quote = Quote::of_call(&view.costs, contract, &to, argument_bytes, timeout, now)?;
        Ok(Box::new(Priced { quote, budgets: self.costs().cover(&view.costs, &to, now).await? }))
    }

    /// Returns the cost centre and the project that the session names, if policy lets the payer choose them.
    fn tags(&self, admitted: &Admitted, payer: &Caller) -> Result<[Option<String>; 2], Error> {
        let tag = |name: &str| {
            admitted.session.metadata.get(name).map(|tag| aesp_cost::label(name, tag)).transpose()
        };
        let tags = [tag(TAGS[0])?, tag(TAGS[1])?].map(|tag| tag.filter(|tag| !tag.is_empty()));
        if tags != [None, None] {
            let spending =
                Spending { budget: None, cost_center: tags[0].as_deref(), project: tags[1].as_deref() };
            let context = Context { spending, ..self.access().context(payer, Some(admitted.session.id)) };
            self.access().decide_in(
                &admitted.view,
                payer,
                &actions::COST_TAG,
                &Resource::Tenant(payer.tenant()),
                context,
            )?;
        }
        Ok(tags)
    }

    /// Charges a call that ends without running, in the commit of its event, if its rate says so and its budgets cover that.
    pub(crate) async fn append_charged(
        &self,
        admitted: &Admitted,
        ended: Ended,
        mut event: Event,
    ) -> Result<Option<aesp_audit::Receipt>, Error> {
        let quoted = admitted
            .priced
            .as_ref()
            .and_then(|priced| Some((priced.quote.as_ref()?.without_running(ended)?, priced)));
        let reservation = match quoted {
            Some((quote, priced)) => self.costs().reserve(&priced.budgets, quote, &[]).await.ok(),
            None => None,
        };
        let Some(reservation) = reservation else {
            return Ok(Some(self.recorder().append_with_receipt(event).await?));
        };
        let bill = Bill::of(Some(Box::new(reservation)), Some(ended), &Used::default(), &mut event);
        let posting = bill.posting.clone();
        let recorded = self.recorder().record_with_receipt(event.tenant, vec![event], move |tx| {
            let posting = posting.clone();
            Box::pin(async move { post(tx, posting.as_ref()).await })
        });
        let receipt = recorded.await?.1;
        bill.mark_committed(self);
        Ok(receipt)
    }
}

/// The end of a reservation: its charge, if it has one, and what the commit changes in its budgets.
#[derive(Default)]
pub(crate) struct Bill {
    reservation: Option<Box<Reservation>>,
    held: Option<Box<Held>>,
    charge: Option<Box<Charge>>,
    pub(crate) posting: Option<Posting>,
}

impl Bill {
    /// Settles a running call's reservation, and writes the charge into its event.
    pub(crate) fn of(
        mut reservation: Option<Box<Reservation>>,
        ended: Option<Ended>,
        used: &Used,
        event: &mut Event,
    ) -> Self {
        let settled = reservation.as_mut().map(|reservation| reservation.settle(ended, used));
        Self { reservation, ..Self::default() }.with(settled, event)
    }

    /// Does the same for a reservation that an intent has stored.
    pub(crate) fn late(
        calls: &Calls,
        row: &OutcomeRow,
        settled: Settled,
        used: &Used,
        event: &mut Event,
    ) -> Result<Self, Error> {
        let held = row.held.as_ref().map(Held::read).transpose()?.map(Box::new);
        let ended = match settled {
            Settled::Succeeded => Some(Ended::Succeeded),
            Settled::Failed => Some(Ended::Failed),
            Settled::Cancelled => None,
        };
        let settled = held.as_ref().map(|held| held.settle(calls.costs(), ended, used));
        Ok(Self { held, ..Self::default() }.with(settled, event))
    }

    fn with(self, settled: Option<(Option<Charge>, Posting)>, event: &mut Event) -> Self {
        let (charge, posting) = settled.unzip();
        let charge = charge.flatten().inspect(|charge| charge.annotate(event)).map(Box::new);
        Self { charge, posting, ..self }
    }

    pub(crate) fn is_charged(&self) -> bool {
        self.charge.is_some()
    }

    pub(crate) fn mark_committed(self, calls: &Calls) {
        match (self.charge, self.reservation, self.held) {
            (Some(charge), Some(reservation), _) => reservation.mark_charged(&charge),
            (Some(charge), None, Some(held)) => calls.costs().mark_charged_late(&held, &charge),
            _ => {}
        }
    }
}

pub(crate) async fn post(tx: &Transaction, posting: Option<&Posting>) -> Result<(), Error> {
    match posting {
        Some(posting) => Box::pin(posting.apply(tx)).await,
        None => Ok(()),
    }
}

/// Gives back the hold that is `stored` for an earlier attempt. An attempt that has `counted_on` a hold needs it to be that one.
pub(crate) async fn release_earlier(
    tx: &Transaction,
    stored: Option<serde_json::Value>,
    counted_on: Option<&serde_json::Value>,
) -> Result<(), Error> {
    if counted_on.is_some() && counted_on != stored.as_ref() {
        let error =
            Error::new(ErrorCode::ServiceUnavailable, "an earlier attempt of the call has just ended");
        return Err(error.remedy("call again with the same invocation_id"));
    }
    let release = stored.as_ref().map(Held::read).transpose()?.map(|held| held.release());
    post(tx, release.as_ref()).await
}

/// Refuses a transaction whose call no longer holds the reservation that it is about to settle: another attempt has replaced it.
pub(crate) fn is_same_attempt(now: &OutcomeRow, read: Option<&serde_json::Value>) -> Result<(), Error> {
    if now.held.as_ref() == read {
        return Ok(());
    }
    Err(Error::new(ErrorCode::ServiceUnavailable, "another attempt of the call has begun")
        .remedy("try again"))
}
