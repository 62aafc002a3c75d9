#!/usr/bin/env bash
# Runs service.sh in a new container, with the working directory at /mnt. Call it
# in a mount namespace of its own: all mounts then end with it.
set -euo pipefail

mkdir machine
mount -t tmpfs -o mode=755 tmpfs machine
tar -C machine -xf debian.tar

cat >machine/etc/systemd/system/test.service <<UNIT
[Unit]
SuccessAction=exit
FailureAction=exit

[Service]
Type=oneshot
TimeoutStartSec=20min
WorkingDirectory=/mnt
ExecStart=/bin/bash test/release/testdata/service.sh
StandardOutput=file:/test.log
UNIT

# systemd-nspawn leaves its cgroups behind, so it gets a parent that is removed.
cgroups=()
trap 'for dir in "${cgroups[@]}"; do find "$dir" -depth -type d -delete; done' EXIT
current=$(sed -n -E 's/^[0-9]+:(name=systemd)?://p' /proc/self/cgroup | head -1)
for hierarchy in /sys/fs/cgroup{,/systemd,/unified}; do
  if [[ -e $hierarchy$current/cgroup.procs ]]; then
    mkdir "$hierarchy$current/journald-test-$$"
    cgroups+=("$hierarchy$current/journald-test-$$")
  fi
done

mount -t tmpfs tmpfs /run # for the state of systemd-nspawn
(
  for dir in "${cgroups[@]}"; do echo "$BASHPID" >"$dir/cgroup.procs"; done
  exec systemd-nspawn --quiet --directory=machine --register=no --keep-unit \
    --link-journal=no --private-network --console=read-only \
    --bind-ro="$PWD:/mnt:norbind" --boot -- --unit=test.service --show-status=error
) || echo "the container ended with $?"
cat machine/test.log
test -e machine/passed
