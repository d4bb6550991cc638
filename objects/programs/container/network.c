#include "objects/programs/container/network.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "include/container_network.h"
#include "objects/programs/container/base.h"
#include "objects/programs/container/files.h"

void network_create(const struct spec *spec)
{
    struct spec_port port;
    const struct bridge_join join = {.host = (uint32_t)spec_number(spec, "host", 0)};
    must(unshare(CLONE_NEWNET), "create a network namespace");
    const int control = must(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), "create a socket");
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
    close(control);
}

/* The lines of resolv.conf(5) with this keyword: the service's, or else the world's. */
static const char *resolver_lines(const struct spec *spec, const char *key, const char *keyword,
                                  const char *between)
{
    struct list values = spec_list(spec, key);
    if (values.count > 0)
        return text_of("%s %s\n", keyword, list_join(&values, between));
    for (char *rest = text_of_file("/etc/resolv.conf"); rest != NULL;) {
        const char *line = strsep(&rest, "\n");
        if (text_begins(line, keyword))
            list_add(&values, text_of("%s\n", line));
        if (text_begins(line, keyword) && text_begins(line, "nameserver 127."))
            say("a container cannot reach the world's %s; set `dns` in the Compose file", line);
    }
    return list_join(&values, "");
}

void network_write_files(const struct spec *spec)
{
    file_overwrite(spec_path(spec, "hosts"), spec_text(spec, "hosts", ""));
    file_overwrite(spec_path(spec, "hostname"), text_of("%s\n", spec_text(spec, "hostname", "")));
    file_overwrite(spec_path(spec, "resolv.conf"),
                   text_of("%s%s%s", resolver_lines(spec, "dns", "nameserver", "\nnameserver "),
                           resolver_lines(spec, "dns_search", "search", " "),
                           resolver_lines(spec, "dns_opt", "options", " ")));
}

static void add_listeners(const char *table, struct list *ports)
{
    for (char *rest = text_of_file(table); rest != NULL;) {
        unsigned port, state;
        if (sscanf(strsep(&rest, "\n"), "%*s %*[0-9A-F]:%x %*s %x", &port, &state) == 2 &&
            state == TCP_LISTEN)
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
