# Publishes a tag such as v1.2.3 on GitHub, which needs no secret, and then on each registry that
# release.json switches on. See RELEASING.md. `npm run release:rehearse` runs the scripts locally.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions: {}

# Each tag has its own group, because GitHub cancels all but one of the runs that wait in a group.
concurrency: release-${{ github.ref }}

defaults:
  run:
    shell: bash

env:
  NPM_URL: https://registry.npmjs.org
  PYPI_URL: https://pypi.org
  PYPI_UPLOAD_URL: https://upload.pypi.org/legacy/
  CENTRAL_URL: https://central.sonatype.com

jobs:
  # The development packages run only in jobs that have no right to publish.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
    outputs:
      version: ${{ steps.build.outputs.version }}
      image: ${{ steps.build.outputs.image }}
      npm: ${{ steps.build.outputs.npm }}
      pypi: ${{ steps.build.outputs.pypi }}
      maven: ${{ steps.build.outputs.maven }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 17
      - run: npm ci --ignore-scripts
      - run: node scripts/release/build.js
        id: build
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with:
          name: package
          path: |
            release/ottla-*
            build/ottla
          include-hidden-files: true
          if-no-files-found: error
          overwrite: true

  checks:
    needs: build
    permissions:
      contents: read
    uses: ./.github/workflows/checks.yml

  fuzzer:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
      - run: npm ci
      - run: npm run fuzz

  # The next three also build the archives, and keep those that pass their test as artifacts.
  linux-x64:
    needs: build
    permissions:
      contents: read
    uses: ./.github/workflows/system.yml
    with:
      runner: ubuntu-24.04

  linux-arm64:
    needs: build
    permissions:
      contents: read
    uses: ./.github/workflows/system.yml
    with:
      runner: ubuntu-24.04-arm

  other-systems:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15-intel, macos-15, windows-2025]
    permissions:
      contents: read
    uses: ./.github/workflows/system.yml
    with:
      runner: ${{ matrix.runner }}

  # It waits for all systems, but only Linux x64 must pass. The others may fail, time out or get no
  # runner. GitHub skips a job after any such job that it needs, even indirectly, unless its
  # condition has a function such as cancelled(). So all jobs from here on name what must have passed.
  github:
    needs: [checks, fuzzer, linux-x64, linux-arm64, other-systems]
    if: >-
      !cancelled() && needs.checks.result == 'success' && needs.fuzzer.result == 'success'
      && needs.linux-x64.result == 'success'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    env:
      IMAGE_ARCHITECTURES: ${{ needs.linux-arm64.result == 'success' && '["amd64", "arm64"]' || '["amd64"]' }}
    outputs:
      image-architectures: ${{ env.IMAGE_ARCHITECTURES }}
    steps:
      # It keeps its credentials, because the script uses the repository's tags.
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          name: package
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          pattern: archive-*
          merge-multiple: true
          path: release
      - run: node scripts/release/publish.js github
        env:
          GH_TOKEN: ${{ github.token }}

  action-tag:
    needs: github
    if: ${{ !cancelled() && needs.github.result == 'success' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      # It keeps its credentials, because the script uses the repository's tags.
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - run: node scripts/release/publish.js action-tag

  # Each image is built on its own kind of processor, because it contains compiled code.
  image:
    needs: [build, github]
    if: ${{ !cancelled() && needs.github.result == 'success' }}
    strategy:
      fail-fast: false
      matrix:
        arch: ${{ fromJSON(needs.github.outputs.image-architectures) }}
    runs-on: ${{ matrix.arch == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    timeout-minutes: 20
    permissions:
      contents: read
      packages: write
    env:
      VERSION: ${{ needs.build.outputs.version }}
      TAG: ${{ needs.build.outputs.image }}:${{ needs.build.outputs.version }}-${{ matrix.arch }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - name: Build
        run: |
          docker build --tag "$TAG" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.version=$VERSION" .
      - name: Push, unless an earlier run has
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          docker manifest inspect "$TAG" > /dev/null || docker push "$TAG"
        env:
          TOKEN: ${{ github.token }}

  image-tags:
    needs: [github, image]
    if: ${{ !cancelled() && needs.image.result == 'success' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      packages: write
    steps:
      # It keeps its credentials, because the script uses the repository's tags.
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - run: node scripts/release/publish.js image-tags
        env:
          IMAGE_ARCHITECTURES: ${{ needs.github.outputs.image-architectures }}

  # No job needs one of the three below, so a registry that fails stops nothing else.
  # Trusted publishing needs npm 11.5.1 or newer, which Node.js 24 includes.
  npm:
    needs: [build, github]
    if: ${{ !cancelled() && needs.github.result == 'success' && needs.build.outputs.npm == 'true' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    environment: release
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          name: package
      - run: node scripts/release/publish.js npm

  pypi:
    needs: [build, github]
    if: ${{ !cancelled() && needs.github.result == 'success' && needs.build.outputs.pypi == 'true' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: release
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          name: package
      - uses: actions/setup-python@ece7cb06caefa5fff74198d8649806c4678c61a1 # v6.3.0
        with:
          python-version: "3.13"
      - run: pip install --requirement scripts/release/requirements.txt
      - run: node scripts/release/publish.js pypi

  maven:
    needs: [build, github]
    if: ${{ !cancelled() && needs.github.result == 'success' && needs.build.outputs.maven == 'true' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    environment: release
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          name: package
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 17
      - run: node scripts/release/publish.js maven
        env:
          CENTRAL_USERNAME: ${{ secrets.CENTRAL_USERNAME }}
          CENTRAL_PASSWORD: ${{ secrets.CENTRAL_PASSWORD }}
          MAVEN_GPG_KEY: ${{ secrets.MAVEN_GPG_KEY }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.MAVEN_GPG_PASSPHRASE }}
