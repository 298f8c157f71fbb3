#!/bin/sh
# ansible-core 2.19: a command for a host that is not in the inventory runs nowhere, and succeeds.
#
#   ansible kafka-99 -m command -a 'systemctl restart kafka' || exit    goes on: "[WARNING]: No hosts matched, nothing to do", exit status 0
#
# One would expect an error, as from ssh for an unknown host. A loop that restarts nodes until all have restarted then never ends.
# ANSIBLE_HOST_PATTERN_MISMATCH=error makes it exit with 1.
#
# Seen with ansible-core 2.19.15 on Python 3.11. Needs python3 and PyPI. Exit status 0: it still does so.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
python3 -m venv venv
venv/bin/pip -q install 'ansible-core==2.19.*'
echo 'kafka-1 ansible_connection=local' > hosts
venv/bin/ansible -i hosts kafka-99 -m command -a true
! ANSIBLE_HOST_PATTERN_MISMATCH=error venv/bin/ansible -i hosts kafka-99 -m command -a true
