# What do fresh seeds and long runs find, and could main be published?
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    uses: ./.github/workflows/checks.yml
    with: { run: .ci/run soak, split: true }

  # Otherwise a change that breaks the gate would stay hidden until the next release.
  gate:
    uses: ./.github/workflows/checks.yml
    with: { run: .ci/run release, minutes: 240 }
