#include "cluster-sim/command/client/screen.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/desktop.h"
#include "cluster-sim/command/client/screen_install.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/forward_rule.h"
#include "include/world/screen.h"

static const struct command_option user_option = {
    "--user", "NAME", .help = "the user of the world whose screen it is",
    .fallback = "the desktop's first user"};
static const struct command_option vnc_option = {
    "--vnc",
    .help = "print an address for VNC viewers instead; it admits only the cluster's owner"};
static const struct command_option install_option = {
    "--install", .help = "first add the graphical desktop to a Debian world, or update it"};

enum { SILENT_MS = 2000 };

struct screen {
    char user[SCREEN_USER_BYTES_MAX + 1];
    char key[DESKTOP_KEY_BYTES + 1];
    char refusal[SYSTEM_SENTENCE_BYTES]; /* empty: the session runs */
};

/* `user`: "" for the default one. */
static enum outcome ask(const struct cluster *cluster, const char *verb, const char *user,
                        struct screen *screen)
{
    static struct remote remote;
    char first[REMOTE_LINE_BYTES_MAX], line[REMOTE_LINE_BYTES_MAX];
    *screen = (struct screen){.user = ""};
    (void)snprintf(first, sizeof first, "screen %s %s\n", verb, user);
    enum outcome outcome = remote_greet(&remote, cluster, "screen", first, "p 1", "p ", line);
    if (outcome == OUTCOME_OK && remote.taken == remote.filled &&
        !descriptor_wait(remote.descriptor, POLLIN, clock_ms() + SILENT_MS)) {
        progress("waiting for the graphical session to start");
    }
    outcome = outcome == OUTCOME_OK ? system_read_end(&remote, line, screen->refusal) : outcome;
    remote_close(&remote);
    if (outcome == OUTCOME_OK && screen->refusal[0] == 0 &&
        (sscanf(line, "x %32s %32[0-9a-f]", screen->user, screen->key) < 1 ||
         !screen_user_is_valid(screen->user, strlen(screen->user)))) {
        return outcome_fail(OUTCOME_FAILED, "the world sent an invalid answer");
    }
    return outcome;
}

enum outcome screen_await(const struct cluster *cluster)
{
    struct screen screen;
    enum outcome outcome = ask(cluster, "start", "", &screen);
    if (outcome == OUTCOME_OK && screen.refusal[0] != 0) {
        progress("warning: there is no screen: %s", screen.refusal);
    } else if (outcome == OUTCOME_OK) {
        progress("the screen of `%s` is ready: %s screen %s --open", screen.user, command_name(),
                 cluster->shown);
    }
    return outcome;
}

static enum outcome forward_vnc(const struct cluster *cluster, const char *user)
{
    static struct background_call call;
    struct forward_rule rule = {.port = SCREEN_PORT};
    char line[FORWARD_LINE_BYTES];
    unsigned port;
    text_copy(rule.screen, sizeof rule.screen, user);
    TRY(background_ask(cluster, &call, "screen --vnc", forward_rule_format(&rule, line)));
    if (sscanf(call.text, "port %u", &port) != 1) {
        return outcome_fail(OUTCOME_FAILED, "the background process of %s opens no port",
                            cluster->shown);
    }
    printf("127.0.0.1:%u\n", port);
    return OUTCOME_OK;
}

static enum outcome screen_command(struct cluster *cluster, const struct arguments *arguments)
{
    const char *named = arguments_option(arguments, &user_option),
               *user = named == NULL ? "" : named;
    const bool is_vnc = arguments_has(arguments, &vnc_option);
    const bool opens = arguments_has(arguments, &open_option);
    struct screen screen;
    char path[sizeof "/screen?user=&link=" + sizeof screen.user + sizeof screen.key];
    if (named != NULL && !screen_user_is_valid(user, strlen(user))) {
        return outcome_fail(OUTCOME_USAGE, "--user cannot be `%.100s`: " SCREEN_USER_RULE, user);
    }
    if (is_vnc && opens) {
        return outcome_fail(OUTCOME_USAGE, "--open is for a browser, and does not go with --vnc");
    }
    TRY(system_need_code(cluster, "screen"));
    if (arguments_has(arguments, &install_option)) {
        TRY(screen_install(cluster, user));
    }
    TRY(ask(cluster, is_vnc ? "start" : "link", user, &screen));
    if (screen.refusal[0] != 0) {
        return outcome_fail(OUTCOME_FAILED, "%s has no screen%s%s: %s", cluster->shown,
                            named == NULL ? "" : " for ", user, screen.refusal);
    }
    if (is_vnc) {
        return forward_vnc(cluster, screen.user);
    }
    (void)snprintf(path, sizeof path, "/screen?user=%s&link=%s", screen.user, screen.key);
    return desktop_offer_link(cluster, path, opens);
}

const struct command cmd_screen = {
    .name = "screen",
    .form = "DIR [OPTIONS]",
    .summary = "print a link to a user's graphical session",
    .details = "Starts the session if there is none. The link admits one browser to that screen, "
               "once, within ten minutes. The world needs `create --system desktop` or --install.",
    .options = {&user_option, &open_option, &vnc_option, &install_option},
    .example = "screen demo --open",
    .needs = NEEDS_LINUX,
    .with = screen_command,
};
