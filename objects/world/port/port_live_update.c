/* `renew`: live update to the code in the leader's kernel (../update/live_update.h). Replies `p 1`
 * (protocol version), then `x 0` (updated), `x 1` (already current), or `r BYTES` and a reason.
 *
 * `renew warned` acknowledges the warning of files/random.h. The reply ends with `x 1`. */
#include "objects/world/port/port_live_update.h"
#include "objects/core/gates.h"
#include "objects/linux/files/random.h"
#include "objects/session/port.h"
#include "objects/world/boot/arrival.h"
#include "objects/world/port/answer.h"
#include "objects/world/update/live_update.h"

static struct connection *client; /* awaits the result; may be NULL */

void live_update_reply(void)
{
    enum live_update_result result = live_update_result();
    if (client == NULL || result == LIVE_UPDATE_NONE)
        return;
    if (result == LIVE_UPDATE_REFUSED)
        service_refuse(client, live_update_reason());
    else if (!arrival_upgrade())
        service_refuse(client, "that holds only for /usr/lib/eidolon/systemctl, which has no room, "
                               "or a directory or a mount in its way; fix that and upgrade again");
    else
        (void)connection_write_whole(client, result == LIVE_UPDATE_SAME ? "x 1\n" : "x 0\n", 4);
    connection_close(client);
    client = NULL;
}

static bool matches(struct words words)
{
    struct word word;
    return !words_take(&words, &word) || (word_is(word, "warned") && words_end(&words));
}

static void begin(struct connection *connection, struct words words)
{
    (void)connection_write_whole(connection, "p 1\n", 4);
    if (!words_end(&words)) {
        random_clear_warning();
        (void)connection_write_whole(connection, "x 1\n", 4);
        connection_close(connection);
        return;
    }
    if (client != NULL) {
        connection_refuse(connection, "another client has asked for it just now");
        return;
    }
    client = connection;
    live_update_ask();
}

static void gone(struct connection *connection)
{
    client = client == connection ? NULL : client;
}

extern const struct port_service port_live_update;

KEPT(030)
const struct port_service port_live_update = {
    .word = "renew", .matches = matches, .begin = begin, .say = service_refuse, .gone = gone};
