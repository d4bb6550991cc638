#include "cluster-sim/command/rootfs/image/docker.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/rootfs/scratch.h"

const char *docker_save(const struct cache *cache, const char *name)
{
    char path[CACHE_PATH_BYTES], tagged[PATH_MAX + sizeof ":latest"];
    if (*name == '-') {
        return "it is not a valid image name: write docker-daemon:NAME[:TAG]";
    }
    /* Without a tag, docker would save all tags. */
    (void)snprintf(tagged, sizeof tagged, "%s%s", name,
                   strchr(basename(name), ':') == NULL ? ":latest" : "");
    (void)snprintf(path, sizeof path, "%s/" DOCKER_SAVED, cache->work);
    const struct child_setup setup = {.death_signal = SIGTERM,
                                      .resets_sigpipe = true,
                                      .input.path = "/dev/null",
                                      .output.path = path};
    const char *const words[] = {"docker", "save", tagged, NULL};
    const int end = child_wait(child_start(words, &setup));
    return end == 0 ? NULL
                    : fault("`docker save` ended with %s %d; see its output above",
                            end < 0 ? "signal" : "status", abs(end));
}
