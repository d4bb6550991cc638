/* Remembers in the settings whether this machine's watchdog has ever reset it.
 *
 * The device's flag counts only if an earlier boot found it clear: a timer that expires during the
 * firmware's POST, with its reset disabled, sets it at every boot. */
#ifndef EIDOLON_REPLICATE_AGENT_WATCHDOG_RECORD_H
#define EIDOLON_REPLICATE_AGENT_WATCHDOG_RECORD_H

struct builtin_agent;

/* Once, after the settings are loaded. */
void builtin_watchdog_record(struct builtin_agent *agent);
/* Add the line `watchdog` of `agent status`. */
void builtin_watchdog_add_status(struct builtin_agent *agent);

#endif
