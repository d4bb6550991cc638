#!/bin/sh
# A unit of more than 256 KiB is read whole: it does not run without its last lines.
. "$(dirname "$0")/common"
{ printf '%s\n' Type=oneshot 'ExecStart=/bin/id -u'; yes '# a remark' | head -n 30000
  echo User=nobody; } | unit case-long
expect 'ran as' 65534 "$(world 'systemctl start case-long
    journalctl -u case-long | grep -x "[0-9]\+"; rm /etc/systemd/system/case-long.service')"
exit $failed
