/* What objects/world/python/ provides for this room: the page's files, the program that serves
 * browsers, and news of what pages may show. */
#ifndef OBJECTS_WEB_PROVIDED_H
#define OBJECTS_WEB_PROVIDED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/web/http.h"

/* A file of the page, compressed. */
struct asset {
    char type[48];
    char tag[48];  /* changes with the content */
    void *content; /* never NULL */
    uint64_t bytes;
};

/* False: the page has no such file. Else its content stays until asset_close. */
bool asset_open(struct http_text path, struct asset *asset);
/* Returns less than `bytes` only if the file has become shorter. */
size_t asset_read(void *content, uint64_t at, void *to, size_t bytes);
void asset_close(void *content);

/* The source of the program (browsers.h). */
extern const char browsers_program[];

/* A number that changes when something may have changed that pages show. Asked often: cheap. */
uint32_t browsers_news(void);

#endif
