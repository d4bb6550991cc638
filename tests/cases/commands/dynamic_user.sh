#!/bin/sh
# A unit with DynamicUser=yes never runs as root, and needs no entry in /etc/passwd
# (systemd.exec(5)).
. "$(dirname "$0")/common"
printf '%s\n' Type=oneshot DynamicUser=yes 'ExecStart=/bin/id -u' | unit case-dynamic
printf '%s\n' Type=oneshot DynamicUser=yes User=case-new ExecStart=/bin/true | unit case-named
expect 'runs with a user ID other than 0' 1 \
    "$(world 'systemctl start case-dynamic; journalctl -u case-dynamic | grep -cx "[1-9][0-9]*"')"
expect 'start with a new name' 0 "$(world 'systemctl start case-named; echo $?')"
exit $failed
