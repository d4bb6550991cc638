#include "objects/programs/container/network/network.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "include/world/container_network.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/common/isolation.h"
#include "objects/programs/container/network/resolution.h"

static void join_bridge(int control, const struct spec *spec)
{
    struct spec_port port;
    const struct bridge_join join = {.host = (uint32_t)spec_number(spec, "host", 0)};
    must(ioctl(control, BRIDGE_JOIN, &join), "take the address " BRIDGE_PREFIX_TEXT "%u",
         join.host);
    for (size_t i = 0; spec_port(spec, i, &port); i++) {
        const struct bridge_publish publish = {.world_port = port.world_port,
                                               .port = port.port,
                                               .protocol = port.is_udp ? IPPROTO_UDP : IPPROTO_TCP,
                                               .loopback_only = port.loopback_only};
        must(ioctl(control, BRIDGE_PUBLISH, &publish), "publish port %u of the world",
             port.world_port);
    }
}

/* FNV-1a. Containers of different releases must agree on it. */
static uint64_t number_of(const char *network)
{
    uint64_t hash = 0xcbf29ce484222325u;
    for (; *network != 0; network++)
        hash = (hash ^ (uint8_t)*network) * 0x100000001b3u;
    return hash;
}

static void isolate(int control, const struct spec *spec)
{
    const struct list networks = spec_list(spec, "network");
    struct bridge_isolate request = {.count = (uint32_t)networks.count,
                                     .is_internal = spec_has(spec, "internal")};
    for (size_t i = 0; i < networks.count && i < BRIDGE_NETWORKS_MAX; i++)
        request.networks[i] = number_of(networks.items[i]);
    must(ioctl(control, BRIDGE_ISOLATE, &request), "join the networks of %s", spec->name);
}

static int open_control(void)
{
    return must(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), "create a socket");
}

/* ENOENT: it does not run, and its next supervisor will do this. */
static void confine(int control, const struct spec *spec)
{
    const struct bridge_bar bar = {.host = (uint32_t)spec_number(spec, "host", 0),
                                   .is_barred =
                                       strcmp(spec_text(spec, "workstation", ""), "barred") == 0};
    if (ioctl(control, BRIDGE_BAR, &bar) != 0 && errno != ENOENT)
        must(-1, "confine %s", spec->name);
    struct spec_port port;
    for (size_t i = 0; spec_port(spec, i, &port); i++) {
        struct bridge_narrow narrow = {.world_port = port.world_port,
                                       .protocol = port.is_udp ? IPPROTO_UDP : IPPROTO_TCP,
                                       .host = (uint8_t)bar.host};
        if (inet_pton(AF_INET, spec_field(spec, "address", i), narrow.address) != 1)
            die("the spec of %s is damaged; run `up` again", spec->name);
        if (ioctl(control, BRIDGE_NARROW, &narrow) != 0 && errno != ENOENT)
            must(-1, "confine port %u of the world", port.world_port);
    }
}

/* The lock keeps a supervisor that starts during `up` from applying the replaced spec last. */
void network_confine(const struct spec *spec)
{
    if (!spec_has(spec, "workstation"))
        return;
    const int control = open_control();
    const int lock = must(open(".", O_RDONLY | O_CLOEXEC), "open the store");
    must(flock(lock, LOCK_EX), "lock the store");
    confine(control, (struct spec[]){spec->is_one_off ? *spec : spec_load(spec->name)});
    close(lock);
    close(control);
}

void network_create(const struct spec *spec)
{
    const char *mode = spec_text(spec, "network_mode", "");
    if (strcmp(mode, "host") == 0)
        return;
    must(unshare(CLONE_NEWNET), "create a network namespace");
    const int control = open_control();
    if (strcmp(mode, "none") == 0)
        loopback_bring_up(control);
    else
        join_bridge(control, spec);
    network_confine(spec);
    if (spec_has(spec, "network")) {
        isolate(control, spec);
        resolution_start(spec);
    }
    close(control);
}

void network_write_files(const struct spec *spec)
{
    file_overwrite(spec_path(spec, "hosts"), spec_text(spec, "hosts", ""));
    file_overwrite(spec_path(spec, "hostname"), text_of("%s\n", spec_text(spec, "hostname", "")));
    file_overwrite(spec_path(spec, "resolv.conf"), resolution_config(spec));
}

static void add_listeners(const char *table, struct list *ports)
{
    const char *resolver = text_of("%08X", htonl(BRIDGE_RESOLVER));
    for (char *rest = text_of_file(table); rest != NULL;) {
        char address[33];
        unsigned port, state;
        if (sscanf(strsep(&rest, "\n"), "%*s %32[0-9A-F]:%x %*s %x", address, &port, &state) == 3 &&
            state == TCP_LISTEN && strcmp(address, resolver) != 0)
            list_add(ports, text_of("%u", port));
    }
}

static struct list listening_ports(pid_t process)
{
    struct list ports = {0};
    const int theirs = open(text_of("/proc/%d/ns/net", process), O_RDONLY | O_CLOEXEC);
    if (theirs < 0)
        return ports;
    const int own = must(open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC), "open a namespace");
    must(setns(theirs, CLONE_NEWNET), "enter a container's network");
    add_listeners("/proc/net/tcp", &ports);
    add_listeners("/proc/net/tcp6", &ports);
    must(setns(own, CLONE_NEWNET), "leave a container's network");
    close(own);
    close(theirs);
    return ports;
}

bool network_has_listener(pid_t process)
{
    return listening_ports(process).count > 0;
}

bool network_is_silent(const struct spec *spec, pid_t process)
{
    const struct list listening = listening_ports(process);
    struct spec_port port;
    bool publishes = false;
    for (size_t i = 0; spec_port(spec, i, &port); i++) {
        if (!port.is_udp && list_has(&listening, text_of("%u", port.port)))
            return false;
        publishes = publishes || !port.is_udp;
    }
    return publishes;
}
