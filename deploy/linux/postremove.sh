#!/bin/sh
# The journal and its user stay, also after a purge: a new journal would assign
# old epochs again.
set -e

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi
