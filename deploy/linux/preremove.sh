#!/bin/sh
set -e

# dpkg passes "remove", and rpm the number of versions that remain.
case "$1" in
remove | 0)
  if [ -d /run/systemd/system ]; then
    systemctl disable --now leader-journald.service
  fi
  ;;
esac
