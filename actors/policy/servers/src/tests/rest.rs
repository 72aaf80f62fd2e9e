//! A REST API's definition always belongs to its stored operations.

use aesp_openapi_server::document_digest;
use serde_json::json;

use super::*;
use crate::{RestApi, document, openapi_of};

fn shop(path: &str) -> String {
    let item = json!({"get": {"operationId": "list"}, "post": {"operationId": "add"}});
    json!({"openapi": "3.1.0", "paths": {path: item}}).to_string()
}

fn choosing(methods: &[&str]) -> v1::ServerDefinition {
    let methods = methods.iter().map(|&method| method.to_owned()).collect();
    let choice = v1::ServerOpenapi { methods, ..Default::default() };
    edited(remote(URL), |it| it.remote.as_mut().unwrap().openapi = Some(choice))
}

fn update(definition: v1::ServerDefinition, document: &str) -> Change {
    Change::from(v1::UpdateServerRequest {
        name: "shop".into(),
        definition: Some(definition),
        openapi_document: document.into(),
        ..Default::default()
    })
}

impl World {
    async fn with_shop() -> Self {
        let world = Self::new().await;
        let change = Change::from(v1::CreateServerRequest {
            name: "shop".into(),
            definition: Some(choosing(&[])),
            openapi_document: shop("/orders").into_bytes(),
            ..Default::default()
        });
        world.store(change.with_operations(None).unwrap()).await.unwrap();
        world
    }

    async fn rest_api(&self) -> Option<RestApi> {
        self.0.run(|tx| Box::pin(RestApi::read(tx, ACME, "shop"))).await.unwrap()
    }

    async fn drafted(&self, change: Change) -> Change {
        change.with_operations(self.rest_api().await.as_ref()).unwrap()
    }

    async fn routes(&self) -> Vec<String> {
        let routes = self.rest_api().await.unwrap().served().unwrap().routes;
        routes.iter().map(|route| format!("{} {}", route.operation.method, route.operation.path)).collect()
    }
}

#[tokio::test]
async fn the_stored_document_serves_another_choice_and_the_same_document_changes_nothing() {
    let world = World::with_shop().await;
    let first = world.rest_api().await.unwrap().server;
    assert_eq!(first.isolation, Isolation::Shared);
    assert_eq!(openapi_of(&first.definition()).unwrap().document_digest, document_digest(&shop("/orders")));
    for sent in [String::new(), shop("/orders")] {
        let same = world.store(world.drafted(update(choosing(&[]), &sent)).await).await.unwrap();
        assert_eq!(same.revision, first.revision);
    }
    world.store(world.drafted(update(choosing(&["GET"]), "")).await).await.unwrap();
    assert_eq!(world.routes().await, ["GET /orders"]);

    world.0.run(|tx| Box::pin(delete(tx, ACME, "shop"))).await.unwrap();
    world.create("shop", remote(URL), &[]).await.unwrap();
    assert!(world.0.run(|tx| Box::pin(document(tx, ACME, "shop"))).await.unwrap().is_empty());
}

#[tokio::test]
async fn a_definition_without_its_operations_is_refused() {
    let world = World::with_shop().await;
    let overtaken = world.drafted(update(choosing(&[]), "")).await;
    world.store(world.drafted(update(choosing(&[]), &shop("/purchases"))).await).await.unwrap();
    for (change, cause) in [(overtaken, "doesn't have"), (update(remote(URL), ""), "can't change")] {
        let refusal = world.store(change).await.unwrap_err().to_string();
        assert!(refusal.contains(cause), "{refusal}");
    }
    assert_eq!(world.routes().await.len(), 2);
    assert!(world.routes().await.iter().all(|route| route.ends_with("/purchases")));
}
