#include "cluster-sim/command/cluster/output.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/disks/encrypted_file.h"
#include "cluster-sim/command/state/files.h"

/* By its first bytes alone, so that a damaged one or one of another release counts. */
static bool is_backup(const char *path)
{
    struct stat facts;
    uint64_t magic = 0;
    if (stat(path, &facts) != 0 || !S_ISREG(facts.st_mode)) {
        return false;
    }
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    const bool is_read = read(file, &magic, sizeof magic) == (ssize_t)sizeof magic;
    close(file);
    return is_read && magic == ENCRYPTED_MAGIC;
}

enum outcome output_check(const char *path)
{
    return is_backup(path)
               ? outcome_fail(OUTCOME_FAILED,
                              "%s is a backup, and is not overwritten; choose another name", path)
               : files_refuse_reserved(path);
}
