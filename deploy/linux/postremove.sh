#!/bin/sh
# The journal and its user stay, also after a purge: the journal is the only
# record of who has led.
set -e

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi
