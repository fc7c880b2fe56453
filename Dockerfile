# The image of ottla: `docker build -t localhost/ottla .`
# image/README.md explains the steps, and docs/guides/containers.md how to use the result.

# Any image of Debian or Ubuntu that has node and npm. The directory lock needs glibc.
ARG BASE_IMAGE=docker.io/library/node:26-trixie-slim

FROM ${BASE_IMAGE} AS package
USER root
# Behind a proxy that inspects TLS: the path of its certificate during the build.
ARG NODE_EXTRA_CA_CERTS
WORKDIR /source
COPY package.json package-lock.json ./
COPY image/build/install.sh image/build/
RUN bash image/build/install.sh
COPY LICENSE NOTICE tsconfig.json ./
COPY scripts scripts
COPY src src
COPY web web
COPY image/build/package.sh image/build/
RUN bash image/build/package.sh /package

FROM ${BASE_IMAGE} AS system
USER root
COPY image/build/system.sh /tmp/
RUN bash /tmp/system.sh

# Start from scratch, so that no lower layer contains what system.sh has removed.
FROM scratch
COPY --from=system / /
COPY --from=package /package /usr/lib/ottla
COPY image /usr/lib/ottla/image
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/kafka/bin \
    HOME=/home/appuser \
    LANG=C.UTF-8 \
    KAFKA_HOME=/opt/kafka \
    OTTLA_READY_FILE=/dev/shm/ottla-ready
RUN ["bash", "/usr/lib/ottla/image/build/layout.sh"]
RUN ["bash", "/usr/lib/ottla/image/build/cache-code.sh"]

LABEL org.opencontainers.image.title="ottla" \
      org.opencontainers.image.description="A Kafka-compatible broker for tests, CI and development" \
      org.opencontainers.image.licenses="Apache-2.0"
# A number, so that Kubernetes can see that it is not root.
USER 1000
WORKDIR /home/appuser
EXPOSE 9092 8080
# Compose passes these on to a container that it recreates. src/cli/container/volumes.ts has the same list.
VOLUME ["/var/lib/kafka/data", "/var/lib/zookeeper/data", "/kafka"]
# A health check in a compose file inherits every option that it does not set. So the timeout
# stays at Docker's default, and the start period makes up for the short interval. The
# script itself makes the checks rare, because engines before Docker 25 reject --start-interval.
HEALTHCHECK --interval=1s --start-period=120s CMD ["/usr/lib/ottla/image/scripts/health", "--watch"]
# There is no ENTRYPOINT, because the `command` of a compose file must run as it is.
CMD ["/etc/confluent/docker/run"]
