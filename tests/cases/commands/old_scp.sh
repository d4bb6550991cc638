#!/bin/sh
# scp of OpenSSH before 9.0 (here: -O) needs nothing in the system (docs/programs.md).
. "$(dirname "$0")/common"
"$eidolon" ssh "$cluster" --config >"$scratch/config"
echo hello >"$scratch/case-scp"
scp -O -F "$scratch/config" "$scratch/case-scp" root@eidolon:/tmp/
expect 'the file' hello "$(world 'cat /tmp/case-scp; rm -f /tmp/case-scp')"
exit $failed
