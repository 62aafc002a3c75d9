# The deb and the rpm. tools/release sets the variables. STAGE has the files of
# the platform's archive.
name: leader-journald
version: ${VERSION}
arch: ${ARCH}
section: admin
maintainer: The journald authors
homepage: https://github.com/leadership-journal/journald
license: Apache-2.0
description: |-
  Leadership journal for distributed systems
  Records the leader of each component, publishes it in Kubernetes and
  ZooKeeper, and explains each change. It is not related to systemd-journald.
contents:
  - {src: "${STAGE}/journald", dst: /usr/bin/journald, file_info: {mode: 0755}}
  - src: deploy/linux/leader-journald.service
    dst: /usr/lib/systemd/system/leader-journald.service
  - dst: /etc/leader-journald
    type: dir
    file_info: {mode: 0750, group: leader-journald}
  - src: deploy/linux/config.yaml
    dst: /etc/leader-journald/config.yaml
    type: config|noreplace
  - {src: "${STAGE}/man/*", dst: /usr/share/man/man1/}
  - {src: "${STAGE}/LICENSE", dst: /usr/share/doc/leader-journald/copyright}
  - {src: "${STAGE}/THIRD_PARTY_LICENSES", dst: /usr/share/doc/leader-journald/}
  - {src: "${STAGE}/CHANGELOG.md", dst: /usr/share/doc/leader-journald/}
  - {src: "${STAGE}/completions/journald.bash", dst: /usr/share/bash-completion/completions/journald}
  - {src: "${STAGE}/completions/journald.fish", dst: /usr/share/fish/vendor_completions.d/}
  - {src: "${STAGE}/completions/journald.zsh", dst: /usr/share/zsh/vendor-completions/_journald, packager: deb}
  - {src: "${STAGE}/completions/journald.zsh", dst: /usr/share/zsh/site-functions/_journald, packager: rpm}
scripts:
  preinstall: deploy/linux/preinstall.sh
  postinstall: deploy/linux/postinstall.sh
  preremove: deploy/linux/preremove.sh
  postremove: deploy/linux/postremove.sh
deb:
  predepends: [passwd]
rpm:
  buildhost: localhost
overrides:
  rpm:
    depends: [/usr/sbin/useradd, bash, util-linux]
