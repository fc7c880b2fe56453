# Runs what takes too long for every change: `.ci/run --all --full`, in the jobs that scripts/ci.js
# derives from the expected times of its steps.
# It also tests each system, the README on the oldest and the newest Node.js, and the dependencies
# that a user would get today. To run it on request, choose "Run workflow" on the Actions tab.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: nightly-${{ github.ref }}
  cancel-in-progress: true

jobs:
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
      - id: list
        run: |
          jobs=$(node scripts/ci.js --all --full --list-jobs)
          echo "jobs=$jobs" >> "$GITHUB_OUTPUT"

  all:
    name: job ${{ matrix.job }} (${{ matrix.longest }})
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.jobs) }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.minutes }}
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
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - run: sudo bash .ci/install --all
      - run: bash .ci/run --all --full --job ${{ matrix.job }}

  # The README's commands. `latest` also finds what a Node.js breaks that is newer than this file.
  readme:
    strategy:
      fail-fast: false
      matrix:
        node: ["20.19.0", latest]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: ${{ matrix.node }}
      - run: sudo bash .ci/install
      - run: npm ci
      - run: npm run test:readme
      - run: npm run compat -- kafkajs
      - run: npm run compat -- kcat install --only README
      - run: npm run package -- npm
      - name: Install the package in a new project, and run the first test
        run: |
          cp -R examples/first-test "$RUNNER_TEMP/project"
          cd "$RUNNER_TEMP/project"
          npm init -y
          npm install -D "$GITHUB_WORKSPACE"/release/ottla-*.tgz jest kafkajs
          npx jest billing

  systems:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15-intel, macos-15, windows-2025]
    uses: ./.github/workflows/system.yml
    with:
      runner: ${{ matrix.runner }}

  # It reads the lock file, whose versions are in the wheel, the jar, the archives and the image.
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
      # `--include=prod` replaces the `include=dev` of .npmrc, which would override `--omit`.
      - run: npm audit --omit=dev --include=prod

  newest-dependencies:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          # The oldest one that ottla supports, because that is what a new version tends to break.
          node-version: "20.19"
      - run: npm ci
      - run: npm update --ignore-scripts
      - run: git diff package-lock.json
      - run: npm test
      - run: npm run test:slow
