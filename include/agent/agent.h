/* The protocol of the agent, the daemon that manages a node on its host.
 *
 * The agent (`eidolon node run`) owns the node's QEMU, log and management port. It listens on TCP
 * port AGENT_PORT for the owner and a read-only monitor (crypto/owner_link.h). Lines that do not
 * begin with `agent ` are relayed to the management port (include/agent/management.h). All replies
 * are prompt: the client starts a long operation, and then polls.
 *
 * Everything after ` reason ` in a line is free text to its end.
 *
 *   agent status      the lines below
 *   agent start       start the node if it is down. It is restarted whenever it exits or the host
 *                     boots, until one of the next three
 *   agent stop        stop the node gracefully; it stays down, even if the host reboots
 *   agent leave       the same, after a leadership transfer; replies when the node is down, at
 *                     most a little after COMMAND_LEAVE_MS
 *   agent drain       as `leave`, with AGENT_DRAINED as the reason
 *   agent kill        stop it as a power failure would
 *   agent log FROM    a chunk of the node's log at offset FROM: `log next N end 0|1` and, unless
 *                     it is empty, `data BASE64`. N: the next offset; end 1: no more data yet
 *   agent log older FROM
 *                     hosts only: the same of the log before its last rotation
 *   agent events MS   the node's events since MS (ms since 1970), oldest first: lines
 *                     `event TIME LEVEL KIND sentence` (cluster-sim/command/state/event_file.h),
 *                     then `events next MS end 0|1`. MS: where to continue; end 1: no more
 *   agent monitor HEX|none
 *                     replace the monitor's public key (Ed25519). It may send `status`,
 *                     `roster get`, and `agent status`, `events`, `log`, `members` and `operation`.
 *                     `error STALE` for the last 64 keys that were replaced
 *   agent follow-key HEX|none
 *                     the same for the key of `backup --follow`. It may also send what
 *                     agent_follow_key_may_ask lists (include/agent/rules.h)
 *   agent members     `members generation N monitor HEX|none` and `data BASE64`: the lines
 *                     `node ...` of that roster's settings, which a monitor cannot decrypt.
 *                     Then `follow-key HEX`, if there is one.
 *                     `error NOT_FOUND` without a roster, or if the node is removed
 *   agent lease NODE, agent release NODE
 *                     hosts only: reserve the right to drain NODE for
 *                     AGENT_LEASE_S, in RAM, or end that. `error BUSY`: another node has it
 *   agent backup      record the current time as that of the last backup
 *   agent backup file the same, for one that is a single file
 *   agent follow TEXT keep this report of `backup --follow`, of less than AGENT_FOLLOW_BYTES
 *                     (cluster-sim/command/state/follow_report.h); a built-in agent, in RAM
 *   agent disk FROM BYTES
 *                     `disk bytes N of N`, with those bytes of the node's disk image as the reply's
 *                     data. FROM and BYTES are multiples of 4096; BYTES is at most
 *                     OWNER_DATA_BYTES_MAX. There are fewer at the disk's end. A bad sector gives
 *                     fewer or `error IO_ERROR`, and the client then reads single blocks
 *   agent disk-keys   a struct agent_disk_keys as the reply's data. `error NOT_FOUND` if the node
 *                     is removed
 *   agent uncache FROM
 *                     drop 1 GiB of that image from the host's page cache
 *   agent lose-disk [keep]
 *                     erase the stopped node's disk. keep: it may be the only copy, so a host keeps
 *                     the old image, and a built-in agent refuses unless the store is empty
 *   agent erase       built-in only: erase the stopped node's store, keys and partition table
 *   agent has-keys HEX
 *                     `error STALE` unless this is the digest of the node's encryption key
 *                     (cluster-sim/command/state/disk.h)
 *   agent settings all
 *                     `data BASE64`: a struct agent_settings
 *   agent configure BASE64
 *                     apply a struct agent_change (include/agent/settings.h) to the node's next
 *                     start. `error STALE`: the settings have changed, or are newer. A line
 *                     `staging short`: with these sizes, a built-in agent has no room for the
 *                     bundle of a full world
 *   agent operation   `lease left_ms N` and `data BASE64`: a struct agent_operation
 *                     (include/agent/operation.h)
 *   agent operation set BASE64
 *                     store such a record, and renew the lease. `error STALE`: the agent has one
 *                     that is later than its `previous`
 *   agent operation renew HOLDER
 *                     HOLDER runs for OPERATION_LEASE_MS more; kept in RAM. `error STALE`: the
 *                     record has another one
 *   agent kernel FROM upload a chunk of a new kernel at offset FROM, starting with 0
 *   agent kernel done HEX
 *                     finish the upload; HEX is its BLAKE2b (16 bytes). The next start uses it
 *   agent kernel confirm HEX
 *                     an installed bare-metal node boots a new kernel once, on trial; this keeps
 *                     it. `error STALE`: another one runs. `error BUSY`: it has not caught up
 *   agent kernel extend
 *                     restart the ten minutes after which an unconfirmed trial ends
 *   agent kernel drop such a node forgets an uploaded or failed kernel, or reboots to end a trial
 *   agent bundle FROM, agent bundle done
 *                     upload and stage a bundle (cluster-sim/command/disks/bundle.h) for the
 *                     stopped node: a new disk and the files that belong to it
 *   agent bundle take replace all of the node's state with the staged bundle
 *   agent bundle drop delete the staged bundle. Both succeed if there is none
 *   agent raw BASE64  write these bytes to the management port; replies once the port has
 *                     answered a subsequent ping
 *
 * A chunk is the request's data: OWNER_DATA_BYTES_MAX bytes, or fewer in the last one. The client
 * pipelines chunks and reads; the agent handles those of one connection in order.
 *
 * `status`, `stop`, `start` and `kernel` never change: on bare metal the old kernel is the agent
 * that `upgrade` talks to.
 *
 * Rosters. The agent stores its node's newest committed roster, admits exactly
 * its administrators, and keeps a removed node down. A guest may send one of these requests.
 *   agent roster      that roster as the reply's data; `error NOT_FOUND` without one
 *   agent roster keep store the committed roster in the request's data, if it is a later one
 *   agent roster propose
 *                     the data is a valid next roster: admit its signer until the roster changes
 *
 * Lines of `agent status`:
 *   agent release A.B.C
 *   machine kind installed|medium
 *                     the agent is built into the kernel (replicate/agent/). It has no line
 *                     `space`, and a running node's pid is 1. Its log begins at the oldest line
 *                     that it still has, so N may jump
 *   space size N free N sparse N
 *                     bytes of the disk image's file system, and by which the image can still grow
 *   backup last_ms N  the time of the last backup (ms since 1970), if known. The word `files_only`
 *                     follows if the agent has only ever got `agent backup file`
 *   follow age_ms N TEXT
 *                     the last such report, if it has one
 *   kernel hash HEX|unknown state good|trial next HEX|- failed HEX|-
 *                     if booted from a slot: the running kernel, one that the next boot tries, and
 *                     one from which the node fell back
 *   watchdog state none|unverified|verified device NAME|-
 *                     on bare metal. verified: it has reset this machine
 *   unconfined root 0|1 no_seccomp 0|1
 *                     hosts only: what QEMU lacks, once its node has answered
 *   bundle waits      a bundle is staged, so the node does not start
 *   bundle copying left_mib N
 *                     built-in only: `bundle take` has replied, and is not finished yet
 *   qemu state running|stopped|failed pid N reason TEXT
 *                     stopped: on request; failed: it does not start, or has exited and not yet
 *                     restarted. pid: 0 unless it runs */
#ifndef EIDOLON_AGENT_H
#define EIDOLON_AGENT_H

#define AGENT_PORT 7010

/* Longer than a switchover and a graceful stop together. */
#define AGENT_LEASE_S 120

/* Begins the reply to `agent status`. The command also reads a kernel file's release from it. */
#define AGENT_RELEASE_PREFIX "agent release "

#define AGENT_DRAINED "stopped by `eidolon host drain`"

#define AGENT_FOLLOW_BYTES 96

/* The size of a log chunk. In base64 and with its header line, it fits one reply. */
#define AGENT_LOG_PIECE_BYTES 11520

#endif
