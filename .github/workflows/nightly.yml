# Runs what takes too long for every change: the long suites and the instruction counts.
# It also tests the dependencies that a user would get today.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  all:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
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
      - run: sudo bash .ci/install --all
      - run: bash .ci/run --all --full

  newest-dependencies:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          # The oldest one that ottla supports, because that is what a new version tends to break.
          node-version: "20.19"
      - run: npm ci
      - run: npm update --ignore-scripts
      - run: git diff package-lock.json
      - run: npm test
      - run: npm run test:slow
