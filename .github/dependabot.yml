# The cooldown leaves time to withdraw a malicious release. It does not delay security updates.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    groups:
      compatible:
        update-types: [minor, patch]
        # An update of this package needs a longer test; see docs/decisions/dependencies.md.
        exclude-patterns: [compress-utils]
    versioning-strategy: increase-if-necessary
    ignore:
      # docs/decisions/dependencies.md explains these two.
      - dependency-name: "@swc/core"
      - dependency-name: which
        update-types: ["version-update:semver-major"]
      # The types must be those of the oldest Node.js that ottla supports.
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    groups:
      compatible:
        update-types: [minor, patch]

  - package-ecosystem: maven
    directory: /packages/java
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    groups:
      compatible:
        update-types: [minor, patch]
    ignore:
      # Users bring these themselves, so the jar must not be compiled against newer ones.
      - dependency-name: "org.springframework*"
      - dependency-name: "org.apache.kafka:*"
      - dependency-name: "org.junit*"

  - package-ecosystem: pip
    directory: /scripts/release
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    groups:
      compatible:
        update-types: [minor, patch]
