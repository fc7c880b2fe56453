# Publishes the documentation on GitHub Pages. No other workflow depends on this one.
# Until the owner has turned Pages on, it only builds the site.
name: pages

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

# A newer commit replaces a run that waits, but does not interrupt a deployment.
concurrency: pages

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      pages: read
    outputs:
      enabled: ${{ steps.settings.outputs.enabled }}
    steps:
      - name: Find out whether Pages is turned on
        id: settings
        run: |
          if ! answer=$(gh api "repos/$GITHUB_REPOSITORY/pages" --jq .build_type 2>&1); then
            [[ $answer == *"HTTP 404"* ]] || { echo "$answer"; exit 1; }
          fi
          if [ "$answer" = workflow ]; then
            echo enabled=true >> "$GITHUB_OUTPUT"
          else
            echo "::notice::To publish the site, choose GitHub Actions as the source" \
              "under Settings > Pages, and run this workflow again."
          fi
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
      - uses: actions/configure-pages@983d7736d9b0ae728b81ab479565c72886d7745b # v5.0.0
        if: steps.settings.outputs.enabled == 'true'
        id: pages
      - run: npm run site
        env:
          SITE_BASE_PATH: ${{ steps.pages.outputs.base_path }}
      - uses: actions/upload-pages-artifact@fc324d3547104276b827a68afc52ff2a11cc49c9 # v5.0.0
        with:
          path: site/.vitepress/dist

  deploy:
    needs: build
    if: needs.build.outputs.enabled == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/deploy-pages@cd2ce8fcbc39b97be8ca5fce6e763baed58fa128 # v5.0.0
        id: deployment
