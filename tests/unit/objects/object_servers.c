#include "tests/unit/objects/object_servers.h"

#include <fcntl.h>
#include <ftw.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "objects/programs/libeidolon/client.h"

enum { KEPT_MAX = 256, TEST_SECONDS_MAX = 120 };

struct servers_shared *shared;
struct eidolon_error error;
pid_t first_server;
struct eidolon_proxy *counter;

static bool is_serving;
static char directory[64];
static int home_fd;
static json_t *values;
static pid_t servers[KEPT_MAX];
static struct eidolon_proxy *proxies[KEPT_MAX];
static size_t server_count, proxy_count;

uid_t __real_socket_peer(int fd), __wrap_socket_peer(int fd);
int64_t __real_deadline_after(int timeout_ms), __wrap_deadline_after(int timeout_ms);

uid_t __wrap_socket_peer(int fd)
{
    return is_serving ? shared->caller_uid : __real_socket_peer(fd);
}

int64_t __wrap_deadline_after(int timeout_ms)
{
    return __real_deadline_after(is_serving && shared->is_late ? 0 : timeout_ms);
}

/* --- The classes --- */

static json_t *add(struct eidolon_request *request)
{
    json_int_t amount;
    json_t *count = json_object_get(request->state, "count");
    if (!eidolon_params(request, "[I]", &amount))
        return NULL;
    json_integer_set(count, json_integer_value(count) + amount);
    return json_incref(count);
}

static json_t *echo(struct eidolon_request *request)
{
    return json_incref(request->params);
}

static json_t *complain(struct eidolon_request *request)
{
    eidolon_fail(request->error, EIDOLON_FAILED, "too much\xff");
    strcpy(request->error->type, "ValueError");
    return NULL;
}

static json_t *spaces(struct eidolon_request *request)
{
    int count;
    return eidolon_params(request, "[i]", &count) ? json_sprintf("%*s", count, "") : NULL;
}

static json_t *self(struct eidolon_request *request)
{
    return eidolon_reference(request, request->object);
}

static json_t *part(struct eidolon_request *request)
{
    return eidolon_reference_new(request, &part_class, json_pack("{si}", "count", 100));
}

static json_t *erase(struct eidolon_request *request)
{
    eidolon_id id;
    return eidolon_params(request, "[I]", &id) ? json_boolean(eidolon_delete(id)) : NULL;
}

static json_t *reader(struct eidolon_request *request)
{
    return eidolon_grant(request->object, (const char *[]){"count", NULL}, request->error);
}

static json_t *relay(struct eidolon_request *request)
{
    json_t *to, *params;
    const char *method;
    if (!eidolon_params(request, "[oso]", &to, &method, &params))
        return NULL;
    struct eidolon_proxy *proxy = json_is_string(to)
                                      ? eidolon_connect(json_string_value(to), -1, request->error)
                                      : eidolon_open(to, -1, request->error);
    json_t *result =
        proxy == NULL ? NULL : eidolon_call(proxy, method, json_incref(params), request->error);
    eidolon_close(proxy);
    return result;
}

static json_t *recurse(struct eidolon_request *request)
{
    static struct eidolon_proxy *proxy;
    int levels;
    if (proxy == NULL)
        proxy = eidolon_connect("c", -1, request->error);
    if (!eidolon_params(request, "[i]", &levels))
        return NULL;
    return levels == 1
               ? json_true()
               : eidolon_call(proxy, "recurse", json_pack("[i]", levels - 1), request->error);
}

static json_t *die(struct eidolon_request *request)
{
    (void)request;
    _exit(0);
}

static json_t *stop(struct eidolon_request *request)
{
    (void)request;
    eidolon_stop();
    return json_null();
}

static const struct eidolon_method methods[] = {{"add", add},
                                                {"echo", echo},
                                                {"complain", complain},
                                                {"spaces", spaces},
                                                {"self", self},
                                                {"part", part},
                                                {"erase", erase},
                                                {"reader", reader},
                                                {"relay", relay},
                                                {"recurse", recurse},
                                                {"die", die},
                                                {"stop", stop},
                                                {0}};
static const struct eidolon_method part_methods[] = {{"add", add}, {"_echo", echo}, {0}};
const struct eidolon_class counter_class = {"Counter", methods, NULL};
const struct eidolon_class part_class = {"Part", part_methods, NULL};

/* --- Servers --- */

pid_t start(struct eidolon_server server)
{
    int ready[2];
    assert_int_equal(pipe(ready) | fflush(NULL), 0);
    const pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        (void)signal(SIGSEGV, SIG_DFL); /* cmocka would continue with the next test */
        dup2(ready[1], 3);
        closefrom(4);
        server.type = server.type == NULL ? &counter_class : server.type;
        server.state = json_pack("{si ss}", "count", 0, "_pin", "1234");
        is_serving = eidolon_listen(&server, &shared->error);
        exit(is_serving && (write(3, "", 1) != 1 || !eidolon_run(&error)));
    }
    close(ready[1]);
    const bool listens = read(ready[0], &(char){0}, 1) == 1;
    close(ready[0]);
    if (listens)
        return servers[server_count++] = child;
    await_exit(child);
    return 0;
}

static int reap(pid_t child)
{
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    for (size_t at = 0; at < server_count; at++) {
        if (servers[at] == child)
            servers[at] = servers[--server_count];
    }
    return status;
}

void await_exit(pid_t child)
{
    assert_int_equal(reap(child), 0);
}

void kill_server(pid_t server)
{
    assert_true(server > 0);
    kill(server, SIGKILL);
    assert_int_equal(reap(server), SIGKILL);
}

int servers_set_up(void **state)
{
    (void)state;
    alarm(TEST_SECONDS_MAX);
    umask(0);
    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    shared->caller_uid = geteuid();
    values = json_array();
    home_fd = open(".", O_PATH);
    strcpy(directory, "/tmp/eidolon-XXXXXX");
    if (mkdtemp(directory) == NULL || chdir(directory) != 0 || mkdir("references", 01777) != 0)
        return -1;
    setenv("EIDOLON_REFERENCES", "references", 1);
    first_server = start((struct eidolon_server){.path = "c"});
    counter = connect_to("c");
    EXPECT(counter, "add", "[0]", "0");
    return 0;
}

static int remove_entry(const char *path, const struct stat *file, int kind, struct FTW *place)
{
    (void)file, (void)kind, (void)place;
    return remove(path);
}

int servers_tear_down(void **state)
{
    (void)state;
    const int status = fchdir(home_fd) | nftw(directory, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
    close(home_fd);
    while (proxy_count > 0)
        eidolon_close(proxies[--proxy_count]);
    while (server_count > 0)
        kill_server(servers[0]);
    json_decref(values);
    munmap(shared, sizeof *shared);
    return status;
}

/* --- Clients --- */

struct eidolon_proxy *connect_to(const char *object)
{
    return proxies[proxy_count++] = eidolon_connect(object, EIDOLON_NO_TIMEOUT, &error);
}

struct eidolon_proxy *open_as(uid_t uid, json_t *reference)
{
    shared->caller_uid = uid;
    proxies[proxy_count] = eidolon_open(reference, EIDOLON_NO_TIMEOUT, &error);
    shared->caller_uid = geteuid();
    return proxies[proxy_count++];
}

static json_t *keep(json_t *value)
{
    json_array_append_new(values, value);
    return value;
}

static const char *translate(const char *text, char from, char to)
{
    char *copy = (char *)json_string_value(keep(json_string_nocheck(text)));
    for (char *at = copy; *at != '\0'; at++)
        *at = (char)(*at == from ? to : *at);
    return copy;
}

json_t *parse(const char *text)
{
    json_t *value = json_loads(translate(text, '\'', '"'), JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    assert_non_null(value);
    return keep(value);
}

const char *show(json_t *value)
{
    char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
    assert_non_null(text);
    const char *shown = translate(text, '"', '\'');
    free(text);
    return shown;
}

json_t *call(struct eidolon_proxy *proxy, const char *method, const char *params)
{
    assert_non_null(proxy);
    return keep(eidolon_call(proxy, method, json_incref(parse(params)), &error));
}

const char *outcome(struct eidolon_proxy *proxy, const char *method, const char *params)
{
    json_t *result = call(proxy, method, params);
    return show(result != NULL ? result : keep(json_integer(error.code)));
}

void send_text(int fd, const char *text)
{
    (void)send(fd, translate(text, '\'', '"'), strlen(text), MSG_NOSIGNAL);
}

static json_t *shorten(json_t *reply)
{
    json_t *code = json_object_get(json_object_get(reply, "error"), "code");
    return json_pack("[OO]", json_object_get(reply, "id"),
                     code != NULL ? code : json_object_get(reply, "result"));
}

const char *receive(int fd)
{
    char line[4096];
    size_t bytes = 0;
    while (bytes < sizeof line && read(fd, line + bytes, 1) == 1 && line[bytes] != '\n')
        bytes++;
    if (bytes == 0)
        return "closed";
    json_t *reply = keep(json_loadb(line, bytes, 0, NULL));
    for (size_t at = 0; at < json_array_size(reply); at++)
        json_array_set_new(reply, at, shorten(json_array_get(reply, at)));
    return show(json_is_array(reply) ? reply : keep(shorten(reply)));
}
