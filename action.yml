# docs/guides/containers.md has an example.
name: ottla
description: Starts a Kafka-compatible broker for the following steps of the job.
branding:
  icon: message-square
  color: blue

inputs:
  port:
    description: The port of the first broker. 0 chooses a free one. The default is that of `file`, or 9092.
  topics:
    description: Topics to create, such as `orders:6, events`. The number is that of the partitions.
  settings:
    description: Settings of the broker, one `name=value` in each line.
  file:
    description: A server.properties or docker-compose.yml whose settings the broker gets.
  nodes:
    description: The number of brokers. The default is 1.
  host:
    description: The host to listen on. The default is localhost.
  advertised-host:
    description: The host that clients connect to.
  users:
    description: Names of users, separated by commas. Clients must then log in, and the passwords are generated.
  tls:
    description: With `true`, clients must use TLS, and the certificate is generated.
  export:
    description: More variables for the following steps, one in each line, such as `BROKER_URL=kafka://{host}:{port}`.

outputs:
  bootstrap-servers:
    description: The addresses of the brokers, as in the variable KAFKA_BOOTSTRAP_SERVERS.
    value: ${{ steps.start.outputs.bootstrap-servers }}
  log-file:
    description: The file with the log of the brokers.
    value: ${{ steps.start.outputs.log-file }}
  pid:
    description: The id of the process. The runner ends it after the job.
    value: ${{ steps.start.outputs.pid }}

runs:
  using: composite
  steps:
    - id: start
      shell: bash
      env:
        # The shell never sees the inputs, so they cannot inject commands.
        OTTLA_ACTION_INPUTS: ${{ toJSON(inputs) }}
      run: node "$GITHUB_ACTION_PATH/scripts/action.js"
