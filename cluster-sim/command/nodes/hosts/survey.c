#include "cluster-sim/command/nodes/hosts/survey.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/hosts/shell.h"

enum { OUTPUT_BYTES_MAX = 1 << 20 };

/* A directory without boot.conf is what `node uninstall --erase` leaves. The second `sed` undoes
 * the quoting of agent/install.c. For `member`, see state/member_lines.h. */
static const char script[] =
    "{ printf '%s\\n' " HOSTS_NODE_DIRECTORIES "/*\n"
    "  cat /etc/systemd/system/eidolon-*.service |\n"
    "    sed -n 's/^ExecStart=.* node run \"\\(.*\\)\" --.*/\\1/p' | sed 's/[\\%$]\\(.\\)/\\1/g'\n"
    "  for p in /proc/[0-9]*; do\n"
    "    [ $p/ns/net -ef /proc/self/ns/net ] && read -r name <$p/comm &&\n"
    "      case $name in eidolon|qemu*) readlink $p/cwd; esac\n"
    "  done\n"
    "} 2>/dev/null | sort -u | while read -r d; do\n"
    "  [ -f \"$d/node\" ] && read -r _ n _ <\"$d/node\" || continue\n"
    "  [ -f \"$d/node$n/boot.conf\" ] || continue\n"
    "  pid=0; [ -f \"$d/node$n/qemu.pid\" ] && read -r pid _ <\"$d/node$n/qemu.pid\"\n"
    "  runs=0; [ \"/proc/$pid/cwd\" -ef \"$d\" ] && runs=1\n"
    "  awk -v n=\"$n\" '$1 == \"id\" {id = $2} $1 == \"agent_port\" {all = $2}\n"
    "    $1 == \"member\" && $2 == n {own = $7}\n"
    "    END {printf \"node %s %d %d \", id, n, own ? own : all}' <\"$d/cluster\"\n"
    "  printf '%s %s\\n' $runs \"$d\"\n"
    "done\n"
    "cat /proc/net/tcp /proc/net/tcp6 2>/dev/null |\n"
    "  awk '$4 == \"0A\" {sub(/.*:/, \"\", $2); print \"listen\", $2}'\n"
    "d=" HOSTS_NODE_DIRECTORIES "; [ -d $d ] || d=${d%/*}\n"
    "df -Pk $d | awk 'NR == 2 {print \"free\", $4}'\n";

/* Other lines, such as those of a login script, are ignored. False: there are too many nodes. */
static bool parse_line(struct host_survey *survey, const char *line)
{
    struct host_node node = {0};
    char id[2 * CLUSTER_ID_BYTES + 1];
    unsigned port, runs;
    int used = 0;
    (void)sscanf(line, "free %" SCNu64, &survey->free_kib);
    if (sscanf(line, "listen %4x", &port) == 1 && port <= UINT16_MAX) {
        survey->is_listening[port] = true;
    }
    if (sscanf(line, "node %32s %u %u %u %n", id, &node.number, &node.port, &runs, &used) != 4 ||
        !parse_hex(id, node.cluster_id, sizeof node.cluster_id) || node.port > UINT16_MAX) {
        return true;
    }
    node.is_running = runs != 0;
    text_copy(node.directory, sizeof node.directory, line + used);
    for (char *at = node.directory; *at != 0; at++) {
        *at = isprint((unsigned char)*at) ? *at : '?';
    }
    if (survey->count == HOST_SURVEY_NODES_MAX) {
        return false;
    }
    survey->nodes[survey->count++] = node;
    return true;
}

int host_survey_take(const char *host, struct host_survey *survey)
{
    static char output[OUTPUT_BYTES_MAX];
    memset(survey, 0, sizeof *survey);
    survey->free_kib = UINT64_MAX;
    int end = host_shell_ask(host, script, output, sizeof output);
    for (char *rest = output; end == 0 && rest != NULL;) {
        end = parse_line(survey, strsep(&rest, "\n")) ? 0 : OUTCOME_FAILED;
    }
    return end;
}

enum outcome host_survey_explain(const char *host, int end)
{
    if (host_shell_explain(host, end) != OUTCOME_OK) {
        return OUTCOME_FAILED;
    }
    if (end == HOST_SHELL_NO_ROOT) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s needs a login as root, or `sudo` without a password", host);
    }
    return outcome_fail(OUTCOME_FAILED,
                        "cannot list the nodes on %s: a shell script failed there with status %d, "
                        "or it has more than %d",
                        host, end, HOST_SURVEY_NODES_MAX);
}
