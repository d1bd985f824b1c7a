name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.command }}
    runs-on: ubuntu-latest
    timeout-minutes: 300
    container:
      image: node:26-bookworm
      options: --init --privileged
    strategy:
      fail-fast: false
      matrix:
        include:
          # Simulations, mutants and the compatibility checks.
          - command: .ci/nightly
          - command: npm run fuzz -- --minutes 30
          - command: npm run chaos
            packages: libfaketime iproute2
          - command: npm run chaos -- --scenario admin --minutes 60
          - command: npm run test:kafka
            packages: maven python3-pip python3-venv kcat
    steps:
      - uses: actions/checkout@v4
        with:
          # The mixed-cluster check builds the previous release from the history.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: git config --global --add safe.directory "$PWD"
      - uses: actions/setup-go@v5
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-java@v4
        with: { distribution: temurin, java-version: 25 }
      - if: matrix.packages
        run: apt-get update && apt-get install -y --no-install-recommends ${{ matrix.packages }}
      - run: ${{ matrix.command }}
