#!/bin/bash
# Turns the base image into the system on which ottla runs: it adds the tools that health checks
# call, and removes everything that is only needed for development.
set -euo pipefail
export DEBIAN_FRONTEND=noninteractive

node=$(realpath "$(command -v node)")
prefix=${node%/bin/*}

packages() { dpkg-query --show --showformat '${Package}\n' | sort; }

packages >/tmp/before
apt-get update
apt-get install --yes --no-install-recommends busybox netcat-openbsd procps
# The tests count these as a part of ottla's size.
packages | comm -13 /tmp/before - >/usr/lib/ottla-packages
for tool in ip less netstat nslookup ping route vi wget; do
  command -v "$tool" >/dev/null || ln -s "$(command -v busybox)" "/usr/bin/$tool"
done

# The slim images of Node.js have none of these, but the full ones do.
packages | sed -nE '/^(gcc|g\+\+|cpp|clang)(-[0-9]+)?$|^(make|binutils|npm)$|-dev$/p' \
  | xargs --no-run-if-empty apt-get purge --yes
for directory in "$prefix" /usr/local /usr; do
  rm -rf "$directory"/{include,lib/node_modules,share/{doc/node,man,info},CHANGELOG.md,README.md}
  rm -f "$directory"/bin/{npm,npx,corepack,yarn,yarnpkg,pnpm,pnpx,docker-entrypoint.sh}
done
rm -rf /opt/yarn* /root/.npm

# The image does not inherit the PATH of the base image.
[ "$node" = /usr/local/bin/node ] || ln -sf "$node" /usr/local/bin/node
# dash drops variables with a hyphen in their name, such as those for SCRAM-SHA-512, and many
# commands in compose files expect that sh is bash, as in Confluent's image.
ln -sf bash /bin/sh

# The user of Apache's and Confluent's images replaces `node` or `ubuntu`.
if other=$(id --name --user 1000 2>/dev/null); then
  userdel "$other"
  rm -rf "/home/$other"
fi
getent group 1000 >/dev/null || groupadd --gid 1000 appuser
useradd --uid 1000 --gid 1000 --home-dir /home/appuser --shell /bin/bash appuser

apt-get clean
rm -rf /var/lib/apt/lists/* /var/cache/debconf/*-old /var/log/{apt,*.log} /tmp/*
