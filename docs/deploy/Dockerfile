# From the root of the repository:
#   docker build -f docs/deploy/Dockerfile -t raftd:0.2.0 .
# Other base images need the same C library, and the chart needs sh, sed, grep and coreutils in the second.
ARG BUILD_IMAGE=rust:1.100-bookworm
ARG RUN_IMAGE=debian:bookworm-slim

FROM $BUILD_IMAGE AS build
# For profile-guided optimisation. Without it the build warns, and makes slower programs.
RUN rustup component add llvm-tools || true
WORKDIR /source
COPY . .
RUN --mount=type=cache,target=/source/target \
    cargo run --locked -p xtask -- package --only binaries && \
    install -D -t /programs target/package/bin/raftd target/package/bin/raftctl

FROM $RUN_IMAGE
COPY --from=build /programs/ /usr/bin/
# For an archive in S3.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY LICENSE-APACHE LICENSE-MIT xtask/package/notices/THIRD-PARTY-NOTICES /usr/share/doc/raftd/
# OpenShift runs containers as an arbitrary user of the group 0.
RUN install -d -o 7001 -g 0 -m 770 /var/lib/raftd
USER 7001:7001
ENV RAFTD_DATA_DIR=/var/lib/raftd/data
VOLUME /var/lib/raftd
EXPOSE 7001 6379 26379
ENTRYPOINT ["raftd"]
