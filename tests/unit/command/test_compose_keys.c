/* The Compose reader: the keys of a service. */
#include "tests/unit/support/compose_cases.h"

static const struct compose_case commands[] = {
    {SERVICE "command: a \"b c\"d 'e\\f' g\\ h '' *",
     .gives = "command=['a','b cd','e\\\\f','g h','','*']"},
    {SERVICE "command: a `b c` $$(d; e)", .gives = "command=['a','`b c`','$(d; e)']"},
    {SERVICE "command: ['a b', '&&', '']", .gives = "command=['a b','&&','']"},
    {SERVICE "entrypoint: ''", .gives = "entrypoint=[]"},
    {SERVICE "command: []", .gives = "command=[]"},
    {SERVICE "command: ${ARGUMENTS:-}", .gives = "command=absent"},
    {SERVICE "command: a && b", .gives = "command=['a']", .notice = "use sh -c"},
    {SERVICE "command: a 2>b", .gives = "command=['a']", .notice = "use sh -c"},
    {SERVICE "command: a 'b", .error = "unmatched quote"},
    {SERVICE "command: a (b)", .error = "unmatched quote"},
};
COMPOSE_TEST(test_compose_commands_are_split_into_words, commands)

static const struct compose_case ports[] = {
    {SERVICE "ports: [80]", .gives = "ports=[{'target':80,'published':0,'protocol':'tcp'}]"},
    {SERVICE "ports:\n  - 22:22", .gives = "ports/0/published=22"},
    {SERVICE "ports: ['[::1]:10-11:20-21/UDP']",
     .gives = "ports/1={'target':21,'published':11,'protocol':'udp','host_ip':'::1'}"},
    {SERVICE "ports: ['127.0.0.1::20-21']", .gives = "ports/1/published=0"},
    {SERVICE "ports: [{target: 1, published: '2', protocol: udp, mode: host}]",
     .gives = "ports=[{'target':1,'published':2,'protocol':'udp'}]"},
    {SERVICE "ports: ['10-12:1']", .gives = "ports/0/published=10", .notice = "only port 10"},
    {SERVICE "ports: ['1:2', '1:2/udp', 2]\n b: {image: y, ports: ['3:2', 2]}",
     .gives = "ports/2/target=2"},
    {SERVICE "ports: ['1:2']\n b: {image: y, ports: ['1:2']}",
     .error = ":5: services.b.ports: the host port 1/tcp is already published at compose.yaml:4"},
    {SERVICE "ports: ['1-2:1-3']", .error = "differ in length"},
    {SERVICE "ports: ['1:2', '[::1]:1:2']", .gives = "ports/1=absent", .notice = "another address"},
    {SERVICE "ports: ['[::]:1:2', '127.0.0.1:1:2']", .gives = "ports/0/host_ip='127.0.0.1'",
     .notice = "only on this address"},
    {SERVICE "ports: ['1:2', '0.0.0.0:1:2']", .gives = "ports/1=absent"},
    {SERVICE "ports: ['1:2', '127.0.0.1:1:2']", .error = "keep only one of the two"},
    {SERVICE "ports: [65536]", .error = "not a port"},
    {SERVICE "ports: ['80:']", .error = "not a port"},
    {SERVICE "ports: ['localhost:1:2']", .error = "not an IP address"},
    {SERVICE "ports: [1/sctp]", .error = "use tcp or udp"},
    {SERVICE "ports: [1-257]", .error = "more than 256 ports"},
    {SERVICE "ports: 80", .error = "expected a list"},
};
COMPOSE_TEST(test_compose_ports_are_expanded_and_checked, ports)

#define DATA SERVICE "volumes: ['data:/d//e/:ro,nocopy']\nvolumes:\n data: "

static const struct compose_case mounts[] = {
    {DATA, .gives = "mounts=[{'type':'volume','source':'data','target':'/d/"
                    "e','read_only':true,'nocopy':true}]"},
    {DATA "{name: kept, external: true}", .gives = "/volumes={'kept':{'external':true}}"},
    {DATA "{external: {name: old}}", .gives = "mounts/0/source='old'"},
    {DATA "{driver: local}\n idle:", .gives = "/volumes/keys=['data']",
     .notice = "volumes.idle: ignored"},
    {DATA "{name: ../x}", .error = "not a valid name"},
    {DATA "{driver: nfs}", .error = ":6: volumes.data.driver: not supported"},
    {DATA "{driver_opts: {o: bind}}", .error = "not supported"},
    {SERVICE "volumes: [/d/e, /d]",
     .gives = "mounts/0={'type':'volume','target':'/d','read_only':false,'nocopy':false}"},
    {SERVICE "volumes: ['~/a/../b:/d:Z']", .notice = "\"Z\" is ignored",
     .gives = "mounts/0={'type':'bind','source':'/home/user/b','target':'/"
              "d','read_only':false,'create':true}"},
    {SERVICE "volumes: [{type: bind, source: d, target: /d}]", .gives = "mounts/0/create=false"},
    {SERVICE "volumes: [{type: bind, source: d, target: /d, bind: {}}]",
     .gives = "mounts/0/create=true"},
    {SERVICE "volumes: [{type: volume, target: /d, volume: {subpath: s}}]",
     .gives = "mounts/0/subpath='s'"},
    {SERVICE "volumes: [{type: volume, target: /d, volume: {subpath: ..}}]",
     .error = "a relative path"},
    {SERVICE "volumes: [{type: tmpfs, target: /d, tmpfs: {size: 1k, mode: 01777}}]",
     .gives = "mounts/0/options='size=1024,mode=1777'"},
    {SERVICE "tmpfs: /d:ro,uid=1",
     .gives = "mounts=[{'type':'tmpfs','target':'/d','read_only':true,'options':'ro,uid=1'}]"},
    {SERVICE "tmpfs: /d:big", .error = "\"big\" is invalid"},
    {SERVICE "volumes: [{type: bind, target: /d}]", .error = "needs a source"},
    {SERVICE "volumes: [data:/d]", .error = "the volume \"data\" is not defined"},
    {SERVICE "volumes: [./a:d]", .error = "absolute path"},
    {SERVICE "volumes: [./a:/d/..]", .error = "absolute path"},
    {SERVICE "volumes: ['$EMPTY:/d']", .error = "[SOURCE:]TARGET"},
    {SERVICE "volumes: ['C:\\a:/d']", .error = "Windows path"},
    {SERVICE "volumes: [./a:/d, ./b:/d/]", .error = "already a mount target at compose.yaml:4"},
    {SERVICE "volumes: [/d]\n  tmpfs: /d", .error = "already a mount target"},
    {SERVICE "volumes: [./docker.sock:/s]", .error = "no Docker socket"},
    {SERVICE "volumes: [/dev/dri:/d]", .error = "cannot be copied"},
};
COMPOSE_TEST(test_compose_mounts_are_normalized_and_checked, mounts)

static const struct compose_case secrets[] = {
    {SERVICE "secrets: [s]\nsecrets: {s: {file: f}}",
     .gives = "mounts/0={'type':'bind','source':'@/f','target':'/run/secrets/"
              "s','read_only':true,'create':false}"},
    {SERVICE "secrets: [s]\nsecrets: {s: {environment: SET}}", .gives = "mounts/0/content='set'"},
    {SERVICE "configs: [{source: c, uid: '7', mode: 0400}]\nconfigs: {c: {content: a$SET}}",
     .gives = "mounts/0={'type':'content','content':'aset','target':'/c','read_only':true,"
              "'mode':256,'uid':7,'gid':0}"},
    {SERVICE "secrets: [{source: s, target: t, mode: '400'}]\nsecrets: {s: {file: f}}",
     .gives = "mounts/0/target='/run/secrets/t'", .notice = "mode: ignored"},
    {SERVICE "secrets: [s]", .error = "\"s\" is not defined"},
    {SERVICE "secrets: [s]\nsecrets: {s: {environment: NO}}", .error = "NO is not set"},
    {SERVICE "secrets: [s]\nsecrets: {s: {external: true}}", .error = "not supported"},
    {SERVICE "secrets: [s]\nsecrets: {s: {}}", .error = "exactly one"},
};
COMPOSE_TEST(test_compose_secrets_and_configs_become_mounts, secrets)

static const struct compose_case names[] = {
    {SERVICE "container_name: c1\n  networks: {n: {aliases: [d]}}\nnetworks: {n: {}}",
     .gives = "networks={'n':{'aliases':['d']}}"},
    {SERVICE "container_name: c1", .gives = "aliases=['c1']"},
    {SERVICE "networks: []", .gives = "networks={'default':{'aliases':[]}}"},
    {SERVICE "networks: [n]\nnetworks: {n: {internal: yes, name: m}}",
     .gives = "/networks/n={'internal':true,'name':'m'}"},
    {SERVICE "networks: [n]\nnetworks: {n: {name: 'm *'}}", .error = "not a valid name"},
    {SERVICE "network_mode: none", .gives = "networks={}"},
    {SERVICE "network_mode: host\n  ports: [80]", .gives = "ports=[]", .notice = "is host"},
    {SERVICE "network_mode: host\n  networks: [default]", .error = "remove one"},
    {SERVICE "extra_hosts: ['h:::1', 'i=host-gateway']",
     .gives = "extra_hosts=[{'name':'h','address':'::1'},{'name':'i','address':'host-gateway'}]"},
    {SERVICE "extra_hosts: {h: [127.0.0.2, '[::1]']}", .gives = "extra_hosts/1/address='::1'"},
    {SERVICE "networks: [n]", .error = "the network is not defined"},
    {SERVICE "extra_hosts: [h]", .error = "NAME=ADDRESS"},
    {SERVICE "extra_hosts: ['h i=::1']", .error = "not a valid name"},
    {SERVICE "hostname: \"a\\nb\"", .error = "not a valid name"},
    {SERVICE "dns: server", .error = "not an IP address"},
    {SERVICE "dns_search: \"a\\nb\"", .error = "one word"},
    {"services: {..: {image: x}}", .error = "not a valid name"},
    {"services: {-a: {image: x}}", .error = "not a valid name"},
    {"services: {a/b: {image: x}}", .error = "not a valid name"},
};
COMPOSE_TEST(test_compose_names_are_safe_for_files_and_hosts, names)

static const struct compose_case supervision[] = {
    {SERVICE "healthcheck: {test: a || b, interval: 1m1.1s, timeout: 1us, start_period: 0s}",
     .gives = "healthcheck={'test':['CMD-SHELL','a || b'],'interval_ms':61100,'timeout_ms':1}"},
    {SERVICE "healthcheck: {disable: true}", .gives = "healthcheck/test=['NONE']"},
    {SERVICE "healthcheck: {test: [curl, x]}", .error = "expected CMD"},
    {SERVICE "stop_grace_period: 0s", .gives = "stop_grace_ms=0"},
    {SERVICE "stop_grace_period: 10", .error = "a duration"},
    {SERVICE "stop_grace_period: 9999999999h", .error = "a duration"},
    {SERVICE "restart: no", .gives = "restart='no'"},
    {SERVICE "restart: on-failure:3", .gives = "restarts_max=3"},
    {SERVICE "restart: sometimes", .error = "unless-stopped"},
    {SERVICE "restart: no\n  deploy: {restart_policy: {condition: any}}",
     .gives = "restart='always'"},
    {SERVICE "stop_signal: SIGWINCH", .gives = "stop_signal=28"},
    {SERVICE "stop_signal: io", .gives = "stop_signal=29"},
    {SERVICE "stop_signal: SIGRTMIN+3", .gives = "stop_signal=37"},
    {SERVICE "stop_signal: RTMAX-1", .gives = "stop_signal=63"},
    {SERVICE "stop_signal: '9'", .gives = "stop_signal=9"},
    {SERVICE "stop_signal: '65'", .error = "a signal"},
};
COMPOSE_TEST(test_compose_health_checks_restarts_and_signals_are_read, supervision)

static const struct compose_case resources[] = {
    {SERVICE "cap_drop: [chown]", .gives = "capabilities=2818844154"},
    {SERVICE "cap_add: [CAP_KILL, BPF]\n  cap_drop: [ALL]", .gives = "capabilities=549755813920"},
    {SERVICE "cap_add: [NET_ADMIN]", .notice = "NET_ADMIN is granted"},
    {SERVICE "cap_add: [SYS_MODULE]", .error = "SYS_MODULE is not supported"},
    {SERVICE "cap_add: [FLY]", .error = "capabilities(7)"},
    {SERVICE "security_opt: ['no-new-privileges:true']", .gives = "no_new_privileges=true"},
    {SERVICE "security_opt: ['seccomp:p.json']", .error = "\"seccomp\" is a restriction"},
    {SERVICE "security_opt: [apparmor=docker-default]", .error = "cannot enforce"},
    {SERVICE "security_opt: ['label:type:t']", .error = "cannot enforce"},
    {SERVICE "security_opt: ['seccomp:unconfined', label=disable]", .notice = "is ignored"},
    {SERVICE "userns_mode: auto", .error = "cannot enforce"},
    {SERVICE "userns_mode: host\n  isolation: process", .gives = "image='x'"},
    {SERVICE "isolation: hyperv", .error = "cannot enforce"},
    {SERVICE "sysctls: [net.ipv4.ip_unprivileged_port_start=1024]", .error = "cannot enforce"},
    {SERVICE "sysctls: {net.ipv4.icmp_echo_ignore_all: 1}", .error = "cannot enforce"},
    {SERVICE "sysctls: {net.ipv4.ip_unprivileged_port_start: 0, net.core.somaxconn: 9}",
     .notice = "ignored"},
    {SERVICE "cpus: 0.5", .notice = "ignored"},
    {SERVICE "volumes: ['./sub:/d:ro,noexec']", .error = "\"noexec\" is a restriction"},
    {SERVICE "volumes: ['./sub:/d:readonly']", .error = "write ro"},
    {SERVICE "networks: [n]\nnetworks: {n: {driver: none}}", .error = "internal: true"},
    {SERVICE "networks: [n]\nnetworks: {n: {driver_opts: "
             "{com.docker.network.bridge.enable_icc: false}}}",
     .error = "cannot enforce"},
    {SERVICE "read_only: ${NO:-yes}", .gives = "read_only=true"},
    {SERVICE "init: maybe", .error = "true or false"},
    {SERVICE "ulimits: {nofile: {soft: 1, hard: -1}, core: 5}",
     .gives = "ulimits=[{'resource':4,'soft':5,'hard':5},{'resource':7,'soft':1,'hard':-1}]"},
    {SERVICE "ulimits: {nofile: {soft: -1, hard: 1}}", .error = "above the hard limit"},
    {SERVICE "ulimits: {files: 1}", .error = "unknown limit"},
    {SERVICE "shm_size: 1.5 GiB", .gives = "shm_bytes=1610612736"},
    {SERVICE "mem_limit: 1x", .error = "a size"},
    {SERVICE "deploy: {resources: {limits: {memory: 2M}}}", .gives = "memory_bytes_max=2097152"},
    {SERVICE "pids_limit: -1", .gives = "pids_max=absent"},
    {SERVICE "oom_score_adj: 1001", .error = "from -1000 to 1000"},
};
COMPOSE_TEST(test_compose_privileges_and_limits_are_read, resources)

static const struct compose_case others[] = {
    {SERVICE "logging: {driver: none}", .notice = "compose.yaml:4: services.a.logging: ignored"},
    {SERVICE "build: sub", .gives = "build/context='@/sub'"},
    {SERVICE "build: https://x/y.git#z", .gives = "build/context='https://x/y.git#z'"},
    {SERVICE "build: {context: sub, dockerfile: ../D}", .gives = "build/dockerfile='@/D'"},
    {SERVICE "build: {args: [A=1=2, SET, UNSET]}", .gives = "build/args={'A':'1=2','SET':'set'}"},
    {SERVICE "build: {ssh: [default, k=key]}", .gives = "build/ssh=['default','k=@/key']"},
    {SERVICE "build: {secrets: [{source: s, target: t}]}\nsecrets: {s: {environment: SET}}",
     .gives = "build/secrets=[{'id':'t','content':'set'}]"},
    {SERVICE "build: sub\n---\nservices: {a: {build: {target: t}}}",
     .gives = "build/context='@/sub'"},
    {SERVICE "build: {privileged: true, new: 1}", .notice = "can only be pulled"},
    {SERVICE "build: .\n  pull_policy: build", .gives = "pull_policy='build'"},
    {SERVICE "pull_policy: build", .gives = "pull_policy=''", .notice = "ignored"},
    {SERVICE "pull_policy: if_not_present", .gives = "pull_policy='missing'"},
    {SERVICE "pull_policy: daily", .gives = "pull_policy=''", .notice = "ignored"},
    {SERVICE "privileged: false\n  devices: []\n  scale: 1\n  platform: linux/amd64",
     .gives = "image='x'"},
    {"name: p\nservices: {A: {build: .}}", .gives = "/services/A/image='p-a'"},
    {"services: {a: {build: {privileged: true}}}", .error = "build.privileged: not supported"},
    {"services: {a: {build: {platforms: [linux/arm64]}}}", .error = "add linux/amd64"},
    {"services: {a: {build: {dockerfile: a, dockerfile_inline: b}}}", .error = "only one of"},
    {"services: {a: {image: $EMPTY}}", .error = "\"image\" is missing"},
    {"services: {a: {image: --help}}", .error = "an image such as"},
    {"include: [f]", .error = ":1: include: not supported"},
    {SERVICE "working_dir: d", .error = "absolute path"},
    {SERVICE "privileged: true", .error = ":4: services.a.privileged: not supported"},
    {SERVICE "network_mode: service:b", .error = "not supported"},
    {SERVICE "devices: [/dev/dri]", .error = "not supported"},
    {SERVICE "ipc: host", .error = "not supported"},
    {SERVICE "platform: linux/arm64", .error = "linux/amd64"},
    {SERVICE "deploy: {replicas: 2}", .error = "set it to 1"},
    {SERVICE "enviroment:", .error = "did you mean \"environment\"?"},
    {SERVICE "healthcheck: {Retrys: 1}", .error = "did you mean \"retries\"?"},
};
COMPOSE_TEST(test_compose_other_keys_are_ignored_or_refused, others)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_compose_commands_are_split_into_words),
        cmocka_unit_test(test_compose_ports_are_expanded_and_checked),
        cmocka_unit_test(test_compose_mounts_are_normalized_and_checked),
        cmocka_unit_test(test_compose_secrets_and_configs_become_mounts),
        cmocka_unit_test(test_compose_names_are_safe_for_files_and_hosts),
        cmocka_unit_test(test_compose_health_checks_restarts_and_signals_are_read),
        cmocka_unit_test(test_compose_privileges_and_limits_are_read),
        cmocka_unit_test(test_compose_other_keys_are_ignored_or_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
