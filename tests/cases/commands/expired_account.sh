#!/bin/sh
# The key of an account that has expired (`usermod -e 1`, shadow(5)) opens nothing, as with sshd.
. "$(dirname "$0")/common"
ssh-keygen -q -t ed25519 -N '' -f "$scratch/key"
"$eidolon" ssh "$cluster" --config | grep -v IdentityFile >"$scratch/config"
write /home/gone/.ssh/authorized_keys <"$scratch/key.pub"
world 'grep -q ^gone: /etc/passwd || echo gone:x:1500:1500::/home/gone:/bin/sh >>/etc/passwd
    chown -R 1500 /home/gone; touch /etc/shadow'
login_with_expiry() { # DAY
    world "sed -i /^gone:/d /etc/shadow; echo 'gone:*:20000:0:99999:7::$1:' >>/etc/shadow"
    ssh -nF "$scratch/config" -o BatchMode=yes -i "$scratch/key" gone@eidolon id -u || echo refused
}
expect 'without an expiry date' 1500 "$(login_with_expiry '')"
expect 'expired' refused "$(login_with_expiry 1)"
exit $failed
