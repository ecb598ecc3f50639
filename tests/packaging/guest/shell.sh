#!/bin/sh
# Runs in the guest. Reads one script per line of base64 from a serial port, and replies with its status and output.
until [ -e /dev/virtio-ports/shell ]; do sleep 1; done
exec <> /dev/virtio-ports/shell >&0
echo ready
while read -r script; do
  HOME=~root sh -ec "$(echo "$script" | base64 -d)" < /dev/null > /run/output 2>&1
  echo "$? $(base64 -w 0 /run/output)"
done
