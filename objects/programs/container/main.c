/* The container runtime: the part of `eidolon up`, `down`, `ps` and `shell --service` in the world. */
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/container/application.h"
#include "objects/programs/container/control.h"
#include "objects/programs/container/data.h"
#include "objects/programs/container/enter.h"
#include "objects/programs/container/logs.h"
#include "objects/programs/container/one_off.h"
#include "objects/programs/container/report.h"
#include "objects/programs/container/store.h"
#include "objects/programs/container/supervisor.h"
#include "objects/programs/container/tags.h"

#define SEALS (F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE)

static const char usage[] =
    "usage: container run SERVICE | exec SERVICE USER [WORD...] | list [health] | "
    "prepare | apply TIMEOUT UNDO [SERVICE...] | down [volumes] | "
    "remove containers|volumes SERVICE... | start|stop|restart|kill|attend SERVICE... | tag | read "
    "PATH BYTES";

/* A container can reach the program that enters it, as /proc/self/exe (CVE-2019-5736). So that runs
 * from a sealed copy. A supervisor needs none: its file is busy as long as the container lives. */
static void seal_self(char **words)
{
    const int self = must(open("/proc/self/exe", O_RDONLY | O_CLOEXEC), "open the runtime");
    if (fcntl(self, F_GET_SEALS) == SEALS) {
        close(self);
        return;
    }
    const int copy =
        must(memfd_create("container", MFD_CLOEXEC | MFD_ALLOW_SEALING), "copy the runtime");
    while (must(sendfile(copy, self, NULL, INT_MAX), "copy the runtime") > 0) {
    }
    must(fcntl(copy, F_ADD_SEALS, SEALS), "seal the runtime");
    must(fexecve(copy, words, environ), "execute the runtime");
}

static int run_control(const char *verb, const struct list *words)
{
    static int (*const verbs[])(const struct list *) = {
        control_start, control_stop, control_restart, control_kill, control_attend};
    const int index = text_index_in(verb, "start stop restart kill attend");
    if (index >= 0)
        return verbs[index](words);
    if (strcmp(verb, "tag") != 0)
        die("%s", usage);
    control_begin();
    tags_take_incoming();
    store_collect();
    return 0;
}

int main(int count, char **words)
{
    const char *verb = count > 1 ? words[1] : "";
    const bool has_argument = count > 2;
    if (has_argument && text_is_one_of(verb, "exec enter list apply start"))
        seal_self(words);
    (void)prctl(PR_SET_NAME, "container");
    must(prctl(PR_SET_DUMPABLE, 0), "hide the runtime's files");
    umask(022);
    path_make_directories(CONTAINER_STORE);
    must(chdir(CONTAINER_STORE), "enter " CONTAINER_STORE);
    if (strcmp(verb, "run") == 0 && has_argument)
        return supervisor_run(words[2]);
    if (strcmp(verb, "exec") == 0 && count > 3) {
        const struct spec spec = spec_load(words[2]);
        return enter_run(&spec, *words[3] == 0 ? NULL : words[3], words + 4);
    }
    if (strcmp(verb, "enter") == 0 && has_argument)
        return enter_with_options(words[2], words + 3);
    if (strcmp(verb, "once") == 0 && has_argument)
        return one_off_run(words[2], (struct spec[]){spec_extend((struct spec){0}, words + 3)});
    if (strcmp(verb, "logs") == 0)
        return logs_print((struct spec[]){spec_extend((struct spec){0}, words + 2)});
    if (strcmp(verb, "list") == 0) {
        report_services(has_argument);
        return 0;
    }
    if (strcmp(verb, "prepare") == 0)
        return application_prepare();
    if (strcmp(verb, "apply") == 0 && count > 3)
        return application_apply(strtol(words[2], NULL, 10), words[3],
                                 &(struct list){.items = words + 4, .count = (size_t)count - 4});
    if (strcmp(verb, "down") == 0 && (!has_argument || strcmp(words[2], "volumes") == 0))
        return application_down(&(struct list){0}, has_argument);
    if (strcmp(verb, "remove") == 0 && count > 3 && text_is_one_of(words[2], "containers volumes"))
        return application_down(&(struct list){.items = words + 3, .count = (size_t)count - 3},
                                strcmp(words[2], "volumes") == 0);
    if (strcmp(verb, "read") == 0 && count == 4) {
        report_file(words[2], strtoull(words[3], NULL, 10));
        return 0;
    }
    if (data_run(verb, words + 2, count - 2))
        return 0;
    return run_control(verb, &(struct list){.items = words + 2, .count = (size_t)count - 2});
}
