# Runs a command on the caller's commit, in a container that has what `.ci/run` needs.
name: Checks

on:
  workflow_call:
    inputs:
      run: { type: string, required: true }
      split: { type: boolean, default: false, description: One job for each part that the command lists }
      node: { type: number, default: 24 }
      minutes: { type: number, default: 100, description: The limit of a job. Keep it above PART_MINUTES. }

permissions:
  contents: read

jobs:
  plan:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    outputs:
      parts: ${{ steps.list.outputs.parts || '["all"]' }}
    steps:
      - uses: actions/checkout@v5
        if: inputs.split
        with: { persist-credentials: false }
      - id: list
        if: inputs.split
        run: |
          parts=$(${{ inputs.run }} --list)
          echo "parts=$parts" >> "$GITHUB_OUTPUT"

  part:
    name: ${{ matrix.part }}
    needs: plan
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.minutes }}
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.plan.outputs.parts) }}
    # Root, because the tests install packages and create network namespaces.
    container:
      image: node:${{ inputs.node }}-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests build earlier releases
          persist-credentials: false
      - run: git config --global --add safe.directory '*'
      - run: apt-get update && apt-get install -y default-jdk-headless maven python3-venv iproute2
      - uses: actions/setup-go@v6
        with: { go-version: '1.26', cache: false }
      - uses: mamba-org/setup-micromamba@v3
      - run: ${{ inputs.run }} ${{ inputs.split && format('--exact {0}', matrix.part) || '' }}
      - uses: actions/upload-artifact@v7
        if: matrix.part == 'coverage'
        with: { name: coverage, path: coverage }
