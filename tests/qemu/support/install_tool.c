/* install_tool DIR BUNDLE IMAGE SECTOR_BYTES [--interrupt]: writes a node's installed disk to an
 * existing file, as `deploy` does through the installer. --interrupt omits the last write. */
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/install/media/installed_disk.h"
#include "cluster-sim/command/state/metal_module.h"

static enum outcome install(char **words, int image)
{
    static struct cluster cluster;
    static struct bundle bundle;
    static struct metal_module module;
    static struct installed_disk *disk;
    const bool is_interrupted = words[5] != NULL;
    const bool used = lseek(image, 0, SEEK_DATA) >= 0;
    TRY(bundle_read(words[2], &bundle));
    TRY(cluster_enter(&cluster, words[1]));
    TRY(metal_module_make(&cluster, bundle.node, &module));
    const struct installed_disk_plan plan = {&bundle,
                                             module.data,
                                             module.bytes,
                                             (uint64_t)lseek(image, 0, SEEK_END),
                                             (uint32_t)strtoul(words[4], NULL, 10),
                                             used ? DISK_HOLDS_UNKNOWN : DISK_HOLDS_NOTHING};
    TRY(installed_disk_build(&plan, &disk));
    struct installed_extent extent;
    while (installed_disk_next(disk, &extent) && !(extent.is_committal && is_interrupted)) {
        if (pwrite(image, extent.data, extent.bytes, (off_t)extent.offset) !=
            (ssize_t)extent.bytes) {
            return outcome_fail(OUTCOME_FAILED, "cannot write %s", words[3]);
        }
    }
    return OUTCOME_OK;
}

int main(int count, char **words)
{
    const int image = count < 5 ? -1 : open(words[3], O_WRONLY | O_CLOEXEC);
    if (image < 0) {
        return (int)outcome_fail(OUTCOME_USAGE, "usage: DIR BUNDLE IMAGE SECTOR_BYTES");
    }
    return (int)install(words, image);
}
