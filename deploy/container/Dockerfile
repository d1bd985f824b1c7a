# A small image of the `stratalog` command. From the root of a checkout:
#
#   docker build --file deploy/container/Dockerfile --tag stratalog .
#
# See docs/containers.md for how to run it. BASE is any image with Node 26 or later and npm.
ARG BASE=node:26-bookworm-slim

FROM ${BASE} AS build
WORKDIR /source
COPY . .
RUN mkdir /package && npm pack --silent --pack-destination /package
# Further npm packages, such as DuckDB for `stratalog sql`: see docs/sql.md.
ARG EXTRA_PACKAGES=
RUN npm install --prefix /opt/stratalog --omit=dev --no-audit --no-fund /package/stratalog-*.tgz ${EXTRA_PACKAGES}

FROM ${BASE}
COPY --from=build /opt/stratalog /opt/stratalog
COPY deploy/container/deferred-start.sh /opt/stratalog/node_modules/.bin/stratalog-deferred
# Compose files for Apache Kafka's image call these tools and nc in their health checks, and mount /var/lib/kafka/data.
COPY deploy/container/kafka-tool.sh /opt/kafka/bin/kafka-broker-api-versions.sh
COPY deploy/container/kafka-tool.sh /opt/kafka/bin/kafka-cluster.sh
COPY deploy/container/kafka-tool.sh /opt/kafka/bin/kafka-metadata-quorum.sh
COPY deploy/container/kafka-tool.sh /opt/kafka/bin/kafka-topics.sh
RUN if command -v apt-get; then \
  apt-get update && apt-get install --yes --no-install-recommends netcat-openbsd && rm -r /var/lib/apt/lists/*; fi
# Any user may use them, because a container that mounts a host directory must run as its owner.
RUN install --directory --owner=10001 --group=10001 --mode=1777 /data /opt/kafka /var/lib/kafka /var/lib/kafka/data
ENV PATH=/opt/stratalog/node_modules/.bin:/opt/kafka/bin:$PATH HOME=/tmp
# Data in /data, and ports on all interfaces, unless a flag or a variable says otherwise.
ENV STRATALOG_IMAGE_DEFAULTS=true
USER 10001:10001
WORKDIR /data
VOLUME /data
EXPOSE 9092 9400 9500
# The broker transfers its leaderships and finishes requests: give it 30 seconds.
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=120s --retries=3 \
  CMD ["node", "/opt/stratalog/node_modules/stratalog/deploy/bin/health-check.mjs"]
ENTRYPOINT ["stratalog"]
CMD ["broker"]
