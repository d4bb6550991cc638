/* The commands `moments` and `rewind` of the management port (include/agent/management.h). */
#include <stdio.h>
#include <string.h>

#include "include/agent/management.h"
#include "replicate/decimal.h"
#include "replicate/node/node_internal.h"
#include "replicate/store/store_inspect.h"
#include "replicate/world/crash_points.h"

enum { WORDS_MAX = 4, RESTORE_POINT_LINE_BYTES = 116 };

static_assert(MOMENTS_MAX * RESTORE_POINT_LINE_BYTES + MOMENTS_NAMED_MAX * MOMENT_NAME_BYTES +
                      256 <=
                  MANAGEMENT_ANSWER_BYTES_MAX,
              "the list is one answer");

typedef unsigned long long ull;

static void say_restore_point(const struct node *node, const struct node_answer *answer,
                              const struct moment *moment)
{
    char nodes[2 * MACHINE_PEERS_MAX + 1] = ",-", *at = nodes;
    FOR_EACH_NODE (number, node_members(node)) {
        if (keeper_node_holds(node, number, moment->number)) {
            *at++ = ',';
            *at++ = (char)('0' + number);
        }
    }
    node_say(answer, "moment %u time_ms %llu epoch %llu kind %s takes %llu nodes %s name %s",
             (unsigned)moment->number, (ull)moment->time_ms, (ull)moment->epoch,
             moment_kind_word(moment_kind_of(moment)),
             (ull)store_moment_slots(node->store, moment->number) * STORE_BLOCK_BYTES, nodes + 1,
             moment->kind == MOMENT_NAMED ? moment->name : "-");
}

static void command_list(const struct node *node, const struct node_answer *answer)
{
    const struct keeper *keeper = &node->keeper;
    const struct retention retention = retention_of(&keeper->list);
    uint64_t short_ms =
        keeper->short_ms > keeper->list.short_ms ? keeper->short_ms : keeper->list.short_ms;
    uint64_t damaged_rows = 0;
    for (uint32_t row = 0; row < keeper->list.count; row++) {
        damaged_rows |= (uint64_t)keeper_is_damaged(node, keeper->list.moments[row].number) << row;
    }
    node_say(answer,
             "moments count %u takes %llu room %llu short_ms %llu every_ms %llu format 3 older 0 "
             "counting %d every_min %u keep_min %u damaged_rows %llu",
             (unsigned)keeper->list.count, (ull)store_points_slots(node->store) * STORE_BLOCK_BYTES,
             (ull)store_points_slots_max(node->store) * STORE_BLOCK_BYTES, (ull)short_ms,
             (ull)keeper_every_ms(keeper), keeper_counts(node) ? 1 : 0,
             (unsigned)retention.every_minutes, (unsigned)retention.keep_minutes,
             (ull)damaged_rows);
    for (uint32_t row = 0; row < keeper->list.count; row++) {
        say_restore_point(node, answer, &keeper->list.moments[row]);
    }
    node_say(answer, "ok");
}

void keeper_say_status(const struct node *node, const struct node_answer *answer)
{
    const struct moment_list *list = &node->keeper.list;
    unsigned lost = 0, oldest = 0;
    uint64_t reach_ms = 0;
    for (uint32_t row = list->count; row-- > 0;) {
        const struct moment *moment = &list->moments[row];
        if (!keeper_is_lost(node, moment)) {
            reach_ms = moment->time_ms;
        } else if (moment->kind != MOMENT_SCHEDULED) {
            lost++;
            oldest = moment->number;
        }
    }
    node_say(answer, "history disk %llu free %llu lost %u oldest %u",
             (ull)store_superblock(node->store)->disk_bytes,
             (ull)store_free_slots(node->store) * STORE_BLOCK_BYTES, lost, oldest);
    if (reach_ms != 0) {
        node_say(answer, "restorable since_ms %llu", (ull)reach_ms);
    }
    const unsigned cold_point = restore_point_of_cold_reboot(list);
    if (cold_point != 0) {
        node_say(answer, "cold_reboot point %u", cold_point);
    }
}

static bool read_token(const char *text, struct keeper_request *request)
{
    return decimal_parse(text, 1ull << 63, &request->token) && request->token != 0;
}

static bool read_restore_point(const char *text, struct keeper_request *request)
{
    uint64_t number = 0;
    bool good = decimal_parse(text, UINT32_MAX, &number) && number != 0;
    request->number = (uint32_t)number;
    return good;
}

static bool read_name(const char *text, struct moment *moment)
{
    if (strcmp(text, "-") == 0 || strcmp(text, "+") == 0) {
        moment->kind = text[0] == '-' ? MOMENT_BEFORE_UPGRADE : MOMENT_SCHEDULED;
        return true;
    }
    moment->kind = MOMENT_NAMED;
    (void)snprintf(moment->name, sizeof moment->name, "%s", text);
    return moment_name_valid(text);
}

static bool read_retention(char *const *words, struct retention *retention)
{
    uint64_t every = 0, keep = 0;
    const bool are_numbers =
        decimal_parse(words[0], UINT32_MAX, &every) && decimal_parse(words[1], UINT32_MAX, &keep);
    *retention = (struct retention){(uint32_t)every, (uint32_t)keep};
    return are_numbers && retention_is_valid(*retention);
}

/* What is not done yet: `waiting` is the line that says so. */
static void ask(struct node *node, const struct node_answer *answer,
                const struct keeper_request *request, const char *waiting)
{
    const char *reason = "";
    enum status status = STATUS_OK;
    if (request != NULL && (world_hosting(node->world) || node->blocked.skips)) {
        status = keeper_ask(node, request, &reason);
    }
    if (status != STATUS_OK) {
        node_fail(answer, status, reason);
        return;
    }
    node_say(answer, "%s", waiting);
    node_say(answer, "ok");
}

static void command_keep(struct node *node, const struct node_answer *answer,
                         const struct keeper_request *request)
{
    const struct keeper *keeper = &node->keeper;
    uint32_t number = keeper->list.asked_number;
    unsigned holders = keeper_holders(node, number);
    if (keeper->list.asked_token != request->token) {
        ask(node, answer, request, "kept 0");
    } else if (restore_point_in(&keeper->list, number) == NULL) {
        node_fail(answer, STATUS_NOT_FOUND, "the restore point was kept, and is dropped already");
    } else if (keeper_most_hold(node, number)) {
        node_say(answer, "kept 1 number %u", (unsigned)number);
        node_say(answer, "ok");
    } else if (holders == 0 && keeper->unkept == number) {
        node_fail(answer, STATUS_NO_SPACE, "the leader's disk could not keep the restore point");
    } else {
        ask(node, answer, NULL, "kept 0");
    }
}

static void command_drop(struct node *node, const struct node_answer *answer,
                         const struct keeper_request *request)
{
    const bool exists = restore_point_in(&node->keeper.list, request->number) != NULL;
    ask(node, answer, exists ? request : NULL, exists ? "dropped 0" : "dropped 1");
}

/* It is done when the checkpoint has it, as the command reads a stopped cluster's from there. */
static void command_retain(struct node *node, const struct node_answer *answer,
                           const struct keeper_request *request)
{
    const struct retention wanted = request->retention;
    const bool is_set = retention_equals(wanted, retention_of(&node->keeper.list));
    const bool is_done =
        is_set && retention_equals(wanted, retention_of(store_moments(node->store)));
    ask(node, answer, is_set ? NULL : request, is_done ? "set 1" : "set 0");
}

static void command_rewind(struct node *node, const struct node_answer *answer,
                           const struct keeper_request *request)
{
    const struct moment_rewind *rewind = &node->keeper.list.rewind;
    const struct world_record *record = world_committed_record(node->world);
    if (rewind->token != request->token) {
        ask(node, answer, request, "rewound 0");
    } else if (!world_hosting(node->world) ||
               (record->epoch == rewind->epoch &&
                (record->life == WORLD_LIFE_RUNNING || world_record_is_suspended(record)))) {
        ask(node, answer, NULL, "rewound 0");
    } else {
        node_say(answer, "rewound 1 present %u epoch %llu", (unsigned)rewind->present,
                 (ull)rewind->epoch);
        node_say(answer, "ok");
    }
}

static void command_without_present(struct node *node, const struct node_answer *answer,
                                    const struct keeper_request *request)
{
    if (!request->may_discard) {
        node_fail(answer, STATUS_REFUSED,
                  "the present needs a block that no disk can read; only a rewind that discards "
                  "it is possible");
    } else if (node->keeper.list.rewind.token == request->token) {
        node_fail(answer, STATUS_CORRUPT, "this restore point needs a lost block, too");
    } else {
        node_blocked_skip(node);
        ask(node, answer, node->leading ? request : NULL, "rewound 0");
    }
}

static void command_every(struct node *node, const struct node_answer *answer, const char *text)
{
    uint64_t every_ms = 0;
    if (!decimal_parse(text, MOMENTS_EVERY_MS, &every_ms) ||
        (every_ms != 0 && every_ms < MOMENTS_EVERY_MS_MIN)) {
        node_fail(answer, STATUS_INVALID, "moments every takes 100 to 600000 ms, or 0");
        return;
    }
    node->keeper.every_ms = every_ms;
    node_say(answer, "ok");
}

static void command_hold(struct node *node, const struct node_answer *answer, char *const *words)
{
    struct keeper_request hold = {.kind = REQUEST_NONE};
    if (!read_token(words[2], &hold) || !read_restore_point(words[3], &hold)) {
        node_fail(answer, STATUS_INVALID, "moments hold and moments release take TOKEN NUMBER");
        return;
    }
    keeper_hold(node, hold.token, strcmp(words[1], "hold") == 0 ? hold.number : 0);
    node_say(answer, "readers %u", keeper_readers(node, hold.number));
    node_say(answer, "ok");
}

/* NONE: these are not the words of one. */
static struct keeper_request read_request(char *const *words, unsigned count)
{
    struct keeper_request request = {.kind = REQUEST_NONE};
    if (strcmp(words[0], "rewind") == 0) {
        request.may_discard = count == 4 && strcmp(words[3], "discard") == 0;
        if ((count == 3 || request.may_discard) && read_token(words[1], &request) &&
            read_restore_point(words[2], &request)) {
            request.kind = REQUEST_REWIND;
        }
    } else if (count == 4 && strcmp(words[1], "keep") == 0) {
        if (read_token(words[2], &request) && read_name(words[3], &request.moment)) {
            request.kind = REQUEST_KEEP;
        }
    } else if (count == 4 && strcmp(words[1], "retention") == 0) {
        if (read_retention(words + 2, &request.retention)) {
            request.kind = REQUEST_RETAIN;
        }
    } else if (count == 3 && strcmp(words[1], "drop") == 0) {
        if (read_restore_point(words[2], &request)) {
            request.kind = REQUEST_DROP;
        }
    }
    return request;
}

void keeper_command(struct node *node, const struct node_answer *answer, char *text)
{
    char *words[WORDS_MAX] = {text};
    unsigned count = 1;
    for (char *at; count < WORDS_MAX && (at = strchr(words[count - 1], ' ')) != NULL; count++) {
        *at = '\0';
        words[count] = at + 1;
    }
    bool of_restore_points = strcmp(words[0], "moments") == 0;
    struct keeper_request request = read_request(words, count);
    if (of_restore_points && count == 1) {
        command_list(node, answer);
    } else if (of_restore_points && count == 3 && strcmp(words[1], "every") == 0) {
        command_every(node, answer, words[2]);
    } else if (of_restore_points && count == 4 &&
               (strcmp(words[1], "hold") == 0 || strcmp(words[1], "release") == 0)) {
        command_hold(node, answer, words);
    } else if (request.kind == REQUEST_NONE) {
        node_fail(answer, STATUS_INVALID,
                  "this is none of: moments, moments every MS, moments keep TOKEN NAME, moments "
                  "drop NUMBER, moments hold|release TOKEN NUMBER, "
                  "moments retention EVERY KEEP, rewind TOKEN NUMBER [discard]");
    } else if (node_blocked_lacks_present(node)) {
        command_without_present(node, answer, &request);
    } else if (!node->leading) {
        node_fail_not_host(node, answer);
    } else if (request.kind == REQUEST_KEEP) {
        command_keep(node, answer, &request);
    } else if (request.kind == REQUEST_DROP) {
        command_drop(node, answer, &request);
    } else if (request.kind == REQUEST_RETAIN) {
        command_retain(node, answer, &request);
    } else {
        command_rewind(node, answer, &request);
    }
}
