/* The layout of a Compose application in a world, and the protocol between the command and the
 * container runtime. The command uploads the runtime with each `up`.
 *
 * Below CONTAINER_STORE, which only root can enter:
 *
 *   layers/HEX, images/ID   as container_index.h describes; removed when no service uses them
 *   tags/KEY                the image of a reference, as a spec with `record` (JSON for the
 *                           command), image, image_id, layer*, and `pulled` until an `up` uses it
 *   grace                   locked by a verb with `grace`: supervisors then leave the kill to it
 *   copies/HASH             a read-only file or directory of the workstation; likewise removed
 *   copies/HASH.files       16 bytes for each of its files (compose/copies.h)
 *   volumes/NAME            a named volume
 *   anonymous/KEY           a volume without a name, by service and mount point
 *   binds/KEY               a writable file or directory of the workstation; nothing removes it
 *   copied/KEY              what the workstation had there at the last `up` (container_edits.h)
 *   previous/KEY-HASH       a file of binds/KEY, as it was before an edit last replaced it
 *   projects                one line of JSON, which only the command reads (compose/projects.h)
 *   services/NAME/          spec, state, lock, rootfs/, and hosts, hostname and resolv.conf
 *     log, log.1, started   its output, each line after its RFC 3339 time; the time of its start
 *   runs/NAME/              likewise of a one-off container, with volumes/, the lock `owner`, and
 *                           `stopped` after the verb `stop`
 *   incoming/dormant/NAME   a spec that `apply` installs without a container
 *   dns/names               lines of "HOST NETWORK NAME", for the containers' DNS servers
 *   undo                    the restore point before the last update, until an update succeeds
 *   deleted                 a volume, while it is being removed
 *   incoming/               for `apply`: services/NAME (specs), projects, copies/, binds/, copied/
 *                           and edits/; for `tag` too: tags/
 *
 * Each project has its own suffix on the names in volumes/, anonymous/ and binds/. It is empty for
 * the first project, and begins with `@` for the others.
 *
 * A spec is a series of KEY=VALUE, each ended by NUL. `*` marks keys that repeat. Keys with the
 * same prefix repeat equally often. Flags are present or absent. Unknown keys are ignored.
 *
 *   image_id, layer*, argument*, variable*, user, group*, directory, hostname, domainname
 *   project                                    its project's suffix, unless that is empty
 *   host                                       its number on the bridge (container_network.h)
 *   port*                                      "PROTOCOL PORT PUBLISHED WORLD_PORT LOOPBACK_ONLY"
 *   mount.source*, .subpath*, .target*         the source is in the store, or empty for a tmpfs
 *   mount.flags*, .options*                    `ro`, and `fill` from the image; those of a tmpfs
 *   dns*, dns_search*, dns_opt*, ulimit*       the last is "RESOURCE SOFT HARD"
 *   check*, retries, interval_ms, timeout_ms, start_period_ms       the health check
 *   restart, restarts_max, stop_signal, stop_grace_ms, capabilities, shm_bytes, memory_bytes_max,
 *   pids_max, oom_score_adj; the flags read_only, init, stdin_open and no_new_privileges
 *   base_digest                                of the above: `digest` before release 0.14
 *   version, tty                               3, absent before release 0.14; a flag
 *   network*, internal                         without a network it reaches all, and has no DNS
 *   network_mode                               `host` or `none`; its number on the bridge is then 0
 *   digest                                     of all the above: another one needs a new container
 *   image, order, hosts                        its reference; its place in the start; /etc/hosts
 *   workstation                                `barred` or `reached` (BRIDGE_BAR); absent: reached
 *   address*                                   with `workstation`: of each port (BRIDGE_NARROW)
 *   name*                                      "NETWORK NAME"; the first is for reverse lookups
 *   serves, external*                          its image exposes TCP; volumes that `down` spares
 *   one_off, at_exit, at_interrupt             in runs/: its service; `remove` or `keep`
 *   needs.service*, .condition*, .flags*       `required` and `restart`
 *
 * These verbs take options, as KEY=VALUE among their services:
 *
 *   all that stop one   grace=SECONDS; attached=, so that SIGINT stops or kills
 *   apply, start        until=created|started, in place of healthy
 *   apply               recreate*, start* (although it is kept) and unstarted, each =SERVICE
 *   start; restart      timeout=SECONDS; no_deps=
 *   remove; kill        image*=REFERENCE, to remove it too; signal=NUMBER
 *   remove              volume=, and then volume*=NAME for the only named ones that may go
 *   remove; apply       anonymous=, to look only at such volumes; renew=, to replace them
 *   apply               attached=aborts: `attend` follows, and judges all exit codes
 *   attend              abort=exit|failure, code_from=SERVICE. It waits until the services end
 *   logs                service*, tail, since_ms, until_ms; follow=, attached=,
 *                       times=, prefix=, color=
 *   enter NAME          argument*, variable*, user and directory, over the spec's; detach=
 *   once NAME           runs a one-off container; detach=, or cancel= to remove it instead
 *
 * These verbs of version 3 copy files, as a stream (objects/programs/file_stream/stream.h) on their
 * standard input or output. SOURCE is a path in the store, and FLAGS are words in one argument:
 *
 *   send SERVICE PATH FLAGS                    `follow`
 *   receive SERVICE PATH NAME FLAGS            `archive`; an empty NAME unpacks into a directory
 *   export SOURCE, stage SOURCE                the latter unpacks into incoming/
 *   import SOURCE FLAGS                        installs that and the projects; `replace`, `restart`
 *   volumes                                    prints "volume empty|data|file SOURCE", and then
 *                                              "mount SOURCE IS_ACTIVE IS_WHOLE SERVICE TARGET"
 *
 * The runtime's `list` prints lines, and `prepare` adds the second group:
 *
 *   service NAME DIGEST HOST STATE EXIT_CODE RESTARTS SINCE HEALTH IMAGE
 *   run NAME ..., one_off SERVICE              likewise a one-off container; these come first
 *   port ... ADDRESS                           as in the spec, of the service above
 *   mount file|directory SOURCE TARGET         likewise, if it mounts a whole bind or copy
 *   external NAME, suffix SUFFIX               of the services' project
 *   projects JSON
 *   version NUMBER                             CONTAINER_VERSION; absent before release 0.9.0
 *
 *   has PATH                                   of the store
 *   undo MARK
 *   free BYTES */
#ifndef EIDOLON_CONTAINER_STORE_H
#define EIDOLON_CONTAINER_STORE_H

#define CONTAINER_RUNTIME "/usr/lib/eidolon/container"
#define CONTAINER_STORE "/var/lib/eidolon/compose"
#define CONTAINER_COPY_LIST ".files"
#define CONTAINER_UNIT_PREFIX "compose-"

/* 1 lacks `remove`, and its `down volumes` deletes binds/. 2 lacks what `compose` needs. */
#define CONTAINER_VERSION 3

#define CONTAINER_SPEC_BYTES_MAX (2u << 20) /* what execve(2) takes of arguments and variables */

/* Exit codes of the runtime. `exec` returns that of its program, or one of Docker's. */
enum {
    CONTAINER_TIMED_OUT = 5,
    CONTAINER_FAILED = 125,
    CONTAINER_CANNOT_EXECUTE = 126,
    CONTAINER_NO_PROGRAM = 127,
};

#endif
