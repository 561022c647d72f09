# Builds the Debian package and the tarball of each tag, and attaches them to a draft of its release.
name: Release

on:
  push:
    tags: ["**"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    # The programs run on this release of Debian, and on later ones.
    container: swift:6.3-bookworm
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # apt upgrades by the version in the source, whatever the tag says.
      - name: Compare the tag with the version
        run: |
          file=Modules/Libraries/StateMachines/Release.swift
          grep -F "let version = \"${GITHUB_REF_NAME#v}\"" "$file" ||
            { echo "the tag $GITHUB_REF_NAME is not the version in $file"; exit 1; }
      - name: Build
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          tools/release dist
      - name: Check the package
        run: |
          apt-get update
          apt-get install -y --no-install-recommends lintian ./dist/*.deb
          lintian --fail-on error dist/*.deb
          toystore-node --version
      - name: Try the programs with real clients
        run: |
          for script in $(grep -lx '# runs: always' Tests/BlackBox/*.sh); do PROGRAMS=/usr/bin bash "$script"; done
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: dist
          compression-level: 0
          if-no-files-found: error

  libraries-on-macos:
    runs-on: macos-26
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          path: toystore
          persist-credentials: false
      - name: Build the client
        run: swift build --package-path toystore --target ClusterClient
      - name: Run the examples of the libraries
        run: |
          cp -R toystore/Tests/BlackBox/libraries .
          for name in hashing ring gossip storage rpc cart causality; do
            swift run --package-path libraries "$name-example" >output
            diff <(sed -n 's#^ *print(.*  // ##p' "libraries/Sources/$name-example/main.swift") output
          done

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - name: Attach the files
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum toystore* >SHA256SUMS
          gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes ''
          gh release upload "$GITHUB_REF_NAME" --clobber toystore* SHA256SUMS
