#include "cluster-sim/command/state/operation_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/files.h"

int operation_file_read(struct agent_operation *record)
{
    char content[sizeof *record + 2];
    size_t bytes = 0;
    const int error = file_read(OPERATION_FILE, content, sizeof content, &bytes);
    memset(record, 0, sizeof *record);
    if (error != 0 || bytes != sizeof *record) {
        return error != 0 ? error : EINVAL;
    }
    memcpy(record, content, sizeof *record);
    return 0;
}

int operation_file_write(const struct agent_operation *record)
{
    return file_write(OPERATION_FILE, record, sizeof *record);
}

const char *operation_sizes_options(const struct cluster *cluster, char text[OPERATION_SIZES_BYTES])
{
    const bool has_size = cluster->program_mib != 0;
    const int used =
        has_size ? snprintf(text, OPERATION_SIZES_BYTES, " --size %u", cluster->world_memory_mib)
                 : 0;
    (void)snprintf(text + used, OPERATION_SIZES_BYTES - (size_t)used,
                   " --world-memory %u --memory %u --disk %u --cores %u%s",
                   has_size ? cluster->program_mib : cluster->world_memory_mib, cluster->memory_mib,
                   cluster->disk_mib, cluster_cores(cluster),
                   cluster->cpu_level == BOOT_CPU_V3 ? " --cpu x86-64-v3" : "");
    return text;
}

void operation_file_add_older(const struct cluster *cluster, bool with_journal,
                              struct agent_operation *record)
{
    char options[OPERATION_SIZES_BYTES];
    if (record->unfinished[OPERATION_SIZES][0] == '\0' && access(RESIZING_FILE, F_OK) == 0) {
        (void)snprintf(record->unfinished[OPERATION_SIZES], OPERATION_WORDS_BYTES, "resize DIR%s",
                       operation_sizes_options(cluster, options));
    }
    /* It begins with the command's words. */
    const int journal =
        with_journal ? open(NODE_CHANGE_FILE, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
    if (journal >= 0) {
        if (read(journal, record->unfinished[OPERATION_MEMBERS], OPERATION_WORDS_BYTES - 1) < 0) {
            progress("cannot read %s/" NODE_CHANGE_FILE ": %s", cluster->shown, strerror(errno));
        }
        close(journal);
    }
}
