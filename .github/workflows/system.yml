# Tests the package, the archive, the action and the image on one system. nightly.yml and
# release.yml call this workflow for each system in packages/node.properties.
name: system

on:
  workflow_call:
    inputs:
      runner:
        description: The label of GitHub's runner for the system.
        type: string
        required: true

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  package:
    runs-on: ${{ inputs.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 20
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
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
      - name: The same with Node.js 24
        run: npm test
        working-directory: ${{ runner.temp }}/project

  # These tests are for contributors, so no archive waits for them. checks.yml has Linux x64.
  development:
    if: inputs.runner != 'ubuntu-24.04'
    runs-on: ${{ inputs.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
      - run: npm ci
      - run: npm test

  # A system on which the broker itself fails gets no archive.
  archive:
    needs: package
    runs-on: ${{ inputs.runner }}
    timeout-minutes: 20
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
      # This step must be the last, because release.yml publishes each archive that it finds.
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with:
          name: archive-${{ inputs.runner }}
          path: release/ottla-*
          if-no-files-found: error
          overwrite: true

  action:
    runs-on: ${{ inputs.runner }}
    timeout-minutes: 10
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

  # Only the runners for Linux have a Docker engine that runs this image.
  image:
    if: startsWith(inputs.runner, 'ubuntu')
    runs-on: ${{ inputs.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: stable
          cache: false
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 17
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - run: npm ci
      - run: npm run compat -- image
