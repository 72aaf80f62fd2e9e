name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # The packages link against Debian 12's libraries.
    container: rust:1.100-bookworm
    env:
      CARGO_TARGET_DIR: target
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make dist
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: target/out/dist
          if-no-files-found: error
      - uses: actions/upload-artifact@v4
        with:
          name: binaries
          path: |
            target/dist/aesp
            target/dist/aesp-saml
          if-no-files-found: error

  release:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
      - name: Build the image
        run: |
          version="${GITHUB_REF_NAME#v}"
          chmod +x binaries/*
          docker build -f deploy/Containerfile -t "localhost/aesp:$version" --build-arg BINARIES=prebuilt binaries
          docker save "localhost/aesp:$version" | gzip >"dist/aesp-$version-image.tar.gz"
          cd dist
          sha256sum "aesp-$version-image.tar.gz" >>SHA256SUMS
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --notes "See CHANGELOG.md."
