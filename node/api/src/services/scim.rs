use aesp_call::Granted;
use aesp_directory::scim::{self, Answer, Request as Asked};
use aesp_proto::{
    Error,
    v1::{EventType, Outcome, ScimRequest, ScimResponse, scim_service_server},
};
use tonic::{Request, Response, Status};

use super::{Base, enter};

/// Users and groups that an identity provider provisions.
pub struct Scim {
    pub(super) base: Base,
}

fn asked(message: ScimRequest) -> Asked {
    Asked {
        method: message.method,
        path: message.path,
        parameters: message.parameters.into_iter().map(|one| (one.name, one.value)).collect(),
        body: message.body,
        if_match: message.if_match,
        if_none_match: message.if_none_match,
        base: message.base,
    }
}

fn resource(asked: &Asked) -> String {
    format!("scim:{}", asked.path)
}

fn wire(answer: Answer) -> ScimResponse {
    ScimResponse {
        status: answer.status.into(),
        body: answer.body.map(|body| body.to_string().into_bytes()).unwrap_or_default(),
        etag: answer.etag,
        location: answer.location,
    }
}

impl Scim {
    /// Records a refusal of the protocol, and returns it in the protocol's own words; other errors stay what they are.
    async fn refused(
        &self,
        granted: &Granted,
        kind: EventType,
        resource: &str,
        error: aesp_directory::Error,
    ) -> Result<ScimResponse, Error> {
        let aesp_directory::Error::Scim(refusal) = error else {
            return self.base.settled(granted, kind, resource, Err(error)).await;
        };
        let status = refusal.status();
        let body = refusal.body();
        let events = granted.failed(kind, resource, &aesp_directory::Error::Scim(refusal).into());
        self.base.recorder.append(events).await?;
        Ok(wire(Answer { status, body: Some(body), ..Answer::default() }))
    }
}

impl scim_service_server::ScimService for Scim {
    async fn read_scim(&self, request: Request<ScimRequest>) -> Result<Response<ScimResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let asked = asked(entry.message);
        let resource = resource(&asked);
        let read = self.base.store.run(move |tx| {
            let asked = asked.clone();
            Box::pin(async move { scim::read(tx, tenant, &asked).await })
        });
        let answer = match read.await {
            Ok(answer) => {
                let event = granted.event(EventType::DataAccess, Outcome::Success, resource);
                self.base.recorder.append(vec![event]).await.map_err(Error::from)?;
                wire(answer)
            }
            Err(error) => self.refused(&granted, EventType::DataAccess, &resource, error).await?,
        };
        self.base.access.still(&granted).await?;
        Ok(Response::new(answer))
    }

    async fn write_scim(&self, request: Request<ScimRequest>) -> Result<Response<ScimResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let asked = asked(entry.message);
        let resource = resource(&asked);
        let events = granted.changed(&resource);
        let entropy = self.base.entropy.clone();
        let now = self.base.clock.now();
        let written = self.base.recorder.record_for(tenant, move |tx| {
            let asked = asked.clone();
            let events = events.clone();
            let entropy = entropy.clone();
            Box::pin(async move {
                let answer = scim::write(tx, tenant, &asked, &entropy, now).await?;
                Ok::<_, aesp_directory::Error>((answer, events))
            })
        });
        match written.await {
            Ok(written) => {
                // INVARIANT R1: who was removed is out everywhere once the identity provider hears that it is.
                let why = "its identity provider does not let it in any more";
                let origin = granted.origin();
                self.base.settle_people(tenant, &written.lost_access, why, origin).await?;
                Ok(Response::new(wire(written.answer)))
            }
            Err(error) => {
                let refused = self.refused(&granted, EventType::ConfigurationChange, &resource, error);
                Ok(Response::new(refused.await?))
            }
        }
    }
}
