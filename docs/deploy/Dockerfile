# Not tested with a container engine. From the root of the repository:
#   docker build -f docs/deploy/Dockerfile -t raftd:0.1.4 .
FROM rust:1.95-bookworm AS build
WORKDIR /source
COPY . .
RUN cargo build --locked --profile dist -p raftd -p raftctl --features raftd/s3

FROM debian:bookworm-slim
COPY --from=build /source/target/dist/raftd /source/target/dist/raftctl /usr/bin/
# For an archive in S3.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
RUN install -d -o 7001 -g 7001 /var/lib/raftd
USER 7001:7001
ENV RAFTD_DATA_DIR=/var/lib/raftd/data
VOLUME /var/lib/raftd
EXPOSE 7001 6379 26379
ENTRYPOINT ["raftd"]
