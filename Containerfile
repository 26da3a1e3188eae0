# The image of Holt. docs/containers.md says how to run it.
#
#   docker build --file Containerfile --tag holt .

ARG NODE_VERSION=26

FROM node:${NODE_VERSION}-bookworm AS build
WORKDIR /usr/src/holt
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY . .
# Copied files keep their modes, with which only the owner of the checkout may be able to read them.
RUN npm run build \
 && tar -xzf "$(npm pack --ignore-scripts --silent | tail -n 1)" \
 && npm prune --omit=dev --ignore-scripts \
 && mv node_modules package/ \
 && chmod -R a+rX package \
 && chmod a+x package/dist/src/holt.cjs \
 && rm -r package/node_modules/better-sqlite3/deps package/node_modules/better-sqlite3/src

FROM debian:bookworm-slim
# Node.js needs this library.
RUN apt-get update \
 && apt-get install --yes --no-install-recommends libatomic1 \
 && rm -r /var/lib/apt/lists/*
COPY --from=build /usr/local/bin/node /usr/local/bin/node
COPY --from=build /usr/src/holt/package /opt/holt
RUN ln -s /opt/holt/dist/src/holt.cjs /usr/local/bin/holt \
 && useradd --uid 1000 --user-group --no-create-home --shell /usr/sbin/nologin holt \
 && install -d -o holt -g holt -m 700 /data

# Numbers, so that Kubernetes can tell that it is not root.
USER 1000:1000
ENV HOLT_DIR=/data \
    HOLT_BIND="* -::*" \
    HOLT_JOIN_WAIT=yes \
    HOLT_HTTP_PORT=9121
VOLUME /data
# The base port, the first replica, and the HTTP port.
EXPOSE 7000 7001 9121
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=10s --start-period=5m CMD ["holt", "health"]
ENTRYPOINT ["holt"]
CMD ["server"]
