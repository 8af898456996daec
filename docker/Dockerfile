# syntax=docker/dockerfile:1
# Builds the Debian package and installs it. Run from the root of the repository:
#   docker build -f docker/Dockerfile -t firetower .
# To build the image in seconds from an existing package (scripts/package --output DIR deb):
#   docker build -f docker/Dockerfile -t firetower --build-context build=DIR .
# A package needs the libraries of the system that built it. If that is not Debian 12, name its image too:
#   --build-arg BASE=ubuntu:24.04
ARG BASE=debian:bookworm-slim
FROM swift:6.3.1-bookworm AS build
WORKDIR /firetower
COPY . .
# What was compiled is kept for the next build.
RUN --mount=type=cache,target=/firetower/.build scripts/package --output / deb

FROM $BASE
# The package comes from the build stage, or from the folder that stands in for it.
# The user has the same number in every image: volumes keep it, and Kubernetes is told of it (Kubernetes.swift).
RUN --mount=type=bind,from=build,target=/build \
    apt-get update \
    && { apt-get install -y --no-install-recommends /build/firetower_*.deb \
        || { echo "If another system built the package, name its image with --build-arg BASE=IMAGE." >&2; exit 1; }; } \
    && rm -rf /var/lib/apt/lists/* \
    && groupadd --system --gid 999 firetower \
    && useradd --system --uid 999 --gid 999 --home-dir /var/lib/firetower firetower \
    && install --directory --owner firetower --group firetower /var/lib/firetower
USER 999:999
WORKDIR /var/lib/firetower
ENTRYPOINT ["firetower"]
CMD ["--help"]
