# A small image of the `stratalog` command. From the root of a checkout:
#
#   docker build --file deploy/container/Dockerfile --tag stratalog .
#
# See docs/deployment.md for how to run it. BASE is any image with Node 22.18 or later and npm.
ARG BASE=node:24-bookworm-slim

FROM ${BASE} AS build
WORKDIR /source
COPY . .
RUN mkdir /package && npm pack --silent --pack-destination /package
# Further npm packages, such as DuckDB for `stratalog sql`: see docs/sql.md.
ARG EXTRA_PACKAGES=
RUN npm install --prefix /opt/stratalog --omit=dev --no-audit --no-fund /package/stratalog-*.tgz ${EXTRA_PACKAGES}

FROM ${BASE}
COPY --from=build /opt/stratalog /opt/stratalog
RUN install --directory --owner=10001 --group=10001 --mode=0700 /data
ENV PATH=/opt/stratalog/node_modules/.bin:$PATH
ENV STRATALOG_DATA__DIR=/data STRATALOG_LISTEN=0.0.0.0:9400 STRATALOG_PEER__LISTEN=0.0.0.0:9500
USER 10001:10001
WORKDIR /data
VOLUME /data
EXPOSE 9400 9500
# The broker transfers its leaderships and finishes requests: give it 30 seconds.
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=120s --retries=3 \
  CMD ["node", "/opt/stratalog/node_modules/stratalog/deploy/bin/health-check.mjs"]
ENTRYPOINT ["stratalog"]
CMD ["broker"]
