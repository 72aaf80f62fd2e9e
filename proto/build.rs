//! Compiles `aesp/v1/*.proto` without a system protoc.

use std::{env, error::Error, fs, path::PathBuf};

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed=aesp");
    let mut files: Vec<PathBuf> =
        fs::read_dir("aesp/v1")?.map(|entry| entry.map(|e| e.path())).collect::<Result<_, _>>()?;
    files.retain(|path| path.extension().is_some_and(|e| e == "proto"));
    files.sort();

    let mut compiler = protox::Compiler::new(["."])?;
    // With the comments, which are the descriptions of the REST interface.
    compiler.include_imports(true).include_source_info(true).open_files(&files)?;
    // Encoded by protox itself: a decode through prost would lose our options.
    let out = PathBuf::from(env::var("OUT_DIR")?);
    fs::write(out.join("descriptors.bin"), compiler.encode_file_descriptor_set())?;
    // The comments are not written for rustdoc, and would slow down every command that decodes the descriptors.
    compiler.include_source_info(false);
    fs::write(out.join("descriptors-without-comments.bin"), compiler.encode_file_descriptor_set())?;

    // Without `connect`: clients bring their own TLS, and `RuntimeService.Connect` takes the name.
    tonic_prost_build::configure()
        .build_transport(false)
        .bytes(".aesp.v1.FunctionCall.args_json")
        .bytes(".aesp.v1.FunctionResult.content_json")
        .bytes(".aesp.v1.AuditReceipt")
        .bytes(".aesp.v1.PeerRequest.payload")
        .bytes(".aesp.v1.PeerPart.payload")
        .bytes(".aesp.v1.PeerTell.payload")
        .bytes(".aesp.v1.ForwardedRequest.body")
        .bytes(".aesp.v1.ForwardedPart.data")
        .bytes(".aesp.v1.RemoteDispatch.args_json")
        .compile_fds(compiler.file_descriptor_set())?;
    let generated = out.join("aesp.v1.rs");
    fs::write(&generated, native_async(&share_transport(&fs::read_to_string(&generated)?)?))?;
    Ok(())
}

/// Has services implemented by plain `async fn`. Under the lifetime bounds that `async_trait` adds, the compiler can't reuse its
/// proofs that a type is `Send`, and walks all that the node holds again for each method.
fn native_async(generated: &str) -> String {
    generated.replace("#[async_trait]", "#[trait_variant::make(Send)]")
}

/// Has all unary methods use one codec and one type of handler; `src/unary.rs` says why. tonic's generator has no hook for it.
fn share_transport(generated: &str) -> Result<String, Box<dyn Error>> {
    const TYPED: &str = "tonic_prost::ProstCodec::default()";
    const CALLS: [(&str, &str); 2] = [
        ("grpc.unary(method, req)", "grpc.unary(crate::unary::Handler::new(method), req)"),
        (
            "self.inner.unary(req, path, codec).await",
            "crate::unary::decoded(self.inner.unary(req.map(crate::unary::Outgoing::new), path, codec).await?)",
        ),
    ];
    if !generated.contains(TYPED) || CALLS.iter().any(|(call, _)| !generated.contains(call)) {
        return Err("tonic generates other code now: adapt share_transport".into());
    }
    // Each method makes its codec, and then its one call.
    let mut methods = generated.split(TYPED);
    let mut shared = methods.next().unwrap_or_default().to_owned();
    for method in methods {
        match CALLS.iter().find(|(call, _)| method.contains(call)) {
            Some((call, instead)) => shared.extend(["crate::unary::Codec", &method.replace(call, instead)]),
            None => shared.extend([TYPED, method]),
        }
    }
    Ok(shared)
}
