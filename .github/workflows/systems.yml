# Installs the packed package and the archive on Linux, macOS and Windows and uses them there.
# portability.yml runs `npm test` on macOS and Windows. checks.yml has the other checks.
name: systems

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  package:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
        node: [20, 24]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: ${{ matrix.node }}
      - run: npm ci
      - name: Build and pack
        run: npm pack --pack-destination "$RUNNER_TEMP"
      - name: Install the package in a project outside the repository
        run: |
          cp -R compat-tests/testing/embed/projects/systems "$RUNNER_TEMP/project"
          cd "$RUNNER_TEMP/project"
          npm install ../ottla-*.tgz
      - name: Memory, disk, compaction, topic deletion, a cluster and exec
        run: npm test
        working-directory: ${{ runner.temp }}/project

  # One runner for each system in packages/node.properties. release.yml publishes the artifacts.
  archive:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm, macos-15-intel, macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: stable
          cache: false
      - run: npm ci --ignore-scripts
      - run: npm run package -- archive
      - name: Unpack the archive outside the repository
        run: |
          cd "$RUNNER_TEMP"
          if [ "$RUNNER_OS" = Windows ]; then
            7z x "$(cygpath "$GITHUB_WORKSPACE")"/release/ottla-*.zip
            cygpath -w "$PWD"/ottla-*/ >> "$GITHUB_PATH"
          else
            tar -xzf "$GITHUB_WORKSPACE"/release/ottla-*.tar.gz
            echo "$PWD"/ottla-*/ >> "$GITHUB_PATH"
          fi
      - run: go test -v
        working-directory: examples/go
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with:
          name: archive-${{ matrix.os }}
          path: release/ottla-*
          if-no-files-found: error
          overwrite: true

  action:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 10
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: ./
        id: ottla
        with:
          topics: orders:6
      - run: npm ci && node scripts/build.js
      - name: The broker has survived its step
        run: node dist/ottla.js topics list -b "$SERVERS" | grep orders
        env:
          SERVERS: ${{ steps.ottla.outputs.bootstrap-servers }}
