use std::collections::HashMap;

use prost_reflect::{DescriptorPool, FileDescriptor};

/// What the `.proto` files say about each of their parts.
pub(crate) struct Comments(HashMap<(String, Vec<i32>), String>);

/// The path of the line `syntax`, above which a file says what it is for.
///
/// Source: descriptor.proto, field `syntax` of FileDescriptorProto.
const SYNTAX: &[i32] = &[12];

impl Comments {
    pub(crate) fn read() -> Self {
        let pool =
            DescriptorPool::decode(aesp_proto::descriptor_set()).expect("descriptors were made by the build");
        let mut comments = HashMap::new();
        for file in pool.files() {
            let places = file.file_descriptor_proto().source_code_info.iter().flat_map(|info| &info.location);
            for place in places {
                if let Some(comment) = &place.leading_comments {
                    comments.insert((file.name().to_owned(), place.path.clone()), flowing(comment));
                }
            }
        }
        Self(comments)
    }

    /// Returns the comment above a part of a file.
    pub(crate) fn above(&self, file: &FileDescriptor, path: &[i32]) -> Option<&str> {
        self.0.get(&(file.name().to_owned(), path.to_vec())).map(String::as_str)
    }

    /// Returns what a file says of itself.
    pub(crate) fn of_file(&self, file: &FileDescriptor) -> Option<&str> {
        self.above(file, SYNTAX)
    }
}

/// Joins the lines of a comment; where they were broken says nothing.
fn flowing(comment: &str) -> String {
    comment.lines().map(str::trim).filter(|line| !line.is_empty()).collect::<Vec<_>>().join(" ")
}
