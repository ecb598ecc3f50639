#!/bin/sh
# Runs a command as an engine would, with a read-only root: container.sh ROOT UID GID FOLDER [SOURCE:TARGET]... -- NAME=VALUE... -- COMMAND...
# It needs private mount and PID namespaces. The command becomes process 1.
set -eu
root=$1 uid=$2 gid=$3 folder=$4
shift 4
mount --bind "$root" "$root"
mount -o remount,bind,ro "$root"
mount -t proc proc "$root/proc"
mount --bind /dev "$root/dev"
while [ "$1" != -- ]; do
  mount --bind "${1%:*}" "$root${1##*:}"
  shift
done
shift
# The variables stay in front, and the second -- becomes the program that enters the root.
for word; do
  shift
  if [ "$word" = -- ] && [ -z "${entered-}" ]; then
    entered=yes
    set -- "$@" "$(command -v unshare)" --root="$root" --wd="$folder" --setuid="$uid" --setgid="$gid"
  else
    set -- "$@" "$word"
  fi
done
exec env -i "$@"
