#!/usr/bin/env bash
# The life of the deb and of the rpm, under systemd.
set -euxo pipefail
unit=leader-journald
arch=$(dpkg --print-architecture)
config=/etc/$unit/config.yaml
trap 'journalctl --unit $unit' ERR
property() { systemctl show --value --property "$1" $unit; }
fails() { ! "$@"; }

. ./deb.sh
test "$(property Type)" = notify
test "$(stat -c %U "/proc/$(property MainPID)")" = $unit
test -e /usr/share/man/man1/journald-serve.1.gz
test -e /usr/share/bash-completion/completions/journald
systemd-analyze security --offline=true --threshold=20 /usr/lib/systemd/system/$unit.service | tail -1
journald publish grant demo/web candidate=web-1 session=S1

# An invalid file fails the reload, and the server goes on.
echo 'unknown: key' >>$config
fails systemctl reload $unit
sed -i 's/unknown: key/instance: edited/' $config

# The server resets the watchdog.
started=$(property WatchdogTimestampMonotonic)
while [[ $(property WatchdogTimestampMonotonic) == "$started" ]]; do sleep 1; done
test "$(property ActiveState) $(property NRestarts)" = 'active 0'

# A crash is followed by a restart.
kill -KILL "$(property MainPID)"
until [[ "$(property NRestarts) $(property ActiveState)" == '1 active' ]]; do sleep 1; done

# An upgrade restarts the server, and keeps configuration and journal.
before=$(property MainPID)
dpkg --install dist/*_"$arch".deb
test "$(property MainPID)" != "$before"
systemctl is-enabled $unit
grep edited $config
until journald get leaders | grep web-1; do sleep 1; done

# An upgrade that would not start leaves the server running, and says so.
before=$(property MainPID)
echo 'unknown: key' >>$config
dpkg --install dist/*_"$arch".deb 2>&1 | tee /tmp/refused.log
grep -F 'Its next start' /tmp/refused.log
test "$(property MainPID)" = "$before"
sed -i '/unknown: key/d' $config

# The check has the variables and the flags of a drop-in, without which this file is invalid.
sed -i 's/^listen: .*/listen: ":8086"/' $config
mkdir /etc/systemd/system/$unit.service.d
for line in 'Environment=JOURNALD_INSECURE=true' 'ExecStart=\nExecStart=/usr/bin/journald serve --insecure'; do
  printf '[Service]\n%b\n' "$line" >/etc/systemd/system/$unit.service.d/open.conf
  systemctl daemon-reload
  systemctl restart $unit
  before=$(property MainPID)
  dpkg --install dist/*_"$arch".deb 2>&1 | tee /tmp/accepted.log
  fails grep Warning /tmp/accepted.log
  test "$(property MainPID)" != "$before"
done
rm -r /etc/systemd/system/$unit.service.d

dpkg --purge $unit
test "$(property ActiveState)" = inactive
fails test -e $config
fails test -L /etc/systemd/system/multi-user.target.wants/$unit.service
test -e /var/lib/$unit/seal.key

# The rpm creates the user too.
rm -r /var/lib/$unit
userdel $unit
. ./rpm.sh
test "$(stat -c %U "/proc/$(property MainPID)")" = $unit
test "$(rpm --query --configfiles $unit)" = $config
journald publish grant demo/web candidate=web-1 session=S1

before=$(property MainPID)
rpm --reinstall --nodeps dist/*_"$arch".rpm
test "$(property MainPID)" != "$before"
systemctl is-enabled $unit
systemctl is-active $unit

rpm --erase $unit
test "$(property ActiveState)" = inactive
test -e /var/lib/$unit/seal.key
touch /passed
