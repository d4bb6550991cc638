# Writes a Debian 12 as a tar to standard output, from the sources that this machine's apt has.
# Exit status 90: mmdebstrap is missing; 91: apt knows no source of Debian.
set -eu
suite=bookworm
command -v mmdebstrap >/dev/null && command -v apt-get >/dev/null || exit 90

sources() {
    apt-get indextargets --format "deb \$(REPO_URI) $1 main" 'Origin: Debian' \
        'Identifier: Packages' 'Component: main' "$2" | awk '!seen[$0]++'
}
entries=$(sources '$(RELEASE)' "Codename: $suite")
if [ -n "$entries" ]; then
    entries="$entries
$(sources '$(RELEASE)' "Codename: $suite-updates")
$(sources '$(RELEASE)' "Codename: $suite-security")"
else # this machine is of another release
    entries=$(sources "$suite" 'Label: Debian' | head -n 1)
fi
[ -n "$entries" ] || exit 91

# Files are memory, so manuals and translations stay out. If a package ever brings systemd along, the
# world's own systemctl stays. Where the world has this machine's loopback: docs/system.md.
printf '%s\n' "$entries" | mmdebstrap --quiet --variant=minbase --format=tar --architectures=amd64 \
    --include=ca-certificates,curl,less,nano,netbase,procps,vim-tiny \
    --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-include=/usr/share/doc/*/copyright' \
    --dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-include=/usr/share/man/man[1-9]' \
    --dpkgopt='path-exclude=/usr/share/info/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
    --dpkgopt=force-unsafe-io \
    --aptopt='Acquire::Languages "none"' --aptopt='APT::Install-Recommends "false"' \
    --aptopt='Binary::apt::APT::Keep-Downloaded-Packages "false"' \
    --customize-hook='chroot "$1" dpkg-divert --quiet --local --no-rename --add /bin/systemctl' \
    --customize-hook='chroot "$1" dpkg-divert --quiet --local --no-rename --add /bin/journalctl' \
    --customize-hook='sed -i -E "s,//(127\.0\.0\.1|localhost)([:/]),//$GATEWAY\2," "$1"/etc/apt/sources.list' \
    "$suite" - -
