#include "cluster-sim/command/agent/host_wire.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <linux/sockios.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"

enum { CARD_MTU_MIN = 576 };

/* A name that the system takes and that is nothing else to QEMU. */
static bool name_is_good(const char *name)
{
    size_t bytes = strlen(name);
    return bytes > 0 && bytes < IFNAMSIZ && name[0] != '-' && strcmp(name, ".") != 0 &&
           strcmp(name, "..") != 0 && strpbrk(name, "/,:= \t\n") == NULL;
}

enum outcome host_wire_name(struct host_wire *wire, const char *bridge, const char *tap)
{
    const char *name = bridge != NULL ? bridge : tap;
    *wire = (struct host_wire){.ours = false};
    if (name == NULL || (bridge != NULL && tap != NULL)) {
        return outcome_fail(OUTCOME_USAGE,
                            "name either the bridge on which the node's network is, as in --bridge "
                            "br0, or a tap of yours that is on one: --tap tap0");
    }
    if (!name_is_good(name)) {
        return outcome_fail(OUTCOME_USAGE, "`%s` is not a valid network interface name", name);
    }
    text_copy(bridge != NULL ? wire->bridge : wire->tap, IFNAMSIZ, name);
    return OUTCOME_OK;
}

/* A number that the system keeps of an interface. False: there is none. */
static bool read_number(const char *interface, const char *what, uint64_t *number)
{
    char path[128], text[32];
    (void)snprintf(path, sizeof path, "/sys/class/net/%s/%s", interface, what);
    if (file_read(path, text, sizeof text, NULL) != 0) {
        return false;
    }
    text[strcspn(text, "\n")] = 0;
    return parse_number(text, 0, UINT32_MAX, number);
}

static bool exists(const char *interface, const char *what)
{
    char path[128];
    (void)snprintf(path, sizeof path, "/sys/class/net/%s/%s", interface, what);
    return access(path, F_OK) == 0;
}

static enum outcome check_bridge(const char *bridge)
{
    if (!exists(bridge, "")) {
        return outcome_fail(OUTCOME_FAILED,
                            "this host has no bridge %s: the manual's page `hosts` explains how to "
                            "create one; to list bridges: ip link show type bridge",
                            bridge);
    }
    if (!exists(bridge, "bridge")) {
        return outcome_fail(
            OUTCOME_FAILED,
            "%s is not a bridge: create one and put %s on it, then name that one here", bridge,
            bridge);
    }
    return OUTCOME_OK;
}

static enum outcome check_tap(const char *tap)
{
    return exists(tap, "tun_flags")
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "this host has no tap %s; root makes it once: ip tuntap add dev %s "
                              "mode tap user USER; ip link set %s master BRIDGE up",
                              tap, tap, tap);
}

/* --- A tap of ours --- */

static int make_tap(const char *name)
{
    struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
    int tun = open("/dev/net/tun", O_RDWR | O_CLOEXEC);
    if (tun < 0) {
        return errno;
    }
    text_copy(request.ifr_name, sizeof request.ifr_name, name);
    int error = 0;
    /* One that a QEMU has open is busy, and just what we want. */
    if (ioctl(tun, TUNSETIFF, &request) != 0) {
        error = errno == EBUSY ? 0 : errno;
    } else if (ioctl(tun, TUNSETPERSIST, 1) != 0) {
        error = errno;
    }
    close(tun);
    return error;
}

static void remove_tap(const char *name)
{
    struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
    int tun = open("/dev/net/tun", O_RDWR | O_CLOEXEC);
    text_copy(request.ifr_name, sizeof request.ifr_name, name);
    if (tun >= 0) {
        if (ioctl(tun, TUNSETIFF, &request) == 0) {
            (void)ioctl(tun, TUNSETPERSIST, 0);
        }
        close(tun);
    }
}

/* Put `tap` on `bridge`, as long packets as that takes, and switch it on. */
static int plug(const char *tap, const char *bridge, unsigned mtu)
{
    struct ifreq request = {.ifr_mtu = (int)mtu};
    int descriptor = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0) {
        return errno;
    }
    int error = 0;
    text_copy(request.ifr_name, sizeof request.ifr_name, tap);
    if (ioctl(descriptor, SIOCSIFMTU, &request) != 0) {
        error = errno;
    }
    /* A bridge takes the lowest hardware address on it for its own. This is a high one, so that the
     * host keeps the address by which its neighbours know it whenever a node comes or goes. */
    if (error == 0 && ioctl(descriptor, SIOCGIFHWADDR, &request) == 0) {
        request.ifr_hwaddr.sa_data[0] = (char)0xfe;
        error = ioctl(descriptor, SIOCSIFHWADDR, &request) == 0 ? 0 : errno;
    }
    request.ifr_flags = 0;
    if (error == 0 && ioctl(descriptor, SIOCGIFFLAGS, &request) != 0) {
        error = errno;
    }
    request.ifr_flags |= IFF_UP;
    if (error == 0 && ioctl(descriptor, SIOCSIFFLAGS, &request) != 0) {
        error = errno;
    }
    if (error == 0 && !exists(tap, "master")) {
        text_copy(request.ifr_name, sizeof request.ifr_name, bridge);
        request.ifr_ifindex = (int)if_nametoindex(tap);
        error = ioctl(descriptor, SIOCBRADDIF, &request) == 0 ? 0 : errno;
    }
    close(descriptor);
    return error;
}

static enum outcome join_as_root(struct host_wire *wire, const struct cluster *cluster,
                                 unsigned node)
{
    char id[9];
    format_hex(cluster->id, 4, id);
    (void)snprintf(wire->tap, sizeof wire->tap, "eid%s-%u", id, node);
    remove_tap(wire->tap); /* left over, and perhaps on another bridge; one in use stays */
    int error = make_tap(wire->tap);
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot make the tap %s of node %u: %s%s", wire->tap,
                            node, strerror(error),
                            error == ENOENT || error == ENODEV ? "; load its driver: modprobe tun"
                                                               : "");
    }
    wire->ours = true;
    error = plug(wire->tap, wire->bridge, wire->mtu);
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "cannot put the tap %s on the bridge %s: %s",
                                     wire->tap, wire->bridge, strerror(error));
}

/* --- All ways --- */

enum outcome host_wire_check(struct host_wire *wire)
{
    uint64_t mtu = 0;
    const char *name = wire->bridge[0] != 0 ? wire->bridge : wire->tap;
    TRY(wire->bridge[0] != 0 ? check_bridge(name) : check_tap(name));
    if (!read_number(name, "mtu", &mtu) || mtu < CARD_MTU_MIN) {
        return outcome_fail(OUTCOME_FAILED,
                            "packets on %s are at most %u bytes, and a node needs %d", name,
                            (unsigned)mtu, CARD_MTU_MIN);
    }
    wire->mtu = mtu < COMMAND_MTU ? (unsigned)mtu : COMMAND_MTU;
    return OUTCOME_OK;
}

bool host_wire_drops_tags(const struct host_wire *wire)
{
    uint64_t filters = 0;
    return wire->bridge[0] != 0 && read_number(wire->bridge, "bridge/vlan_filtering", &filters) &&
           filters != 0;
}

enum outcome host_wire_join(struct host_wire *wire, const struct cluster *cluster, unsigned node)
{
    TRY(host_wire_check(wire));
    if (wire->bridge[0] != 0 && geteuid() == 0) {
        TRY(join_as_root(wire, cluster, node));
    }
    if (wire->bridge[0] == 0 || wire->ours) {
        (void)snprintf(wire->netdev, sizeof wire->netdev,
                       "tap,id=network,ifname=%s,script=no,downscript=no", wire->tap);
    } else {
        (void)snprintf(wire->netdev, sizeof wire->netdev, "bridge,id=network,br=%s", wire->bridge);
    }
    return OUTCOME_OK;
}

void host_wire_tend(struct host_wire *wire)
{
    if (!wire->ours || exists(wire->tap, "master") || !exists(wire->bridge, "bridge")) {
        return;
    }
    int error = plug(wire->tap, wire->bridge, wire->mtu);
    if (error == 0) {
        progress("the bridge %s lost the tap %s, which is on it again", wire->bridge, wire->tap);
    }
}

void host_wire_leave(struct host_wire *wire)
{
    if (wire->ours) {
        remove_tap(wire->tap);
        wire->ours = false;
    }
}
