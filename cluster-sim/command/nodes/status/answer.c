/* Parses a node's answer to `status` (include/agent/management.h). Unknown lines and keys are
 * ignored, and a missing or malformed value is empty or 0. */
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "include/agent/management.h"
#include "include/release.h"

enum { LINE_BYTES = 1024 };

enum value_type {
    VALUE_NUMBER,
    VALUE_UNSIGNED,
    VALUE_FLAG,
    VALUE_WORD,
    VALUE_LIST,    /* a word in which `-` stands for nothing */
    VALUE_TEXT,    /* the rest of the line */
    VALUE_PRESENT, /* true if the line is there */
};

#define MEMBER(member) (((struct node_status *)0)->member)
#define AS(type, member) type, offsetof(struct node_status, member), sizeof MEMBER(member)
#define TO(member) \
    AS(_Generic(MEMBER(member), \
           uint64_t: VALUE_NUMBER, \
           unsigned: VALUE_UNSIGNED, \
           bool: VALUE_FLAG, \
           char *: VALUE_WORD), \
       member)

/* In the line that starts with the words `line`, the value after `key` goes to a member. */
static const struct answer_field {
    const char *line, *key;
    enum value_type type;
    size_t offset, bytes;
} fields[] = {
    {"release", "release", TO(release)},
    {"node", "incarnation", TO(incarnation)},
    {"node", "boot", TO(boot)},
    {"node", "uptime_ms", TO(uptime_ms)},
    {"formats", "finalized", TO(is_finalized)},
    {"processor", "lacks", AS(VALUE_LIST, lacks)},
    {"features", "missing", AS(VALUE_TEXT, missing_features)},
    {"raft", "role", TO(role)},
    {"raft", "term", TO(term)},
    {"raft", "commit_index", TO(commit_index)},
    {"raft", "applied_index", TO(applied_index)},
    {"raft", "last_index", TO(last_index)},
    {"raft", "leader", TO(leader)},
    {"raft", "voter", TO(voter)},
    {"raft", "majority", TO(majority)},
    {"disk", "state", TO(disk_state)},
    {"disk_health", "disk_health", TO(disk_health)},
    {"disk_health", "takes_us", TO(disk_takes_us)},
    {"disk_health", "others_us", TO(disk_others_us)},
    {"writes", "", AS(VALUE_PRESENT, store.has_writes)},
    {"writes", "bytes", TO(store.written_bytes)},
    {"writes", "flushes", TO(store.flushes)},
    {"behind", "", AS(VALUE_PRESENT, tells_behind)},
    {"behind", "ms", TO(own_behind_ms)},
    {"behind", "disk_ms", TO(disk_behind_ms)},
    {"behind", "start", TO(start)},
    {"behind", "done", TO(start_done)},
    {"behind", "of", TO(start_all)},
    {"time", "source", TO(time_source)},
    {"time", "asks", TO(time_server)},
    {"time", "refusal", TO(time_refusal)},
    {"machine", "accelerator", TO(accelerator)},
    {"timers", "election_ms", TO(election_timeout_ms)},
    {"timers", "cause", TO(timers_cause)},
    {"cores", "configured", TO(cores_configured)},
    {"cores", "online", TO(cores_online)},
    {"vlan", "setting", TO(vlan)},
    {"network", "reach", TO(reach)},
    {"world", "world", TO(world_name)},
    {"world", "state", TO(world_state)},
    {"world", "host", TO(world_host)},
    {"world", "epoch", TO(world_epoch)},
    {"world", "committed", TO(world_committed)},
    {"world", "resumed", TO(world_resumed)},
    {"world", "digest", TO(world_digest)},
    {"world", "reason", AS(VALUE_TEXT, world_reason)},
    {"health", "isolation", TO(health.isolation)},
    {"health", "stalled_ms", TO(health.stalled_ms)},
    {"health", "damaged_ms", TO(health.damaged_ms)},
    {"health", "exhausted", AS(VALUE_LIST, health.exhausted)},
    {"throttled", "pid", TO(health.throttled_pid)},
    {"throttled", "name", TO(health.throttled)},
    {"move", "state", TO(move_state)},
    {"move", "stopped_us", TO(move_stopped_us)},
    {"move", "reason", AS(VALUE_TEXT, move_reason)},
    {"last_words", "last_words", AS(VALUE_TEXT, last_words)},
    {"past", "", AS(VALUE_PRESENT, past.reported)},
    {"past", "started_ms", TO(past.up_since_ms)},
    {"past", "takeovers", TO(past.takeovers)},
    {"past", "last_ms", TO(past.takeover_ms)},
    {"past", "waited_ms", TO(past.takeover_waited_ms)},
    {"past", "from", TO(past.takeover_from)},
    {"memory used", "used", TO(past.memory_used)},
    {"memory used", "of", TO(past.memory_bytes)},
    {"memory room", "room", TO(past.memory_room)},
    {"cold_reboot", "point", TO(past.cold_point)},
    {"restorable", "since_ms", TO(past.oldest_point_ms)},
    {"history", "disk", TO(past.disk_bytes)},
    {"history", "free", TO(past.free_bytes)},
    {"history", "lost", TO(past.lost_points)},
    {"history", "oldest", TO(past.oldest_lost)},
    {"paging", "", AS(VALUE_PRESENT, store.has_paging)},
    {"paging", "cache", TO(store.cache_bytes)},
    {"paging", "resident", TO(store.resident_bytes)},
    {"paging", "unsaved", TO(store.unsaved_bytes)},
    {"paging", "misses", TO(store.misses)},
    {"paging", "misses_per_s", TO(store.misses_per_s)},
    {"paging", "waited_ms", TO(store.waited_ms)},
    {"paging", "waiting_percent", TO(store.waiting_percent)},
    {"store", "", AS(VALUE_PRESENT, store.has_store)},
    {"store", "scrubbed_ms", TO(store.scrubbed_ms)},
    {"store", "scrubbing", TO(store.scrubbing)},
    {"store", "scrub_done", TO(store.scrub_done)},
    {"store", "scrub_blocks", TO(store.scrub_blocks)},
    {"store", "repaired", TO(store.repaired)},
    {"store", "lost", TO(store.lost)},
    {"store", "damaged", TO(store.damaged)},
    {"store", "catchup_done", TO(store.catchup_done)},
    {"store", "catchup_left", TO(store.catchup_left)},
    {"store", "catchup_ms", TO(store.catchup_ms)},
};

/* --- Values --- */

static bool starts_with(const char *text, const char *words)
{
    const size_t bytes = strlen(words);
    return strncmp(text, words, bytes) == 0 && text[bytes] == ' ';
}

/* The rest of `line` after `key`; empty if that is absent. The text after `reason` has no keys. */
static const char *text_of(const char *line, const char *key)
{
    const char *at = line;
    while (!starts_with(at, key)) {
        if (starts_with(at, "reason") || (at = strchr(at, ' ')) == NULL) {
            return "";
        }
        at++;
    }
    return at + strlen(key) + 1;
}

static void get_word(const char *line, const char *key, char *word, size_t bytes)
{
    const char *text = text_of(line, key);
    (void)snprintf(word, bytes, "%.*s", (int)strcspn(text, " "), text);
}

static bool has_word(const char *line, const char *key, const char *wanted)
{
    char word[STATUS_WORD_BYTES];
    get_word(line, key, word, sizeof word);
    return strcmp(word, wanted) == 0;
}

static bool get_number(const char *line, const char *key, uint64_t *number)
{
    char word[STATUS_WORD_BYTES];
    get_word(line, key, word, sizeof word);
    return parse_number(word, 0, INT64_MAX, number);
}

static uint64_t number_of(const char *line, const char *key)
{
    uint64_t number;
    return get_number(line, key, &number) ? number : 0;
}

static void take_field(struct node_status *node, const struct answer_field *field, const char *line)
{
    void *member = (char *)node + field->offset;
    const uint64_t number = number_of(line, field->key);
    switch (field->type) {
    case VALUE_NUMBER:
        *(uint64_t *)member = number;
        break;
    case VALUE_UNSIGNED:
        *(unsigned *)member = number <= UINT32_MAX ? (unsigned)number : 0;
        break;
    case VALUE_FLAG:
        *(bool *)member = number == 1;
        break;
    case VALUE_WORD:
        get_word(line, field->key, member, field->bytes);
        break;
    case VALUE_LIST:
        get_word(has_word(line, field->key, "-") ? "" : line, field->key, member, field->bytes);
        break;
    case VALUE_TEXT:
        text_copy(member, field->bytes, text_of(line, field->key));
        break;
    case VALUE_PRESENT:
        *(bool *)member = true;
        break;
    }
}

/* --- Lines that repeat, or need more than a copy --- */

static void take_processor(struct node_status *node, const char *line)
{
    (void)sscanf(text_of(line, "has"), "%16" SCNx64, &node->cpu_features);
}

static void take_disk(struct node_status *node, const char *line)
{
    const char *reason = text_of(line, "reason");
    char state[STATUS_WORD_BYTES];
    get_word(line, "state", state, sizeof state);
    if (strstr(reason, MANAGEMENT_DISK_INTACT) != NULL) {
        text_copy(node->reason, sizeof node->reason, reason);
    } else if (strcmp(state, "ok") != 0) {
        (void)snprintf(node->reason, sizeof node->reason, "disk %s%s%.250s", state,
                       reason[0] != 0 ? ": " : "", reason);
    }
}

static void take_peer(struct node_status *node, const char *line)
{
    const uint64_t number = number_of(line, "peer"), heard_ms = number_of(line, "heard_ms");
    if (number < 1 || number > COMMAND_NODES_MAX) {
        return;
    }
    struct node_peer *peer = &node->peers[number];
    peer->known = true;
    peer->link = number_of(line, "link") == 1;
    peer->silent_ms = heard_ms == UINT32_MAX ? node->uptime_ms : heard_ms;
    peer->is_voter = has_word(line, "role", "voter");
    peer->is_unmatched = number_of(line, "match_index") == 0;
    peer->behind_known = get_number(line, "behind_ms", &peer->behind_ms);
}

static void take_condition(struct node_status *node, const char *line)
{
    for (enum condition_kind kind = 0; kind < CONDITION_KINDS; kind++) {
        if (has_word(line, "kind", condition_types[kind].name)) {
            text_copy(node->conditions[kind].text, CONDITION_TEXT_BYTES, text_of(line, "reason"));
        }
    }
}

static void take_notice(struct node_status *node, const char *line)
{
    if (node->notice_count == ABI_NOTICES_MAX) {
        return;
    }
    struct world_notice *notice = &node->notices[node->notice_count++];
    notice->overdue = number_of(line, "overdue") == 1;
    text_copy(notice->text, sizeof notice->text, text_of(line, "reason"));
    if (starts_with(notice->text, "- objects")) {
        node->health.objects_lost_ms = number_of(notice->text, "lost_ms");
        node->health.objects_point = number_of(notice->text, "point");
        node->health.objects_upgrading = number_of(notice->text, "upgrade") == 1;
    } else if (starts_with(notice->text, "- servers")) {
        node->health.servers_lost_ms = number_of(notice->text, "lost_ms");
        node->health.servers_point = number_of(notice->text, "point");
    }
}

static const struct {
    const char *line;
    void (*take)(struct node_status *node, const char *line);
} parsers[] = {
    {"processor", take_processor}, {"disk", take_disk},     {"peer", take_peer},
    {"condition", take_condition}, {"notice", take_notice},
};

/* --- The answer --- */

static void take_line(struct node_status *node, const char *line)
{
    for (size_t at = 0; at < sizeof fields / sizeof *fields; at++) {
        if (starts_with(line, fields[at].line)) {
            take_field(node, &fields[at], line);
        }
    }
    for (size_t at = 0; at < sizeof parsers / sizeof *parsers; at++) {
        if (starts_with(line, parsers[at].line)) {
            parsers[at].take(node, line);
        }
    }
    status_roster_take(&node->roster, line);
}

void status_take_answer(struct node_status *node, const char *answer)
{
    node->answered = true;
    text_copy(node->release, sizeof node->release, RELEASE_TEXT_FIRST);
    for (const char *line = answer; *line != 0;) {
        char copy[LINE_BYTES];
        const size_t bytes = strcspn(line, "\n");
        (void)snprintf(copy, sizeof copy, "%.*s", (int)bytes, line);
        take_line(node, copy);
        line += line[bytes] == '\n' ? bytes + 1 : bytes;
    }
}
