#include "objects/session/notices.h"

#include <stdio.h>
#include <string.h>

#include "include/abi/abi.h"
#include "objects/session/session.h"

enum { PLACES = ABI_NOTICES_MAX - 1, MORE = PLACES };

/* Whose notice stands in which place. */
static struct owner {
    const struct session *session; /* NULL: nobody's */
    unsigned key;
} owners[PLACES];

/* The kernel may take the page at any instant: the count is odd meanwhile. */
static void write_notice(unsigned place, uint64_t until_ns, const char *text)
{
    volatile struct abi_notices *notices = (volatile struct abi_notices *)ABI_NOTICES_ADDRESS;
    volatile struct abi_notice *notice = &notices->notices[place];
    size_t bytes = strlen(text);
    notices->changes = notices->changes + 1;
    notice->until_ns = until_ns;
    for (size_t i = 0; i < ABI_NOTICE_TEXT_BYTES; i++)
        notice->text[i] = text[i < bytes ? i : bytes]; /* the rest is zero, as its end is */
    notices->changes = notices->changes + 1;
}

/* PLACES: there is none. */
static unsigned find(const struct session *session, unsigned key)
{
    unsigned place = 0;
    while (place < PLACES && (owners[place].session != session || owners[place].key != key))
        place++;
    return place;
}

static void take_back(unsigned place)
{
    owners[place] = (struct owner){.session = NULL};
    write_notice(place, 0, "");
    write_notice(MORE, 0, ""); /* who found no place comes again */
}

void notice_put(const struct session *session, unsigned key, uint64_t until_ns, const char *text,
                size_t bytes)
{
    char line[ABI_NOTICE_TEXT_BYTES + 1];
    unsigned place = find(session, key);
    if (bytes == 0) {
        if (place < PLACES)
            take_back(place);
        return;
    }
    if (place == PLACES)
        place = find(NULL, 0);
    if (place == PLACES) {
        write_notice(MORE, 0, "- more");
        return;
    }
    owners[place] = (struct owner){session, key};
    (void)snprintf(line, sizeof line, "%s %.*s", session_name(session),
                   (int)(bytes < sizeof line ? bytes : sizeof line), text);
    write_notice(place, until_ns, line);
}

void notice_put_of_world(enum world_notice key, const char *text)
{
    unsigned place = find(NULL, key);
    if (text[0] == 0) {
        if (place < PLACES)
            take_back(place);
        return;
    }
    if (place == PLACES)
        place = find(NULL, 0);
    if (place == PLACES) {
        for (place = 0; owners[place].session == NULL;)
            place++;
        write_notice(MORE, 0, "- more");
    }
    owners[place] = (struct owner){NULL, key};
    write_notice(place, 0, text);
}

void notices_forget(const struct session *session)
{
    for (unsigned place = 0; place < PLACES; place++) {
        if (owners[place].session == session)
            take_back(place);
    }
}
