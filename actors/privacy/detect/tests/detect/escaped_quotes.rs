//! Quotes and tags that a page or a URL has escaped.

use crate::{details::after, marked::check_texts};

#[test]
fn a_quote_that_is_a_reference_hides_no_key() {
    check_texts(&[
        "<pre>{&#39;last_name&#39;: &#39;«PERSON Tonkinson»&#39;}</pre>",
        "{&#x27;last_name&#x27;: &#x27;«PERSON Tonkinson»&#x27;}",
        "password=&apos;«PASSWORD Xk29fj3kdz»&apos;",
        "last_name: &#39;«PERSON Tonkinson»&#39;\nfirst_name: &#39;«PERSON Marit»&#39;\n",
        "<log msg=\"last_name=&quot;«PERSON Tonkinson»&quot; password=&quot;«PASSWORD Xk29&amp;fj3kdz»&quot;\"/>",
        "<p>It&#39;s the &#39;last_name&#39; field.</p>",
    ]);
}

#[test]
fn escaped_markup_is_read() {
    check_texts(&[
        "<pre><code>&lt;customer&gt;\n  &lt;lastName&gt;«PERSON Tonkinson»&lt;/lastName&gt;\n&lt;/customer&gt;\n</code></pre>",
        "<Body>&lt;c&gt;&lt;LastName&gt;«PERSON O&amp;apos;Dwyer»&lt;/LastName&gt;&lt;/c&gt;</Body>",
        "<a title=\"&lt;/b&gt;\">&lt;password&gt;«PASSWORD Xk29fj3kdz»&lt;/password&gt;</a>",
    ]);
}

#[test]
fn the_pairs_in_a_value_of_a_query_are_read() {
    check_texts(&[
        "GET /search?q=last_name%3A«PERSON Tonkinson»+first_name%3A«PERSON Marit»&page=1 200",
        "GET /odata?$filter=lastName%20eq%20%27«PERSON Trewin»%27",
        "GET /x?q=last_name%3D%22«PERSON Tonkinson»%22 200",
    ]);
}

#[test]
fn a_value_is_taken_out_of_its_quotes_and_wrappers() {
    check_texts(&[
        "msg=\"last_name=\\u0022«PERSON Tonkinson»\\u0022\"",
        "last_name=(«PERSON Tonkinson»)",
        "  password: Some(\"«PASSWORD Xk29fj3kdz»\"),\n",
        "lastName: Optional(\"«PERSON Trewin»\")",
    ]);
}

#[test]
fn a_selector_of_css_has_no_value() {
    check_texts(&["input.password:focus{color:red}\n.last-name:hover {color:blue}\n"]);
}

#[test]
fn french_quotes_enclose_a_labelled_value() {
    let later = after("Nom de famille : « Lefrançois »\nMot de passe : « Xk29fj3kdz »\n");
    assert_eq!(later("Lefrançois a tapé Xk29fj3kdz"), "[PERSON] a tapé [PASSWORD]");
}

#[test]
fn a_hidden_value_is_found_as_programs_and_letters_write_it() {
    let later = after("dob,street,postcode\n1970-12-25,12 Fore Crescent,1012 AB\n");
    assert_eq!(later("datetime.date(1970, 12, 25)"), "datetime.date([DATE_OF_BIRTH])");
    assert_eq!(later("Fri Dec 25 00:00:00 CET 1970"), "Fri [DATE_OF_BIRTH]");
    assert_eq!(later("12 Fore Cres, 1012AB"), "[LOCATION], [LOCATION]");
    assert_eq!(later("date(1970, 12, 26)"), "date(1970, 12, 26)");
}

#[test]
fn a_password_may_begin_like_a_pseudo_class() {
    check_texts(&[
        "user:bob password:«PASSWORD first-Xk29dlq7» ok",
        "login password:«PASSWORD last-chance99»",
        "user:bob,password:«PASSWORD active»,role:x",
    ]);
}
