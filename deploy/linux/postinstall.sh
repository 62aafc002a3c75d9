#!/bin/sh
# Only an upgrade starts the service: a member of a cluster must be configured
# before its first start.
set -e
unit=leader-journald.service

# Lets the new program check the running server, with that server's user, directory, variables and flags.
# The server can change these, so they get neither root's rights nor root's terminal.
check() {
  user=$(systemctl show --property User --value $unit)
  setsid --wait runuser --user "${user:-root}" -- bash -ec '
    cd "/proc/$1/cwd"
    mapfile -d "" -t variables <"/proc/$1/environ"
    mapfile -d "" -t words <"/proc/$1/cmdline"
    export "${variables[@]}"
    exec /usr/bin/journald config validate --server self "${words[@]:2}"' check "$1"
}

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
server=$(systemctl show --property MainPID --value $unit)
if [ "$server" = 0 ] || check "$server"; then
  systemctl try-restart $unit
else
  cat >&2 <<END
The check of the new version has failed, so $unit was NOT restarted.
Its next start, also after a crash or a reboot, will fail, or do the harm that is named above.
Mend that and run "systemctl restart $unit", or go back: install the former package
with "dpkg --install FILE" or "rpm --upgrade --oldpackage FILE".
END
fi
