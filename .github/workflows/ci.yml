name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  format-and-compile:
    timeout-minutes: 20
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 17, cache: maven}
      - run: mvn -B -ntp -T 1C spotless:check
      - run: mvn -B -ntp -T 1C -Dsteel.checks test-compile
      - run: .ci/lint

  quick:
    timeout-minutes: 20
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 17, cache: maven}
      - run: ./steel test

  full:
    needs: [format-and-compile, quick]
    timeout-minutes: 90
    runs-on: ubuntu-24.04
    # The tests install Debian packages and create network namespaces and sandboxes, which needs a privileged root.
    container:
      image: debian:12
      options: --privileged --init --shm-size=4g
    steps:
      - run: apt-get update && apt-get install -y ca-certificates curl git iproute2 maven openjdk-17-jdk-headless procps
      - uses: actions/checkout@v7
        with: {fetch-depth: 0}
      - uses: actions/setup-node@v7
        with: {node-version: 22}
      - run: git config --global --add safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2
        with: {micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none}
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: full-logs
          path: |
            .steel/*.log
            **/target/surefire-reports
            **/target/fuzz
          include-hidden-files: true
