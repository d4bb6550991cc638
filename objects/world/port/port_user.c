/* `user NAME`: would ssh admit this user? Replies `p 1` (protocol version), then `u 1` or `u 0`. */
#include <stdio.h>

#include "objects/core/gates.h"
#include "objects/session/port.h"
#include "objects/world/port/answer.h"
#include "objects/world/run/users.h"

static bool matches(struct words words)
{
    struct word name;
    return words_take(&words, &name) && words_end(&words);
}

static void begin(struct connection *connection, struct words words)
{
    struct word asked = {.bytes = 0};
    struct user user;
    char name[sizeof user.name];
    (void)words_take(&words, &asked);
    (void)snprintf(name, sizeof name, "%.*s", (int)asked.bytes, asked.text);
    bool is_user = asked.bytes < sizeof name && user_find(name, &user) && user_may_log_in(&user);
    (void)connection_write_whole(connection, is_user ? "p 1\nu 1\n" : "p 1\nu 0\n", 8);
    connection_close(connection);
}

extern const struct port_service port_user;

KEPT(035)
const struct port_service port_user = {.word = "user",
                                       .for_programs = true,
                                       .matches = matches,
                                       .begin = begin,
                                       .say = service_refuse};
