//! Describes a difference in a few lines, however large the responses are.

use serde_json::Value;

/// Enough for a whole random transaction, which the reader needs to reproduce a difference.
const MAX_REQUEST_CHARS: usize = 8_000;
const MAX_VALUE_CHARS: usize = 500;

/// The start of a request in JSON.
pub(super) fn request(request: &impl etcd_api::Message) -> String {
    abbreviate(&request.to_json(), MAX_REQUEST_CHARS)
}

/// The path of the first field in which two named values differ, and what each has there.
pub(super) fn first_difference([(one_name, mut one), (other_name, mut other)]: [(&str, &Value); 2]) -> String {
    let mut path = String::new();
    while let Some((step, inner)) = differing_child(one, other) {
        path += &step;
        [one, other] = inner;
    }
    let [one, other] = [one, other].map(|value| abbreviate(&value.to_string(), MAX_VALUE_CHARS));
    format!("at {path}\n{one_name:>9}: {one}\n{other_name:>9}: {other}")
}

fn differing_child<'v>(one: &'v Value, other: &'v Value) -> Option<(String, [&'v Value; 2])> {
    if let (Some(ones), Some(others)) = (one.as_array(), other.as_array()) {
        let index = (0..ones.len().max(others.len())).find(|index| one[index] != other[index])?;
        return Some((format!("[{index} of {} and {}]", ones.len(), others.len()), [&one[index], &other[index]]));
    }
    // A key is easier to recognise with all its fields.
    let mut names =
        one.as_object().filter(|fields| !fields.contains_key("key"))?.keys().chain(other.as_object()?.keys());
    let name = names.find(|name| one[name] != other[name])?;
    Some((format!(".{name}"), [&one[name], &other[name]]))
}

fn abbreviate(text: &str, max_chars: usize) -> String {
    match text.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}… ({} bytes)", &text[..end], text.len()),
        None => text.to_owned(),
    }
}
