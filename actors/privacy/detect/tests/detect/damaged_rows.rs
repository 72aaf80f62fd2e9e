//! The rows after a damaged cell, and those that are commented out, keep their headings.

use crate::marked::check_texts;

#[test]
fn rows_of_json_survive_a_damaged_cell() {
    check_texts(&[
        "{\"columns\":[\"last_name\",\"note\"],\"rows\":[[\"«PERSON Polglase»\",\"a\nb\"],[\"«PERSON Nance»\",\"ok\"]]}",
        "{\"columns\":[\"last_name\",\"note\"],\"rows\":[[\"«PERSON Polglase»\",\"a\r\n\r\nb, c\nd\"],[\"«PERSON Nance»\",\"ok\"]]}",
        "{\"columns\":[\"last_name\",\"note\"],\"rows\":[[\"«PERSON Polglase»\",\"\"urgent\"],[\"«PERSON Nance»\",\"ok\"]]}",
        "{\"columns\":[\"last_name\",\"note\"],\"rows\":[[\"«PERSON Polglase»\",\"the 27\" screen\"],[\"«PERSON Nance»\",\"ok\"]]}",
    ]);
}

#[test]
fn rows_of_html_survive_an_opener_in_a_cell() {
    check_texts(&[
        "<table>\n<tr><th>last_name</th><th>note</th></tr>\n<tr><td>«PERSON Polglase»</td><td>uses <script> tags</td></tr>\n<tr><td>«PERSON Nance»</td><td>ok</td></tr>\n</table>\n<script>f()</script><!-- end -->",
        "<table>\n<tr><th>last_name</th><th>note</th></tr>\n<tr><td>«PERSON Polglase»</td><td>uses <style> tags</td></tr>\n<tr><td>«PERSON Nance»</td><td>ok</td></tr>\n</table>\n<script>f()</script><!-- end -->",
        "<table>\n<tr><th>last_name</th><th>note</th></tr>\n<tr><td>«PERSON Polglase»</td><td>uses <!-- tags</td></tr>\n<tr><td>«PERSON Nance»</td><td>ok</td></tr>\n</table>\n<script>f()</script><!-- end -->",
        "<table>\n<tr><th>last_name</th><th>note</th></tr>\n<tr><td>«PERSON Polglase»</td><td>uses <![CDATA[ tags</td></tr>\n<tr><td>«PERSON Nance»</td><td>ok</td></tr>\n</table>\n<script>f()</script><!-- end -->",
    ]);
}

#[test]
fn a_row_in_a_comment_is_read() {
    check_texts(&[
        "{\"columns\":[\"last_name\",\"note\"],\"rows\":[\n[\"«PERSON Polglase»\",\"a\"],\n// [\"«PERSON Nance»\",\"b\"],\n[\"«PERSON Hocking»\",\"c\"]\n]}",
        "<table>\n<tr><th>last_name</th></tr>\n<!-- <tr><td>«PERSON Nance»</td></tr> -->\n<tr><td>«PERSON Hocking»</td></tr>\n</table>",
    ]);
}

#[test]
fn rows_of_json_survive_a_lost_quote() {
    check_texts(&[
        "{\"columns\":[\"last_name\",\"note\"],\"rows\":[[\"«PERSON Polglase»\",\"C:\\\"],[\"«PERSON Nance»\",\"ok\"]]}",
        "{\"columns\":[\"last_name\",\"note\"],\"rows\":[[\"«PERSON Polglase»\",\"a], [\"«PERSON Nance»\",\"ok\"]]}",
        "{\"columns\":[\"note\",\"last_name\"],\"rows\":[[\"a,\"«PERSON Polglase»\"],[\"b\",\"«PERSON Nance»\"]]}",
    ]);
}

#[test]
fn a_table_that_a_cell_only_mentions_takes_no_rows() {
    check_texts(&[
        "<table><tr><th>last_name</th><th>n</th></tr><tr><td>«PERSON Polglase»</td><td>a <table> tag</td></tr><tr><td>«PERSON Nance»</td><td>b</td></tr></table>",
    ]);
}

#[test]
fn rows_that_all_begin_with_a_delimiter_keep_their_keys() {
    check_texts(&[
        "id,last_name,dob\n,1,«PERSON Kolthoff»,«DATE_OF_BIRTH 1977-03-09»\n,2,«PERSON Okonjo»,«DATE_OF_BIRTH 1990-12-01»\n",
    ]);
}
