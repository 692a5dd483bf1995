# One image for both programs: it starts a monitor, or with the argument `operator/main.ts` the operator.
#
#   docker build -t traffic-monitor-operator --build-arg REVISION=$(git rev-parse HEAD) .
#
# The image has no shell and no package manager. Its base holds only what Node.js needs from BUILDER, a Debian image.
# Another BASE must have glibc, libatomic and libstdc++.
ARG BASE
ARG BUILDER=node:26-bookworm-slim@sha256:bc0a2afd3b74ce12222fc8bab99271e66257f021078f5f4a5d687a77d280c1d9

# Builds the content of the image: /base, and /image on top. The end-to-end tests replace this stage with the output of the
# same scripts, because they must work without a registry of images or packages.
FROM ${BUILDER} AS files
WORKDIR /source
COPY package.json package-lock.json .npmrc ./
COPY scripts/node scripts/node
RUN npm ci --no-progress --ignore-scripts
COPY . .
RUN node_modules/.bin/node scripts/image-base.ts /base && node_modules/.bin/node scripts/image-files.ts /image

FROM scratch AS base
COPY --from=files /base/ /

# The default is here and not at the ARG above, where buildah up to 1.28 mistakes the stage's name for an image.
FROM ${BASE:-base}
ARG VERSION=0.5.0
ARG REVISION=
ARG CREATED=
LABEL org.opencontainers.image.title="traffic-monitor-operator" \
      org.opencontainers.image.description="Apache Traffic Control's Traffic Monitor, and the operator that spreads it over groups" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.created="${CREATED}"
COPY --from=files /image/ /
ENV NODE_ENV=production GIT_REVISION=${REVISION} BUILD_TIMESTAMP=${CREATED}
WORKDIR /app
EXPOSE 8080
USER 65532:65532
# The first option keeps SIGUSR1 from opening Node's debugger. The second gives the garbage collector one helper thread:
# four would take the CPU from the event loop (docs/operations/sizing.md). They are not in NODE_OPTIONS, which users
# replace.
ENTRYPOINT ["/usr/local/bin/node", "--disable-sigusr1", "--v8-pool-size=1"]
CMD ["monitor/main.ts", "--opsCfg", "/etc/traffic-monitor/traffic_ops.cfg", "--config", "/etc/traffic-monitor/traffic_monitor.cfg"]
