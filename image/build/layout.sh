#!/bin/bash
# Creates the directories, scripts and files that the images of Apache, Confluent, Bitnami and
# wurstmeister have, and those of their ZooKeeper images.
set -euo pipefail
image=/usr/lib/ottla/image

# The container may run with any user id, and a new named volume gets the mode of the directory on
# which it is mounted. So everybody may write here. With the sticky bit, `sed -i` would fail.
writable_dirs=(
  /home/appuser
  /etc/kafka/{,docker,kraft,secrets}
  /etc/confluent/{,docker}
  /etc/{redpanda,schema-registry}
  /mnt/shared/config
  /opt/kafka/{,bin,config,config/kraft,data,logs}
  /opt/bitnami/kafka/{,config,config/certs,logs}
  /opt/bitnami/scripts/{kafka,zookeeper}
  /bitnami/{,kafka,kafka/config,kafka/data,zookeeper,zookeeper/data}
  /var/lib/kafka/{,data}
  /var/lib/zookeeper/{,data,log}
  /var/lib/redpanda/{,data}
  /var/log/{kafka,zookeeper}
  /tmp/{kafka-logs,kraft-{broker,combined,controller}-logs}
  /{kafka,data,datalog,logs}
  /opt/zookeeper-3.4.{6,13}/data
  # No image has these, but people choose them for `log.dirs` with images that run as root.
  /{,opt/kafka/,var/,var/lib/}kafka-logs
  /var/kafka
  /mnt/data
  /var/lib/kafka/{log,logs}
)

# link TARGET PATH…
link() {
  for path in "${@:2}"; do
    mkdir -p "${path%/*}/"
    ln -sfn "$1" "$path"
  done
}

# copy FILE PATH…: each path gets a copy that everybody may change. People edit these files, or
# mount their own in their place. With a link, that would change all the other paths too.
copy() {
  for path in "${@:2}"; do install --mode a+rwX --owner 1000 "$image/$1" "$path"; done
}
copy_script() {
  copy "$@"
  chmod a+x "${@:2}"
}

# The modes in a clone depend on the system and on the umask.
chmod -R u=rwX,go=rX "$image"
chmod 755 "$image"/scripts/*
install --directory --mode 777 --owner 1000 "${writable_dirs[@]}"

link "$image/scripts/ottla" /usr/bin/ottla
# Kafka's scripts have the suffix .sh in some images, and none in others.
tools=$(node -p 'Object.keys(require("/usr/lib/ottla/dist/command.js").KAFKA_TOOLS).join(" ")')
for tool in $tools; do link "$image/scripts/tool" {/usr/bin,/opt/kafka/bin}/"$tool"{,.sh}; done
link "$image/scripts/server-start" {/usr/bin,/opt/kafka/bin}/kafka-server-start{,.sh}
link "$image/scripts/server-stop" {/usr/bin,/opt/kafka/bin}/kafka-server-stop{,.sh}
command -v curl >/dev/null || link "$image/scripts/curl.js" /usr/bin/curl

copy config/server.properties {/etc/kafka,/opt/kafka/config}/{,kraft/}server.properties
copy config/zookeeper.properties {/etc/kafka,/opt/kafka/config}/zookeeper.properties
copy config/client.properties \
  {/etc/kafka,/opt/kafka/config,/opt/bitnami/kafka/config}/{consumer,producer}.properties

# Testcontainers
link "$image/scripts/sh" /usr/local/bin/sh

# Apache
copy_script apache/run /etc/kafka/docker/run
copy_script scripts/run /etc/kafka/docker/launch
copy_script scripts/noop /etc/kafka/docker/{configure,configureDefaults}
copy confluent/bash-config /etc/kafka/docker/bash-config
copy_script scripts/entrypoint /__cacert_entrypoint.sh

# Confluent
for script in run configure bash-config; do
  copy_script "confluent/$script" "/etc/confluent/docker/$script"
done
copy_script scripts/noop /etc/confluent/docker/ensure
copy_script scripts/run /etc/confluent/docker/launch

# Bitnami
link /opt/kafka/bin /opt/bitnami/kafka/bin
copy_script scripts/entrypoint /opt/bitnami/scripts/{kafka,zookeeper}/entrypoint.sh /entrypoint.sh
copy_script scripts/noop /opt/bitnami/scripts/{kafka,zookeeper}/setup.sh
copy_script scripts/run /opt/bitnami/scripts/{kafka,zookeeper}/run.sh /run.sh

# wurstmeister
copy_script scripts/run /usr/bin/start-kafka.sh

# Redpanda. A command in a compose file often has several arguments in its first item.
link "$image/scripts/rpk" /usr/bin/{redpanda,"redpanda start",start,topic,cluster}
link "$image/scripts/tool" /opt/redpanda/bin/rpk

# ZooKeeper. Its scripts are among the tools.
link /opt/kafka/bin /opt/{bitnami/zookeeper,zookeeper,zookeeper-3.4.{6,13}}/bin \
  /apache-zookeeper-bin/bin
link "$image/scripts/zookeeper-health" /opt/bitnami/scripts/zookeeper/healthcheck.sh
copy_script scripts/entrypoint /docker-entrypoint.sh
copy_script scripts/run /usr/bin/start-zk.sh

# The images start in /, /home/appuser or /opt/kafka. With these links, relative paths such as
# bin/kafka-topics.sh and opt/kafka/bin/kafka-topics.sh work in the one working directory.
for path in /opt/kafka/{bin,config} /etc /opt /scripts /tmp /usr; do
  link "$path" "/home/appuser/${path##*/}"
done
