#include "objects/programs/container/network/resolution.h"

#include <arpa/inet.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "include/world/container_network.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/network/names.h"
#include "objects/programs/container/network/resolver.h"

#define BLANKS " \t\r"

static pid_t server;
static struct resolver server_setup; /* the ports stay open, and queue queries during a restart */

/* The values that follow `keyword` in the world's resolv.conf. */
static struct list world_settings(const char *keyword)
{
    struct list values = {0};
    for (char *rest = text_of_file("/etc/resolv.conf"); rest != NULL;) {
        char *line = strsep(&rest, "\n");
        line[strcspn(line, "#;")] = 0;
        const bool matches = strcmp(strsep(&line, BLANKS), keyword) == 0;
        while (matches && line != NULL) {
            const char *word = strsep(&line, BLANKS);
            if (*word != 0)
                list_add(&values, word);
        }
    }
    return values;
}

static struct list settings(const struct spec *spec, const char *key, const char *keyword)
{
    return spec_has(spec, key) ? spec_list(spec, key) : world_settings(keyword);
}

static const char *lines_of(const char *keyword, const struct list *values, const char *between)
{
    return values->count == 0 ? "" : text_of("%s %s\n", keyword, list_join(values, between));
}

const char *resolution_config(const struct spec *spec)
{
    struct list servers = settings(spec, "dns", "nameserver");
    struct list options = settings(spec, "dns_opt", "options");
    const struct list domains = settings(spec, "dns_search", "search");
    if (spec_has(spec, "network")) {
        servers = (struct list){0};
        list_add(&servers, BRIDGE_RESOLVER_TEXT);
        if (strstr(list_join(&options, " "), "ndots:") == NULL)
            list_add(&options, "ndots:0"); /* a service precedes the search domains */
    }
    return text_of("%s%s%s", lines_of("nameserver", &servers, "\nnameserver "),
                   lines_of("search", &domains, " "), lines_of("options", &options, " "));
}

static struct sockaddr_in address_of(in_addr_t address)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(BRIDGE_RESOLVER_PORT), .sin_addr = {address}};
}

/* Queries leave from the container's namespace, so they reach only what the container does. */
static void choose_servers(const struct spec *spec, struct resolver *resolver)
{
    const struct list own = spec_list(spec, "dns");
    const bool has_own = own.count > 1 || (own.count == 1 && !list_has(&own, BRIDGE_RESOLVER_TEXT));
    const struct list all =
        has_own || spec_has(spec, "internal") ? own : world_settings("nameserver");
    for (size_t i = 0; i < all.count && resolver->server_count < DNS_SERVERS_MAX; i++) {
        in_addr_t address;
        if (inet_pton(AF_INET, all.items[i], &address) != 1 ||
            (!has_own && !spec_has(spec, "internal") && text_begins(all.items[i], "127.")))
            say("a container cannot reach the name server %s; set `dns` in the Compose file to an "
                "IPv4 address",
                all.items[i]);
        else if (address != htonl(BRIDGE_RESOLVER))
            resolver->servers[resolver->server_count++] = address_of(address);
    }
}

static int open_port(int type)
{
    const struct sockaddr_in address = address_of(htonl(BRIDGE_RESOLVER));
    const int port =
        must(socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), "create a socket");
    must(bind(port, (const struct sockaddr *)&address, sizeof address), "open the DNS port");
    return port;
}

/* It parses what the container sends, so it keeps no capability, and no file but the names. */
static _Noreturn void be_server(struct resolver *resolver, pid_t parent)
{
    const uint32_t head[] = {CAPABILITY_VERSION_3, 0}, none[6] = {0};
    mask_all_signals(SIG_BLOCK);
    (void)prctl(PR_SET_NAME, "container-dns");
    file_overwrite("/proc/self/oom_score_adj", "-1000");
    resolver->udp = must(dup2(resolver->udp, STDIN_FILENO), "keep the DNS port");
    resolver->tcp = must(dup2(resolver->tcp, STDOUT_FILENO), "keep the DNS port");
    must(chdir(NAMES_DIRECTORY), "find the names of services");
    must(chroot("."), "confine the DNS server");
    must(syscall(SYS_capset, head, none), "drop capabilities");
    must(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "set no-new-privileges");
    must(prctl(PR_SET_PDEATHSIG, SIGKILL), "follow the parent");
    must(syscall(SYS_close_range, STDERR_FILENO, ~0u, 0), "close the runtime's files");
    if (getppid() != parent)
        _exit(0);
    resolver_run(resolver);
}

/* The container's address is free only when the server has ended. */
static void end_server(void)
{
    if (server > 0 && waitpid(server, NULL, WNOHANG) == 0 && kill(server, SIGKILL) == 0)
        (void)waitpid(server, NULL, 0);
}

static pid_t fork_server(void)
{
    const pid_t parent = getpid();
    server = fork();
    if (server == 0)
        be_server(&server_setup, parent);
    return server;
}

void resolution_start(const struct spec *spec)
{
    server_setup = (struct resolver){.udp = open_port(SOCK_DGRAM),
                                     .tcp = open_port(SOCK_STREAM),
                                     .networks = spec_list(spec, "network")};
    must(listen(server_setup.tcp, SOMAXCONN), "open the DNS port");
    choose_servers(spec, &server_setup);
    path_make_directories(NAMES_DIRECTORY);
    must(fork_server(), "start the DNS server");
    (void)atexit(end_server);
}

/* A server that exits by itself could not be set up, and would fail again at once. */
void resolution_supervise(void)
{
    int status;
    if (server <= 0 || waitpid(server, &status, WNOHANG) <= 0)
        return;
    if (WIFSIGNALED(status) && fork_server() > 0) {
        say("the container's DNS server was killed by signal %d, and restarts", WTERMSIG(status));
        return;
    }
    say("the container's DNS server ended with code %d, so names do not resolve; restart the "
        "service",
        exit_code_of(status));
    server = 0;
    close(server_setup.udp);
    close(server_setup.tcp);
}
