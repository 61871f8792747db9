//! What the sections of the page consist of.

/// A piece of a section.
pub(crate) enum Block {
    /// A paragraph or a table.
    Text(String),
    /// In SVG. A section has at most one.
    Chart(String),
}
