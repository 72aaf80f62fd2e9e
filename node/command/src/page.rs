//! The flags and the pages of listings.

use aesp_proto::v1;
use clap::Args;

use super::failure::Failure;

/// Which part of a listing is wanted.
#[derive(Args, Debug)]
pub struct Page {
    /// The maximum number of results, up to 1000.
    #[arg(long, default_value_t = 100)]
    limit: u32,
    /// The cursor from the previous page.
    #[arg(long, default_value = "", hide_default_value = true)]
    cursor: String,
}

impl From<Page> for Option<v1::Page> {
    fn from(page: Page) -> Self {
        Some(v1::Page { limit: page.limit, cursor: page.cursor })
    }
}

/// Returns the items of all pages of a listing. `fetch` returns one page's items and the next cursor.
pub async fn all<T>(
    mut fetch: impl AsyncFnMut(Option<v1::Page>) -> Result<(Vec<T>, String), Failure>,
) -> Result<Vec<T>, Failure> {
    let mut items = Vec::new();
    let mut cursor = String::new();
    loop {
        let (page, next) = fetch(Some(v1::Page { limit: 1_000, cursor })).await?;
        items.extend(page);
        if next.is_empty() {
            return Ok(items);
        }
        cursor = next;
    }
}
