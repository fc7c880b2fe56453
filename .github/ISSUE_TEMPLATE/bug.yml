name: Bug
description: Something fails, or ottla behaves differently from Apache Kafka.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Please report a vulnerability privately, as SECURITY.md describes.
  - type: textarea
    id: problem
    attributes:
      label: What happened?
      description: Say what you expected instead.
    validations:
      required: true
  - type: textarea
    id: reproduction
    attributes:
      label: How can we reproduce it?
      description: Show how you start ottla, and the smallest test or command that fails.
    validations:
      required: true
  - type: input
    id: versions
    attributes:
      label: Versions
      description: The output of `ottla --version`, your Kafka client, your test runner and your operating system.
    validations:
      required: true
  - type: dropdown
    id: kafka
    attributes:
      label: Does it work with Apache Kafka?
      description: The known differences are in docs/reference/differences.md.
      options: [It works there, It fails there too, I have not tried, It is a feature of ottla only]
  - type: textarea
    id: log
    attributes:
      label: ottla's log
      description: Start it with `--log-level debug`, and remove any secrets.
      render: text
