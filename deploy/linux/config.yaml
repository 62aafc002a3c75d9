# Configuration of the service leader-journald. `journald config example` prints
# all keys. After a change: systemctl reload leader-journald

# An address that other machines can reach needs tls and auth.
listen: 127.0.0.1:8086

# The service can write to no other directory.
data: /var/lib/leader-journald
