#!/bin/sh
# prepare.sh runs this in its chroot, to add containerd and Docker. A test starts the one that it needs.
set -eu
[ "$0" = /opt/prepare-engine.sh ] || { echo 'This script changes /etc, so only prepare.sh may run it.' >&2; exit 2; }
apt-get install -y -q --no-install-recommends dnsmasq-base docker.io iproute2 sudo
systemctl disable containerd.service docker.service docker.socket
install -D /opt/docker-compose /usr/libexec/docker/cli-plugins/docker-compose
