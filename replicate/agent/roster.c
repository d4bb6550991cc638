#include "replicate/agent/roster.h"

#include <sodium.h>

#include "include/event.h"
#include "replicate/agent/member.h"

/* --- The roster in force --- */

void builtin_agent_admit(const struct builtin_agent *agent)
{
    const struct boot_owner_module *module = &agent->settings.module.parts;
    struct roster_head head;
    member_head(module, &agent->roster.newest, &head);
    const struct owner_keys owners = member_owners(&head, agent->roster.proposer);
    agent->platform->set_keys(agent->platform->context, module->config.identity_seed, &owners);
}

/* False: `offered` is not later, or not of this cluster. */
static bool take(struct builtin_agent *agent, const struct roster *offered)
{
    if (!member_trusts(&agent->settings.module.parts, &agent->roster.newest, offered)) {
        return false;
    }
    agent->roster.newest = *offered;
    agent->roster.due_ns = 0;
    memset(agent->roster.proposer, 0, sizeof agent->roster.proposer);
    return true;
}

void builtin_roster_start(struct builtin_agent *agent, const void *trailer)
{
    struct builtin_roster *roster = &agent->roster;
    (void)take(agent, &agent->rosters.current);
    if (trailer != NULL) {
        memcpy(&roster->offered, trailer, sizeof roster->offered);
        if (!take(agent, &roster->offered) && roster->newest.head.generation == 0 &&
            memcmp(agent->settings.module.config.sealing_key, agent->booted.config.sealing_key,
                   sizeof agent->booted.config.sealing_key) == 0) {
            builtin_agent_node_failed(agent, "the roster in its boot configuration is damaged; "
                                             "install the node again, or boot a new ISO");
        }
    }
    roster->is_removed =
        !member_follow(&agent->settings.module.config, &roster->newest, &agent->settings.seeds);
}

void builtin_roster_update(struct builtin_agent *agent)
{
    struct builtin_roster *roster = &agent->roster;
    struct boot_config config = agent->settings.module.config;
    /* The keys of `recover` begin another line of rosters. */
    if (!member_trusts(&agent->settings.module.parts, NULL, &roster->newest)) {
        memset(&roster->newest, 0, sizeof roster->newest);
    }
    (void)take(agent, &agent->rosters.current);
    roster->is_removed = !member_follow(&config, &roster->newest, &agent->settings.seeds);
    sodium_memzero(&config, sizeof config);
    builtin_agent_admit(agent);
}

/* --- Storing --- */

static bool is_stored(const struct builtin_agent *agent)
{
    return agent->roster.newest.head.generation == 0 ||
           agent->roster.newest.checksum == agent->rosters.current.checksum;
}

static void drain(struct builtin_agent *agent, struct builtin_request *request)
{
    if (agent->platform->stop_node(agent->platform->context)) {
        builtin_reply_ok(agent, request);
    } else {
        builtin_wait(agent, BUILTIN_POLL_MS, drain);
    }
}

static void act(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct boot_config *config = &agent->settings.module.config;
    if (agent->roster.is_removed && agent->node == BUILTIN_NODE_RUNNING) {
        agent->node = BUILTIN_NODE_STOPPED;
        builtin_event(agent, LOG_WARNING, EVENT_STOP, "node %u is ended: " MEMBER_REMOVED,
                      builtin_node_number(agent));
        drain(agent, request);
        return;
    }
    if (builtin_agent_wants_node(agent) &&
        sodium_memcmp(config->identity_seed, agent->booted.config.identity_seed,
                      sizeof config->identity_seed) != 0) {
        builtin_reboot(agent, "the node has a new key");
    }
    builtin_reply_ok(agent, request);
}

void builtin_roster_save(struct builtin_agent *agent, struct builtin_request *request)
{
    struct builtin_settings *draft = &agent->writer.draft;
    agent->writer.rosters->current = agent->roster.newest;
    (void)member_follow(&draft->module.config, &agent->roster.newest, &draft->seeds);
    builtin_settings_save(agent, request, act);
}

static void store(struct builtin_agent *agent, struct builtin_request *request)
{
    if (is_stored(agent)) {
        builtin_reply_ok(agent, request);
    } else {
        (void)builtin_settings_edit(agent);
        builtin_roster_save(agent, request);
    }
}

uint64_t builtin_roster_poll(struct builtin_agent *agent)
{
    struct builtin_roster *roster = &agent->roster;
    const struct roster *committed = agent->node == BUILTIN_NODE_RUNNING
                                         ? agent->platform->roster(agent->platform->context)
                                         : NULL;
    if (committed != NULL && take(agent, committed)) {
        builtin_roster_update(agent);
    }
    if (is_stored(agent) || !agent->has_state || agent->queue.count > 0) {
        return UINT64_MAX;
    }
    if (builtin_now_ns(agent) < roster->due_ns) {
        return roster->due_ns;
    }
    roster->due_ns = builtin_now_ns(agent) + BUILTIN_JOURNAL_RETRY_MS * 1000000ull;
    (void)builtin_queue_internal(agent, store);
    return builtin_now_ns(agent);
}

/* --- Requests --- */

void builtin_roster_get(struct builtin_agent *agent, struct builtin_request *request)
{
    if (agent->roster.newest.head.generation == 0) {
        builtin_reply_error(agent, request, STATUS_NOT_FOUND, "the node has no roster");
    } else {
        builtin_reply_data(agent, request, &agent->roster.newest, ROSTER_BYTES);
    }
}

/* False: the request was refused. */
static bool accept_offer(struct builtin_agent *agent, struct builtin_request *request,
                         bool is_proposal)
{
    struct roster_head head;
    member_head(&agent->settings.module.parts, &agent->roster.newest, &head);
    const char *refusal = member_check_offer(&head, request->data, request->data_bytes, is_proposal,
                                             &agent->roster.offered);
    if (refusal != NULL) {
        builtin_reply_error(agent, request, STATUS_REFUSED, "%s", refusal);
    }
    return refusal == NULL;
}

void builtin_roster_keep(struct builtin_agent *agent, struct builtin_request *request)
{
    if (accept_offer(agent, request, false)) {
        if (take(agent, &agent->roster.offered)) {
            builtin_roster_update(agent);
        }
        store(agent, request);
    }
}

void builtin_roster_propose(struct builtin_agent *agent, struct builtin_request *request)
{
    if (accept_offer(agent, request, true)) {
        memcpy(agent->roster.proposer, agent->roster.offered.signer, sizeof agent->roster.proposer);
        builtin_agent_admit(agent);
        builtin_reply_ok(agent, request);
    }
}
