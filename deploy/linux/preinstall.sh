#!/bin/sh
set -e

getent group leader-journald >/dev/null || groupadd --system leader-journald
getent passwd leader-journald >/dev/null ||
  useradd --system --gid leader-journald --no-create-home \
    --home-dir /var/lib/leader-journald --shell /usr/sbin/nologin leader-journald
