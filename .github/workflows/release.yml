# Publishes the packages for npm, PyPI and Maven Central, the image and the archives for a tag such
# as v1.2.3. See CONTRIBUTING.md. `npm run release:rehearse` runs the same scripts locally.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions: {}

concurrency: release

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
      version: ${{ steps.names.outputs.version }}
      image: ${{ steps.names.outputs.image }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - run: npm ci --ignore-scripts
      - run: node scripts/release/build.js
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with:
          name: package
          path: |
            release/ottla-*
            build/ottla
          include-hidden-files: true
          if-no-files-found: error
          overwrite: true
      - id: names
        run: |
          echo "version=${GITHUB_REF_NAME#v}" >> "$GITHUB_OUTPUT"
          # The name of an image has no capital letters.
          echo "image=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/ottla" >> "$GITHUB_OUTPUT"

  # These two jobs try the accounts at PyPI and Maven Central, and publish nothing.
  validate-wheel:
    needs: build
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
      - run: node scripts/release/publish.js validate-wheel

  validate-jar:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    environment: release
    permissions:
      contents: read
    outputs:
      deployment: ${{ steps.upload.outputs.deployment }}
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
      - run: node scripts/release/publish.js validate-jar
        id: upload
        env:
          CENTRAL_USERNAME: ${{ secrets.CENTRAL_USERNAME }}
          CENTRAL_PASSWORD: ${{ secrets.CENTRAL_PASSWORD }}
          MAVEN_GPG_KEY: ${{ secrets.MAVEN_GPG_KEY }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.MAVEN_GPG_PASSPHRASE }}

  checks:
    needs: build
    permissions:
      contents: read
    uses: ./.github/workflows/checks.yml

  # It also builds the archives, and keeps those that it has tested as artifacts.
  package-tests:
    needs: build
    permissions:
      contents: read
    uses: ./.github/workflows/systems.yml

  image-tests:
    needs: build
    permissions:
      contents: read
    uses: ./.github/workflows/image.yml

  # Each image is built on its own kind of processor, because it contains compiled code.
  image:
    needs: [build, validate-wheel, validate-jar, checks, package-tests, image-tests]
    strategy:
      matrix:
        include:
          - { arch: amd64, os: ubuntu-24.04 }
          - { arch: arm64, os: ubuntu-24.04-arm }
    runs-on: ${{ matrix.os }}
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
      - name: Push
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          docker push "$TAG"
        env:
          TOKEN: ${{ github.token }}

  # From here on, nothing can be undone. npm is first, because it is the only registry that has not
  # been tried yet. Trusted publishing needs npm 11.5.1 or newer, which Node.js 24 includes.
  npm:
    needs: image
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
      - run: node scripts/release/publish.js npm

  # It first waits until npm has scanned the package, so that this job and those after it never
  # publish a version that npm blocks.
  pypi:
    needs: npm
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
      - uses: actions/setup-python@ece7cb06caefa5fff74198d8649806c4678c61a1 # v6.3.0
        with:
          python-version: "3.13"
      - run: pip install --requirement scripts/release/requirements.txt
      - run: node scripts/release/publish.js pypi

  maven:
    needs: [validate-jar, pypi]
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
      - run: node scripts/release/publish.js maven
        env:
          CENTRAL_USERNAME: ${{ secrets.CENTRAL_USERNAME }}
          CENTRAL_PASSWORD: ${{ secrets.CENTRAL_PASSWORD }}
          CENTRAL_DEPLOYMENT: ${{ needs.validate-jar.outputs.deployment }}

  image-tags:
    needs: [build, pypi]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      packages: write
    steps:
      # Testcontainers takes the tag for a version of Confluent's image, and wants 8 or higher.
      - name: Join both images as X.Y.Z, 8X.Y.Z and latest
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          docker buildx imagetools create \
            --tag "$IMAGE:$VERSION" --tag "$IMAGE:8$VERSION" --tag "$IMAGE:latest" \
            "$IMAGE:$VERSION-amd64" "$IMAGE:$VERSION-arm64"
        env:
          IMAGE: ${{ needs.build.outputs.image }}
          VERSION: ${{ needs.build.outputs.version }}
          TOKEN: ${{ github.token }}

  github:
    needs: pypi
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      # It keeps its credentials, because the last step pushes a tag.
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          pattern: archive-*
          merge-multiple: true
          path: release
      - name: Create the release, or complete the draft of an earlier attempt
        working-directory: release
        run: |
          sha256sum ottla-* > SHA256SUMS
          if ! is_draft=$(gh release view "$TAG" --json isDraft --jq .isDraft); then
            gh release create "$TAG" ottla-* SHA256SUMS --verify-tag \
              --notes "See $GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$TAG/CHANGELOG.md"
          elif [ "$is_draft" = true ]; then
            gh release upload "$TAG" ottla-* SHA256SUMS --clobber
            gh release edit "$TAG" --draft=false
          fi
        env:
          TAG: ${{ github.ref_name }}
          GH_TOKEN: ${{ github.token }}
      - run: node scripts/release/publish.js action-tag
