//! A folder that only one process of a server uses.

use std::{
    fs::{self, DirBuilder, Permissions},
    io,
    os::unix::fs::{DirBuilderExt as _, PermissionsExt as _},
    path::{Path, PathBuf},
};

use aesp_proto::Entropy;
use tracing::warn;

use crate::McpCommand;

const OWNER_ONLY: u32 = 0o700;

/// An empty folder under the temporary one. Dropping it deletes it.
pub(crate) struct PrivateFolder {
    path: PathBuf,
}

impl PrivateFolder {
    pub(crate) fn create() -> io::Result<Self> {
        let parent = std::path::absolute(std::env::temp_dir())?;
        // The name is short, because a browser puts sockets there, whose paths have at most 108 bytes.
        let path = parent.join(format!("aesp-{:016x}", Entropy::from_system().below(u64::MAX)));
        DirBuilder::new().mode(OWNER_ONLY).create(&path).map_err(|error| {
            let message = format!(
                "its private folder can't be made in {} ({error}); set the bridge's TMPDIR",
                parent.display()
            );
            io::Error::new(error.kind(), message)
        })?;
        Ok(Self { path })
    }

    /// Returns the command with this folder as `HOME`, `TMPDIR` and, unless it has one, working directory.
    pub(crate) fn around(&self, command: &McpCommand) -> McpCommand {
        let mut command = command.clone();
        for name in ["HOME", "TMPDIR"] {
            command.env.insert(name.to_owned(), self.path.to_string_lossy().into_owned());
        }
        if command.folder.is_none() {
            // The program's relative path still means what it did.
            if command.program.contains('/')
                && let Ok(program) = std::path::absolute(&command.program)
            {
                command.program = program.to_string_lossy().into_owned();
            }
            command.folder = Some(self.path.clone());
        }
        if let Some(files) = &mut command.confinement.files {
            files.write.push(self.path.clone());
        }
        command
    }

    /// Deletes it without blocking the runtime.
    pub(crate) async fn delete(self) {
        // A task that never runs drops the folder all the same.
        drop(tokio::task::spawn_blocking(move || drop(self)).await);
    }
}

impl Drop for PrivateFolder {
    fn drop(&mut self) {
        let deleted = fs::remove_dir_all(&self.path).or_else(|_| {
            make_writable(&self.path);
            fs::remove_dir_all(&self.path)
        });
        if let Err(error) = deleted
            && error.kind() != io::ErrorKind::NotFound
        {
            warn!(folder = %self.path.display(), %error, "failed to delete a private folder");
        }
    }
}

/// Makes a tree's folders writable, as those of Go's module cache are not. It follows no link.
fn make_writable(root: &Path) {
    let mut folders = vec![root.to_owned()];
    while let Some(folder) = folders.pop() {
        if !fs::symlink_metadata(&folder).is_ok_and(|found| found.is_dir()) {
            continue;
        }
        // What stays shut shows when the deletion fails again.
        drop(fs::set_permissions(&folder, Permissions::from_mode(OWNER_ONLY)));
        folders.extend(fs::read_dir(&folder).into_iter().flatten().flatten().map(|entry| entry.path()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn it_is_deleted_with_read_only_folders_but_not_with_what_it_links_to() {
        let outside = tempfile::tempdir().unwrap();
        fs::write(outside.path().join("file"), "kept").unwrap();
        let folder = PrivateFolder::create().unwrap();
        let path = folder.path.clone();
        fs::create_dir(path.join("cache")).unwrap();
        std::os::unix::fs::symlink(outside.path(), path.join("cache/link")).unwrap();
        fs::set_permissions(path.join("cache"), Permissions::from_mode(0o500)).unwrap();
        folder.delete().await;
        assert!(!path.exists());
        assert!(outside.path().join("file").exists());
    }
}
