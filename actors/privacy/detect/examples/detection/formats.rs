//! Measures how many of the customers' fields are found in each format, with and without damage.

use std::error::Error;

use aesp_detect::REPEATED;
use serde_json::{Map, Value, json};

use crate::{
    rendering::{Damage, FORMATS, Field, Format, Person},
    scan,
};

const PEOPLE_PER_DOCUMENT: usize = 20;
const GOAL_PERCENT: usize = 99;

#[derive(Default)]
struct Count {
    fields: usize,
    missed: Vec<Field>,
}

fn person(customer: &Value) -> Option<Person> {
    let field = |pointer| customer.pointer(pointer)?.as_str().map(String::from);
    Some(Person {
        first_name: field("/name/first_name")?,
        last_name: field("/name/last_name")?,
        street: field("/address/address1")?,
        zip: field("/address/zip")?,
        email: field("/email")?,
        dob: field("/dob")?,
    })
}

fn count(format: &Format, people: &[Person], damage: Damage) -> Count {
    let mut count = Count::default();
    for people in people.chunks(PEOPLE_PER_DOCUMENT) {
        let document = format.render(people, damage);
        let mut findings = scan(&json!({ "text": document.text }).to_string());
        // The customers share few names, so one row would give away the others.
        findings.retain(|one| one.rule != REPEATED);
        let is_missed = |field: &Field| {
            !findings.iter().any(|one| {
                one.data_type.name == field.data_type
                    && one.start <= field.span.start
                    && field.span.end <= one.end
            })
        };
        count.fields += document.fields.len();
        count.missed.extend(document.fields.into_iter().filter(is_missed));
    }
    count
}

/// Prints the figures, and returns whether every format meets the goal with every kind of damage.
pub(crate) fn measure(customers: &str) -> Result<bool, Box<dyn Error>> {
    let customers: Map<String, Value> = serde_json::from_str(customers)?;
    let people: Vec<_> =
        customers.values().map(person).collect::<Option<_>>().ok_or("a customer lacks a field")?;
    println!(
        "customers' fields found whole: without damage, with damage  (goal {GOAL_PERCENT} % with each kind)"
    );
    let mut is_met = true;
    for format in &FORMATS {
        let counts = Damage::ALL.map(|damage| count(format, &people, damage));
        let share = |counts: &[Count]| {
            let fields: usize = counts.iter().map(|count| count.fields).sum();
            let missed: usize = counts.iter().map(|count| count.missed.len()).sum();
            format!("{} of {fields}", fields - missed)
        };
        println!("  {:22} {}, {}", format.name, share(&counts[..1]), share(&counts[1..]));
        for (damage, Count { fields, missed }) in Damage::ALL.iter().zip(&counts) {
            let Some(Field { person, value, .. }) = missed.first() else { continue };
            println!(
                "    {damage:?}: missed {} of {fields}, such as {value:?} in row {}",
                missed.len(),
                person + 1
            );
            is_met &= 100 * (fields - missed.len()) >= GOAL_PERCENT * fields;
        }
    }
    Ok(is_met)
}
