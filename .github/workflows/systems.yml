# Installs the packed package on Linux, macOS and Windows and uses it there. `npm test` sends
# signals and reads /proc, so it runs only on Linux. checks.yml has the other checks.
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
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
      - run: npm ci
      - name: Build and pack
        run: npm pack --pack-destination "$RUNNER_TEMP"
      - name: Install the package in a project outside the repository
        run: |
          cp -R compat-tests/embed/projects/systems "$RUNNER_TEMP/project"
          cd "$RUNNER_TEMP/project"
          npm install ../ottla-*.tgz
      - name: Memory, disk, compaction, topic deletion, a cluster and exec
        run: npm test
        working-directory: ${{ runner.temp }}/project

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
      - uses: actions/checkout@v5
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
