#include "cluster-sim/command/nodes/confinement.h"

#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"

/* Without elevateprivileges=deny: QEMU loads the filter before it calls setuid. The filter sets
 * no_new_privs, so the call is useless afterwards. */
#define SANDBOX "on,obsolete=deny,spawn=deny,resourcecontrol=deny"

enum { PROBE_MS = 2000, PROC_FILE_BYTES = 16384 };

/* QEMU checks each option before it reaches -version. Only a refusal counts: a busy host must not
 * cost a node its confinement. */
static bool accepts(const char *qemu, const char *option, const char *value)
{
    const char *const words[] = {qemu, option, value, "-version", NULL};
    const struct child_setup setup = {.has_own_session = true,
                                      .input.path = "/dev/null",
                                      .output.path = "/dev/null",
                                      .errors.path = "/dev/null"};
    const pid_t child = child_start(words, &setup);
    if (child_runs(child, PROBE_MS)) {
        (void)kill(-child, SIGKILL);
        child_kill(child);
        return true;
    }
    const int end = child_wait(child);
    return end <= 0 || end == CHILD_NOT_RUN;
}

/* 0: all are taken. */
static uid_t find_id(const struct cluster *cluster, unsigned node)
{
    const unsigned first = cluster->id[0] * 256u + cluster->id[1];
    for (unsigned slot = first; slot < first + CONFINEMENT_SLOTS; slot++) {
        const uid_t id = CONFINEMENT_ID_FIRST + (slot % CONFINEMENT_SLOTS << 16) +
                         cluster_agent_port(cluster, node);
        if (getpwuid(id) == NULL && getgrgid(id) == NULL) {
            return id;
        }
    }
    return 0;
}

/* In a container, root may lack the id, or the capabilities to take it and to signal it. */
static bool can_use_id(uid_t id)
{
    const pid_t child = child_fork(&(struct child_setup){0});
    if (child == 0) {
        _exit(setgid(id) != 0 || setgroups(1, &id) != 0 || setuid(id) != 0);
    }
    if (child < 0) {
        return true; /* as in `accepts` */
    }
    (void)child_runs(child, PROBE_MS);
    const bool can_signal = kill(child, 0) == 0;
    return child_wait(child) == 0 && can_signal;
}

/* These two fill in an option and its value, or return why there is none. */
static const char *choose_seccomp(const char *qemu, bool has_helper, const char *option[2])
{
    if (has_helper) {
        return "the bridge helper cannot run under one; use --tap";
    }
    if (!accepts(qemu, "-sandbox", SANDBOX)) {
        return "this QEMU refuses -sandbox; use Eidolon's";
    }
    option[0] = "-sandbox";
    option[1] = SANDBOX;
    return NULL;
}

static const char *choose_user(const char *qemu, uid_t id, struct confinement_options *options,
                               const char *option[2])
{
    if (id == 0) {
        return "accounts or groups of this host have all the ids that it can take";
    }
    if (!can_use_id(id)) {
        return "the agent needs CAP_SETUID, CAP_SETGID and CAP_KILL, and all user ids if it runs "
               "in a user namespace";
    }
    (void)snprintf(options->user, sizeof options->user, "user=%u:%u", id, id);
    const char *const spellings[][2] = {
        {"-run-with", options->user},
        {"-runas", options->user + strlen("user=")}, /* before QEMU 9.1 */
    };
    for (size_t at = 0; at < sizeof spellings / sizeof spellings[0]; at++) {
        if (accepts(qemu, spellings[at][0], spellings[at][1])) {
            memcpy(option, spellings[at], sizeof spellings[at]);
            return NULL;
        }
    }
    return "this QEMU refuses -run-with and -runas; use Eidolon's";
}

void confinement_choose(const struct cluster *cluster, unsigned node, const char *qemu,
                        bool has_helper, struct confinement_options *options)
{
    *options = (struct confinement_options){.words = {NULL}};
    const char *reason = choose_seccomp(qemu, has_helper, options->words);
    if (reason != NULL) {
        progress("warning: QEMU of node %u gets no seccomp filter: %s", node, reason);
    }
    const char **rest = options->words + (reason == NULL ? 2 : 0);
    reason = geteuid() == 0 ? choose_user(qemu, find_id(cluster, node), options, rest) : NULL;
    if (reason != NULL) {
        progress("warning: QEMU of node %u stays root: %s", node, reason);
    }
}

static bool read_proc(pid_t pid, const char *name, char text[PROC_FILE_BYTES], size_t *bytes)
{
    char path[64];
    (void)snprintf(path, sizeof path, "/proc/%ld/%s", (long)pid, name);
    return file_read(path, text, PROC_FILE_BYTES, bytes) == 0;
}

struct confinement_gaps confinement_inspect(pid_t qemu)
{
    static const char option[] = "\0-sandbox";
    char status[PROC_FILE_BYTES], words[PROC_FILE_BYTES];
    size_t bytes;
    if (!read_proc(qemu, "status", status, NULL) || !read_proc(qemu, "cmdline", words, &bytes)) {
        return (struct confinement_gaps){0};
    }
    /* The mode alone may come from a filter of the service or of a container. */
    return (struct confinement_gaps){
        .is_root = strstr(status, "\nUid:\t0\t") != NULL,
        .lacks_seccomp = strstr(status, "\nSeccomp:\t2\n") == NULL ||
                         memmem(words, bytes, option, sizeof option) == NULL,
    };
}
