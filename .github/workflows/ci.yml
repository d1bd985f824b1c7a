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
  test:
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # The scripts expect root on Debian 12. Some tests mount small disks and create network namespaces.
    container:
      image: node:26-bookworm
      options: --init --privileged
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: tests and system tests
            command: .ci/run
          - name: installed package on every supported Node version
            command: .ci/nightly platforms
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: git config --global --add safe.directory "$PWD"
      - run: ${{ matrix.command }}

  image:
    name: container image
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - run: docker build --file deploy/container/Dockerfile --tag stratalog .
      - run: docker compose --file deploy/container/compose.single.yaml up --wait
      - run: docker compose --file deploy/container/compose.single.yaml exec -T stratalog stratalog cluster health

  first-hour:
    name: installed package on ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: npm run build
      - run: node --conditions=typescript-source --test deploy/checks/packages/first-hour.long.test.ts
