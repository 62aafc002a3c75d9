apiVersion: v2
name: leader-journald
description: Records the leader of each component, and explains each change
home: https://github.com/leadership-journal/journald
kubeVersion: ">=1.25.0-0"
# A release replaces both versions.
version: 0.9.0-SNAPSHOT
appVersion: 0.9.0-SNAPSHOT
