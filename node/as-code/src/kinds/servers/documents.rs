//! The OpenAPI documents of the servers that are REST APIs, as `openapi/NAME.json` or `openapi/NAME.yaml`.

use std::path::Path;

use aesp_node_command::{failure::Failure, file};
use aesp_openapi_server::{document_digest, document_text};
use aesp_proto::v1;

use super::{Defined, FILE};
use crate::{folder::Folder, tenant::Tenant};

pub(super) const FOLDER: &str = "openapi";

fn choice(server: &mut v1::Server) -> Option<&mut v1::ServerOpenapi> {
    server.definition.as_mut()?.remote.as_mut()?.openapi.as_mut()
}

/// Returns a stored server with its document.
pub(super) async fn fetch(tenant: &Tenant, mut server: v1::Server) -> Result<Defined, Failure> {
    if choice(&mut server).is_none() {
        return Ok(Defined { server, document: None });
    }
    let request = v1::GetServerDocumentRequest { tenant_id: tenant.id.clone(), name: server.name.clone() };
    let stored = tenant.client.servers().get_server_document(request).await?.into_inner();
    Ok(Defined { server, document: Some(document_text(&stored.openapi_document)?) })
}

/// Returns the files' servers with their documents. Each definition gets its document's digest, so that a changed file is a change.
pub(super) fn read(folder: &Folder, servers: Vec<v1::Server>) -> Result<Vec<Defined>, Failure> {
    let mut paths = folder.files(&[FOLDER])?;
    let mut all = Vec::new();
    for mut server in servers {
        let name = server.name.clone();
        let mut document = None;
        if let Some(choice) = choice(&mut server) {
            let Some(at) = paths.iter().position(|path| is_of(path, &name)) else {
                let next = format!("save it as {FOLDER}/{name}.json or {FOLDER}/{name}.yaml");
                return Err(Failure::usage(format!("the REST API {name} has no document"), next).about(FILE));
            };
            let text = file::text(&paths.remove(at))?;
            choice.document_digest = document_digest(&text);
            document = Some(text);
        }
        all.push(Defined { server, document });
    }
    match paths.first() {
        Some(unused) => {
            let next =
                format!("keep one file for each server of {FILE} that has remote.openapi, under its name");
            Err(Failure::usage("nothing reads it", next).about(unused.display()))
        }
        None => Ok(all),
    }
}

fn is_of(path: &Path, server: &str) -> bool {
    path.file_stem().is_some_and(|stem| stem == server)
}

/// Returns the path and text of a server's document, if it has one.
pub(super) fn file_of(defined: &Defined) -> Option<(String, String)> {
    let text = defined.document.clone()?;
    let extension = if text.trim_start().starts_with('{') { "json" } else { "yaml" };
    Some((format!("{FOLDER}/{}.{extension}", defined.server.name), text))
}

/// Returns a server as its table says it: the document's file stands for the digest.
pub(super) fn without_digest(mut server: v1::Server) -> v1::Server {
    if let Some(choice) = choice(&mut server) {
        choice.document_digest.clear();
    }
    server
}
