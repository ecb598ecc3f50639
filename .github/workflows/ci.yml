# The parts of .ci/run, in parallel. The quick ones run on every supported version of Node.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: Node ${{ matrix.node }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        node: [20, 22, 24]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: .ci/run lint 'npm test'

  system:
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: simulation
            parts: simulation 'simulation with threads' 'power loss' mutants
          - name: hostile clients
            parts: fuzz 'fuzz with threads' 'fuzz behind TLS' 'fuzz of the HTTP API' 'greedy clients' 'greedy clients of an ensemble'
          - name: hostile members
            parts: "'fuzz between members' 'fuzz between members behind TLS'"
          - name: faults
            parts: "'kill test' 'fault test'"
          - name: Apache ZooKeeper and other clients
            parts: differential 'interop 1' 'interop 2'
          - name: console and site
            parts: browser
          - name: artefacts
            parts: artefacts
    # Root, as the tests install packages and make network namespaces.
    container:
      image: node:22-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@v5
      - run: apt-get update && apt-get install -y default-jdk-headless maven golang python3-venv iproute2
      - uses: mamba-org/setup-micromamba@v2
        if: matrix.name == 'artefacts'
      - run: .ci/run ${{ matrix.parts }}
        shell: bash
