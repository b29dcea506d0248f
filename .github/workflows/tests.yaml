# SPDX-License-Identifier: Apache-2.0
# NOT RUN ON A FORGE: actionlint checks this file (tests/package/workflows), and nothing else has.
name: tests
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # Together, these jobs are tests/run --full.
    strategy:
      fail-fast: false
      matrix:
        share: [first-tier, always, control-1, nodes-1, package, control-2, nodes-2, machines, control-3, own-clusters, nodes-3, month]
    container:
      image: debian:12
      # The tests attach loop devices and run kubelets, whose layers cannot lie on the container's overlay.
      options: --privileged --init --cgroupns=host
      volumes: ["/dev:/dev", "/lib/modules:/lib/modules:ro", "/tmp", "/var/tmp"]
    env:
      DECANT_CACHE: /var/cache/decant
    steps:
      - name: Install git
        run: |
          apt-get update && apt-get install -y --no-install-recommends ca-certificates git zstd
          git config --system safe.directory '*'
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # tests/released builds earlier versions from the history
          persist-credentials: false
      - uses: actions/cache@v4
        with:
          # Go's own caches take 5 GB, and the programs that it has built are enough.
          path: |
            ${{ env.DECANT_CACHE }}/*
            !${{ env.DECANT_CACHE }}/go-cache
            !${{ env.DECANT_CACHE }}/debian13
            !${{ env.DECANT_CACHE }}/unpacked-*
          key: decant-${{ matrix.share }}-${{ hashFiles('tests/cluster/**/go.sum', 'tests/packages.txt') }}
          restore-keys: decant-${{ matrix.share }}-
      - if: matrix.share == 'first-tier'
        run: CI=true tests/run
      - if: matrix.share != 'first-tier'
        run: CI=true tests/run --share ${{ matrix.share }}
