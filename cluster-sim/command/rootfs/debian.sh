# Writes the Debian of the codename SUITE as a tar to standard output, from EIDOLON_DEBIAN_MIRROR,
# the sources that this machine's apt has, or debootstrap's default mirror. The arguments are
# further packages. DESKTOP, unless it is empty, is the file of the desktop package.
# Exit status 90: mmdebstrap is missing; 91: no mirror of Debian is known; 92: apt cannot install
# such a package; 93: Debian's keyring is missing.
set -eu
suite=${SUITE:-bookworm}
command -v mmdebstrap >/dev/null && command -v apt-get >/dev/null || exit 90

# CODENAME ADDRESS for each source of Debian. The world uses them, too, so it gets neither this
# machine's files nor its list of mirrors, but the first address of that list.
sources() {
    apt-get indextargets --format '$(CODENAME) $(REPO_URI)' 'Origin: Debian' \
        'Identifier: Packages' 'Component: main' | while read -r codename address; do
        case $address in
        mirror+file:*)
            list=${address#mirror+file:}
            address=$(awk '/^[a-z+]+:\/\/[^\/]/ { print $1; exit }' "${list%/}")
            ;;
        esac
        case $address in
        '' | cdrom:* | file:* | copy:*) ;;
        *) echo "$codename $address" ;;
        esac
    done
}
known=$(sources)
if ! printf '%s\n' "$known" | grep -q "^$suite "; then # this machine is of another release
    known=$(printf '%s\n' "$known" | sed -E "s/^[a-z]+/$suite/" | awk '!seen[$1]++')
fi
security=$(printf '%s\n' "$known" | sed -n "s/^$suite-security //p")
if [ -n "${EIDOLON_DEBIAN_MIRROR:-}" ]; then
    known="$suite ${EIDOLON_DEBIAN_MIRROR%% *}"
fi
if ! printf '%s\n' "$known" | grep -q "^$suite "; then # as in third-party/fetch/mirror.py
    script=$(PATH=$PATH:/usr/sbin:/sbin && command -v debootstrap) || exit 91
    mirror=$(sed -nE '/^DEF_MIRROR=/ { s/^[^=]*="?([^" ]*).*/\1/p; q; }' "$script")
    [ -n "$mirror" ] || exit 91
    echo "apt's package lists name no mirror of Debian; using debootstrap's default, $mirror" >&2
    known="$suite $mirror
$suite-updates $mirror"
fi

has_security() (
    directory=$(mktemp -d)
    trap 'rm -rf "$directory"' EXIT
    PATH=$PATH:/usr/lib/apt
    apt-helper -o APT::Sandbox::User=root download-file \
        "${1%/}/dists/$suite-security/InRelease" "$directory/InRelease" >/dev/null 2>&1
)
# The order is that of third-party/fetch/mirror.py. An address of the variable or of apt must work.
beside=$(printf '%s\n' "$known" | awk -v suite="$suite" '$1 == suite { print $2; exit }')
beside=${beside%/}-security
if [ -n "${EIDOLON_DEBIAN_SECURITY_MIRROR:-}" ]; then
    security=${EIDOLON_DEBIAN_SECURITY_MIRROR%% *}
elif [ -z "$security" ] || [ -n "${EIDOLON_DEBIAN_MIRROR:-}" ]; then
    ! has_security "$beside" || security=$beside
fi
[ -n "$security" ] || echo "warning: no security archive of Debian is known, so this system gets" \
    "no security fixes; add one to apt's sources, or set EIDOLON_DEBIAN_SECURITY_MIRROR" >&2
known=$(printf '%s\n' "$known" | sed '/^[a-z]*-security /d'
    printf '%s\n' "$security" | sed -n "s/^./$suite-security &/p")

# Another distribution's apt does not trust Debian's keys. The world's does, and gets no signed-by.
keyring=${EIDOLON_DEBIAN_KEYRING:-}
trusted=/etc/apt/trusted.gpg.d
eval "$(apt-config shell trusted Dir::Etc::TrustedParts/d 2>/dev/null)"
for key in "$trusted"/debian-archive-*; do
    [ -e "$key" ] || keyring=${keyring:-/usr/share/keyrings/debian-archive-keyring.gpg}
done
[ -z "$keyring" ] || [ -f "$keyring" ] || exit 93
type="deb${keyring:+ [signed-by=$(realpath -s "$keyring")]}"
entries=$(for codename in $suite $suite-updates $suite-security; do
    printf '%s\n' "$known" | awk -v type="$type" -v codename="$codename" \
        '$1 == codename && !seen[$2]++ { print type, $2, $1, "main" }'
done)

packages=ca-certificates,curl,less,nano,netbase,procps,vim-tiny
packages=$packages,dbus,dbus-user-session,libnss-systemd,libpam-systemd,logrotate,systemd-sysv

# With a desktop the further packages come in its run of apt, so that they use what it provides.
install_desktop=true
if [ -z "${DESKTOP:-}" ]; then
    for name; do packages=$packages,$name; done
else
    # By the environment, as a hook in a user namespace may have no access to the file.
    DESKTOP=$(gzip <"$DESKTOP" | base64)
    install_desktop='echo "$DESKTOP" | base64 -d | gzip -d >"$1"/tmp/desktop.deb &&
        { log=$(APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get -qqy -o DPkg::Chroot-Directory="$1" \
            install "$1"/tmp/desktop.deb $WANTED 2>&1) || { echo "$log" | tail -n 30 >&2; exit 1; }; }'
fi

# mmdebstrap would notice a wrong package late, and hide apt's reason.
export WANTED="$*" UNAVAILABLE='these packages cannot be installed'
check='[ -z "$WANTED" ] || APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get -qqs install $WANTED >/dev/null ||
    { echo "$UNAVAILABLE" >&2; exit 1; }'

# A font cache records its directory's time to the nanosecond, which an archive does not keep. Each
# user's first program would read all fonts again.
cache_fonts='[ ! -x "$1"/usr/bin/fc-cache ] || chroot "$1" sh -ec "
    mkdir -p /usr/share/fonts /usr/local/share/fonts
    find -L /usr/share/fonts /usr/local/share/fonts -type d -exec touch -d 2020-01-01 {} +
    fc-cache --force --system-only"'

# Files are memory, so manuals and translations stay out. Where the world has this machine's
# loopback: docs/system.md.
status=0
exec 3>&1
errors=$(printf '%s\n' "$entries" | mmdebstrap --quiet --variant=minbase --format=tar \
    --architectures=amd64 --include="$packages" --extract-hook="$check" \
    --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-include=/usr/share/doc/*/copyright' \
    --dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-include=/usr/share/man/man[1-9]' \
    --dpkgopt='path-exclude=/usr/share/info/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
    --dpkgopt=force-unsafe-io \
    --aptopt='Acquire::Languages "none"' --aptopt='APT::Install-Recommends "false"' \
    --aptopt='Binary::apt::APT::Keep-Downloaded-Packages "false"' \
    --customize-hook="$install_desktop" --customize-hook="$cache_fonts" \
    --customize-hook='sed -i -E "s,//(127\.0\.0\.1|localhost)([:/]),//$GATEWAY\2," "$1"/etc/apt/sources.list' \
    --customize-hook='sed -i "s/ \[signed-by=[^]]*]//" "$1"/etc/apt/sources.list' \
    "$suite" - - 2>&1 >&3 3>&-) || status=$?
case $errors in
*"$UNAVAILABLE"*)
    printf '%s' "${errors%%"$UNAVAILABLE"*}" >&2
    exit 92
    ;;
?*) printf '%s\n' "$errors" >&2 ;;
esac
exit $status
