#include "cluster-sim/command/legacy/migration.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/start.h"
#include "cluster-sim/command/legacy/carry/carry.h"
#include "cluster-sim/command/legacy/carry/new_world.h"
#include "cluster-sim/command/legacy/migration_cluster.h"
#include "cluster-sim/command/legacy/migration_hosts.h"
#include "cluster-sim/command/legacy/migration_objects.h"
#include "cluster-sim/command/legacy/migration_words.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/rootfs/inner_cluster.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/sizes.h"
#include "cluster-sim/command/state/swap.h"
#include "include/boot_config.h"

struct wish {
    unsigned world_mib;                  /* 0: it follows from the old world */
    bool is_fresh;                       /* there is no old world, and so no objects */
    const struct create_options *system; /* of new_world_prepare */
};

static struct cluster_status status;

/* --- The old world, while it runs --- */

/* What runs besides the prompts, a line for each session. */
static const char threads_source[] =
    "import eidolon\n"
    "counts = {}\n"
    "for thread in eidolon.threads():\n"
    "    if thread['kind'] == 'thread':\n"
    "        name = thread['session']\n"
    "        counts[name] = counts.get(name, 0) + 1\n"
    "for name in counts:\n"
    "    print('  session %s: %d threads' % (name, counts[name]))\n";

/* The session that looked has no further use. */
static const char forget_source[] =
    "import eidolon\n"
    "if hasattr(eidolon, 'stop') and '" MIGRATION_SESSION "' in eidolon.sessions():\n"
    "    eidolon.stop('" MIGRATION_SESSION "')\n";

static const char refused[] = "the world reported";

/* --- The way of the objects --- */

static volatile sig_atomic_t interrupted;

/* While a world is asked, exec.h passes Ctrl-C on to it, and the answer fails. */
static enum outcome check_interrupt(void)
{
    return interrupted ? outcome_fail(OUTCOME_FAILED, "interrupted") : OUTCOME_OK;
}

/* Interrupt programs as Ctrl-C does, so that they can clean up. */
static const char end_programs_source[] = "import _thread, eidolon, time\n"
                                          "for _ in range(100):\n"
                                          "    left = 0\n"
                                          "    for thread in eidolon.threads():\n"
                                          "        if thread['thread'] != _thread.get_ident():\n"
                                          "            left += thread['kind'] != 'prompt'\n"
                                          "            try:\n"
                                          "                eidolon.end(thread['thread'])\n"
                                          "            except ValueError:\n"
                                          "                pass\n"
                                          "    if not left:\n"
                                          "        break\n"
                                          "    time.sleep(0.1)\n"
                                          "else:\n"
                                          "    raise RuntimeError('a program does not end')\n";

/* Start the cluster in `directory`, and call `work` on it. */
static enum outcome with_world(const struct cluster *cluster, const char *directory,
                               enum outcome (*work)(struct cluster *, struct migration_objects *),
                               struct migration_objects *objects)
{
    static struct cluster inner;
    enum outcome outcome = inner_cluster_run(cluster, "start", directory);
    if (outcome == OUTCOME_OK) {
        outcome = check_interrupt();
    }
    if (outcome == OUTCOME_OK) {
        outcome = cluster_enter(&inner, directory);
    }
    if (outcome == OUTCOME_OK) {
        outcome = work(&inner, objects);
    }
    if (chdir(cluster->directory) != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot enter %s", cluster->shown);
    }
    return outcome;
}

static enum outcome read_old(struct cluster *old, struct migration_objects *objects)
{
    enum outcome outcome = migration_ask(old, MIGRATION_SESSION, end_programs_source, refused);
    return outcome == OUTCOME_OK ? migration_objects_read(old, MIGRATION_READ_WITH_SOURCES, objects)
                                 : outcome;
}

static enum outcome write_new(struct cluster *new, struct migration_objects *objects)
{
    enum outcome outcome = carry_objects(new, objects);
    return outcome == OUTCOME_OK ? migration_ask(new, "main", forget_source, refused) : outcome;
}

/* All that may fail: the old world is stopped and whole, and nothing here changes that. */
static enum outcome carry(const struct cluster *cluster, const struct wish *wish)
{
    struct migration_objects objects = {.file = NULL};
    enum outcome outcome = migration_copy_old(cluster);
    progress("reading the objects of the old world");
    if (outcome == OUTCOME_OK) {
        outcome = with_world(cluster, MIGRATION_OLD, read_old, &objects);
    }
    if (outcome == OUTCOME_OK) {
        outcome = inner_cluster_remove(cluster, MIGRATION_OLD);
    }
    if (outcome == OUTCOME_OK) {
        progress("migrating %u objects to a new world", objects.count - objects.left_out);
        outcome =
            new_world_make(cluster, wish->system,
                           carry_world_mib(cluster->world_memory_mib, wish->world_mib, &objects));
    }
    if (outcome == OUTCOME_OK) {
        outcome = with_world(cluster, MIGRATION_NEW, write_new, &objects);
    }
    migration_objects_free(&objects);
    if (outcome == OUTCOME_OK) {
        outcome = inner_cluster_run(cluster, "stop", MIGRATION_NEW);
    }
    return outcome == OUTCOME_OK ? check_interrupt() : outcome;
}

/* --- Before anything happens --- */

/* Only a world with CPython knows what cannot come into one: it is made for this, and removed. */
static enum outcome try_new_world(const struct cluster *cluster, const struct wish *wish,
                                  struct migration_objects *objects)
{
    int lock;
    enum outcome outcome = swap_lock(cluster, &lock);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    deadline_catch_signals(&interrupted);
    progress("trying them in a new world, while this one keeps running");
    outcome =
        new_world_make_trial(cluster, wish->system,
                             carry_world_mib(cluster->world_memory_mib, wish->world_mib, objects));
    if (outcome == OUTCOME_OK) {
        outcome = with_world(cluster, MIGRATION_NEW, write_new, objects);
    }
    enum outcome removed = inner_cluster_remove(cluster, MIGRATION_NEW);
    deadline_release_signals();
    close(lock);
    return outcome != OUTCOME_OK ? outcome : removed != OUTCOME_OK ? removed : check_interrupt();
}

/* List what cannot come along, and ask. */
static enum outcome ask_user(const struct cluster *cluster, const struct wish *wish)
{
    struct migration_objects objects;
    progress("looking at what the world holds");
    enum outcome outcome = migration_objects_read(cluster, MIGRATION_READ_RUNNING, &objects);
    if (outcome == OUTCOME_OK) {
        progress("%u objects come along. Programs that run, and open connections, end:",
                 objects.count - objects.left_out);
        outcome = migration_ask(cluster, MIGRATION_SESSION, threads_source, refused);
    }
    enum outcome forgotten = migration_ask(cluster, "main", forget_source, refused);
    outcome = outcome != OUTCOME_OK ? outcome : forgotten;
    if (outcome == OUTCOME_OK) {
        outcome = try_new_world(cluster, wish, &objects);
    }
    migration_objects_free(&objects);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    return confirm_ask("Renew the world? It is paused meanwhile.",
                       "not renewed: the world is unchanged");
}

/* --- The whole way --- */

static enum outcome migrate_here(const struct cluster *cluster, const struct wish *wish)
{
    static const struct migration_objects none;
    enum outcome outcome =
        wish->is_fresh ? new_world_make(cluster, wish->system,
                                        carry_world_mib(cluster->world_memory_mib, 0, &none))
                       : carry(cluster, wish);
    return outcome == OUTCOME_OK ? swap_to_new(cluster) : outcome;
}

static enum outcome set_aside(const struct cluster *cluster, const char *directory)
{
    return rename(directory, MIGRATION_AWAY) == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "cannot rename %s/%s: %s", cluster->shown, directory,
                              strerror(errno));
}

/* The same, between two ways over the network. */
static enum outcome migrate_on_hosts(const struct cluster *cluster, const struct wish *wish)
{
    static struct cluster here;
    uint64_t term = status.nodes[status.leader].term;
    if (!wish->is_fresh) {
        progress("the old world comes to this machine");
    }
    enum outcome outcome =
        wish->is_fresh ? migration_fetch_nothing(cluster) : migration_fetch(cluster, &term);
    if (outcome == OUTCOME_OK) {
        outcome = check_interrupt();
    }
    if (outcome == OUTCOME_OK) {
        outcome = cluster_enter(&here, MIGRATION_HERE);
        (void)snprintf(here.shown, sizeof here.shown, "%.*s/" MIGRATION_HERE, PATH_MAX - 32,
                       cluster->shown);
    }
    if (outcome == OUTCOME_OK) {
        outcome = migrate_here(&here, wish);
    }
    if (chdir(cluster->directory) != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot enter %s", cluster->shown);
    }
    if (outcome == OUTCOME_OK) {
        outcome = set_aside(cluster, MIGRATION_HERE "/" MIGRATION_KEPT);
    }
    if (outcome == OUTCOME_OK) {
        progress("the new world goes to the hosts");
        outcome = migration_deliver(cluster, MIGRATION_HERE, term);
    }
    return outcome;
}

/* The world is paused from here on. */
static enum outcome migrate(struct cluster *cluster, const struct wish *wish)
{
    deadline_catch_signals(&interrupted);
    enum outcome outcome = lifecycle_halt(cluster, "stopped by `eidolon world renew`");
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    return placement_of(cluster)->has_local_disks ? migrate_here(cluster, wish)
                                                  : migrate_on_hosts(cluster, wish);
}

/* Each host gets its part of the world that comes, so all have to answer. */
static enum outcome check_hosts(const struct cluster *cluster)
{
    if (!placement_of(cluster)->has_agents) {
        return OUTCOME_OK;
    }
    enum outcome outcome = background_process_need(cluster);
    if (outcome == OUTCOME_OK) {
        status_collect(cluster, &status);
        outcome = agents_require_current(cluster, &status, "world renew", false);
    }
    return outcome == OUTCOME_OK ? agents_drop_bundles(cluster) : outcome;
}

/* The kept world and the new one would both answer to its keys. */
static enum outcome refuse_roster(const struct cluster *cluster)
{
    return cluster->generation == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "`world renew` does not work once a cluster's nodes or keys have "
                              "changed; restore a backup of %s as a new cluster, and renew that",
                              cluster->shown);
}

static enum outcome check(const struct cluster *cluster, const struct wish *wish)
{
    struct cluster new = *cluster;
    new.world_program = BOOT_WORLD_LINUX;
    TRY(refuse_roster(cluster));
    /* A swap that ended before its journal was written has left only these. */
    if (access(MIGRATION_KEPT "/cluster", F_OK) != 0) {
        (void)unlink(MIGRATION_KEPT "/isolated");
        (void)unlink(MIGRATION_KEPT "/isolated.new");
        (void)rmdir(MIGRATION_KEPT);
    }
    if (access(MIGRATION_KEPT, F_OK) == 0) {
        return outcome_fail(
            OUTCOME_FAILED,
            "the world before this one is still kept in %s/" MIGRATION_KEPT
            ", where the next one would be; if nobody needs it any more, remove it: "
            "%s destroy %s/" MIGRATION_KEPT,
            cluster->shown, command_name(), cluster->shown);
    }
    /* It gets what it needs, if that is more. */
    bool is_free = wish->world_mib < COMMAND_WORLD_MEMORY_MIB_MIN;
    enum outcome outcome = is_free ? OUTCOME_OK : sizes_fit_world(&new, wish->world_mib);
    outcome = outcome == OUTCOME_OK ? files_require_room(cluster, "world renew") : outcome;
    return outcome == OUTCOME_OK ? check_hosts(cluster) : outcome;
}

/* Start the cluster as it is now: its sizes may have changed. */
static enum outcome start_again(struct cluster *cluster)
{
    static struct cluster before;
    before = *cluster;
    deadline_extend(DEADLINE_CHANGE_S); /* the interrupted step may have used it up */
    enum outcome outcome = cluster_enter(cluster, before.directory);
    text_copy(cluster->shown, sizeof cluster->shown, before.shown);
    return outcome == OUTCOME_OK ? start_cluster(cluster, START_WHILE_PROGRESS, migration_afresh)
                                 : outcome;
}

enum outcome migration_command(struct cluster *cluster, unsigned world_mib, enum profile profile,
                               bool yes)
{
    struct create_options system;
    const struct wish wish = {.world_mib = world_mib, .system = &system};
    int lock = -1;
    enum outcome outcome = inner_cluster_tidy(cluster, false);
    if (outcome == OUTCOME_OK) {
        outcome = check(cluster, &wish);
    }
    if (outcome == OUTCOME_OK) {
        outcome = status_await_world(cluster, &status, "world renew", 0);
    }
    if (outcome == OUTCOME_OK) {
        outcome = new_world_prepare(cluster, profile, &system);
    }
    if (outcome == OUTCOME_OK && !yes) {
        outcome = ask_user(cluster, &wish);
    }
    if (outcome == OUTCOME_OK) {
        outcome = swap_lock(cluster, &lock);
    }
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    outcome = migrate(cluster, &wish);
    close(lock);
    if (outcome != OUTCOME_OK) {
        progress("the old world continues");
    }
    enum outcome started = start_again(cluster);
    if (started != OUTCOME_OK && started != OUTCOME_DEGRADED) {
        return OUTCOME_FAILED;
    }
    if (outcome == OUTCOME_OK) {
        printf("the world is renewed\n");
        progress("the old one is kept, stopped, as a cluster of its own: %s/" MIGRATION_KEPT
                 "; back to it: %s world renew %s --back; remove it: %s destroy %s/" MIGRATION_KEPT,
                 cluster->shown, command_name(), cluster->shown, command_name(), cluster->shown);
    }
    return outcome != OUTCOME_OK ? outcome : started;
}

enum outcome migration_afresh(struct cluster *cluster)
{
    struct create_options system;
    const struct wish wish = {.is_fresh = true, .system = &system};
    int lock = -1;
    progress(
        "this release cannot create a world of the older kind: the cluster gets the small system");
    status_collect(cluster, &status);
    enum outcome outcome = check(cluster, &wish);
    outcome = outcome == OUTCOME_OK ? new_world_prepare(cluster, PROFILE_PYTHON, &system) : outcome;
    outcome = outcome == OUTCOME_OK ? swap_lock(cluster, &lock) : outcome;
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    outcome = migrate(cluster, &wish);
    close(lock);
    return outcome == OUTCOME_OK ? start_again(cluster) : outcome;
}

/* --- Back --- */

static enum outcome go_back_on_hosts(const struct cluster *cluster)
{
    uint64_t term;
    progress("the newer world comes to this machine");
    enum outcome outcome = migration_fetch(cluster, &term);
    if (outcome == OUTCOME_OK) {
        outcome = set_aside(cluster, MIGRATION_HERE);
    }
    if (outcome == OUTCOME_OK) {
        progress("the old world goes to the hosts");
        outcome = migration_deliver(cluster, MIGRATION_KEPT, term);
    }
    return outcome;
}

enum outcome migration_back(struct cluster *cluster)
{
    if (access(MIGRATION_KEPT "/cluster", F_OK) != 0) {
        return outcome_fail(OUTCOME_FAILED, "%s has no older world: there is no %s/" MIGRATION_KEPT,
                            cluster->shown, cluster->shown);
    }
    TRY(refuse_roster(cluster));
    int lock;
    enum outcome outcome = inner_cluster_tidy(cluster, false);
    outcome = outcome == OUTCOME_OK ? files_require_room(cluster, "world renew") : outcome;
    if (outcome == OUTCOME_OK) {
        outcome = check_hosts(cluster);
    }
    if (outcome == OUTCOME_OK) {
        outcome = swap_lock(cluster, &lock);
    }
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    outcome = inner_cluster_run(cluster, "stop", MIGRATION_KEPT);
    if (outcome == OUTCOME_OK) {
        outcome = lifecycle_halt(cluster, "stopped by `eidolon world renew`");
    }
    if (outcome == OUTCOME_OK) {
        outcome =
            placement_of(cluster)->has_local_disks ? swap_back(cluster) : go_back_on_hosts(cluster);
    }
    close(lock);
    enum outcome started = start_again(cluster);
    if (outcome == OUTCOME_OK && (started == OUTCOME_OK || started == OUTCOME_DEGRADED)) {
        printf("the old world is back; the newer one is kept in %s/" MIGRATION_KEPT "\n",
               cluster->shown);
    }
    return outcome != OUTCOME_OK ? outcome : started;
}
