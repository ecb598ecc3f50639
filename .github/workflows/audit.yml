# Checks the locked dependencies for known vulnerabilities. It runs daily, because advisories appear without a change here.
name: Audit

on:
  pull_request:
    paths: [package-lock.json]
  schedule:
    - cron: '43 5 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  npm:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/setup-node@v5
        with: { node-version-file: .nvmrc }
      - run: node tools/audit.mjs
