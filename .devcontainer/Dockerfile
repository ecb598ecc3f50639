# The tools that .ci/run needs. The tests install the rest themselves.
# Debian's Go is older than the go.mod files require.
FROM golang:1.26-bookworm AS go
FROM mambaorg/micromamba:2 AS micromamba

FROM node:24-bookworm
ENV LANG=C.UTF-8
COPY --from=go /usr/local/go /usr/local/go
COPY --from=micromamba /bin/micromamba /usr/local/bin/micromamba
RUN ln -s ../go/bin/go /usr/local/bin/go \
  && apt-get update \
  && apt-get install -y --no-install-recommends default-jdk-headless maven python3-venv iproute2
# The mounted clone belongs to the user of the host.
RUN git config --system --add safe.directory '*'
