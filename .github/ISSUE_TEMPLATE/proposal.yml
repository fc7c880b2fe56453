name: Proposal
description: You cannot do something with ottla, or its documentation lacks an answer.
labels: [enhancement]
body:
  - type: textarea
    id: goal
    attributes:
      label: What are you trying to do?
      description: Describe your setup and your goal before a solution. We add options reluctantly.
    validations:
      required: true
  - type: textarea
    id: attempts
    attributes:
      label: What have you tried?
      description: Name the pages that you read, and any workaround.
    validations:
      required: true
  - type: textarea
    id: proposal
    attributes:
      label: What do you propose?
      description: If Apache Kafka has this feature, name its setting or KIP.
