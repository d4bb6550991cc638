/* libeidolon, on real sockets. */
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "objects/programs/libeidolon/client.h"
#include "objects/programs/libeidolon/limits.h"
#include "objects/programs/libeidolon/sockets.h"
#include "tests/unit/objects/object_servers.h"

#define TEST(name) static void name(void **state __attribute__((unused)))
#define REQUEST(id, method, params) \
    "{'jsonrpc':'2.0','id':" #id ",'method':'" method "','params':" params "}"
#define NOTIFICATION "{'jsonrpc':'2.0','method':'add','params':[10]}"
#define RECEIVES(fd, expected) assert_string_equal(receive(fd), expected)
#define SAYS(error, text) assert_non_null(strstr((error).message, text))

static const struct eidolon_class *const parts[] = {&part_class, NULL};
static const struct eidolon_server successor = {.path = "c", .replace = true, .other_types = parts};

static size_t count_files(const char *pattern)
{
    glob_t found = {0};
    glob(pattern, 0, NULL, &found);
    const size_t count = found.gl_pathc;
    globfree(&found);
    return count;
}

static mode_t mode_of(const char *path)
{
    struct stat file;
    assert_int_equal(stat(path, &file), 0);
    return file.st_mode & 0777;
}

static const char *repeated(char byte, size_t count)
{
    static char text[MESSAGE_BYTES_MAX + 2];
    text[count] = '\0';
    return memset(text, byte, count);
}

static const char *socket_of(json_t *reference)
{
    static char path[64];
    const char *token = json_string_value(json_object_get(reference, "$ref"));
    (void)snprintf(path, sizeof path, "references/%.*s", (int)strcspn(token, "."), token);
    return path;
}

/* --- Calls --- */

TEST(test_values_pass_unchanged)
{
    static const char *const cases[] = {
        "[]", "[0,-1,true,false,null,'a']", "[9223372036854775807,-9223372036854775808]",
        "[0.1,1e300,0.30000000000000004,2.0]", "{'a\\n':['\\u0000\\\\\\u00e9',{'$int':'1'}]}"};
    for (size_t at = 0; at < sizeof cases / sizeof *cases; at++)
        assert_true(json_equal(call(counter, "echo", cases[at]), parse(cases[at])));
    assert_int_equal(json_string_length(call(counter, "spaces", "[4000000]")), 4000000);
}

TEST(test_errors_leave_the_proxy_usable)
{
    EXPECT(counter, "complain", "[]", "-32000");
    assert_string_equal(error.type, "ValueError");
    assert_string_equal(error.message, "too much");
    EXPECT(counter, "fly", "[]", "-32601");
    EXPECT(counter, "add", "[1,2]", "-32602");
    EXPECT(counter, "add", "1", "-32602");
    EXPECT(counter, "spaces", "[4194304]", "-32603");
    EXPECT(counter, "relay", "['c','fly',[]]", "-32000");
    EXPECT(counter, "relay", "['c','add',[]]", "-32000");
    assert_null(eidolon_call(counter, "echo", json_pack("[s]", repeated('a', 4 << 20)), &error));
    assert_int_equal(error.code, EIDOLON_LIMIT);
    EXPECT(counter, "add", "[1]", "1");
}

TEST(test_private_names_are_unreachable)
{
    start((struct eidolon_server){.path = "p", .type = &part_class});
    struct eidolon_proxy *part = connect_to("p");
    EXPECT(part, "rpc.describe", "[]", "{'class':'Part','methods':['add'],'values':{'count':0}}");
    EXPECT(part, "rpc.get", "['count']", "0");
    EXPECT(part, "rpc.get", "['_pin']", "-32601");
    EXPECT(part, "_echo", "[]", "-32601");
}

TEST(test_batches_notifications_and_invalid_lines_run_in_order)
{
    send_text(counter->fd, NOTIFICATION "\n[" NOTIFICATION "]\n{\n[]\n");
    send_text(counter->fd, "[" NOTIFICATION "," REQUEST('a', "add", "[1]") ",7]\n");
    send_text(counter->fd, repeated('[', NESTING_MAX + 1));
    send_text(counter->fd, "\n" REQUEST(2, "add\\u0000", "[1]") "\n" REQUEST(3, "add", "[1]"));
    shutdown(counter->fd, SHUT_WR);
    RECEIVES(counter->fd, "[null,-32700]");
    RECEIVES(counter->fd, "[null,-32600]");
    RECEIVES(counter->fd, "[['a',31],[null,-32600]]");
    RECEIVES(counter->fd, "[null,-32003]");
    RECEIVES(counter->fd, "[2,-32600]");
    RECEIVES(counter->fd, "[null,-32700]");
    RECEIVES(counter->fd, "closed");
}

TEST(test_cycles_of_calls_work_up_to_the_depth_limit)
{
    char params[256];
    start((struct eidolon_server){.path = "d"});
    (void)snprintf(params, sizeof params, "['d','relay',[%s,'add',[7]]]",
                   show(call(counter, "self", "[]")));
    EXPECT(counter, "relay", params, "7");
    EXPECT(counter, "recurse", "[129]", "-32000");
    SAYS(error, "128 methods");
    EXPECT(counter, "recurse", "[128]", "true");
}

TEST(test_a_server_that_never_answers_times_out)
{
    const int silent = socket_listen("./silent");
    struct eidolon_proxy *proxy = eidolon_connect("silent", 10, &error);
    EXPECT(proxy, "add", "[1]", "-32004");
    assert_string_equal(error.type, "TimeoutError");
    eidolon_close(proxy);
    close(silent);
}

/* --- Sockets --- */

TEST(test_a_socket_is_private_unless_a_mode_is_given)
{
    assert_int_equal(mode_of("c"), 0600);
    umask(077);
    start((struct eidolon_server){.path = "d", .mode = 0660});
    assert_int_equal(mode_of("d"), 0660);
    assert_int_equal(mode_of(socket_of(call(connect_to("d"), "self", "[]"))), 0666);
}

TEST(test_only_the_sockets_of_a_dead_server_are_removed)
{
    close(creat("file", 0600));
    assert_false(start((struct eidolon_server){.path = "file", .replace = true}));
    SAYS(shared->error, "not a socket");
    assert_false(start((struct eidolon_server){.path = "c"}));
    SAYS(shared->error, "in use");
    json_t *reference = call(counter, "self", "[]");
    EXPECT(counter, "die", "[]", "-32004");
    await_exit(first_server);
    EXPECT(counter, "add", "[1]", "-32002");
    assert_null(open_as(GUEST, reference));
    assert_int_equal(utimensat(AT_FDCWD, socket_of(reference), (struct timespec[2]){0}, 0), 0);
    assert_true(start(successor));
    assert_non_null(call(counter, "self", "[]"));
    assert_int_equal(count_files("references/*"), 1);
    assert_int_equal(count_files(".eidolon*"), 0);
}

TEST(test_a_long_path_is_served_and_replaced)
{
    char path[402];
    assert_int_equal(mkdir(repeated('x', 200), 0700), 0);
    strcpy(path, repeated('x', 401));
    path[200] = '/';
    const pid_t old = start((struct eidolon_server){.path = path});
    EXPECT(connect_to(path), "add", "[1]", "1");
    assert_true(start((struct eidolon_server){.path = path, .replace = true}));
    await_exit(old);
    EXPECT(connect_to(path), "add", "[1]", "2");
}

TEST(test_a_stopped_server_leaves_nothing)
{
    assert_non_null(call(counter, "part", "[]"));
    EXPECT(counter, "stop", "[]", "null");
    await_exit(first_server);
    assert_int_equal(count_files("c") + count_files("references/*"), 0);
}

/* --- References --- */

TEST(test_a_limited_reference_cannot_be_widened)
{
    json_t *reference = call(counter, "rpc.grant", "[['add','self']]");
    struct eidolon_proxy *limited = open_as(GUEST, reference);
    EXPECT(limited, "add", "[1]", "1");
    EXPECT(limited, "echo", "[]", "-32001");
    EXPECT(limited, "rpc.get", "['count']", "-32001");
    char place[PATH_MAX], description[2 * PATH_MAX];
    assert_non_null(realpath("c", place));
    (void)snprintf(description, sizeof description,
                   "{'class':'Counter','methods':['add','self'],'values':{},'path':'%s'}", place);
    EXPECT(limited, "rpc.describe", "[]", description);
    EXPECT(limited, "self", "[]", show(reference));
    EXPECT(limited, "rpc.reference", "[]", show(reference));
    EXPECT(limited, "rpc.grant", "[['echo']]", "-32001");
    EXPECT(open_as(GUEST, call(limited, "rpc.grant", "[]")), "echo", "[]", "-32001");
    EXPECT(open_as(GUEST, call(limited, "rpc.grant", "[[]]")), "add", "[1]", "-32001");
    limited = open_as(GUEST, call(counter, "reader", "[]"));
    EXPECT(limited, "rpc.get", "['count']", "1");
    EXPECT(limited, "add", "[1]", "-32001");
}

TEST(test_release_and_revoke_affect_open_connections)
{
    struct eidolon_proxy *top = open_as(GUEST, call(counter, "self", "[]"));
    struct eidolon_proxy *child = open_as(GUEST, call(top, "rpc.grant", "[]"));
    struct eidolon_proxy *grandchild = open_as(GUEST + 1, call(child, "rpc.grant", "[]"));
    EXPECT(top, "rpc.release", "[]", "-32001");
    EXPECT(grandchild, "rpc.release", "[]", "-32001");
    EXPECT(child, "rpc.release", "[]", "null");
    EXPECT(grandchild, "add", "[1]", "-32002");
    EXPECT(top, "self", "[]", outcome(counter, "self", "[]"));
    EXPECT(counter, "rpc.revoke", "[]", "1");
    EXPECT(top, "add", "[1]", "-32002");
}

TEST(test_an_object_ends_with_its_last_reference_or_by_deletion)
{
    EXPECT(open_as(0, call(counter, "part", "[]")), "rpc.release", "[]", "null");
    EXPECT(counter, "erase", "[2]", "false");
    struct eidolon_proxy *part = open_as(GUEST, call(counter, "part", "[]"));
    EXPECT(counter, "erase", "[3]", "true");
    EXPECT(part, "add", "[1]", "-32002");
    EXPECT(counter, "erase", "[1]", "false");
}

TEST(test_only_an_owner_at_the_path_may_revoke_or_replace)
{
    struct eidolon_proxy *others[] = {open_as(0, call(counter, "self", "[]")), NULL};
    shared->caller_uid = GUEST;
    others[1] = connect_to("c");
    for (size_t at = 0; at < 2; at++) {
        EXPECT(others[at], "rpc.revoke", "[]", "-32001");
        EXPECT(others[at], "rpc.handover", "[]", "-32001");
    }
    EXPECT(counter, "rpc.retire", "['d']", "-32001");
}

TEST(test_nothing_but_the_exact_token_opens_an_object)
{
    json_t *reference = call(counter, "self", "[]");
    struct eidolon_proxy *unopened = connect_to(socket_of(reference));
    EXPECT(unopened, "add", "[1]", "-32001");
    send_text(unopened->fd, repeated(' ', UNOPENED_BYTES_MAX + 1));
    RECEIVES(unopened->fd, "[null,-32003]");
    assert_null(open_as(0, parse("{'$ref':'c'}")));
    char *last = strchr(json_string_value(json_object_get(reference, "$ref")), '\0') - 1;
    *last = *last == '0' ? '1' : '0';
    assert_null(open_as(0, reference));
    assert_int_equal(error.code, EIDOLON_GONE);
    EXPECT(counter, "rpc.open", "['']", "-32602");
    EXPECT(counter, "add", "[1]", "-32001");
}

TEST(test_a_token_is_not_sent_to_another_users_server)
{
    const int impostor = socket_listen("references/54321-0123456789abcdef");
    assert_null(connect_to("54321-0123456789abcdef.0123456789abcdef0123456789abcdef"));
    const int fd = accept(impostor, NULL, NULL);
    assert_int_equal(read(fd, &(char){0}, 1), 0);
    close(fd);
    close(impostor);
}

/* --- Limits --- */

TEST(test_a_user_at_the_limits_hinders_no_other)
{
    json_t *reference = call(counter, "self", "[]"), *values = json_array();
    struct eidolon_proxy *guest = NULL;
    for (unsigned at = 0; at < USER_CONNECTIONS_MAX; at++)
        guest = open_as(GUEST, reference);
    assert_null(open_as(GUEST, reference));
    SAYS(error, "too many connections");
    for (unsigned at = 1; at < USER_REFERENCES_MAX; at++)
        send_text(guest->fd, "{'jsonrpc':'2.0','method':'rpc.grant'}\n");
    assert_non_null(call(guest, "rpc.grant", "[]"));
    EXPECT(guest, "rpc.grant", "[]", "-32003");
    assert_non_null(call(open_as(GUEST + 1, reference), "rpc.grant", "[]"));
    while (json_array_size(values) <= USER_VALUES_MAX)
        json_array_append(values, json_null());
    assert_null(eidolon_call(guest, "echo", values, &error));
    SAYS(error, "50000 values");
    EXPECT(counter, "rpc.revoke", "[]", "10002");
}

TEST(test_callers_that_stall_or_die_hinder_only_their_user)
{
    json_t *reference = call(counter, "self", "[]");
    struct eidolon_proxy *guests[4];
    for (size_t at = 0; at < 4; at++)
        guests[at] = open_as(GUEST, reference);
    send_text(connect_to("c")->fd, "{'jsonrpc'");
    for (size_t at = 0; at < 3; at++) {
        send_text(guests[at]->fd, REQUEST(1, "spaces", "[3000000]") "\n");
        assert_true(socket_wait(guests[at]->fd, POLLIN, NO_DEADLINE));
    }
    EXPECT(guests[3], "add", "[1]", "-32003");
    shutdown(guests[0]->fd, SHUT_RDWR);
    EXPECT(open_as(GUEST + 1, reference), "add", "[1]", "1");
    EXPECT(guests[3], "add", "[1]", "2");
}

TEST(test_a_long_request_ends_its_connection)
{
    send_text(counter->fd, repeated(' ', MESSAGE_BYTES_MAX + 1));
    RECEIVES(counter->fd, "[null,-32003]");
    RECEIVES(counter->fd, "closed");
    EXPECT(counter, "add", "[1]", "1");
}

TEST(test_a_server_without_file_descriptors_says_so)
{
    assert_int_equal(prlimit(first_server, RLIMIT_NOFILE, &(struct rlimit){16, 16}, NULL), 0);
    for (int at = 0; at < 16; at++)
        connect_to("c");
    EXPECT(connect_to("c"), "add", "[1]", "-32003");
    EXPECT(counter, "add", "[1]", "1");
}

/* --- Replacement --- */

TEST(test_a_successor_keeps_mode_objects_and_references)
{
    const char *own = outcome(counter, "self", "[]");
    struct eidolon_proxy *part = open_as(0, call(counter, "part", "[]"));
    struct eidolon_proxy *limited = open_as(0, call(part, "rpc.grant", "[['count']]"));
    EXPECT(part, "add", "[1]", "101");
    chmod("c", 0640);
    assert_true(start(successor));
    await_exit(first_server);
    assert_int_equal(mode_of("c"), 0640);
    EXPECT(counter, "self", "[]", own);
    EXPECT(limited, "rpc.get", "['count']", "101");
    EXPECT(limited, "add", "[1]", "-32001");
    EXPECT(part, "rpc.release", "[]", "null");
    EXPECT(limited, "rpc.get", "['count']", "-32002");
    EXPECT(counter, "erase", "[2]", "false");
    assert_int_equal(count_files(".eidolon*") + count_files("references/.eidolon*"), 0);
}

static json_t *refuse_state(json_t *state, struct eidolon_error *reason)
{
    json_object_clear(state);
    return eidolon_fail(reason, EIDOLON_FAILED, "unknown state");
}

static json_t *exit_in_upgrade(json_t *state, struct eidolon_error *reason)
{
    (void)state, (void)reason;
    _exit(0);
}

TEST(test_a_failed_successor_leaves_the_old_server)
{
    const struct eidolon_class types[] = {part_class,
                                          {"Counter", part_class.methods, refuse_state},
                                          {"Counter", part_class.methods, exit_in_upgrade}};
    struct eidolon_proxy *part = open_as(0, call(counter, "part", "[]"));
    struct eidolon_server server = successor;
    for (server.type = types; server.type < types + 3; server.type++)
        assert_false(start(server));
    assert_false(start((struct eidolon_server){.path = "c", .replace = true}));
    SAYS(shared->error, "class Part");
    assert_int_equal(rename("c", "d"), 0);
    assert_false(
        start((struct eidolon_server){.path = "d", .replace = true, .other_types = parts}));
    SAYS(shared->error, "moved");
    shared->is_late = true;
    assert_non_null(call(connect_to("d"), "rpc.handover", "[]"));
    EXPECT(counter, "add", "[1]", "1");
    EXPECT(part, "add", "[1]", "101");
    assert_int_equal(count_files(".eidolon*") + count_files("references/.eidolon*"), 0);
}

TEST(test_a_handover_waits_for_running_methods_and_holds_later_calls)
{
    const int slow = socket_listen("./slow"), next = connect_to("c")->fd;
    send_text(counter->fd, REQUEST(1, "relay", "['slow','wait',[]]") "\n");
    assert_true(socket_wait(slow, POLLIN, NO_DEADLINE));
    send_text(next, REQUEST(2, "rpc.handover", "[]") "\n");
    EXPECT(connect_to("c"), "add", "[5]", "5");
    const int callee = accept(slow, NULL, NULL);
    send_text(callee, "{'jsonrpc':'2.0','id':1,'result':true}\n");
    RECEIVES(counter->fd, "[1,true]");
    assert_non_null(strstr(receive(next), "'count':5"));
    const int queued = connect_to("c")->fd;
    send_text(queued, REQUEST(3, "add", "[1]") "\n");
    send_text(next, REQUEST(4, "add", "[1]") "\n" REQUEST(5, "rpc.retire", "['slow']") "\n");
    RECEIVES(next, "[4,-32001]");
    RECEIVES(next, "[5,null]");
    RECEIVES(queued, "[3,-32005]");
    await_exit(first_server);
    close(callee);
    close(slow);
}

/* The count is its own, so each result is known. It runs until the file "done" exists. */
static pid_t start_caller(const char *object, json_int_t count, bool reconnects)
{
    const pid_t child = fork();
    if (child != 0)
        return child;
    for (struct eidolon_proxy *proxy = NULL; access("done", F_OK) != 0;) {
        if (proxy == NULL || reconnects) {
            eidolon_close(proxy);
            proxy = eidolon_connect(object, EIDOLON_NO_TIMEOUT, &error);
        }
        json_t *sum =
            proxy == NULL ? NULL : eidolon_call(proxy, "add", json_pack("[i]", 1), &error);
        if (json_integer_value(sum) != ++count) {
            (void)fprintf(stderr, "call %lld: %s\n", count,
                          sum == NULL ? error.message : show(sum));
            _exit(1);
        }
        json_decref(sum);
    }
    _exit(0);
}

TEST(test_no_call_is_lost_or_doubled_by_replacements)
{
    pid_t callers[3] = {start_caller("c", 0, true)}, old = first_server;
    for (size_t at = 1; at < 3; at++) {
        json_t *token = json_object_get(call(counter, "part", "[]"), "$ref");
        callers[at] = start_caller(json_string_value(token), 100, at == 1);
    }
    for (int round = 0; round < 20; round++) {
        const pid_t next = start(successor);
        assert_true(next);
        await_exit(old);
        old = next;
    }
    close(creat("done", 0600));
    for (size_t at = 0; at < 3; at++)
        await_exit(callers[at]);
    assert_true(json_integer_value(call(counter, "add", "[0]")) > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SERVER_TEST(test_values_pass_unchanged),
        SERVER_TEST(test_errors_leave_the_proxy_usable),
        SERVER_TEST(test_private_names_are_unreachable),
        SERVER_TEST(test_batches_notifications_and_invalid_lines_run_in_order),
        SERVER_TEST(test_cycles_of_calls_work_up_to_the_depth_limit),
        SERVER_TEST(test_a_server_that_never_answers_times_out),
        SERVER_TEST(test_a_socket_is_private_unless_a_mode_is_given),
        SERVER_TEST(test_only_the_sockets_of_a_dead_server_are_removed),
        SERVER_TEST(test_a_long_path_is_served_and_replaced),
        SERVER_TEST(test_a_stopped_server_leaves_nothing),
        SERVER_TEST(test_a_limited_reference_cannot_be_widened),
        SERVER_TEST(test_release_and_revoke_affect_open_connections),
        SERVER_TEST(test_an_object_ends_with_its_last_reference_or_by_deletion),
        SERVER_TEST(test_only_an_owner_at_the_path_may_revoke_or_replace),
        SERVER_TEST(test_nothing_but_the_exact_token_opens_an_object),
        SERVER_TEST(test_a_token_is_not_sent_to_another_users_server),
        SERVER_TEST(test_a_user_at_the_limits_hinders_no_other),
        SERVER_TEST(test_callers_that_stall_or_die_hinder_only_their_user),
        SERVER_TEST(test_a_long_request_ends_its_connection),
        SERVER_TEST(test_a_server_without_file_descriptors_says_so),
        SERVER_TEST(test_a_successor_keeps_mode_objects_and_references),
        SERVER_TEST(test_a_failed_successor_leaves_the_old_server),
        SERVER_TEST(test_a_handover_waits_for_running_methods_and_holds_later_calls),
        SERVER_TEST(test_no_call_is_lost_or_doubled_by_replacements),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
