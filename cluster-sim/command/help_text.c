#include "cluster-sim/command/help_text.h"

#include <stddef.h>

const char help_overview[] =
    "usage: eidolon COMMAND DIR [ARGUMENT...]        DIR is the cluster's directory\n"
    "Clusters\n"
    "  create, start, stop, destroy  create, boot, power off or delete a cluster\n"
    "  upgrade, resize, ntp          rolling upgrade; change sizes; set a time server\n"
    "  deploy, image                 install nodes on hosts; write a bootable ISO\n"
    "Programs and files in the world, the replicated Linux machine\n"
    "  up, down, ps                  run the application of a Compose file\n"
    "  shell, ssh, put, get          open a shell or run a command; copy files\n"
    "  run, exec, attach, session    run a local file or Python code; manage sessions\n"
    "  forward, desktop, screen      port forwards; web interface; graphical session\n"
    "Monitoring\n"
    "  status, events, log           show health, past events or a log\n"
    "  monitor-key                   create a read-only key for a monitor\n"
    "Backup and recovery\n"
    "  history, rewind, object       restore points; roll back; restore objects\n"
    "  backup, restore               write an encrypted backup; restore or clone it\n"
    "  scrub, recover, world         verify disks; survive their loss; reset a world\n"
    "Nodes and failover\n"
    "  node, move                    stop, start, kill or install a node; switch over\n"
    "  fault, capture, port          cut links; capture or inject Ethernet frames\n"
    "  demo                          demonstrate failover on a temporary cluster\n"
    "Options, defaults and an example: eidolon help COMMAND\n"
    "Everything, with exit codes: eidolon help --all     Release: eidolon --version\n";

#define OPTIONS(...) ((const struct help_item[]){__VA_ARGS__, {NULL, NULL, NULL}})

/* --- What several commands share --- */

#define MOMENT_TEXT                                                                                \
    "MOMENT names a restore point: a number or name from `history`, last, an age such as 10m, or " \
    "a time such as 14:30 or '2026-01-31 14:30'."

/* clang-format off */
#define PLACE_OPTIONS \
    {"--accel tcg|kvm|auto", \
     "tcg emulates the nodes, kvm requires KVM, auto uses KVM where it works", \
     "auto"}, \
    {"--hosts LIST", \
     "run one node on each of these hosts, as in a,b,root@c; the options below require it", \
     "all nodes on this machine"}, \
    {"--world-address ADDRESS", \
     "a free IPv4 address on the hosts' network, as in 192.168.1.100/24 (required with " \
     "--hosts)", \
     NULL}, \
    {"--gateway ADDRESS", "the router of that network, or none (required with --hosts)", NULL}, \
    {"--resolver ADDRESS", "the world's DNS server, or none", "the gateway"}, \
    {"--mtu BYTES", "upper limit for the nodes' packets, 576 to 9000", "the MTU of the bridge"}, \
    {"--node-macs-only", \
     "send only from the nodes' own MAC addresses, for switches that filter others", \
     NULL}, \
    {"--agent-port PORT", "TCP port of the agent on each host", "7010"}
#define OUTPUT_OPTION \
    {"-o table|json", "output format", "table"}
#define YES_OPTION \
    {"--yes", "do not ask for confirmation", NULL}
#define PASSPHRASE_OPTION \
    {"--passphrase-file FILE", \
     "read the passphrase from the first line of FILE", \
     "ask at the terminal"}
#define FORCE_OPTION \
    {"--force", "replace the keys, sizes and kernel of an installed node, even by older ones", NULL}
#define FOLDER_OPTION \
    {"--folder FOLDER", \
     "directory for the node's disk and keys; without root the default is below " \
     "~/.local/state/eidolon", \
     "below /var/lib/eidolon"}
#define NETWORK_OPTIONS \
    {"--bridge BRIDGE", \
     "connect the node to this bridge (required unless --tap is given)", \
     NULL}, \
    {"--tap TAP", \
     "use this existing tap device instead (required unless --bridge is given)", \
     NULL}
/* clang-format on */

/* --- The commands --- */

const struct help_topic help_topics[] = {
    {.name = "create",
     .details = "Creates DIR with the configuration, the keys and a disk for each node. The world "
                "is a small Linux system with Python, unless --system names another. Default sizes "
                "grow with the root file system, and a size that is too small for it is raised, "
                "with a notice. Boot the cluster with `start`, or with `deploy` if it has hosts.",
     .options = OPTIONS(
         {"--nodes N", "number of nodes: 1, 3 or 5", "3, or one on each host"},
         {"--size SIZE",
          "size of the world, for files and programs, as in 512M or 200G; at most 700G. It may "
          "exceed the nodes' RAM",
          "16G for debian and desktop"},
         {"--memory MIB", "RAM of each node, which caches the world; 256 is enough for any size",
          "256"},
         {"--world-memory MIB",
          "with --size: what programs may use of it (all, up to 4096, unless given). Alone: the "
          "size of a world that fits in RAM; at most 4096",
          "128"},
         {"--disk MIB", "size of each node's disk, a sparse file", "512"},
         {"--heartbeat MS", "interval of the leader's heartbeats", "50"},
         {"--election-timeout MS",
          "how long followers wait for a silent leader; it adapts to the network unless this "
          "option or --heartbeat is given",
          "200"},
         {"--ntp ADDRESS", "NTP server of the nodes, as IPV4[:PORT]", "none"},
         {"--system FILE",
          "root file system: small, debian, desktop (a graphical Debian), a directory, a tar "
          "archive, a container image from `docker save`, or docker://IMAGE, which needs skopeo; "
          "debian and desktop need mmdebstrap",
          "small"},
         {"--env NAME=VALUE", "environment variable for the world's programs; may be repeated",
          "none"},
         {"--package NAME",
          "Debian package to install, with --system debian or desktop; may be repeated", "none"},
         {"--cpu LEVEL", "x86-64-v2, or x86-64-v3 with AVX2; the world keeps it", "x86-64-v2"},
         {"--protection-keys", "not needed: processes are always isolated", NULL}, PLACE_OPTIONS),
     .example = "create demo --system debian --world-memory 2048"},
    {.name = "deploy",
     .details = "For a cluster that was created with --hosts. Runs `node install` on each HOST, or "
                "on all hosts if none is named. Each host needs eidolon, and a login as root or "
                "sudo without a password. It refuses if DIR is an outdated copy.",
     .options =
         OPTIONS({"--bridge BRIDGE", "the bridge on the hosts that the nodes connect to", "br0"},
                 FORCE_OPTION),
     .example = "deploy demo --bridge br1"},
    {.name = "start",
     .details = "Programs resume where they were when the cluster stopped. It waits for as long "
                "as a node makes progress, and 60 seconds more.",
     .options =
         OPTIONS({"--timeout S",
                  "seconds to wait at most; then the exit code is 5, and the nodes keep running",
                  "60 without progress"}),
     .example = "start demo --timeout 120"},
    {.name = "status",
     .details =
         "Also says what to do about each problem. The exit code is 3 if the cluster is degraded, "
         "and 4 if it has no quorum or is stopped. With -o prometheus it is 0 in every state.",
     .options = OPTIONS({"-o table|json|prometheus", "output format", "table"}),
     .example = "status demo -o json"},
    {.name = "events",
     .options = OPTIONS({"--since WHEN",
                         "only events since then: an age such as 90m, 12h or 7d, or a time such as "
                         "'2026-01-31 22:00'",
                         "all that are kept"},
                        OUTPUT_OPTION),
     .example = "events demo --since 12h"},
    {.name = "monitor-key",
     .details =
         "Writes the key to the new directory FOLDER, which works as DIR for `status`, `events` "
         "and `log`, and for nothing else. Without FOLDER, only sends the key to the hosts again.",
     .options = OPTIONS({"--new", "generate another key and revoke the previous one", NULL}),
     .example = "monitor-key demo demo-monitor"},
    {.name = "up",
     .details = "Creates and starts the cluster if needed, pulls the images, starts the services "
                "in order, waits for their health checks, and prints their ports. FILE defaults to "
                "compose.yaml. After a change, it keeps a restore point and replaces only the "
                "containers that differ; volumes stay.",
     .options = OPTIONS(
         {"--env-file FILE", "variables for the Compose file", ".env beside it"},
         {"--profile LIST", "also start the services of these profiles, as in a,b",
          "COMPOSE_PROFILES"},
         {"--pull always|never", "fail if a registry is down, or use only cached images",
          "the registry, or else the cache"},
         {"--timeout S", "seconds to wait for the services", "0: as their health checks allow"},
         {"--replace", "stop another project that the cluster has, and set its data aside", NULL},
         {"--nodes N", "of a new cluster: 1, 3 or 5", "3"},
         {"--size SIZE", "of a new cluster's world", "16G"},
         {"--memory MIB", "of each node of a new cluster", "1024"},
         {"--cpu LEVEL", "of a new cluster: x86-64-v2 or x86-64-v3", "x86-64-v2"},
         {"--accel tcg|kvm|auto", "of a new cluster, as for create", "auto"}),
     .example = "up shop compose.yaml"},
    {.name = "down",
     .details = "Volumes, bind mounts and images stay for the next `up`, and the nodes keep "
                "running. With SERVICE, only those services stop. FILE must be of the project that "
                "the cluster has.",
     .options = OPTIONS({"--volumes",
                         "also delete the volumes that only these services mount, after keeping a "
                         "restore point; bind mounts stay",
                         NULL}),
     .example = "down shop"},
    {.name = "ps",
     .details = "Runs each health check once.",
     .options = OPTIONS(OUTPUT_OPTION),
     .example = "ps shop"},
    {.name = "shell",
     .details = "PROGRAM runs as root, with this command's standard input and output. The exit "
                "code is the program's, or 255 if the world was not reached.",
     .options = OPTIONS(
         {"--session NAME",
          "run in this session, or attach to it if it exists; Ctrl-] detaches and "
          "leaves it running",
          "no session"},
         {"--service NAME", "run in the container of this Compose service", "in the world itself"},
         {"--user USER", "with --service: a name or number, also as USER:GROUP",
          "the service's user"}),
     .example = "shell demo -- ls -l /etc"},
    {.name = "attach",
     .details = "Ctrl-] detaches and leaves the session running.",
     .options = OPTIONS({"--session NAME", "the session", "main"}),
     .example = "attach demo --session work"},
    {.name = "ssh",
     .details = "Opens SESSION, or runs COMMAND there. The connection survives a failover. Your "
                "own keys and ssh configuration are not changed.",
     .options = OPTIONS(
         {"--config",
          "print a configuration for `ssh -F`, scp and sftp, with the host name eidolon", NULL}),
     .example = "ssh demo --config >demo.ssh"},
    {.name = "exec",
     .details = "SOURCE is the code, or - for standard input. The value of an expression is "
                "printed. The exit code is 1 if the code raises an exception.",
     .options =
         OPTIONS({"--session NAME", "the session", "main"},
                 {"--timeout S",
                  "seconds to wait; after that the exit code is 5, and the code keeps running",
                  "no limit"}),
     .example = "exec demo 'print(6 * 7)'"},
    {.name = "run",
     .details = "The files in the directory of FILE are copied, too. The program gets a session of "
                "its own and keeps running if its terminal closes. Options go before FILE: all "
                "that follows FILE is passed to the program.",
     .options =
         OPTIONS({"--watch", "restart the program when a file changes", NULL},
                 {"--alone",
                  "give a Python program its own process, outside the shared interpreter", NULL}),
     .example = "run demo --watch server.py --port 8080"},
    {.name = "session list", .options = OPTIONS(OUTPUT_OPTION), .example = "session list demo"},
    {.name = "session show", .example = "session show demo main"},
    {.name = "session end", .example = "session end demo work"},
    {.name = "put",
     .options =
         OPTIONS({"--to OBJECT",
                  "the path in the world; if it ends with /, the directory to copy into", "/"}),
     .example = "put demo index.html --to /srv/www/"},
    {.name = "get",
     .details = "OBJECT is a path in the world. PATH is where to write it: - is standard output, "
                "and the default is its own name in the current directory. If the world has "
                "crashed or hangs, the files are read from the nodes' disks. " MOMENT_TEXT,
     .options = OPTIONS({"--at MOMENT",
                         "read from this restore point, even if the file has been deleted since",
                         "the present"},
                        {"--to OBJECT", "with --at: restore into the world, at this unused path",
                         "copy to this machine"}),
     .example = "get demo /srv/www --at 10m --to /srv/www.old"},
    {.name = "history keep",
     .details = "It is kept until `history drop` deletes it, or the world needs its disk space. "
                "It is refused if the disks are too full for it.",
     .example = "history keep demo before-update"},
    {.name = "history drop",
     .details = "MOMENT is its number or name in the output of `history`. Dropping a lost one "
                "acknowledges the loss.",
     .example = "history drop demo before-update"},
    {.name = "history",
     .details = "While the world changes, one is taken every ten minutes, and before each `rewind` "
                "and `upgrade`. The output and JSON call them moments. They are on the nodes' "
                "disks, so they do not replace a backup.",
     .options = OPTIONS(OUTPUT_OPTION),
     .example = "history demo"},
    {.name = "object restore",
     .details = "Restores the objects below `root` and the variables of sessions, as after the end "
                "of the world's Python. Files stay as they are. If a name is in use, the old "
                "object becomes NAME_at_N, where N is the restore point's number. " MOMENT_TEXT,
     .example = "object restore demo 17"},
    {.name = "rewind",
     .details = "Files and running programs return to that state, and connections end. The present "
                "is kept as a restore point first. For a single file use `get --at`. " MOMENT_TEXT,
     .options = OPTIONS(YES_OPTION),
     .example = "rewind demo 10m"},
    {.name = "desktop",
     .details = "The link admits one browser, once, within ten minutes.",
     .options = OPTIONS({"--open", "open the link with xdg-open", NULL}),
     .example = "desktop demo --open"},
    {.name = "screen",
     .details = "Starts the session if there is none. The link admits one browser to that screen, "
                "once, within ten minutes. The world needs `create --system desktop` or --install.",
     .options = OPTIONS(
         {"--user NAME", "the user of the world whose screen it is", "the desktop's first user"},
         {"--open", "open the link with xdg-open", NULL},
         {"--vnc", "print an address for VNC viewers instead; it admits only the cluster's owner",
          NULL},
         {"--install", "first add the graphical desktop to a Debian world, or update it", NULL}),
     .example = "screen demo --open"},
    {.name = "forward list",
     .details = "A persistent forward is closed while the cluster is stopped, or if its local "
                "port was taken at `start`.",
     .options = OPTIONS(OUTPUT_OPTION),
     .example = "forward list demo"},
    {.name = "forward remove",
     .details = "Without LOCAL, removes every forward to PORT. Open connections stay.",
     .options = OPTIONS({"--node N", "the forward leads to this node", "the world"}),
     .example = "forward remove demo 8080:80"},
    {.name = "forward",
     .details = "Prints the address on 127.0.0.1. Every user of this machine can connect to it. "
                "With LOCAL the forward is persistent: each `start` opens it again. Without, it "
                "gets a free port and ends at `stop`. A cluster on hosts forwards only TCP.",
     .options = OPTIONS({"--node N", "forward to a port of this node", "the world"}),
     .example = "forward demo 8080:80"},
    {.name = "move",
     .details = "NODE is a node's number. Connections stay open.",
     .options = OPTIONS({"--force",
                         "even if its processor lacks features that the world has seen; programs "
                         "that use them are killed",
                         NULL}),
     .example = "move demo 2"},
    {.name = "ntp",
     .details = "ADDRESS is IPV4[:PORT]. Nodes on hosts use their hosts' clocks instead.",
     .options = OPTIONS(
         {"--step", "set the world's wall clock to the nodes' time now, forward or back", NULL}),
     .example = "ntp demo 192.168.1.1"},
    {.name = "upgrade",
     .details = "Restarts one node at a time, then updates the world's code. Programs keep running "
                "and connections stay open. If it is interrupted, run it again. On hosts, install "
                "the new package there first.",
     .options =
         OPTIONS({"--to KERNEL",
                  "another kernel; DIR/kernel.before is the one from before the last upgrade",
                  "this command's kernel"}),
     .example = "upgrade demo"},
    {.name = "resize",
     .details = "Restarts one node at a time, while the world runs. A world and its disks cannot "
                "shrink. Give at least one option. If it is interrupted, run it again.",
     .options =
         OPTIONS({"--size SIZE", "the world's new size, as in 200G; at most 700G", "unchanged"},
                 {"--memory MIB", "RAM of each node; it may also shrink", "unchanged"},
                 {"--world-memory MIB",
                  "what programs may use, in a world that has a --size. Otherwise its new size, at "
                  "most 4096, with nodes that hold it in RAM",
                  "unchanged"},
                 {"--disk MIB", "size of each node's disk", "what the world needs"}),
     .example = "resize demo --size 16G"},
    {.name = "scrub",
     .details = "Each node reads all stored pages at full speed, and replaces a damaged block with "
                "a copy from another node. The world keeps running. Nodes also do this by "
                "themselves, slowly, every two weeks.",
     .example = "scrub demo"},
    {.name = "world reboot",
     .details =
         "Stops the services, ends all other Linux programs, boots the system, and waits "
         "until its services have started. A system that contains systemd boots with it. "
         "Files, Python's objects and Python sessions stay; the nodes keep running. "
         "--cold also works if the world has crashed or hangs. It keeps a restore point, and "
         "copies the files into a fresh Linux layer, and Python's objects if the old world "
         "still answers. It names what it could not read, and then exits with 3. If it is "
         "interrupted, run it again.",
     .options = OPTIONS({"--force", "kill all programs without stopping the services", NULL},
                        {"--cold", "also replace the Linux layer; Python's threads end", NULL}),
     .example = "world reboot demo"},
    {.name = "world isolation",
     .details =
         "Isolation is on by default. Without it system calls are a little faster, but every "
         "program can read and change all memory of the world. It takes effect at once.",
     .example = "world isolation demo off"},
    {.name = "world acknowledge",
     .details = "A world counts as damaged after a system call was abandoned half done, or its "
                "Python has ended and the objects are not restored. This "
                "repairs nothing: it only lets `status` report `ok` again.",
     .example = "world acknowledge demo"},
    {.name = "world reset",
     .details = "Deletes all files and programs of the old world. It is refused unless `status` "
                "shows the world as stopped. To keep the files, use `world reboot --cold`.",
     .example = "world reset demo"},
    {.name = "world renew",
     .details = "Copies the objects into a new world. Programs and connections end, and the old "
                "world is kept in DIR/old-world. For a current world that was created without "
                "--system, this is `upgrade`, followed by `resize`.",
     .options = OPTIONS({"--system small", "behave like a cluster from `create --system small`",
                         "like one without --system"},
                        {"--memory MIB", "RAM of the new world", "as much as it needs"}, YES_OPTION,
                        {"--back", "switch back to the old world", NULL}),
     .example = "world renew demo --memory 256"},
    {.name = "node stop",
     .details = "If it runs the world, the world moves to another node first.",
     .example = "node stop demo 2"},
    {.name = "node start", .example = "node start demo 2"},
    {.name = "node kill",
     .details = "If it is the leader, a failover follows.",
     .example = "node kill demo 1"},
    {.name = "node lose-disk",
     .details = "At its next start the node rejoins and copies the world from the others. If no "
                "other node has the world, the old disk is kept beside the new one, as "
                "disk.img.erased.",
     .example = "node lose-disk demo 1"},
    {.name = "node manage",
     .options = OPTIONS({"--raw", "send the bytes of standard input instead of LINE", NULL}),
     .example = "node manage demo 1 status"},
    {.name = "node install",
     .details = "Needs root. BUNDLE is the file DIR/HOST.node that `create --hosts` wrote for this "
                "host, or the node's directory here.",
     .options = OPTIONS(NETWORK_OPTIONS, FOLDER_OPTION, FORCE_OPTION),
     .example = "node install a.node --bridge br0"},
    {.name = "node run",
     .details = "BUNDLE is as for `node install`. With --tap this needs no root.",
     .options = OPTIONS(NETWORK_OPTIONS, FOLDER_OPTION, FORCE_OPTION),
     .example = "node run a.node --tap tap0"},
    {.name = "node uninstall",
     .details = "BUNDLE is as for `node install`.",
     .options = OPTIONS({"--erase", "also delete the node's disk and keys", NULL}, FOLDER_OPTION),
     .example = "node uninstall a.node --erase"},
    {.name = "fault cut",
     .details = "A and B are node numbers. One of them may be `outside`, the clients' side. Not "
                "for a cluster on hosts.",
     .options = OPTIONS({"--one-way", "drop only the frames from A to B", NULL}),
     .example = "fault cut demo 1 2"},
    {.name = "fault isolate", .example = "fault isolate demo 1"},
    {.name = "fault heal", .example = "fault heal demo"},
    {.name = "log",
     .options = OPTIONS(
         {"--service NAME", "a service in the world (required unless NODE is given)", NULL}),
     .example = "log demo --service nginx"},
    {.name = "image",
     .details =
         "It boots by BIOS or UEFI, from a disc or a USB stick, and contains the cluster's keys.",
     .options = OPTIONS({"--iso FILE", "the file to write (required)", NULL}),
     .example = "image demo 1 --iso node1.iso"},
    {.name = "backup",
     .details = "The cluster keeps running. The backup cannot be opened without its "
                "passphrase. A FILE of - is standard output. Exits with 3 if the backup lacks "
                "something that no disk has. " MOMENT_TEXT,
     .options =
         OPTIONS({"--at MOMENT", "back up this restore point", "the present"}, PASSPHRASE_OPTION),
     .example = "backup demo monday.save"},
    {.name = "restore",
     .details = "Its programs resume when it starts; their connections have ended. Without --clone "
                "it takes over the ssh keys of the original cluster, which must not run any "
                "more. A FILE of - is standard input. " MOMENT_TEXT,
     .options = OPTIONS(
         {"--clone", "generate new keys, so that both clusters can run", NULL},
         {"--at MOMENT", "clone this restore point; FILE is then a cluster's directory",
          "FILE is a backup"},
         {"--folder-only",
          "restore only the lost directory of a cluster that still runs on its hosts", NULL},
         PASSPHRASE_OPTION, PLACE_OPTIONS),
     .example = "restore monday.save copy --clone"},
    {.name = "recover",
     .details = "The world resumes from the newest disk that is left. Later changes are lost, and "
                "connections end. It is refused while a majority of the nodes have their disks.",
     .options = OPTIONS(YES_OPTION),
     .example = "recover demo"},
    {.name = "capture",
     .details = "The capture runs in the background, up to 1 GiB. Not for a cluster on hosts.",
     .options = OPTIONS({"--stop", "end the capture", NULL}),
     .example = "capture demo frames.pcap"},
    {.name = "port",
     .details = "The socket is a port of the cluster's virtual switch. For TCP use `forward`. Not "
                "for a cluster on hosts.",
     .example = "port demo"},
    {.name = "stop",
     .details =
         "Files and running programs are kept, and resume at the next `start`. Port forwards "
         "end; those with a chosen local port return then.",
     .example = "stop demo"},
    {.name = "destroy",
     .details =
         "Nodes on hosts are uninstalled over ssh first. If that fails for a host, DIR is kept. "
         "Your own files in DIR stay. A copy of DIR that is out of date, or whose original is on "
         "this "
         "machine, removes no nodes.",
     .options = OPTIONS({"--leave-hosts",
                         "delete DIR even if some hosts keep their nodes; those that answer are "
                         "still erased, unless DIR is such a copy",
                         NULL}),
     .example = "destroy demo"},
    {.name = "demo",
     .details =
         "Kills a node, destroys a disk and cuts the power, and reports what a client noticed.",
     .example = "demo"},
    {.name = "--version", .example = "--version"},
    {.name = NULL},
};

const struct help_item help_exit_codes[] = {
    {"0", "success", NULL},
    {"1", "failure; standard error says why, and what to do", NULL},
    {"2", "usage error", NULL},
    {"3", "the cluster is degraded", NULL},
    {"4", "no quorum, or the cluster is stopped", NULL},
    {"5", "timed out", NULL},
    {"6", "no such cluster, node, session or restore point", NULL},
    {NULL, NULL, NULL},
};

const struct help_item help_environment[] = {
    {"EIDOLON_KERNEL", "another kernel for the nodes that this command starts", NULL},
    {"EIDOLON_QEMU",
     "another QEMU for them; without KVM, any but the patched one that comes with Eidolon can "
     "compute wrong results",
     NULL},
    {NULL, NULL, NULL},
};
