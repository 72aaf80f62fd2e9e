//! Warnings about a request that succeeded, such as a setting that can have no effect. They travel as response headers, so that every RPC
//! can have them and no answer changes its form.

use tonic::Response;

/// The response header, in gRPC and REST. It is repeated for each warning.
pub const HEADER: &str = "aesp-warning";

/// Clients and proxies limit all headers of a response together, some to 4 KiB.
const MOST: usize = 8;
const MOST_BYTES: usize = 350;

/// Returns a response with `message` and `warnings`. Characters that a header can't hold are escaped.
pub fn respond<M>(message: M, warnings: &[String]) -> Response<M> {
    let mut response = Response::new(message);
    let more = (warnings.len() > MOST).then(|| format!("and {} more warnings", warnings.len() - MOST));
    for warning in warnings.iter().take(MOST).chain(&more) {
        let value = header_text(warning).parse().expect("printable ASCII is a valid header value");
        response.metadata_mut().append(HEADER, value);
    }
    response
}

/// Returns the warnings of a response.
pub fn of<M>(response: &Response<M>) -> impl Iterator<Item = &str> {
    response.metadata().get_all(HEADER).into_iter().filter_map(|value| value.to_str().ok())
}

fn header_text(warning: &str) -> String {
    let mut text = String::new();
    for character in warning.chars() {
        if character == ' ' || character.is_ascii_graphic() {
            text.push(character);
        } else {
            text.extend(character.escape_unicode());
        }
    }
    text.truncate(MOST_BYTES);
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_text_fits_and_the_rest_is_counted() {
        let response = respond((), &vec!["no tool \"é\n\"".to_owned(); MOST + 2]);
        let warnings: Vec<&str> = of(&response).collect();
        assert_eq!(warnings[0], r#"no tool "\u{e9}\u{a}""#);
        assert_eq!(warnings[MOST..], ["and 2 more warnings"]);
    }
}
