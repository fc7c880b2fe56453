# The steps of `.ci/run`, the fuzzer, the image and kafkajs's own tests as separate jobs, with lint
# and types first. release.yml calls this workflow before it publishes.
name: checks

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: npm ci
      - run: npm run lint
      - run: npm run layers
      - run: npm run build

  tests:
    needs: lint
    strategy:
      fail-fast: false
      matrix:
        script: ["test:readme", "test:slow", "test:browser", simulate -- --ci, fuzz]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: npm ci
      - run: npm run ${{ matrix.script }}

  clients:
    needs: lint
    strategy:
      fail-fast: false
      matrix:
        suites: [--load waits, --load computes, --load timed, image --short, kafkajs]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - uses: mamba-org/setup-micromamba@v3
      - run: sudo bash .ci/install
      - run: npm ci
      - run: npm run compat -- ${{ matrix.suites }}
