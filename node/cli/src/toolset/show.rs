//! `aesp toolset list` and `show`.

use aesp_proto::v1;
use aesp_sdk::Client;
use serde_json::{Value, json};

use crate::{
    console::Format,
    context::Context,
    failure::Failure,
    page::Page,
    render::{is_default, to_json},
};

const COLUMNS: &[&str] = &["name", "kind", "mode", "tools", "prompts", "resources", "description"];
const OFFERED: &[&str] = &["name", "contract", "version", "kind", "contract_digest"];

pub(super) async fn list(ctx: &Context, page: Page) -> Result<(), Failure> {
    let request = v1::ListToolsetsRequest { tenant_id: ctx.tenant(), page: page.into() };
    let answer = ctx.client()?.toolsets().list_toolsets(request).await?.into_inner();
    if ctx.console.format == Format::Json {
        return ctx.console.one("ListToolsetsResponse", &answer);
    }
    let rows: Vec<_> = answer.toolsets.iter().map(row).collect();
    ctx.console.listing(
        &json!({ "toolsets": rows, "next_cursor": answer.next_cursor }),
        "toolsets",
        COLUMNS,
    )?;
    for toolset in &answer.toolsets {
        toolset
            .warnings
            .iter()
            .for_each(|warning| ctx.warnings.show(&format!("{}: {warning}", toolset.name)));
    }
    Ok(())
}

fn row(toolset: &v1::Toolset) -> Value {
    let definition = toolset.definition.clone().unwrap_or_default();
    let kind = if toolset.of_server { "server" } else { "stored" };
    let mode = if definition.mode() == v1::ToolsetMode::Search { "search" } else { "list" };
    json!({
        "name": toolset.name,
        "kind": kind,
        "mode": mode,
        "tools": toolset.tools,
        "prompts": toolset.prompts,
        "resources": toolset.resources,
        "description": definition.description,
    })
}

pub(super) async fn show(ctx: &Context, name: String, at: Option<i64>) -> Result<(), Failure> {
    let client = ctx.client()?;
    let request = v1::GetToolsetOfferRequest {
        tenant_id: ctx.tenant(),
        name: name.clone(),
        at_ms: at.unwrap_or_default(),
        cursor: String::new(),
    };
    let mut offer = to_json("ToolsetOffer", &whole_offer(&client, request).await?)?;
    let contracts = offer["contracts"].take();
    let mut shown = match at {
        Some(_) => offer,
        None => {
            let request = v1::GetToolsetRequest { tenant_id: ctx.tenant(), name };
            let toolset = client.toolsets().get_toolset(request).await?.into_inner();
            to_json("Toolset", &toolset)?
        }
    };
    if ctx.console.format == Format::Json {
        shown["contracts"] = contracts;
        return ctx.console.value(&shown);
    }
    let warnings = shown["warnings"].take();
    trim(&mut shown);
    ctx.console.value(&shown)?;
    ctx.console.line("")?;
    let mut columns = OFFERED.to_vec();
    columns.extend(at.map(|_| "event_id"));
    ctx.console.table(contracts.as_array().map(Vec::as_slice).unwrap_or_default(), &columns)?;
    for warning in warnings.as_array().into_iter().flatten().filter_map(Value::as_str) {
        ctx.warnings.show(warning);
    }
    Ok(())
}

async fn whole_offer(
    client: &Client,
    mut request: v1::GetToolsetOfferRequest,
) -> Result<v1::ToolsetOffer, Failure> {
    let mut whole = client.toolsets().get_toolset_offer(request.clone()).await?.into_inner();
    while !whole.next_cursor.is_empty() {
        request.cursor = std::mem::take(&mut whole.next_cursor);
        let page = client.toolsets().get_toolset_offer(request.clone()).await?.into_inner();
        whole.contracts.extend(page.contracts);
        for warning in page.warnings {
            if !whole.warnings.contains(&warning) {
                whole.warnings.push(warning);
            }
        }
        whole.next_cursor = page.next_cursor;
    }
    Ok(whole)
}

/// Removes the fields that say nothing.
fn trim(value: &mut Value) {
    if let Value::Object(fields) = value {
        fields.values_mut().for_each(trim);
        fields.retain(|_, field| !is_default(field));
    }
}
