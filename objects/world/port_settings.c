/* `set isolation-on`, `set isolation-off`: switch process isolation. `set acknowledged`: the owner
 * has seen that the world was damaged (health.h) or has lost its objects (python/loss.h).
 * `set restored-N`: those of restore point N are back. `set reboot`, `set forced-reboot`: begin a
 * reboot (boot/boot.h). include/world/object_upgrade.h has three more. `set lend-always`: for
 * tests, sets kernel.sched_lend_always in a world without files. `set open-ports-next` applies an
 * uploaded list of open ports; `set open-ports` sends the one in effect, after `x 0`.
 * `set withdrawals` likewise sends a struct withdrawals_report.
 *
 * The world says `p 1`, the version of this protocol, then `x 0`, or `r BYTES` with a reason. */
#include "include/world/object_upgrade.h"
#include "objects/core/gates.h"
#include "objects/linux/entry/isolation.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/process/lending.h"
#include "objects/network/firewall.h"
#include "objects/session/port.h"
#include "objects/world/access/record.h"
#include "objects/world/boot/boot.h"
#include "objects/world/health.h"
#include "objects/world/port/answer.h"
#include "objects/world/python/installation.h"
#include "objects/world/python/loss.h"
#include "objects/world/python/servers.h"
#include "objects/world/services/open_ports_file.h"

static bool matches(struct words words)
{
    struct word word;
    return words_take(&words, &word) && words_end(&words);
}

/* Returns why not, or NULL. */
static const char *apply(struct word word)
{
    if (word_is(word, "acknowledged")) {
        health_acknowledge();
        loss_acknowledge();
        servers_acknowledge();
        return NULL;
    }
    if (word_is(word, OBJECT_UPGRADE_BEGIN))
        return loss_begin_upgrade();
    if (word_is(word, OBJECT_UPGRADE_QUERY))
        return loss_query_upgrade();
    if (word_is(word, OBJECT_UPGRADE_RETIRE))
        return installation_retire();
    if (word_is(word, OBJECT_UPGRADE_CLEAR))
        return installation_clear();
    if (word_is(word, OBJECT_UPGRADE_FINISH)) {
        loss_finish_upgrade();
        return NULL;
    }
    if (word_is(word, "open-ports") || word_is(word, "withdrawals"))
        return NULL;
    if (word_is(word, "open-ports-next"))
        return open_ports_file_replace();
    if (word_is(word, "lend-always")) {
        (void)sysctl_write(SYSCTL_SCHED_LEND_ALWAYS, "1", 1);
        return NULL;
    }
    struct word rest = word;
    size_t number;
    if (word_skip(&rest, "restored-") && word_number(rest, &number)) {
        loss_note_restored(number);
        return NULL;
    }
    if (word_is(word, "reboot") || word_is(word, "forced-reboot")) {
        boot_shut_down(false, !word_is(word, "reboot"));
        return NULL;
    }
    if (!word_is(word, "isolation-on") && !word_is(word, "isolation-off"))
        return "the world's code does not know this setting";
    if (word_is(word, "isolation-off") && spaces_overlap())
        return "a running program has fixed addresses above 256 MiB, which needs isolation; "
               "stop it first";
    lending_recall_all(); /* other cores run only isolated programs */
    isolation_switch(word_is(word, "isolation-on"));
    return NULL;
}

static void begin(struct connection *connection, struct words words)
{
    struct word word;
    (void)connection_write_whole(connection, "p 1\n", 4);
    const char *refusal = words_take(&words, &word) ? apply(word) : "no setting was named";
    health_poll();
    if (refusal != NULL)
        service_refuse(connection, refusal);
    else
        (void)connection_write_whole(connection, "x 0\n", 4);
    if (refusal == NULL && word_is(word, "open-ports"))
        (void)connection_write_whole(connection, firewall_list(), sizeof *firewall_list());
    if (refusal == NULL && word_is(word, "withdrawals")) {
        const struct withdrawals_report report = access_record_report();
        (void)connection_write_whole(connection, &report, sizeof report);
    }
    connection_close(connection);
}

extern const struct port_service port_settings;

KEPT(036)
const struct port_service port_settings = {
    .word = "set", .matches = matches, .begin = begin, .say = service_refuse};
