#include "cluster-sim/command/nodes/operation.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/thread.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/operation_file.h"
#include "cluster-sim/command/state/placement.h"
#include "include/disk/hash64.h"

enum { RENEW_MS = 2000, POLL_MS = 250, RIVALS_MAX = 8, BASE64 = sodium_base64_VARIANT_ORIGINAL };

static_assert(OPERATION_LEASE_MS > 3 * (RENEW_MS + COMMAND_STATUS_DEADLINE_MS), "two may be lost");

/* Any other verb leaves no words, and is no repair. */
static const struct verb {
    const char *name;
    enum operation_kind kind;
    bool is_repair;
} verbs[] = {
    {"node add", OPERATION_MEMBERS, false},    {"node remove", OPERATION_MEMBERS, true},
    {"node replace", OPERATION_MEMBERS, true}, {"node set", OPERATION_NODE, true},
    {"network set", OPERATION_SETTINGS, true}, {"vlan", OPERATION_SETTINGS, false},
    {"ntp", OPERATION_SETTINGS, false},        {"resize", OPERATION_SIZES, false},
    {"upgrade", OPERATION_UPGRADE, false},     {"keys rotate", OPERATION_KINDS, true},
    {"admin remove", OPERATION_KINDS, true},   {"admin recover", OPERATION_KINDS, true},
    {"object upgrade", OPERATION_KINDS, true}, {"world reboot --cold", OPERATION_KINDS, true},
    {"rewind --keep", OPERATION_KINDS, true},
};

/* `host drain` claims several clusters. They last until the process ends. */
static struct claim {
    struct claim *next;
    struct cluster cluster;
    uint64_t holder;
    int directory;
    pid_t process;
    struct background_call calls[COMMAND_NODES_MAX]; /* of its thread */
} * claims;

/* What DIR and the agents have. */
struct view {
    struct agent_operation newest;
    uint64_t holder; /* this directory's */
    node_set answered;
    uint64_t oldest;   /* revision of an agent */
    unsigned lease_ms; /* the longest */
};

static struct verb find_verb(const char *name)
{
    for (size_t at = 0; at < sizeof verbs / sizeof verbs[0]; at++) {
        if (strcmp(verbs[at].name, name) == 0) {
            return verbs[at];
        }
    }
    return (struct verb){name, OPERATION_KINDS, false};
}

static bool begins_with(const char *text, const char *words)
{
    const size_t bytes = strlen(words);
    return strncmp(text, words, bytes) == 0 && (text[bytes] == ' ' || text[bytes] == '\0');
}

/* --- Reading --- */

/* A copy of the directory is another holder, also on a clone of this machine. */
static uint64_t identify_directory(void)
{
    char boot[64] = "";
    struct stat about = {0};
    if (file_read("/proc/sys/kernel/random/boot_id", boot, sizeof boot, NULL) != 0) {
        (void)gethostname(boot, sizeof boot);
    }
    (void)stat(".", &about);
    const uint64_t place[] = {about.st_dev, about.st_ino};
    return hash64(hash64(0, boot, sizeof boot), place, sizeof place) >> 1 | 1;
}

/* Users type these words, and an agent may lie. */
static void make_safe(char *text, size_t bytes)
{
    text[bytes - 1] = '\0';
    for (char *at = text; *at != '\0'; at++) {
        *at = isalnum((unsigned char)*at) || strchr(" ._/:@=+,-", *at) != NULL ? *at : '?';
    }
}

static bool decode(const struct background_call *call, struct agent_operation *record,
                   unsigned *lease_ms)
{
    int used = 0;
    size_t bytes = 0;
    if (call->status != STATUS_OK ||
        sscanf(call->text, "lease left_ms %9u data %n", lease_ms, &used) != 1) {
        return false;
    }
    const char *text = call->text + used;
    return sodium_base642bin((uint8_t *)record, sizeof *record, text, strcspn(text, "\n"), NULL,
                             &bytes, NULL, BASE64) == 0 &&
           bytes == sizeof *record && record->revision < INT64_MAX;
}

static void read_view(const struct cluster *cluster, node_set nodes, struct view *view)
{
    static struct background_call calls[COMMAND_NODES_MAX];
    struct agent_operation *newest = &view->newest, record;
    *view = (struct view){.holder = identify_directory(), .oldest = UINT64_MAX};
    const bool has_file = operation_file_read(newest) == 0;
    nodes = placement_of(cluster)->has_agents ? nodes : 0;
    node_request_all(calls, nodes, COMMAND_STATUS_DEADLINE_MS, "agent operation");
    FOR_EACH_NODE (node, nodes) {
        unsigned lease_ms;
        if (decode(&calls[node - 1], &record, &lease_ms)) {
            view->answered |= node_set_of(node);
            view->oldest = record.revision < view->oldest ? record.revision : view->oldest;
            view->lease_ms = lease_ms > view->lease_ms ? lease_ms : view->lease_ms;
            *newest = record.revision > newest->revision ? record : *newest;
        }
    }
    operation_file_add_older(cluster, !has_file, newest);
    make_safe(newest->verb, sizeof newest->verb);
    make_safe(newest->machine, sizeof newest->machine);
    for (unsigned kind = 0; kind < OPERATION_KINDS; kind++) {
        make_safe(newest->unfinished[kind], OPERATION_WORDS_BYTES);
    }
}

static bool runs_elsewhere(const struct view *view)
{
    return view->newest.holder != 0 && view->newest.holder != view->holder && view->lease_ms > 0;
}

/* Unlike flock, this test cannot make a command fail that takes the lock at that instant. */
static bool runs_here(void)
{
    struct flock range = {.l_type = F_WRLCK};
    const int lock = open(OPERATION_LOCK_FILE, O_RDONLY | O_CLOEXEC);
    if (lock < 0) {
        return false;
    }
    const bool is_held = fcntl(lock, F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK;
    close(lock);
    return is_held;
}

void operation_look(const struct cluster *cluster, node_set nodes, struct agent_operation *record)
{
    struct view view;
    const bool ran_here = runs_here(); /* it may end while the record is read, or begin */
    read_view(cluster, nodes, &view);
    *record = view.newest;
    if (!runs_elsewhere(&view) && (record->holder != view.holder || !(ran_here || runs_here()))) {
        record->holder = 0;
    }
}

bool operation_is_unfinished(const struct cluster *cluster, node_set nodes,
                             enum operation_kind kind)
{
    struct view view;
    read_view(cluster, nodes, &view);
    return view.newest.unfinished[kind][0] != '\0';
}

enum operation_kind operation_find_abandoned(const struct agent_operation *record)
{
    const enum operation_kind running =
        record->holder != 0 ? find_verb(record->verb).kind : OPERATION_KINDS;
    enum operation_kind kind = 0;
    while (kind < OPERATION_KINDS && (record->unfinished[kind][0] == '\0' || kind == running)) {
        kind++;
    }
    return kind;
}

/* --- Writing --- */

/* Store view->newest under the next revision, whose low bits are random so that rivals differ.
 * DIR's copy alone keeps its revision, or it could outrank what other directories store meanwhile.
 * Returns 0 if any copy has it, EBUSY if a rival was first, or the errno value of DIR's copy. */
static int write_view(struct view *view)
{
    static struct background_call call;
    struct agent_operation *record = &view->newest;
    char text[sodium_base64_ENCODED_LEN(sizeof *record, BASE64)];
    uint16_t random = 0;
    int error = secrets_draw_bytes(&random, sizeof random);
    if (error != 0) {
        return error;
    }
    record->previous = record->revision;
    record->revision = (record->revision | UINT16_MAX) + 1 + random;
    sodium_bin2base64(text, sizeof text, (const uint8_t *)record, sizeof *record, BASE64);
    bool is_stored = false;
    FOR_EACH_NODE (node, view->answered) {
        const enum status status = node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS,
                                                "agent operation set %s", text);
        if (status == STATUS_STALE) {
            return EBUSY;
        }
        is_stored |= status == STATUS_OK;
    }
    record->revision = is_stored ? record->revision : record->previous;
    error = operation_file_write(record);
    return is_stored ? 0 : error;
}

static void set_holder(struct view *view, const char *verb)
{
    struct agent_operation *record = &view->newest;
    char machine[HOST_NAME_MAX + 1] = "";
    (void)gethostname(machine, sizeof machine);
    record->holder = view->holder;
    text_copy(record->verb, sizeof record->verb, verb);
    text_copy(record->machine, sizeof record->machine, machine);
}

/* `words`: what finishes the verb's kind from now on. */
static enum outcome update(const struct cluster *cluster, const char *verb, const char *words)
{
    const enum operation_kind kind = find_verb(verb).kind;
    struct view view;
    read_view(cluster, cluster->members, &view);
    const struct agent_operation before = view.newest;
    int error = runs_elsewhere(&view) ? EBUSY : 0;
    set_holder(&view, verb);
    if (kind != OPERATION_KINDS) {
        text_copy(view.newest.unfinished[kind], OPERATION_WORDS_BYTES, words);
    }
    if (error == 0 &&
        (view.oldest < before.revision || memcmp(&before, &view.newest, sizeof before) != 0)) {
        error = write_view(&view);
    }
    if (error == EBUSY) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s stopped: it was silent for too long, and a command in another "
                            "directory has taken over; look at: %s status %s",
                            verb, command_name(), cluster->shown);
    }
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, OPERATION_FILE, error);
}

enum outcome operation_step(const struct cluster *cluster, const char *verb, const char *options)
{
    char words[OPERATION_WORDS_BYTES];
    if (snprintf(words, sizeof words, "%s DIR%s", verb, options) >= (int)sizeof words) {
        (void)snprintf(words, sizeof words, "%s DIR ...", verb);
    }
    make_safe(words, sizeof words);
    return update(cluster, verb, words);
}

enum outcome operation_done(const struct cluster *cluster, const char *verb)
{
    if (find_verb(verb).kind == OPERATION_SIZES) {
        unlink(RESIZING_FILE);
    }
    return update(cluster, verb, "");
}

enum outcome operation_drop(const struct cluster *cluster, const char *verb, const char *options)
{
    struct view view;
    char words[OPERATION_WORDS_BYTES];
    (void)snprintf(words, sizeof words, "%s DIR%s", verb, options);
    make_safe(words, sizeof words);
    read_view(cluster, cluster->members, &view);
    return begins_with(view.newest.unfinished[find_verb(verb).kind], words)
               ? operation_done(cluster, verb)
               : OUTCOME_OK;
}

/* --- Claims --- */

/* Members may change meanwhile; the background process refuses the other numbers. */
static void *renew(void *context)
{
    struct claim *claim = context;
    char request[48];
    /* The command may change its working directory. */
    if (unshare(CLONE_FS) != 0 || fchdir(claim->directory) != 0) {
        progress("warning: other directories will take this command for abandoned: %s",
                 strerror(errno));
        return NULL;
    }
    (void)snprintf(request, sizeof request, "agent operation renew %" PRIu64, claim->holder);
    for (;;) {
        sleep_ms(RENEW_MS);
        node_request_all(claim->calls, node_set_up_to(COMMAND_NODES_MAX),
                         COMMAND_STATUS_DEADLINE_MS, request);
    }
}

/* Only spares other directories the wait for the lease, so a failure does no harm. */
static void release_claims(void)
{
    for (const struct claim *claim = claims; claim != NULL; claim = claim->next) {
        struct view view;
        if (claim->process != getpid() || !placement_of(&claim->cluster)->has_agents ||
            fchdir(claim->directory) != 0) {
            continue;
        }
        read_view(&claim->cluster, node_set_up_to(COMMAND_NODES_MAX), &view);
        if (view.newest.holder == claim->holder) {
            view.newest.holder = 0;
            (void)write_view(&view);
        }
    }
}

static enum outcome add_claim(const struct cluster *cluster)
{
    pthread_t thread;
    struct claim *claim = malloc(sizeof *claim);
    if (claim == NULL || (claims == NULL && atexit(release_claims) != 0)) {
        free(claim);
        return outcome_fail(OUTCOME_FAILED, "out of memory; nothing was changed");
    }
    claim->next = claims;
    claim->cluster = *cluster;
    claim->holder = identify_directory();
    claim->directory = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);
    claim->process = getpid();
    claims = claim;
    return !placement_of(cluster)->has_agents || thread_begin(&thread, renew, claim)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "cannot start a thread; nothing was changed");
}

static enum outcome refuse_running(const struct cluster *cluster, const char *verb,
                                   const struct agent_operation *record)
{
    const bool is_known = record->holder != 0;
    return outcome_fail(OUTCOME_FAILED,
                        "%s refused: another change of %s is in progress%s%s%s%s; wait for it or "
                        "end it, then try again",
                        verb, cluster->shown, is_known ? ": " : "", is_known ? record->verb : "",
                        is_known ? ", on " : "", is_known ? record->machine : "");
}

/* The descriptor stays open. */
static enum outcome lock_directory(const struct cluster *cluster, const char *verb)
{
    struct flock range = {.l_type = F_WRLCK};
    struct agent_operation record;
    const int lock = open(OPERATION_LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) == 0 && fcntl(lock, F_OFD_SETLK, &range) == 0) {
        return OUTCOME_OK;
    }
    const int error = errno;
    if (lock >= 0) {
        close(lock);
    }
    if (error != EWOULDBLOCK) {
        return outcome_fail(OUTCOME_FAILED, "cannot lock %s/" OPERATION_LOCK_FILE ": %s",
                            cluster->shown, strerror(error));
    }
    operation_look(cluster, 0, &record);
    return refuse_running(cluster, verb, &record);
}

/* A command that was killed looks like a running one until its lease ends. */
static enum outcome await_other_directory(const struct cluster *cluster, struct verb verb,
                                          struct view *view)
{
    read_view(cluster, cluster->members, view);
    if (runs_elsewhere(view)) {
        progress("waiting for `%s`, which was started on %s", view->newest.verb,
                 view->newest.machine);
    }
    const uint64_t deadline_ms = clock_ms() + OPERATION_LEASE_MS + RENEW_MS;
    while (runs_elsewhere(view)) {
        if (!verb.is_repair && clock_ms() + view->lease_ms > deadline_ms) {
            return refuse_running(cluster, verb.name, &view->newest);
        }
        sleep_ms(POLL_MS);
        read_view(cluster, cluster->members, view);
    }
    return OUTCOME_OK;
}

static enum outcome refuse_abandoned(const struct cluster *cluster, struct verb verb,
                                     struct agent_operation record)
{
    record.holder = 0;
    const enum operation_kind kind = operation_find_abandoned(&record);
    if (kind == OPERATION_KINDS || verb.is_repair ||
        (verb.kind != OPERATION_KINDS && begins_with(record.unfinished[verb.kind], verb.name))) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s refused: `%s` is unfinished; nothing was changed; how to finish or "
                        "undo it: %s status %s",
                        verb.name, record.unfinished[kind], command_name(), cluster->shown);
}

static enum outcome claim(const struct cluster *cluster, struct verb verb)
{
    struct view view;
    for (const struct claim *own = claims; own != NULL; own = own->next) {
        if (own->holder == identify_directory()) {
            return OUTCOME_OK;
        }
    }
    TRY(lock_directory(cluster, verb.name));
    /* Nothing is unfinished yet, so a full disk need not stop a repair here. */
    for (unsigned rival = 0; rival < RIVALS_MAX; rival++) {
        TRY(await_other_directory(cluster, verb, &view));
        TRY(refuse_abandoned(cluster, verb, view.newest));
        set_holder(&view, verb.name);
        if (write_view(&view) != EBUSY) {
            return add_claim(cluster);
        }
    }
    return refuse_running(cluster, verb.name, &(struct agent_operation){0});
}

enum outcome operation_claim(const struct cluster *cluster, const char *verb)
{
    return claim(cluster, find_verb(verb));
}

enum outcome operation_claim_repair(const struct cluster *cluster, const char *verb)
{
    return claim(cluster, (struct verb){verb, find_verb(verb).kind, true});
}
