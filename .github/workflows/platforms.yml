# Do guests, Wine and the package managers work?
name: Platforms

on:
  schedule:
    - cron: '29 8 * * 6'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  platforms:
    uses: ./.github/workflows/checks.yml
    with: { run: .ci/run platforms, split: true }
