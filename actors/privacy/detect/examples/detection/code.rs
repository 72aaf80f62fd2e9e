//! Lists the source files that have findings, for somebody to judge.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use serde_json::json;

use crate::scan;

const EXTENSIONS: [&str; 17] = [
    "rs", "py", "js", "mjs", "cjs", "jsx", "ts", "tsx", "go", "java", "kt", "cs", "c", "h", "cpp", "rb",
    "php",
];
const MAX_FILE_BYTES: u64 = 200_000;
/// Source code has real ones of these in its credits and examples.
const IGNORED: [&str; 2] = ["EMAIL_ADDRESS", "IP_ADDRESS"];
const SHOWN_FINDINGS: usize = 8;

/// Links to folders aren't followed, because they may form a circle.
fn collect(folder: &Path, files: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let path = entry.path();
        let is_source = path.extension().is_some_and(|found| EXTENSIONS.iter().any(|known| found == *known));
        if entry.file_type()?.is_dir() {
            collect(&path, files)?;
        } else if is_source && path.metadata().is_ok_and(|file| file.is_file() && file.len() < MAX_FILE_BYTES)
        {
            files.push(path);
        }
    }
    Ok(())
}

/// Scans each source file below a folder as a tool's text.
pub(crate) fn list(folder: &Path) -> io::Result<()> {
    let mut files = Vec::new();
    collect(folder, &mut files)?;
    files.sort();
    let mut listed = 0;
    for file in &files {
        let text = String::from_utf8_lossy(&fs::read(file)?).into_owned();
        let mut findings = scan(&json!({ "text": text }).to_string());
        findings.retain(|one| !IGNORED.contains(&one.data_type.name.as_str()));
        if findings.is_empty() {
            continue;
        }
        listed += 1;
        println!("{}: {} findings", file.display(), findings.len());
        for finding in findings.iter().take(SHOWN_FINDINGS) {
            let line = text.chars().take(finding.start).filter(|character| *character == '\n').count() + 1;
            println!(
                "  line {line}: {} by {}: {:.60}",
                finding.data_type.name,
                finding.rule,
                finding.value.escape_debug().to_string()
            );
        }
    }
    println!(
        "{}: {listed} of {} files have findings other than e-mail and IP addresses",
        folder.display(),
        files.len()
    );
    Ok(())
}
