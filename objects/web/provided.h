/* What objects/world/python/ implements for the web server: static files, the program that serves
 * browsers, and a change counter. */
#ifndef OBJECTS_WEB_PROVIDED_H
#define OBJECTS_WEB_PROVIDED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/web/http.h"

/* A static file, compressed with gzip. */
struct asset {
    char type[48];
    char tag[48];  /* ETag */
    void *content; /* never NULL */
    uint64_t bytes;
};

/* Open a file; its content is valid until asset_close. False: there is no such file. */
bool asset_open(struct http_text path, struct asset *asset);
/* Returns less than `bytes` only if the file has become shorter. */
size_t asset_read(void *content, uint64_t at, void *to, size_t bytes);
void asset_close(void *content);

/* The source of the program (browsers.h). */
extern const char browsers_program[];

/* Return a counter that changes when displayed data may have changed. Must be cheap. */
uint32_t browsers_news(void);

#endif
