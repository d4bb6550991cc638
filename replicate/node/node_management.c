/* The management port's commands (include/agent/management.h). The line comes from outside: bounded, checked, and never a reason to stop. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "include/abi/backlog.h"
#include "include/agent/management.h"
#include "include/release.h"
#include "replicate/decimal.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/image/image_locks.h"

void node_say(const struct node_answer *answer, const char *format, ...)
{
    char line[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    answer->line(answer->context, line);
}

void node_fail(const struct node_answer *answer, enum status status, const char *reason)
{
    node_say(answer, "error %s %s reason %s", status_name(status), status_sentence(status), reason);
}

typedef unsigned long long ull;

static const char *disk_word(enum store_disk disk)
{
    switch (disk) {
    case STORE_DISK_OK:
        return "ok";
    case STORE_DISK_BLANK:
        return "blank";
    case STORE_DISK_CORRUPT:
        return "corrupt";
    case STORE_DISK_FOREIGN:
        return "foreign";
    case STORE_DISK_SMALL:
        return "small";
    case STORE_DISK_FAILED:
        return "failed";
    }
    return "failed";
}

static const char *role_word(enum group_role role)
{
    switch (role) {
    case GROUP_FOLLOWER:
        return "follower";
    case GROUP_CANDIDATE:
        return "candidate";
    case GROUP_LEADER:
        return "leader";
    case GROUP_JOINING:
        return "joining";
    }
    return "joining";
}

static const char *move_word(enum move_state state)
{
    switch (state) {
    case MOVE_IDLE:
        return "idle";
    case MOVE_APPROACHING:
    case MOVE_DRAINING:
    case MOVE_TRANSFERRING:
    case MOVE_AWAY:
        return "under-way";
    case MOVE_DONE:
        return "done";
    case MOVE_FAILED:
        return "failed";
    }
    return "failed";
}

static void say_paging(const struct node *node, const struct node_answer *answer)
{
    struct image_facts cache;
    struct world_paging_facts paging;
    image_facts(world_image(node->world), &cache);
    world_paging_facts(node->world, &paging);
    node_say(answer,
             "paging cache %llu resident %llu unsaved %llu misses %llu misses_per_s %u "
             "waited_ms %llu waiting_percent %u",
             cache.frames * ABI_PAGE_BYTES, cache.resident * ABI_PAGE_BYTES,
             cache.unsaved * ABI_PAGE_BYTES, (ull)paging.misses, (unsigned)paging.misses_per_s,
             (ull)paging.waited_ns / 1000000u, (unsigned)paging.waiting_percent);
}

static void say_paging_metrics(const struct node *node, const struct node_answer *answer)
{
    struct image_facts cache;
    struct world_paging_facts paging;
    image_facts(world_image(node->world), &cache);
    world_paging_facts(node->world, &paging);
    node_say(answer, "metric paging_frames %u", (unsigned)cache.frames);
    node_say(answer, "metric paging_resident_pages %u", (unsigned)cache.resident);
    node_say(answer, "metric paging_unsaved_pages %u", (unsigned)cache.unsaved);
    node_say(answer, "metric paging_locked_pages %u",
             (unsigned)image_locks_facts(world_image(node->world)).locked);
    node_say(answer, "metric paging_lent_frames %u", (unsigned)cache.borrowed);
    node_say(answer, "metric world_damaged_frames %llu", (ull)cache.dropped_frames);
    node_say(answer, "metric world_unseen_writes %llu", (ull)cache.unseen_writes);
    node_say(answer, "metric paging_misses %llu", (ull)paging.misses);
    node_say(answer, "metric paging_stalls %llu", (ull)paging.stalls);
    node_say(answer, "metric paging_reads %llu", (ull)cache.reads);
    node_say(answer, "metric paging_evictions %llu", (ull)cache.evictions);
    node_say(answer, "metric paging_throttles %llu", (ull)paging.throttles);
    node_say(answer, "metric paging_waited_ns %llu", (ull)paging.waited_ns);
    node_say(answer, "metric store_read_blocks %llu", (ull)store_read_blocks(node->store));
    node_say(answer, "metric jobs_capture %llu", (ull)image_jobs_count(world_image(node->world)));
    node_say(answer, "metric jobs_delta %llu", (ull)world_jobs_count(node->world));
    node_say(answer, "metric jobs_checkpoint %llu", (ull)store_jobs_count(node->store));
}

static const char *world_word(const struct node *node, const struct world_facts *world, bool majority)
{
    if (node->filling) {
        return "filling";
    }
    if (world->life == WORLD_LIFE_STOPPED) {
        return "stopped";
    }
    if (world->life == WORLD_LIFE_NONE) {
        return "none";
    }
    if (!world->host) {
        return "standby";
    }
    if (world->paused) {
        return "moving";
    }
    return majority ? "running" : "waiting-commit";
}

const char *node_member_word(const struct group_member_facts *member)
{
    if (member->raft_id == 0) {
        return "none";
    }
    return member->role == DISK_ROLE_VOTER ? "voter" : "standby";
}

/* The release of a peer that is linked; "-": it is not. */
static const char *release_word(const struct node *node, unsigned peer, char word[16])
{
    const struct peers_hello *hello = peers_hello_of(node->peers, peer, PEERS_LANE_RAFT);
    if (hello == NULL) {
        return "-";
    }
    struct release_hello told = release_hello_of(hello->flags);
    snprintf(word, 16, "%u.%u.%u", (unsigned)told.major, (unsigned)told.minor, (unsigned)told.patch);
    return word;
}

static void say_time(const struct node *node, const struct node_answer *answer)
{
    static const char *const sources[] = {"none", "hardware", "server"};
    static const char *const refusals[] = {"none", "denied", "too-often"};
    const struct node_clock *clock = &node->clock;
    const uint8_t *address = clock->server_address;
    char server[24] = "-", heard[24] = "-";
    if (clock->server_port != 0) {
        snprintf(server, sizeof server, "%u.%u.%u.%u:%u", address[0], address[1], address[2], address[3],
                 clock->server_port);
    }
    if (clock->server_heard_ns != 0) {
        uint64_t silent_ns = node_now_ns(node) - clock->server_heard_ns;
        snprintf(heard, sizeof heard, "%llu", (ull)silent_ns / 1000000000u);
    }
    node_say(answer, "time source %s asks %s answered_s %s refusal %s", sources[node_clock_source(node)],
        server, heard, refusals[clock->server_refusal]);
}

static void report_network(const struct node *node, const struct node_answer *answer)
{
    const struct boot_network *network = node->arp.network;
    if (network != NULL && network->vlan.id != 0) {
        node_say(answer, "vlan setting " VLAN_FORMAT, VLAN_FORMAT_ARGUMENTS(&network->vlan));
    } else if (network != NULL) {
        node_say(answer, "vlan setting none");
    }
    if (network != NULL) {
        node_say(answer, "network reach %s",
                 network->ssh_only == BOOT_NETWORK_OFFLINE ? "offline" : "online");
    }
}

static void say_timers(const struct node *node, const struct node_answer *answer)
{
    const struct group_timeout timeout = group_timeout(node->group);
    const char *cause = timeout.is_late ? "late" : "none";
    if (!boot_config_adapts(node->boot)) {
        cause = "fixed";
    } else if (!node_all_are_dedicated(node)) {
        cause = node->machine->is_dedicated ? "peer" : "host";
    }
    node_say(answer, "timers election_ms %u cause %s", (unsigned)timeout.ms, cause);
}

static void report_machine(const struct node *node, const struct node_answer *answer)
{
    if (node->machine->accelerator != NULL) {
        node_say(answer, "machine accelerator %s", node->machine->accelerator);
    }
    if (boot_config_cores(node->boot) > 1) {
        node_say(answer, "cores configured %u online %u", boot_config_cores(node->boot),
                 node->machine->cores != NULL ? node->machine->cores->online : 1);
    }
}

static void say_behind(const struct node *node, const struct node_answer *answer,
                       const struct group_facts *group)
{
    const char *start = group->recovered_max != 0 ? "applying" : "over";
    uint64_t behind_ns = group->behind_ns, done = group->recovered, all = group->recovered_max;
    if (node->filling) {
        uint64_t filling_ns = node_now_ns(node) - node->filling_since_ns;
        behind_ns = behind_ns > filling_ns ? behind_ns : filling_ns;
        start = "filling";
        done = 0;
        all = FIXED_PAGES;
    }
    node_say(answer, "behind ms %llu disk_ms %llu start %s done %llu of %llu", (ull)behind_ns / 1000000u,
        (ull)group->unwritten_ns / 1000000u, start, (ull)done, (ull)all);
    uint64_t age_ns, margin_ns;
    if (!node->filling && !node->blocked.skips &&
        group_is_current(node->group, &age_ns, &margin_ns)) {
        node_say(answer, "current age_ms %llu margin_ms %llu", (ull)age_ns / 1000000u + 1,
                 (ull)margin_ns / 1000000u);
    }
}

static void say_peers(const struct node *node, const struct node_answer *answer)
{
    uint64_t now = node_now_ns(node);
    FOR_EACH_NODE (number, node_peers(node)) {
        struct group_member_facts member;
        group_member(node->group, number, &member);
        uint64_t heard_ms = member.heard_ns == 0 ? 4294967295u : (now - member.heard_ns) / 1000000u;
        char release[16], behind[24] = "-";
        if (member.behind_ns != UINT64_MAX) {
            snprintf(behind, sizeof behind, "%llu", (ull)member.behind_ns / 1000000u);
        }
        node_say(answer, "peer %u link %d heard_ms %llu raft_id %llx role %s match_index %llu release %s behind_ms %s", number,
            member.link ? 1 : 0, (ull)heard_ms, (ull)member.raft_id, node_member_word(&member), (ull)member.match_index,
            release_word(node, number, release), behind);
    }
}

static_assert(ABI_NOTICES_MAX * (ABI_NOTICE_TEXT_BYTES + 32) <= MANAGEMENT_ANSWER_BYTES_MAX - 3072, "3 KB are left for all else");

/* What programs of the world say, whatever that is. */
static void say_notices(const struct node *node, const struct node_answer *answer)
{
    const struct abi_notices *notices = world_notices(node->world);
    struct world_time now;
    world_time(node->world, node_now_ns(node), &now);
    for (unsigned i = 0; notices != NULL && i < ABI_NOTICES_MAX; i++) {
        const struct abi_notice *notice = &notices->notices[i];
        char text[ABI_NOTICE_TEXT_BYTES + 1] = "";
        for (unsigned at = 0; at < ABI_NOTICE_TEXT_BYTES && notice->text[at] != '\0'; at++) {
            text[at] = notice->text[at] >= ' ' && notice->text[at] <= '~' ? notice->text[at] : '?';
        }
        if (text[0] != '\0') {
            node_say(answer, "notice overdue %d reason %s", notice->until_ns != 0 && notice->until_ns < now.world_ns ? 1 : 0, text);
        }
    }
}

static const char *isolation_word(uint32_t isolation)
{
    switch (isolation) {
    case ABI_ISOLATION_ROOTS:
        return "roots";
    case ABI_ISOLATION_FLUSH:
        return "flush";
    case ABI_ISOLATION_UNSAFE:
        return "emulator";
    case ABI_HEALTH_SWITCHED_OFF:
        return "off";
    case ABI_HEALTH_OLD_KERNEL:
        return "old-kernel";
    default:
        return "old-code";
    }
}

static void say_throttled(const struct node_answer *answer, const struct abi_notices *notices)
{
    struct abi_throttled throttled;
    char name[sizeof throttled.name + 1] = "?";
    memcpy(&throttled, notices->reserved, sizeof throttled);
    for (size_t at = 0; at < sizeof throttled.name && throttled.name[at] != '\0'; at++) {
        const char letter = throttled.name[at];
        name[at] = letter > ' ' && letter <= '~' ? letter : '?';
    }
    if (throttled.pid != 0) {
        node_say(answer, "throttled pid %u name %s", (unsigned)throttled.pid, name);
    }
}

static void say_health(const struct node *node, const struct node_answer *answer,
                       const struct world_facts *world)
{
    const struct abi_notices *notices = world_notices(node->world);
    char exhausted[sizeof notices->exhausted + 1] = "-";
    if (notices == NULL || world_abi(node->world) < ABI_VERSION_PROGRAMS) {
        return;
    }
    for (size_t at = 0; at < sizeof notices->exhausted && notices->exhausted[at] != '\0'; at++) {
        const char letter = notices->exhausted[at];
        exhausted[at] = letter > ' ' && letter <= '~' ? letter : '?';
    }
    node_say(answer, "health isolation %s stalled_ms %llu damaged_ms %llu exhausted %s",
             isolation_word(notices->isolation), (ull)(world->stalled_ns / 1000000u),
             (ull)notices->damaged_ms, exhausted);
    say_throttled(answer, notices);
}

static void command_status(struct node *node, const struct node_answer *answer)
{
    struct group_facts group = {.role = GROUP_JOINING};
    struct world_facts world;
    bool part = node->disk == STORE_DISK_OK;
    if (part) {
        group_facts(node->group, &group);
    }
    world_facts(node->world, &world);
    node_say(answer, "version %d", MANAGEMENT_VERSION);
    node_say(answer, "release %s", RELEASE_TEXT);
    node_say(answer, "node %u raft_id %llx incarnation %llx boot %llu uptime_ms %llu", (unsigned)node->boot->node_number, (ull)group.raft_id,
        (ull)group.incarnation, (ull)group.boot_number, (ull)((node_now_ns(node) - node->started_ns) / 1000000u));
    const char *lacks = world_processor_lacks(node->machine, boot_config_abi(node->boot));
    node_say(answer, "processor lacks %s has %llx", lacks != NULL ? lacks : "-",
             (ull)node->features.own);
    node_features_say_status(node, answer);
    node_say(answer, "raft role %s term %llu commit_index %llu applied_index %llu last_index %llu leader %u voter %d majority %d", role_word(group.role),
        (ull)group.term, (ull)group.commit_index, (ull)group.applied_index, (ull)group.last_index, raft_id_node(group.leader_id), group.voter ? 1 : 0,
        group.majority ? 1 : 0);
    node_say(answer, "disk state %s reason %s", group.disk_failed ? "failed" : disk_word(node->disk),
        group.disk_failed ? NODE_WRITE_FAILED : node->disk_reason);
    node_say(answer, "writes bytes %llu flushes %llu", (ull)node->machine->written_bytes,
             (ull)node->machine->flushes);
    if (part) {
        node_say(answer, "disk_health %s takes_us %llu others_us %llu", node_disk_health_word(node->disk_health),
            (ull)disk_watch_median_ns(&node->disk_watch) / 1000u, (ull)node_disk_others_ns(node) / 1000u);
    }
    if (part) {
        node_say(answer, "capabilities %lx all %lx", (unsigned long)node->release.capabilities, (unsigned long)node_capabilities(node));
        node_say(answer, "formats finalized 1 cipher %s", node->keys.uses_aegis ? "aegis" : "chacha");
        say_behind(node, answer, &group);
        say_time(node, answer);
        say_timers(node, answer);
        say_peers(node, answer);
        node_conditions_say_status(node, answer);
    }
    node_roster_report(node, answer);
    node_say(answer, "world main state %s host %d epoch %llu committed %llu digest %016llx resumed %llu reason %s", world_word(node, &world, group.majority),
        world.host ? 1 : 0, (ull)world.epoch, (ull)world.committed, (ull)world.digest, (ull)world.resumed, world.reason);
    node_say(answer, "memory used %llu of %llu", (ull)world.present_pages * ABI_PAGE_BYTES, (ull)world.memory_bytes);
    node_say(answer, "memory room %llu", (ull)node->boot->world_memory_bytes);
    node_site_say_status(node, answer);
    report_network(node, answer);
    report_machine(node, answer);
    say_paging(node, answer);
    repair_say_status(node, answer);
    keeper_say_status(node, answer);
    node_say(answer, "past started_ms %llu takeovers %lu last_ms %llu waited_ms %llu from %u", (ull)node->events.started_ms,
        (unsigned long)node->events.takeovers, (ull)node->events.takeover_ms, (ull)node->events.takeover_waited_ms, node->events.takeover_from);
    say_health(node, answer, &world);
    say_notices(node, answer);
    node_say(answer, "move state %s target %u stopped_us %llu reason %s", move_word(node->move.state), node->move.target,
        (ull)(node->move.stopped_ns / 1000u), node->move.reason);
    if (node->last_words[0] != '\0') {
        node_say(answer, "last_words %s", node->last_words);
    }
    node_say(answer, "ok");
}

static void say_histogram(const struct node_answer *answer, const char *name, const struct histogram *histogram)
{
    enum { FRONT_BYTES = 128, BUCKET_BYTES = 16 };
    char line[FRONT_BYTES + HISTOGRAM_BUCKETS * BUCKET_BYTES];
    int length = snprintf(line, FRONT_BYTES, "histogram %s count %llu sum_ns %llu max_ns %llu buckets", name, (ull)histogram->count,
                          (ull)histogram->sum_ns, (ull)histogram->max_ns);
    char *at = line + length;
    for (unsigned bucket = 0; bucket < HISTOGRAM_BUCKETS; bucket++) {
        if (histogram->buckets[bucket] != 0) {
            at += snprintf(at, BUCKET_BYTES, " %u:%lu", bucket, (unsigned long)histogram->buckets[bucket]);
        }
    }
    answer->line(answer->context, line);
}

static const char *probe_word(enum probe_state state)
{
    switch (state) {
    case PROBE_NONE:
        return "none";
    case PROBE_RUNNING:
        return "running";
    case PROBE_DONE:
        return "done";
    case PROBE_FAILED:
        return "failed";
    }
    return "failed";
}

static void command_probe(struct node *node, const struct node_answer *answer)
{
    const struct probe *probe = &node->probe;
    if (probe->state == PROBE_NONE) {
        node_fail(answer, STATUS_EMPTY, "nothing was measured since this node started");
        return;
    }
    const char *name = node_probe_name(probe->kind);
    node_say(answer, "probe %s state %s batch %lu", name, probe_word(probe->state), (unsigned long)node_probe_batch(probe->kind));
    say_histogram(answer, name, &probe->times);
    node_say(answer, "ok");
}

static void command_probe_begin(struct node *node, const struct node_answer *answer, const char *arguments)
{
    const char *count = strchr(arguments, ' ');
    if (count == NULL || count[1] < '0' || count[1] > '9') {
        node_fail(answer, STATUS_INVALID, "probe takes a name and a number of samples");
        return;
    }
    char name[16]; /* longer than any probe's */
    snprintf(name, sizeof name, "%.*s", (int)(count - arguments), arguments);
    uint64_t samples;
    enum status status = decimal_parse(count + 1, UINT64_MAX, &samples) ? node_probe_begin(node, name, samples) : STATUS_INVALID;
    if (status == STATUS_OK) {
        node_say(answer, "ok");
    } else {
        node_fail(answer, status, "entry, flush, fault, copy, compare, hash, seal, open, memcpy, memcmp, clock, echo, stream, write, bulk, read or gap, and 1 to 100000 samples");
    }
}

static void command_dirty_age(struct node *node, const struct node_answer *answer, const char *argument)
{
    uint64_t age_us;
    if (!decimal_parse(argument, UINT64_MAX, &age_us) || world_set_dirty_age(node->world, age_us) != STATUS_OK) {
        node_fail(answer, STATUS_INVALID, "dirty-age takes 100 to 10000000 microseconds, or 0");
        return;
    }
    node_say(answer, "ok");
}

static void command_keep_checkpoint(struct node *node, const struct node_answer *answer, const char *text)
{
    uint64_t epoch, kept = 0;
    if (strcmp(text, "none") == 0) {
        node_keep_nothing(node);
        node_say(answer, "ok");
        return;
    }
    if (!decimal_parse(text, UINT64_MAX, &epoch) || epoch == 0) {
        node_fail(answer, STATUS_INVALID, "keep-checkpoint takes an epoch from 1 on, or none");
        return;
    }
    enum status status = node_keep_checkpoint(node, epoch, &kept);
    if (status != STATUS_OK) {
        node_fail(answer, status, "it takes a checkpoint from another node, or gives one");
        return;
    }
    node_say(answer, "kept %d epoch %llu", kept != 0 ? 1 : 0, (ull)kept);
    node_say(answer, "ok");
}

/* Asked again until the world is elsewhere, or nobody can take it. */
static void command_leave(struct node *node, const struct node_answer *answer)
{
    node_say(answer, "left %d", node_leave(node) ? 1 : 0);
    node_say(answer, "ok");
}

static void command_time_server(struct node *node, const struct node_answer *answer, const char *text)
{
    uint64_t numbers[5] = {0};
    bool none = strcmp(text, "none") == 0;
    for (unsigned i = 0; i < 5 && !none; i++) {
        if (!decimal_take(&text, i < 4 ? UINT8_MAX : UINT16_MAX, "...:"[i], &numbers[i])) {
            node_fail(answer, STATUS_INVALID, "time-server takes ADDRESS:PORT, or none");
            return;
        }
    }
    const uint8_t address[4] = {(uint8_t)numbers[0], (uint8_t)numbers[1], (uint8_t)numbers[2],
                                (uint8_t)numbers[3]};
    if (node_clock_use_server(node, address, (uint16_t)numbers[4])) {
        node->clock.wall.has_new_server = true;
        node->clock.wall.named_ns = node_now_ns(node);
        node_say(answer, "ok");
    } else {
        node_fail(answer, STATUS_REFUSED, "this machine can ask no time server");
    }
}

static void command_metrics(struct node *node, const struct node_answer *answer)
{
    struct world_facts world;
    world_facts(node->world, &world);
    node_say(answer, "metric world_freezes %llu", (ull)world.freezes);
    node_say(answer, "metric world_freeze_pages %llu", (ull)world.freeze_pages);
    node_say(answer, "metric world_delta_bytes %llu", (ull)world.delta_bytes);
    node_say(answer, "metric world_delta_item_bytes %llu", (ull)world.delta_item_bytes);
    node_say(answer, "metric world_delta_pages %llu", (ull)world.delta_pages);
    node_say(answer, "metric world_delta_runs %llu", (ull)world.delta_runs);
    node_say(answer, "metric world_delta_changed_bytes %llu", (ull)world.delta_changed_bytes);
    node_say(answer, "metric world_write_faults %llu", (ull)world.write_faults);
    node_say(answer, "metric world_dry_runs %llu", (ull)world.dry_runs);
    node_say(answer, "metric world_undone_epochs %llu", (ull)world.undone_epochs);
    node_say(answer, "metric world_frames_in %llu", (ull)world.frames_in);
    node_say(answer, "metric world_frames_dropped %llu", (ull)world.frames_dropped);
    node_say(answer, "metric world_frames_out %llu", (ull)world.frames_out);
    node_say(answer, "metric world_present_pages %u", (unsigned)world.present_pages);
    say_paging_metrics(node, answer);
    if (node->disk == STORE_DISK_OK) {
        struct group_facts group;
        struct peers_counters peers;
        group_facts(node->group, &group);
        peers_count(node->peers, &peers);
        node_say(answer, "metric log_bytes %llu", (ull)group.log_bytes);
        node_say(answer, "metric log_replay_entries %llu", (ull)group.replay_entries);
        node_say(answer, "metric disk_log_bytes %llu", (ull)group.log_written_bytes);
        node_say(answer, "metric disk_vote_bytes %llu", (ull)group.vote_written_bytes);
        node_say(answer, "metric disk_store_bytes %llu", (ull)store_written_bytes(node->store));
        node_say(answer, "metric leader_detections %llu", (ull)group.detections);
        node_say(answer, "metric leader_detection_ns %llu", (ull)group.detection_ns);
        node_say(answer, "metric held_ups %llu", (ull)group.held_ups);
        node_say(answer, "metric held_up_ns %llu", (ull)group.held_up_ns);
        node_say(answer, "metric peers_bytes_sent %llu", (ull)peers.bytes_sent);
        node_say(answer, "metric peers_bytes_received %llu", (ull)peers.bytes_received);
        node_say(answer, "metric peers_bulk_bytes_sent %llu", (ull)peers.bulk_bytes_sent);
        node_say(answer, "metric peers_bulk_bytes_received %llu", (ull)peers.bulk_bytes_received);
        node_say(answer, "metric peers_messages_sent %llu", (ull)peers.messages_sent);
        node_say(answer, "metric peers_messages_received %llu", (ull)peers.messages_received);
        node_say(answer, "metric peers_links_violated %llu", (ull)peers.links_violated);
        node_say(answer, "metric peers_links_silent %llu", (ull)peers.links_silent);
        node_say(answer, "metric peers_hellos_refused %llu", (ull)peers.hellos_refused);
    }
    if (node->machine->cores != NULL) {
        node_cores_report(node, answer);
        say_histogram(answer, "cores_stop", &node->machine->cores->counts.stops);
        say_histogram(answer, "cores_lock", &node->machine->cores->counts.lock_waits);
    }
    const struct world_times *times = world_times(node->world);
    say_histogram(answer, "world_freeze", &times->freeze);
    say_histogram(answer, "world_capture", &times->capture);
    say_histogram(answer, "world_seal", &times->seal);
    say_histogram(answer, "world_full", &times->full);
    say_histogram(answer, "world_commit", &times->commit);
    say_histogram(answer, "world_apply", &times->apply);
    say_histogram(answer, "world_open", &node->open_times);
    node_say(answer, "ok");
}

void node_fail_not_host(const struct node *node, const struct node_answer *answer)
{
    char reason[64];
    snprintf(reason, sizeof reason, "host is node %u", node_leader(node));
    node_fail(answer, STATUS_NOT_LEADER, reason);
}

static void command_move(struct node *node, const struct node_answer *answer, const char *argument)
{
    uint64_t target;
    if (!decimal_parse(argument, UINT64_MAX, &target)) {
        node_fail(answer, STATUS_INVALID, "move takes a node number");
        return;
    }
    if (!world_hosting(node->world)) {
        node_fail_not_host(node, answer);
        return;
    }
    switch (node_move_request(node, target)) {
    case 0:
        node_say(answer, "ok");
        break;
    case 1:
        node->move = (struct move){.state = MOVE_DONE, .target = (unsigned)target};
        node_say(answer, "ok");
        break;
    case -ABI_EINVAL:
        node_fail(answer, STATUS_INVALID, node_move_refusal(node, target));
        break;
    case -ABI_ENOENT:
        node_fail(answer, STATUS_NOT_FOUND, "that node is down or not connected");
        break;
    default:
        node_fail(answer, STATUS_BUSY, "that node is not a voter yet, its disk is not well, its processor lacks features, or a move is under way");
        break;
    }
}

static void command_reset(struct node *node, const struct node_answer *answer)
{
    if (!world_hosting(node->world)) {
        node_fail_not_host(node, answer);
        return;
    }
    struct world_facts world;
    world_facts(node->world, &world);
    if (world.life != WORLD_LIFE_STOPPED || !world_drained(node->world)) {
        node_fail(answer, STATUS_REFUSED, "the world is not stopped: only a stopped world is replaced by a fresh one");
        return;
    }
    if (node->keeper.request.kind == REQUEST_REWIND) {
        node_fail(answer, STATUS_BUSY, "the world goes back to a moment");
        return;
    }
    const struct group_entry entry = {.type = GROUP_ENTRY_RESET, .world = WORLD_NUMBER, .epoch = world.epoch + 1, .part = 0, .parts = 1};
    uint64_t index;
    enum status status = group_submit(node->group, &entry, NULL, &index);
    if (status != STATUS_OK) {
        node_fail(answer, status, "the reset could not be written to the log: try again");
        return;
    }
    node_say(answer, "ok");
}

/* `how`: the argument of `suspend`; NULL: `resume`. */
static void command_suspend(struct node *node, const struct node_answer *answer, const char *how)
{
    const bool is_idle = how != NULL && strcmp(how, "idle") == 0;
    const bool is_hung = how != NULL && strcmp(how, "hung") == 0;
    if (how != NULL && !is_idle && !is_hung && strcmp(how, "now") != 0) {
        node_fail(answer, STATUS_INVALID, "suspend takes idle, now or hung");
        return;
    }
    if (!world_hosting(node->world)) {
        node_fail_not_host(node, answer);
        return;
    }
    if (node->keeper.request.kind == REQUEST_REWIND || node_move_deadline_ns(node) != UINT64_MAX) {
        node_fail(answer, STATUS_BUSY, "a rewind or a move is under way");
        return;
    }
    const char *reason = is_hung ? MANAGEMENT_SUSPENDED_HUNG : MANAGEMENT_SUSPENDED;
    const enum status status =
        how == NULL ? world_resume(node->world) : world_suspend(node->world, reason, is_idle);
    if (status == STATUS_REFUSED) {
        node_fail(answer, status, "there is no world that can run");
        return;
    }
    node_say(answer, "%s %d", how == NULL ? "resumed" : "suspended", status == STATUS_OK);
    node_say(answer, "ok");
}

static void command_grow(struct node *node, const struct node_answer *answer)
{
    enum status status = world_hosting(node->world) ? world_grow(node->world) : STATUS_NOT_LEADER;
    if (status == STATUS_OK) {
        node_say(answer, "ok");
    } else if (status == STATUS_NOT_LEADER) {
        node_fail_not_host(node, answer);
    } else if (status == STATUS_UNSUPPORTED) {
        node_fail(answer, status, "the world's code cannot use that much memory: upgrade it first");
    } else {
        node_fail(answer, status,
             status == STATUS_BUSY ? "it is not committed yet: ask again" : "the world does not run");
    }
}

static void command_resume(struct node *node, const struct node_answer *answer)
{
    command_suspend(node, answer, NULL);
}

static void command_ping(struct node *node, const struct node_answer *answer, const char *text)
{
    (void)node;
    node_say(answer, "pong %s", text);
    node_say(answer, "ok");
}

static void command_stay(struct node *node, const struct node_answer *answer)
{
    node_placement_choose(node);
    node_say(answer, "ok");
}

static void command_accept_features(struct node *node, const struct node_answer *answer)
{
    node_features_accept(node);
    node_say(answer, "ok");
}

static void command_scrub(struct node *node, const struct node_answer *answer)
{
    repair_scrub_now(node);
    node_memory_scrub_now(node);
    node_agreement_acknowledge(node);
    node_say(answer, "ok");
}

/* Each has one handler: for its name alone, for what follows a space, or for the whole line. */
static const struct command {
    const char *name;
    void (*alone)(struct node *node, const struct node_answer *answer);
    void (*with)(struct node *node, const struct node_answer *answer, const char *arguments);
    void (*whole)(struct node *node, const struct node_answer *answer, char *line);
    bool is_always_served; /* also by a node that takes no part */
} commands[] = {
    {"status", .alone = command_status, .is_always_served = true},
    {"metrics", .alone = command_metrics, .is_always_served = true},
    {"probe", .alone = command_probe, .is_always_served = true},
    {"leave", .alone = command_leave, .is_always_served = true},
    {"ping", .with = command_ping, .is_always_served = true},
    {"dirty-age", .with = command_dirty_age, .is_always_served = true},
    {"hold-core", .with = node_cores_hold, .is_always_served = true},
    {"arp", .with = node_arp_command, .is_always_served = true},
    {"time-server", .with = command_time_server, .is_always_served = true},
    {"time-suspended", .with = node_wall_clock_suspended, .is_always_served = true},
    {"roster", .with = node_roster_command, .is_always_served = true},
    {"time-step", .alone = node_wall_clock_step},
    {"stay", .alone = command_stay},
    {"accept-features", .alone = command_accept_features},
    {"grow", .alone = command_grow},
    {"scrub", .alone = command_scrub},
    {"resume", .alone = command_resume},
    {"reset", .alone = command_reset},
    {"probe", .with = command_probe_begin},
    {"keep-checkpoint", .with = command_keep_checkpoint},
    {"move", .with = command_move},
    {"suspend", .with = command_suspend},
    {"site", .with = node_site_command},
    {"moments", .whole = keeper_command},
    {"rewind", .whole = keeper_command},
};

/* False: `line` is not for `command`. */
static bool run_command(struct node *node, const struct node_answer *answer, const struct command *command, char *line)
{
    const size_t length = strcspn(line, " ");
    if (strlen(command->name) != length || memcmp(line, command->name, length) != 0) {
        return false;
    }
    if (!command->is_always_served && !node_takes_part(node)) {
        return false;
    }
    if (command->whole != NULL) {
        command->whole(node, answer, line);
    } else if (command->alone != NULL && line[length] == '\0') {
        command->alone(node, answer);
    } else if (command->with != NULL && line[length] == ' ') {
        command->with(node, answer, line + length + 1);
    } else {
        return false;
    }
    return true;
}

void node_management_line(struct node *node, const char *line, size_t bytes, node_answer_fn *answer_line, void *context)
{
    const struct node_answer answer = {.line = answer_line, .context = context};
    char text[MANAGEMENT_LINE_BYTES_MAX + 1];
    if (bytes > MANAGEMENT_LINE_BYTES_MAX) {
        node_fail(&answer, STATUS_INVALID, "the line is too long");
        return;
    }
    for (size_t i = 0; i < bytes; i++) {
        if (line[i] < ' ' || line[i] > '~') {
            node_fail(&answer, STATUS_INVALID, "the line has other bytes than printable ASCII");
            return;
        }
        text[i] = line[i];
    }
    text[bytes] = '\0';
    for (size_t at = 0; at < sizeof commands / sizeof commands[0]; at++) {
        if (run_command(node, &answer, &commands[at], text)) {
            return;
        }
    }
    node_fail(&answer, STATUS_INVALID, "there is no such command here: status, metrics, probe [NAME COUNT], dirty-age US, keep-checkpoint EPOCH, time-server ADDRESS:PORT, ping TEXT, move N, leave, grow, reset, scrub, moments, rewind TOKEN NUMBER");
}
