# Publishes the packages for npm, PyPI and Maven Central, the image and the archives for a tag such
# as v1.2.3. See CONTRIBUTING.md.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions: {}

concurrency: release

defaults:
  run:
    shell: bash

jobs:
  names:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    permissions:
      contents: read
    outputs:
      version: ${{ steps.names.outputs.version }}
      image: ${{ steps.names.outputs.image }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: names
        name: The tag is the version of the package
        run: |
          version=$(jq -r .version package.json)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has version $version."
            exit 1
          fi
          echo "version=$version" >> "$GITHUB_OUTPUT"
          # The name of an image has no capital letters.
          echo "image=ghcr.io/${GITHUB_REPOSITORY,,}" >> "$GITHUB_OUTPUT"

  checks:
    needs: names
    permissions:
      contents: read
    uses: ./.github/workflows/checks.yml

  # It also builds the archives, and keeps those that it has tested as artifacts.
  package-tests:
    needs: names
    permissions:
      contents: read
    uses: ./.github/workflows/systems.yml

  image-tests:
    needs: names
    permissions:
      contents: read
    uses: ./.github/workflows/image.yml

  # Each image is built on its own kind of processor, because it contains compiled code.
  image:
    needs: [names, checks, package-tests, image-tests]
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
      VERSION: ${{ needs.names.outputs.version }}
      TAG: ${{ needs.names.outputs.image }}:${{ needs.names.outputs.version }}-${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v5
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

  # The development packages run only in jobs that have no right to publish.
  pack:
    needs: names
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - run: npm ci --ignore-scripts
      - name: Name the repository, which npm compares with the provenance
        run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm run package -- npm wheel
      - uses: actions/upload-artifact@v4
        with:
          name: package
          path: release/ottla-*
          if-no-files-found: error
      - uses: actions/upload-artifact@v4
        with:
          name: files
          path: build/ottla
          if-no-files-found: error

  # No registry lets a version be replaced, so they come after all else that can fail in a build.
  # Maven Central is the first, because it builds and signs the jar, and has the most rules.
  maven:
    needs: [names, pack, image]
    runs-on: ubuntu-latest
    timeout-minutes: 45
    environment: release
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          name: files
          path: build/ottla
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
          server-id: central
          server-username: CENTRAL_USERNAME
          server-password: CENTRAL_PASSWORD
      - run: >-
          mvn --batch-mode -Prelease -Dmaven.test.skip "-Drevision=$VERSION"
          "-Drepository.url=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" deploy
        working-directory: packages/java
        env:
          VERSION: ${{ needs.names.outputs.version }}
          CENTRAL_USERNAME: ${{ secrets.CENTRAL_USERNAME }}
          CENTRAL_PASSWORD: ${{ secrets.CENTRAL_PASSWORD }}
          MAVEN_GPG_KEY: ${{ secrets.MAVEN_GPG_KEY }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.MAVEN_GPG_PASSPHRASE }}

  pypi:
    needs: maven
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: package
      - run: mkdir dist && mv ottla-*.whl dist
      - uses: pypa/gh-action-pypi-publish@release/v1

  npm:
    needs: maven
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: package
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          registry-url: https://registry.npmjs.org
          package-manager-cache: false
      - run: npm publish ./ottla-*.tgz --provenance --access public
        env:
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}

  image-tags:
    needs: [names, npm]
    runs-on: ubuntu-latest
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
          IMAGE: ${{ needs.names.outputs.image }}
          VERSION: ${{ needs.names.outputs.version }}
          TOKEN: ${{ github.token }}

  archives:
    needs: [npm, pypi]
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          pattern: archive-*
          merge-multiple: true
      - run: sha256sum ottla-* > SHA256SUMS
      - run: >-
          gh release create "$GITHUB_REF_NAME" ottla-* SHA256SUMS --repo "$GITHUB_REPOSITORY" --verify-tag
          --notes "See $GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md"
        env:
          GH_TOKEN: ${{ github.token }}
