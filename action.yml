# docs/guides/ci.md has an example.
name: ottla
description: Starts a Kafka-compatible broker for the following steps of the job.
branding:
  icon: message-square
  color: blue

# These are the options of `ottla exec`: docs/reference/options.md.
inputs:
  topics:
    description: Topics to create, such as `orders:6, events`. The number is that of the partitions.
  groups:
    description: The helpers wait only for these groups, in which `*` matches any characters. `'[]'` turns the wait off.
  settings:
    description: Settings of the broker, one `name=value` in each line.
  strict:
    description: With `true`, turns off the differences that could let a test pass with ottla and fail with Kafka.
  nodes:
    description: The number of brokers. The default is 1.
  controllers:
    description: How many of the `nodes` are also controllers.
  node-id:
    description: The id of the first node. The others count up from it.
  port:
    description: The port of the first broker. 0 chooses a free one. The default is that of `file`, or 9092.
  host:
    description: The host to listen on. The default is localhost.
  advertised-host:
    description: The host that clients connect to.
  data-dir:
    description: The directory for the data, which then outlasts the broker. A cluster needs an empty one.
  file:
    description: A server.properties or docker-compose.yml whose settings the broker gets.
  env:
    description: With `true`, reads settings from `KAFKA_*` variables, as the Docker images of Kafka do.
  users:
    description: Clients must log in as one of these users, with PLAIN or SCRAM. `alice` gets a generated password, and `alice=secret` that one.
  users-file:
    description: A file with more users, each in a line `name=password`.
  acls:
    description: Switches the authorizer on, and grants only these operations. Each resource has a line like `billing read,describe topic orders`.
  tls:
    description: With `true`, clients must use TLS, and the certificate is generated.
  client-files:
    description: The directory for the client properties of `users` and the certificate of `tls`.
  registry:
    description: With `true`, runs a schema registry on a free port, and sets `SCHEMA_REGISTRY_URL`.
  registry-port:
    description: Runs a schema registry on this port.
  registry-url:
    description: An external schema registry, which the helpers and the console then use.
  console:
    description: With `true`, serves the web console. Its link is in the log.
  http-port:
    description: The port for the console, metrics and health checks.
  ignore-groups:
    description: Groups for which the helpers do not wait. `*` matches any characters.
  ignore-topics:
    description: Topics for which the helpers do not wait. `*` matches any characters.
  wait-timeout:
    description: The time after which a wait or an assertion fails. In milliseconds.
  reset-quiet-period:
    description: A reset stops waiting for the service after this time without a commit or a write. In milliseconds.
  seed:
    description: Decides which requests a fault with a `probability` hits.
  duplicate:
    description: Appends each record of these topics twice, also after a reset.
  export:
    description: More variables for the following steps, one in each line, such as `BROKER_URL=kafka://{host}:{port}`.
  log-level:
    description: The lowest level that is logged. The default is info.
  log-file:
    description: The file to which the log is appended, as JSON lines.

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
