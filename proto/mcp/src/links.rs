//! Finds and replaces the URIs of resources in results. Everything else in a result keeps its text.

use std::collections::HashMap;

use crate::{
    json::{Object, raw},
    upstream::well_formed,
};

const LINK: &str = "resource_link";

/// Returns the URIs that a tool's result or a prompt links to.
#[must_use]
pub fn links_in(json: &[u8]) -> Vec<String> {
    let mut uris = Vec::new();
    let json = well_formed(json);
    if json.contains(LINK) {
        each_link(&json, &mut |link| uris.extend(link.read::<String>("uri")));
    }
    uris
}

/// Returns a tool's result or a prompt with other URIs in its links.
#[must_use]
pub fn relink(json: &[u8], replaced: &HashMap<String, String>) -> Option<String> {
    let result = each_link(&well_formed(json), &mut |link| {
        link.set_some("uri", link.read::<String>("uri").and_then(|uri| replaced.get(&uri)));
    });
    result.map(|result| raw(&result).get().to_owned())
}

/// Returns the contents of a resource under the URI that the client has asked for.
#[must_use]
pub fn readdress(json: &[u8], own: &str, asked: &str) -> Option<String> {
    let mut result = Object::parse(&well_formed(json))?;
    each(&mut result, "contents", &mut |part| {
        if part.read::<String>("uri").is_some_and(|uri| uri == own) {
            part.set("uri", asked);
        }
    });
    Some(raw(&result).get().to_owned())
}

fn each_link(json: &str, visit: &mut dyn FnMut(&mut Object)) -> Option<Object> {
    let mut result = Object::parse(json)?;
    let mut visit_block = |block: &mut Object| {
        if block.read::<String>("type").is_some_and(|kind| kind == LINK) {
            visit(block);
        }
    };
    each(&mut result, "content", &mut visit_block);
    each(&mut result, "messages", &mut |message| message.edit("content", &mut visit_block));
    Some(result)
}

fn each(result: &mut Object, member: &str, visit: &mut dyn FnMut(&mut Object)) {
    if let Some(mut all) = result.read::<Vec<Object>>(member) {
        all.iter_mut().for_each(visit);
        result.set(member, all);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_uris_of_links_are_found_and_replaced() {
        let result = |uri: &str| {
            let link = format!(r#"{{"type":"resource_link","uri":"{uri}","size":1.50}}"#);
            format!(
                r#"{{"content":[{{"type":"text","uri":"a:1"}},{link}],"messages":[{{"content":{link}}}]}}"#
            )
        };
        assert_eq!(links_in(result("a:1").as_bytes()), ["a:1", "a:1"]);
        let replaced = HashMap::from([("a:1".to_owned(), "b:2".to_owned())]);
        assert_eq!(relink(result("a:1").as_bytes(), &replaced), Some(result("b:2")));
        assert_eq!(relink(result("a:3").as_bytes(), &replaced), Some(result("a:3")));
        assert_eq!(links_in(br#"["resource_link"]"#), [""; 0]);
    }

    #[test]
    fn contents_have_the_uri_that_was_asked_for() {
        let read = br#"{"contents":[{"uri":"a:1"},{"uri":"a:2"}]}"#;
        assert_eq!(readdress(read, "a:1", "b:1").unwrap(), r#"{"contents":[{"uri":"b:1"},{"uri":"a:2"}]}"#);
    }
}
