#include "cluster-sim/command/rootfs/tls_services.h"

#include <glib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/capture.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/client/system.h"
#include "include/disk/boot_config.h"
#include "objects/world/services/places.h"

#define WHAT "looking for services that use TLS"
#define UNIT_CHARACTERS G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS ":-_.\\@"

static GPtrArray *stopped;

static bool systemctl(const struct cluster *cluster, const char *verb, const char *name)
{
    g_autofree char *output = NULL;
    return capture_run(cluster, WHAT, (const char *[]){"systemctl", verb, "--", name}, 4,
                       &output) == 0;
}

/* Returns their names. NULL: the world cannot tell, as with the code of an earlier release. */
static char **find(const struct cluster *cluster)
{
    struct system_look look;
    g_autofree char *output = NULL;
    if (cluster->world_program != BOOT_WORLD_LINUX) {
        return g_strsplit("", "\n", 0);
    }
    if (system_ask(cluster, WHAT, &look) != OUTCOME_OK) {
        return NULL;
    }
    if (!look.has_services || strcmp(look.boot_state, "halted") == 0 ||
        strcmp(look.boot_state, "stopping") == 0) {
        return g_strsplit("", "\n", 0);
    }
    if (capture_run(cluster, WHAT, (const char *[]){SERVICES_PROGRAM, SERVICES_LIST_TLS}, 2,
                    &output) != 0) {
        return NULL;
    }
    return g_strsplit(g_strchomp(g_strcanon(output, UNIT_CHARACTERS "\n", '_')), "\n", 0);
}

void tls_services_report(const struct cluster *cluster)
{
    g_auto(GStrv) names = find(cluster);
    if (names == NULL) {
        progress("the world cannot name its services that use TLS; they repeat their random "
                 "numbers until you restart them");
        return;
    }
    if (names[0] == NULL) {
        return;
    }
    g_autoptr(GString) words = g_string_new("");
    for (char **name = names; *name != NULL; name++) {
        char word[PATH_MAX];
        text_shell_word(word, sizeof word, *name);
        g_string_append_printf(words, " %s", word);
    }
    progress("services that use TLS repeat their random numbers until they restart, which "
             "discards their memory: %s shell %s -- systemctl restart%s",
             command_name(), cluster->shown, words->str);
}

enum outcome tls_services_restart(const struct cluster *cluster)
{
    g_auto(GStrv) names = find(cluster);
    if (names == NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "the clone stays offline: it cannot name its services that use TLS, "
                            "which must restart first; if its code is of an earlier release: %s "
                            "upgrade %s",
                            command_name(), cluster->shown);
    }
    stopped = g_ptr_array_new();
    for (char **name = names; *name != NULL; name++) {
        progress("restarting %s, which uses TLS", *name);
        if (systemctl(cluster, "restart", *name)) {
            continue;
        }
        if (shell_interruption() != 0 || !systemctl(cluster, "stop", *name)) {
            return outcome_fail(OUTCOME_FAILED,
                                "the clone stays offline: %s did not restart, and would repeat "
                                "the original's random numbers; end it, and try again",
                                *name);
        }
        progress("%s does not start offline, and is stopped until the clone is online", *name);
        g_ptr_array_add(stopped, g_strdup(*name));
    }
    return OUTCOME_OK;
}

enum outcome tls_services_start_stopped(const struct cluster *cluster)
{
    enum outcome outcome = OUTCOME_OK;
    for (unsigned at = 0; stopped != NULL && at < stopped->len; at++) {
        const char *name = stopped->pdata[at];
        if (!systemctl(cluster, "start", name)) {
            outcome = outcome_fail(OUTCOME_DEGRADED,
                                   "the clone is online, but %s does not start; see: %s log %s "
                                   "--service %s",
                                   name, command_name(), cluster->shown, name);
        }
    }
    return outcome;
}
