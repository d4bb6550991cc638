/* The rules for rosters, settings and the record of operations. Shared by the built-in agent and
 * the host's, which does not use a boot module's `owner`. No I/O.
 *
 * A roster of zeros stands for generation 0. A check returns NULL, or a static sentence. */
#ifndef EIDOLON_REPLICATE_AGENT_MEMBER_H
#define EIDOLON_REPLICATE_AGENT_MEMBER_H

#include "crypto/owner_server.h"
#include "crypto/roster.h"
#include "include/agent/disk_keys.h"
#include "include/agent/operation.h"
#include "include/agent/rules.h"
#include "include/agent/settings.h"
#include "include/disk/boot_owner.h"

#define MEMBER_REMOVED "it was removed from the cluster, or replaced"
#define MEMBER_NOT_LISTED "no roster has this node"
#define MEMBER_OTHER_HOLDER "another command holds the operation, or none"

uint64_t member_config_checksum(const struct boot_config *config);

/* Call after a change to the configuration or the network. */
void member_update_checksums(struct boot_owner_module *module);

/* The roster in force. */
void member_head(const struct boot_owner_module *module, const struct roster *roster,
                 struct roster_head *head);

/* May `offered`, from the node itself or from a boot module, replace `roster` (NULL: none)? */
bool member_trusts(const struct boot_owner_module *module, const struct roster *roster,
                   const struct roster *offered);

/* Check a guest's data for `agent roster keep` or `propose`, and copy it to *offered. `keep` also
 * passes a roster that is not later, which the caller ignores. */
MUST_CHECK const char *member_check_offer(const struct roster_head *head, const void *data,
                                          size_t bytes, bool is_proposal, struct roster *offered);

/* Give `config` the roster's keys and MACs, and one of `seeds` if the roster has its key.
 * False: the node is removed, and `config` is unchanged. */
bool member_follow(struct boot_config *config, const struct roster *roster,
                   const struct agent_seeds *seeds);

/* The whole reply to `agent members`. */
enum { MEMBER_LIST_BYTES = 2 * ROSTER_SETTINGS_BYTES };
void member_list(const struct boot_config *config, const struct roster *roster,
                 const struct agent_monitor_keys *monitor, const struct agent_follow_key *follow,
                 char reply[MEMBER_LIST_BYTES]);

/* For `agent disk-keys`. The caller wipes *out. False: the node cannot decrypt the roster. */
MUST_CHECK bool member_disk_keys(const struct boot_owner_module *module,
                                 const struct roster *roster, struct agent_disk_keys *out);

/* The administrators, and `proposer` unless that is zeros. */
struct owner_keys member_owners(const struct roster_head *head, const uint8_t proposer[32]);

/* Those of the boot configuration and the network; the others are 0. */
struct agent_settings member_settings(const struct boot_owner_module *module);

/* Decode the argument of `agent configure` for a node that has `now`, and apply it to `module` and
 * `seeds`. The sizes, the memory and a dry run are left to the caller, who gets the record without
 * its seed. INVALID, STALE, REFUSED: *why explains it, and nothing has changed. */
MUST_CHECK enum status member_configure(const char *base64, const struct agent_settings *now,
                                        struct boot_owner_module *module, struct agent_seeds *seeds,
                                        struct agent_settings *wanted, const char **why);

/* Do they agree in what only `resizes` changes? */
bool member_has_same_sizes(const struct agent_settings *one, const struct agent_settings *other);

/* Give a record or a module the shared settings of `from`, with their revision. */
void member_copy_shared(struct agent_settings *to, const struct agent_settings *from);
void member_put_shared(struct boot_owner_module *module, const struct agent_settings *from);

bool member_has_same_shared(const struct agent_settings *one, const struct agent_settings *other);

/* Do their shared settings differ in more than the time server and the revision? */
bool member_needs_restart(const struct agent_settings *one, const struct agent_settings *other);

/* Does a kernel boot with these timers? */
bool member_timers_are_valid(uint32_t heartbeat_ms, uint32_t election_timeout_ms);

/* Replace *stored with the argument of `agent operation set`. INVALID, STALE: as above. */
MUST_CHECK enum status member_set_operation(const char *base64, struct agent_operation *stored,
                                            const char **why);

/* May the argument of `agent operation renew` renew the lease of `stored`? */
bool member_holds_operation(const char *holder, const struct agent_operation *stored);

#endif
