//! Looks for the files that a restore of one snapshot needs, without reading its rows.

use std::{collections::HashMap, sync::PoisonError};

use super::{Archive, ManifestChunk, OfLine, Shared, name};
use crate::{Error, SnapshotId, Version};

/// Why a snapshot can't be restored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Loss {
    /// Its manifest has gone.
    Snapshot,
    /// What is wrong with a file that the next snapshot won't need.
    Part(String),
    /// What is wrong with a file that the next snapshot needs too.
    Base(String),
}

/// Separates what is wrong with a file from a failure to look at it.
fn fault(examined: Result<(), Error>) -> Result<Option<String>, Error> {
    match examined {
        Ok(()) => Ok(None),
        Err(error @ (Error::Missing { .. } | Error::Damaged { .. })) => Ok(Some(error.to_string())),
        Err(error) => Err(error),
    }
}

impl Archive {
    /// Looks for a snapshot's chunks, for the archive's own files, and for the segment in which the snapshot begins, if the journal is
    /// `shipped` beyond that. Only [`verify`](Self::verify) finds an altered chunk, or a later gap in the journal.
    ///
    /// # Errors
    /// That of the object store.
    pub async fn find_loss(&self, id: SnapshotId, shipped: Version) -> Result<Option<Loss>, Error> {
        let chunks = match self.0.manifest(id).await {
            Ok((_, chunks)) => chunks,
            Err(Error::NoSuchSnapshot(_)) => return Ok(Some(Loss::Snapshot)),
            Err(error) => return Ok(fault(Err(error))?.map(Loss::Part)),
        };
        if let Some(what) = fault(self.0.require_base(id).await)? {
            return Ok(Some(Loss::Base(what)));
        }
        if let Some(what) = fault(self.0.require_chunks(id, &chunks).await)? {
            return Ok(Some(Loss::Part(what)));
        }
        if shipped <= id.version {
            return Ok(None);
        }
        Ok(fault(self.0.require_first_segment(id).await)?.map(Loss::Part))
    }
}

impl Shared {
    /// A running node has these in memory, and goes on writing without them.
    async fn require_base(&self, id: SnapshotId) -> Result<(), Error> {
        let (key, _) = self.keys.current()?;
        for object in [name::ARCHIVE.to_owned(), name::key(key), name::line(id.line)] {
            self.objects.get(&object).await?;
        }
        Ok(())
    }

    async fn require_chunks(&self, id: SnapshotId, chunks: &[ManifestChunk]) -> Result<(), Error> {
        let listed = self.objects.list(&name::chunks(id)).await?;
        let sizes: HashMap<String, u64> = listed.into_iter().collect();
        for (index, chunk) in (0..).zip(chunks) {
            let object = name::chunk(id, index);
            match sizes.get(&object) {
                None => return Err(Error::Missing { object }),
                Some(size) if *size != chunk.size => {
                    return Err(Error::damaged(object, "its size is not the one that the manifest names"));
                }
                Some(_) => {}
            }
        }
        Ok(())
    }

    async fn require_first_segment(&self, id: SnapshotId) -> Result<(), Error> {
        let known = *self.first_segment.lock().unwrap_or_else(PoisonError::into_inner);
        let from = match known {
            Some((snapshot, from)) if snapshot == id => from,
            _ => self.find_first_segment(id).await?,
        };
        let (head, ..) = self.segment(id.line, from).await?;
        if head.to < id.version {
            return Err(Error::Missing { object: name::segment(id.line, head.to) });
        }
        *self.first_segment.lock().unwrap_or_else(PoisonError::into_inner) = Some((id, from));
        Ok(())
    }

    /// Returns where the last segment begins that isn't later than the snapshot.
    async fn find_first_segment(&self, id: SnapshotId) -> Result<Version, Error> {
        let folder = name::segments(id.line);
        let mut found = None;
        for (object, _) in self.objects.list(&folder).await? {
            if let Some(OfLine::Segment(_, from)) = name::of_line(&object)
                && from <= id.version
            {
                found = found.max(Some(from));
            }
        }
        found.ok_or_else(|| Error::Missing { object: format!("{folder} from version {} on", id.version) })
    }
}
