#!/bin/bash
# Runs a node and a script once, so that src/cli/launcher.ts saves their compiled code. Containers
# only read it. This also proves that the image works on the platform for which it is built.
set -euo pipefail
TMPDIR=$(mktemp --directory)
export TMPDIR OTTLA_READY_FILE=$TMPDIR/ready

# The build may share the network of the machine, so the ports must be free ones.
port=$(node -p 'const server = net.createServer().listen(0).unref(); `${server.address().port}`')
OTTLA_HTTP_PORT=0 ottla container --override "log.dirs=$TMPDIR/data" \
  --override "listeners=PLAINTEXT://127.0.0.1:$port" &
until [ -e "$OTTLA_READY_FILE" ]; do
  kill -0 $!
  sleep 0.1
done
kafka-topics --bootstrap-server "127.0.0.1:$port" --list
kill $!
wait $!

ls /usr/lib/ottla/dist/command.js-{container,tools}-*.cache
rm -r "$TMPDIR"
