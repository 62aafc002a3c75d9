#!/bin/sh
# Only an upgrade starts the service: a member of a cluster must be configured
# before its first start.
set -e

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  systemctl try-restart leader-journald.service
fi
