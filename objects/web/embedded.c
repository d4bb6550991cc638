/* provided.h in a world of MicroPython. The page's files stand in its program, so it keeps those that
 * it was born with. */
#include <stdio.h>
#include <string.h>

#include "objects/core/threads.h"
#include "objects/web/provided.h"

struct embedded {
    const char *path, *type, *tag;
    const uint8_t *at;
    uint64_t bytes;
};

/* Written by embed_assets. Ends with one without a path. */
extern const struct embedded assets[];

const char browsers_program[] = "import desktop, _browser\ndesktop.serve(_browser)\n";

bool asset_open(struct http_text path, struct asset *asset)
{
    const struct embedded *one = assets;
    while (one->path != NULL && !http_text_is(path, one->path))
        one++;
    if (one->path == NULL)
        return false;
    *asset = (struct asset){.content = (void *)(uintptr_t)one->at, .bytes = one->bytes};
    (void)snprintf(asset->type, sizeof asset->type, "%s", one->type);
    (void)snprintf(asset->tag, sizeof asset->tag, "%s", one->tag);
    return true;
}

size_t asset_read(void *content, uint64_t at, void *to, size_t bytes)
{
    memcpy(to, (const uint8_t *)content + at, bytes);
    return bytes;
}

void asset_close(void *content)
{
    (void)content;
}

uint32_t browsers_news(void)
{
    return threads_turns;
}
