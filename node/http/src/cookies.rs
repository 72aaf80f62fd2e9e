//! Reads and sets the Host's cookies. Scripts can read none of them.

use axum::http::{HeaderMap, HeaderValue, header};

pub(crate) fn cookie<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    let all = headers.get_all(header::COOKIE).iter().filter_map(|value| value.to_str().ok());
    let mut pairs = all.flat_map(|value| value.split(';')).filter_map(|pair| pair.trim().split_once('='));
    pairs.find(|(key, _)| *key == name).map(|(_, value)| value)
}

pub(crate) fn set(headers: &mut HeaderMap, name: &str, value: &str, same_site: &str) {
    let cookie = format!("{name}={value}; Path=/; Secure; HttpOnly; SameSite={same_site}");
    let cookie = HeaderValue::try_from(cookie).expect("letters, digits and signs of cookies");
    headers.append(header::SET_COOKIE, cookie);
}
