# SPDX-License-Identifier: Apache-2.0
# Builds Decant's images from the sources, with only Docker or Podman. Each image is a target.
# From the root of the repository:
#
#     docker build -f deploy/image/Dockerfile --target decant-node -t decant-node .
#
# The first build compiles all programs; the other targets reuse its cached layers.

# The distribution that provides the compiler and the images' libraries: Debian 12 or 13.
ARG BASE=docker.io/library/debian:13
# For the images' labels. Each ARG has its own line, because older Podman reads only the first name.
ARG VERSION=0.7.0
ARG REVISION=unknown

FROM $BASE AS toolchain
WORKDIR /src
COPY tests/packages.txt tests/
# Upgrade first, because libraries of the base image, such as glibc, are copied into the images.
RUN export DEBIAN_FRONTEND=noninteractive && apt-get update && apt-get upgrade -y && \
    apt-get install -y --no-install-recommends $(awk '$1 == "build" { print $2 }' tests/packages.txt) && \
    apt-get clean

FROM toolchain AS programs
# PRESET=populator leaves out backups and restores, CDI's API, and the targets decant-gateway and decant-velero.
ARG PRESET=release
# Further options for CMake, such as -DDECANT_WITH_GATEWAY=ON.
ARG CMAKE_OPTIONS=
COPY . .
# The programs are stripped, so skip the debug information. The build type Release would disable asserts.
RUN cmake --preset "$PRESET" $CMAKE_OPTIONS -B build -G Ninja -DDECANT_TESTS=OFF -DCMAKE_BUILD_TYPE=None -DCMAKE_C_FLAGS=-O2 && cmake --build build

FROM programs AS roots
RUN deploy/image/build --roots /roots && deploy/image/build --roots /roots kubectl-decant

FROM programs AS plugin-archive
RUN deploy/package/plugin build/bin /plugin

# Not an image: `--target plugin --output DIR` writes the archive of the kubectl plugin to DIR.
FROM scratch AS plugin
COPY --from=plugin-archive /plugin/ /

FROM scratch AS decant-controller
ARG VERSION
ARG REVISION
LABEL org.opencontainers.image.title="decant-controller" \
      org.opencontainers.image.description="Fills Kubernetes volumes: the controller" \
      org.opencontainers.image.vendor="Decant" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION"
COPY --from=roots /roots/decant-controller/ /
ENV PATH=/usr/sbin:/usr/bin
USER 65532:65532
ENTRYPOINT ["/usr/sbin/decant-controller"]

# Root: it opens the block devices of its node.
FROM scratch AS decant-node
ARG VERSION
ARG REVISION
LABEL org.opencontainers.image.title="decant-node" \
      org.opencontainers.image.description="Fills Kubernetes volumes: the agent of a node" \
      org.opencontainers.image.vendor="Decant" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION"
COPY --from=roots /roots/decant-node/ /
ENV PATH=/usr/sbin:/usr/bin
USER 0:0
ENTRYPOINT ["/usr/sbin/decant-node"]

# Root: it makes, attaches and mounts loop devices.
FROM scratch AS decant-csi
ARG VERSION
ARG REVISION
LABEL org.opencontainers.image.title="decant-csi" \
      org.opencontainers.image.description="Fills Kubernetes volumes: a CSI driver with volumes on one node" \
      org.opencontainers.image.vendor="Decant" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION"
COPY --from=roots /roots/decant-csi/ /
ENV PATH=/usr/sbin:/usr/bin
USER 0:0
ENTRYPOINT ["/usr/sbin/decant-csi"]

FROM scratch AS decant-gateway
ARG VERSION
ARG REVISION
LABEL org.opencontainers.image.title="decant-gateway" \
      org.opencontainers.image.description="Fills Kubernetes volumes: the edge for uploads" \
      org.opencontainers.image.vendor="Decant" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION"
COPY --from=roots /roots/decant-gateway/ /
ENV PATH=/usr/sbin:/usr/bin
USER 65532:65532
ENTRYPOINT ["/usr/sbin/decant-gateway"]

# An init container of Velero: it copies the plugin into the volume that is mounted at /target.
FROM scratch AS decant-velero
ARG VERSION
ARG REVISION
LABEL org.opencontainers.image.title="decant-velero" \
      org.opencontainers.image.description="Fills Kubernetes volumes: the plugin for Velero" \
      org.opencontainers.image.vendor="Decant" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION"
COPY --from=roots /roots/decant-velero/ /
USER 65532:65532
ENTRYPOINT ["/usr/sbin/decant-velero", "--install", "/target"]

# The command line, for jobs in a cluster and for machines that do not run Linux.
FROM scratch AS kubectl-decant
ARG VERSION
ARG REVISION
LABEL org.opencontainers.image.title="kubectl-decant" \
      org.opencontainers.image.description="Fills Kubernetes volumes: the command line" \
      org.opencontainers.image.vendor="Decant" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION"
COPY --from=roots /roots/kubectl-decant/ /
ENV PATH=/usr/sbin:/usr/bin
USER 65532:65532
ENTRYPOINT ["/usr/sbin/kubectl-decant"]
