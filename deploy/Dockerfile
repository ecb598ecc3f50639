# Corral as an image. Build it in a clone of the repository:
#   docker build -t corral:0.6.0 -f deploy/Dockerfile .
# The executable embeds the Node.js of this image.
ARG NODE_IMAGE=docker.io/library/node:26-bookworm-slim
FROM $NODE_IMAGE AS build
RUN apt-get update && apt-get install -y --no-install-recommends libgssapi-krb5-2
WORKDIR /build
# Manifests first, so that the npm ci layer stays cached when only sources change.
COPY package.json package-lock.json ./
COPY bench/package.json bench/
COPY packages/admin/package.json packages/admin/
COPY packages/admin-client/package.json packages/admin-client/
COPY packages/api/package.json packages/api/
COPY packages/authority/package.json packages/authority/
COPY packages/cli/package.json packages/cli/
COPY packages/client/package.json packages/client/
COPY packages/config/package.json packages/config/
COPY packages/console/package.json packages/console/
COPY packages/core/package.json packages/core/
COPY packages/doctor/package.json packages/doctor/
COPY packages/history/package.json packages/history/
COPY packages/kerberos/package.json packages/kerberos/
COPY packages/member/package.json packages/member/
COPY packages/platform/package.json packages/platform/
COPY packages/protocol/package.json packages/protocol/
COPY packages/recipes/package.json packages/recipes/
COPY packages/security/package.json packages/security/
COPY packages/server/package.json packages/server/
COPY packages/shell/package.json packages/shell/
COPY packages/sim/package.json packages/sim/
COPY packages/site/package.json packages/site/
COPY packages/storage/package.json packages/storage/
COPY packages/testing/package.json packages/testing/
COPY packages/text/package.json packages/text/
RUN npm ci --no-audit --no-fund --ignore-scripts
COPY . .
RUN node tools/build-console.mjs && node tools/executable.mjs && sh deploy/image-root.sh dist/corral /image

# The single executable and the libraries that it needs: no shell, no package manager.
FROM scratch
COPY --from=build /image/ /
# Directories and variables match the official ZooKeeper image, so this one is a drop-in replacement. Without
# /conf/zoo.cfg, the ZOO_* variables configure the server. Unlike in that image, autopurge is on by default;
# ZOO_AUTOPURGE_PURGEINTERVAL=0 disables it.
ENV PATH=/usr/local/bin \
    NODE_ENV=production \
    ZOO_CONF_DIR=/conf \
    ZOO_DATA_DIR=/data \
    ZOO_DATA_LOG_DIR=/datalog \
    ZOO_LOG_DIR=/logs \
    ZOO_TICK_TIME=2000 \
    ZOO_INIT_LIMIT=5 \
    ZOO_SYNC_LIMIT=2 \
    ZOO_MAX_CLIENT_CNXNS=60 \
    ZOO_ADMIN_SERVER_ADDRESS=0.0.0.0
USER 1000:1000
WORKDIR /data
VOLUME ["/data", "/datalog", "/logs"]
EXPOSE 2181 2888 3888 8080
STOPSIGNAL SIGTERM
# The check needs no quorum: Swarm publishes a container's DNS name only once it is healthy, and kills unhealthy ones.
HEALTHCHECK --start-period=10m CMD ["corral", "health", "--live"]
ENTRYPOINT ["corral"]
CMD ["server"]
