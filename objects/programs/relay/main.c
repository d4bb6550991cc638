/* `relay serve` is the service. `relay control` passes it one request
 * (include/world/object_links.h). */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/fsuid.h>
#include <sys/resource.h>
#include <unistd.h>

#include "crypto/random.h"
#include "include/check.h"
#include "objects/programs/relay/callers.h"
#include "objects/programs/relay/grants.h"
#include "objects/programs/relay/keys.h"
#include "objects/programs/relay/limits.h"
#include "objects/programs/relay/links.h"
#include "objects/programs/relay/service.h"
#include "objects/programs/relay/sockets.h"

enum { NO_GROUP = 65534 };

_Noreturn void check_failed(const char *file, int line, const char *condition)
{
    (void)fprintf(stderr, "%s:%d: check failed: %s\n", file, line, condition);
    abort();
}

static json_t *on_control(struct caller *caller, const char *method, json_t *params)
{
    (void)caller;
    if (strcmp(method, "grant") == 0)
        return grants_add(params);
    if (strcmp(method, "revoke") == 0)
        return grants_revoke(params);
    if (strcmp(method, "link") == 0)
        return links_add(params);
    if (strcmp(method, "unlink") == 0)
        return links_remove(params);
    if (strcmp(method, "list") == 0)
        return reply_result(json_pack("{soso}", "grants", grants_list(), "links", links_list()));
    return reply_error(RPC_METHOD, "the relay is too old for that; restart " SERVICE);
}

static int serve(void)
{
    static struct listener control = {.request = on_control, .is_reserved = true};
    const rlim_t files_max = (rlim_t)2 * WATCHES_MAX;
    umask(077);
    const int changed = setegid(NO_GROUP); /* for SO_PEERCRED; see socket_appear_as */
    CHECK(changed == 0);
    (void)setfsgid(0);
    (void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){files_max, files_max});
    if (!store_init() || flock(open(STORE, O_RDONLY), LOCK_EX | LOCK_NB) != 0 ||
        !listener_open(&control, socket_listen(SERVICE_SOCKET, 0600))) {
        perror("cannot serve " STORE);
        return 1;
    }
    grants_load();
    links_load();
    service_notify();
    for (;;) {
        loop_wait();
        /* The world may also resume just after this check. Its connections are dead then, and a new
         * one needs further rounds before it carries a call. */
        if (store_history_changed()) {
            grants_load();
            links_restart();
        }
        loop_dispatch();
    }
}

static json_t *ask_service(const json_t *request)
{
    struct buffer line = {0};
    const int fd = service_connect();
    bool works =
        fd >= 0 && message_put(&line, request) && buffer_send(&line, fd) && line.bytes == 0;
    while (works && buffer_line(&line) == 0)
        works = buffer_read(&line, fd);
    return works
               ? reply_from(message_take(&line, PARSED_BYTES_MAX))
               : reply_error(
                     RPC_FAILED,
                     "the relay does not answer; in the world, see `systemctl status " SERVICE "`");
}

/* Only a grant or link that has passed its check installs the service. */
static json_t *control(const json_t *request)
{
    const char *method = message_text(request, "method");
    json_t *params = json_object_get(request, "params"), *reply = NULL;
    if (!store_init())
        return reply_error(RPC_FAILED,
                           "this world runs an earlier release; first run `eidolon upgrade`");
    if (strcmp(method, "grant") == 0)
        reply = grants_check(params);
    else if (strcmp(method, "link") == 0)
        reply = links_check(params);
    else if (access(STORE, F_OK) != 0)
        reply = on_control(NULL, method, params);
    return reply != NULL ? reply : ask_service(request);
}

int main(int count, char **words)
{
    const enum status status = crypto_init(&keys_machine);
    CHECK(status == STATUS_OK);
    if (count == 2 && strcmp(words[1], "serve") == 0)
        return serve();
    if (count == 2 && strcmp(words[1], "control") == 0)
        return json_dumpf(control(json_loadf(stdin, 0, NULL)), stdout, 0) != 0;
    (void)fputs("This program is run by `eidolon object grant` and `eidolon object link`.\n",
                stderr);
    return 2;
}
