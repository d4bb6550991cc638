/* The agent of a node: what the cluster's owner may ask the host on which the node runs.
 *
 * One process on each host (`eidolon node run`) owns the node's QEMU, its log and its management
 * port, and listens on TCP port AGENT_PORT for the owner, and for who may only look. Requests and answers
 * are those of crypto/owner_link.h. A line that does not begin with `agent ` goes to the node's management port
 * as it is (include/management.h), and its answer comes back. All of them are answered soon: what
 * takes longer is asked for, and then looked at.
 *
 * Everything after ` reason ` in a line is free text to its end.
 *
 *   agent status      the lines below
 *   agent start       start the node, if it is down. It is started again whenever it ends, and when
 *                     the host starts, until one of the next three
 *   agent stop        end the node in order; it stays down, also when the host starts
 *   agent leave       the same, but let it give the world to another node first; answered when it is
 *                     down, after COMMAND_LEAVE_MS and some at most
 *   agent kill        as if its plug were pulled
 *   agent log FROM    a piece of the node's log from byte FROM on:
 *                     `log next N end 0|1` and, unless it is empty, `data BASE64`. N: from where the
 *                     next piece is; end 1: there is none yet
 *   agent events MS   what happened to the node from that time on (ms since 1970), oldest first: lines
 *                     `event TIME LEVEL KIND sentence` (cluster-sim/command/state/event_file.h), then
 *                     `events next MS end 0|1`. MS: from when the next ones are; end 1: there are none
 *   agent monitor HEX|none
 *                     whoever holds this public key (Ed25519) may look from now on, and nobody else:
 *                     ask `status`, `agent status`, `agent events` and `agent log`.
 *                     `error STALE` for the last 64 keys that were replaced (since release 0.9)
 *   agent backup      a backup of the world was made just now: for those who ask when the last one was
 *   agent disk FROM   AGENT_DISK_PIECE_BYTES of the node's disk image from byte FROM on, less at its
 *                     end: `disk bytes N of N` and, unless it is empty, `data BASE64`
 *   agent uncache FROM
 *                     drop 1 GiB of that image from the host's page cache (since release 0.9)
 *   agent lose-disk   make the disk of the node blank, which is down
 *   agent resize MIB  give the node, which is down, memory and a disk for a world of so much; a disk
 *                     that cannot grow becomes blank (cluster-sim/command/verbs/resize.h)
 *   agent set-sizes SIZE PROGRAMS MEMORY DISK
 *                     the same with each size in MiB, as DIR/cluster has them (since release 0.7)
 *   agent has-sizes SIZE PROGRAMS MEMORY DISK
 *                     `error STALE` unless the node runs with these
 *   agent has-keys HEX
 *                     `error STALE` unless this is the digest of the node's encryption key
 *                     (cluster-sim/command/state/disk.h; since release 0.9)
 *   agent kernel FROM BASE64
 *                     a piece of another kernel, from its byte FROM on; the first one is from 0
 *   agent kernel done HEX
 *                     it is whole, and this is its BLAKE2b (16 bytes): the node has it from its next
 *                     start on
 *   agent bundle FROM BASE64, agent bundle done
 *                     the same with a bundle of the node (cluster-sim/command/disks/bundle.h), which is down:
 *                     another disk with all that belongs to it, which waits then
 *   agent bundle take the node begins with what waits, in place of all that it had
 *   agent bundle drop what waits is removed. Neither minds if nothing does
 *   agent raw BASE64  these bytes to the management port; answered when that has answered a ping
 *                     after them
 *
 * Lines of `agent status`:
 *   agent release A.B.C
 *   space size N free N sparse N
 *                     bytes of the disk image's file system, and by which the image can still grow
 *   backup last_ms N  when the last one was made (ms since 1970), if the host knows of one
 *   bundle waits      if one does: the node does not start then
 *   qemu state running|stopped|failed pid N reason TEXT
 *                     stopped: somebody said so; failed: it does not start, or ended and is not back
 *                     yet. pid: 0 unless it runs */
#ifndef EIDOLON_AGENT_H
#define EIDOLON_AGENT_H

#define AGENT_PORT 7010

/* Of a log, in one piece: with its line and in base64 it fits an answer. */
#define AGENT_LOG_PIECE_BYTES 11520

#define AGENT_DISK_PIECE_BYTES 8192

#endif
