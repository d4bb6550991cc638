/* Servers of libeidolon in child processes, within a temporary working directory. JSON is written
 * with ' for ". */
#ifndef TESTS_UNIT_OBJECTS_OBJECT_SERVERS_H
#define TESTS_UNIT_OBJECTS_OBJECT_SERVERS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "objects/programs/libeidolon/eidolon.h"

#define SERVER_TEST(name) cmocka_unit_test_setup_teardown(name, servers_set_up, servers_tear_down)
#define GUEST 54321

/* Shared with the children. */
extern struct servers_shared {
    uid_t caller_uid;           /* what servers see of new connections */
    bool is_late;               /* deadlines that servers set have passed at once */
    struct eidolon_error error; /* of the last start */
} * shared;

extern const struct eidolon_class counter_class, part_class;
extern struct eidolon_error error; /* of the last call */
/* The counter "c", and a proxy for it. */
extern pid_t first_server;
extern struct eidolon_proxy *counter;

int servers_set_up(void **state);
int servers_tear_down(void **state);

/* The default class is counter_class. Returns 0 if it cannot listen. */
pid_t start(struct eidolon_server server);
/* Waits for a child to exit with 0, and so without a leak. */
void await_exit(pid_t child);
void kill_server(pid_t server);

/* All results are freed at the end of the test. */
struct eidolon_proxy *connect_to(const char *object);
struct eidolon_proxy *open_as(uid_t uid, json_t *reference);
json_t *parse(const char *text);
json_t *call(struct eidolon_proxy *proxy, const char *method, const char *params);
const char *show(json_t *value);
/* The result, or the code of the error. */
const char *outcome(struct eidolon_proxy *proxy, const char *method, const char *params);

#define EXPECT(proxy, method, params, expected) \
    assert_string_equal(outcome(proxy, method, params), expected)

void send_text(int fd, const char *text);
/* The next reply as [ID, RESULT or CODE], an array of those, or "closed". */
const char *receive(int fd);

#endif
