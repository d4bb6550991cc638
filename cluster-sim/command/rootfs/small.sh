#!/bin/bash
# small.sh BUSYBOX_FOLDER TAR: the system of `create --system small`, of that package, unpacked.
set -euo pipefail
package=$1
root=$2.root
trap 'rm -rf "$root"' EXIT
rm -rf "$root"
umask 022

mkdir -p "$root"/{etc,home,root,run,srv,tmp,usr/{bin,local/bin,share/doc/busybox},var/{log,tmp}}
chmod 700 "$root/root"
chmod 1777 "$root"/{tmp,var/tmp}
ln -s usr/bin "$root/bin"
ln -s usr/bin "$root/sbin"
ln -s bin "$root/usr/sbin"
ln -s ../lib/eidolon/python/bin/python3 "$root/usr/bin/python3"
ln -s ../run "$root/var/run"
install -m 755 "$package/usr/bin/busybox" "$root/usr/bin"
install -m 644 "$package/usr/share/doc/busybox-static/copyright" "$root/usr/share/doc/busybox"
"$package/usr/bin/busybox" --list | while read -r name; do
    [ "$name" = busybox ] || ln -s busybox "$root/usr/bin/$name"
done
printf '%s\n' root:x:0:0:root:/root:/bin/sh nobody:x:65534:65534::/:/bin/false >"$root/etc/passwd"
printf '%s\n' root:x:0: tty:x:5: nogroup:x:65534: >"$root/etc/group"
printf '%s\n' /bin/sh /bin/ash >"$root/etc/shells"
printf '%s\n' 'NAME="Eidolon small"' 'PRETTY_NAME="Eidolon small (BusyBox)"' ID=eidolon-small >"$root/etc/os-release"
printf '%s\n' "PS1='\\u@\\h:\\w\\\$ '" 'export EDITOR=vi' >"$root/etc/profile"

tar -C "$root" --sort=name --owner=0 --group=0 --numeric-owner \
    --mtime="@$(stat -c %Y "$package/usr/bin/busybox")" -cf "$2.new" .
mv "$2.new" "$2"
