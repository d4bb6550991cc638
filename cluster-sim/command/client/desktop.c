#include "cluster-sim/command/client/desktop.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/network/background_call.h"

const struct command_option open_option = {"--open", .help = "open the link with xdg-open"};

enum { LINK_BYTES = 2 * PATH_MAX };

/* A new link's key, from the world. */
static enum outcome ask_key(const struct cluster *cluster, char key[DESKTOP_KEY_BYTES + 1])
{
    static const char source[] = "print(__import__('_browser').link())";
    static const char refused[] = "\nOSError: ";
    const char *reason;
    char *answer = NULL;
    size_t bytes = 0;
    struct exec_request request = {.cluster = cluster,
                                   .what = "desktop",
                                   .target = "main",
                                   .source = source,
                                   .bytes = sizeof source - 1};
    enum outcome outcome = exec_ask(&request, &answer, &bytes);
    if (outcome == OUTCOME_OK && bytes > DESKTOP_KEY_BYTES) {
        (void)snprintf(key, DESKTOP_KEY_BYTES + 1, "%s", answer);
    } else if (answer != NULL && (reason = strstr(answer, refused)) != NULL) {
        reason += sizeof refused - 1;
        outcome = outcome_fail(OUTCOME_FAILED, "the world of %s gives no link: %.*s",
                               cluster->shown, (int)strcspn(reason, "\n"), reason);
    } else if (answer != NULL) {
        outcome =
            outcome_fail(OUTCOME_FAILED,
                         "the world of %s has no desktop: it has MicroPython; " MICROPYTHON_ADVICE,
                         cluster->shown);
    }
    free(answer);
    return outcome;
}

static enum outcome open_port(const struct cluster *cluster, unsigned *port)
{
    static struct background_call call;
    char request[32];
    (void)snprintf(request, sizeof request, "forward 0 %d 0", COMMAND_WORLD_DESKTOP_PORT);
    TRY(background_ask(cluster, &call, "desktop", request));
    if (sscanf(call.text, "port %u", port) != 1) {
        return outcome_fail(OUTCOME_FAILED, "the background process of %s opens no port",
                            cluster->shown);
    }
    return OUTCOME_OK;
}

/* The user's own browser. What it prints is not ours. */
static bool show(const char *link)
{
    const char *const words[] = {"xdg-open", link, NULL};
    const struct child_setup setup = {.output.path = "/dev/null", .errors.path = "/dev/null"};
    return child_wait(child_start(words, &setup)) == 0;
}

/* Behind '#', which browsers keep to themselves: how the command is called for this cluster, so
 * that the page can name commands that work as they stand. Left out where a name is no plain word. */
static void add_call(char *link, const struct cluster *cluster)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._/-";
    const char *command = command_name(), *directory = cluster->shown;
    size_t bytes = strlen(link);
    if (command[strspn(command, plain)] == 0 && directory[strspn(directory, plain)] == 0)
        (void)snprintf(link + bytes, LINK_BYTES - bytes, "#%s+%s", command, directory);
}

enum outcome desktop_offer_link(const struct cluster *cluster, const char *path, bool open)
{
    char link[LINK_BYTES];
    unsigned port = 0;
    TRY(open_port(cluster, &port));
    (void)snprintf(link, sizeof link, "http://127.0.0.1:%u%s", port, path);
    add_call(link, cluster);
    puts(link);
    (void)fflush(stdout);
    if (open && !show(link)) {
        return outcome_fail(OUTCOME_FAILED, "no browser could be started by xdg-open; open the "
                                            "link above in yours, it is good once");
    }
    return OUTCOME_OK;
}

/* The port in the link stays the same for the life of the cluster, if it is free. */
static enum outcome command_desktop(struct cluster *cluster, const struct arguments *arguments)
{
    char path[sizeof "/?link=" + DESKTOP_KEY_BYTES] = "/?link=";
    TRY(ask_key(cluster, path + strlen(path)));
    return desktop_offer_link(cluster, path, arguments_has(arguments, &open_option));
}

const struct command cmd_desktop = {
    .name = "desktop",
    .form = "DIR [OPTIONS]",
    .summary = "print a link to the world's desktop for your browser",
    .details = "The link admits one browser, once, within ten minutes.",
    .options = {&open_option},
    .example = "desktop demo --open",
    .needs = NEEDS_PYTHON,
    .with = command_desktop,
};
