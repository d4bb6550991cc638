/* At each change of a service, systemd sends PropertiesChanged with NRestarts, and then another
 * with ActiveState. The stream is read as strings that end with NUL. An entry of a dictionary is
 * aligned to 8 bytes, so its value lies at a fixed distance from its name. */
#include "objects/programs/systemctl/systemd/restarts.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/systemd/ignored.h"
#include "objects/world/services/places.h"

#define UNIT_PATH "/org/freedesktop/systemd1/unit/"
#define NEXT SERVICES_STATE "/" SERVICES_RESTARTS ".next"

enum {
    COUNT_GAP_BYTES = 6, /* after "NRestarts": the signature, and padding */
    COUNT_BYTES = 4,
    STATE_GAP_BYTES = 8, /* after "ActiveState": the same, and the string's length */
};

static struct {
    enum { EXPECT_NAME, EXPECT_COUNT, EXPECT_STATE } expected;
    size_t skipped, bytes;
    char text[sizeof UNIT_PATH + 3 * NAME_MAX];
    char unit[NAME_MAX + 1];    /* of the last object path */
    char counted[NAME_MAX + 1]; /* the unit of `restarts` */
    unsigned restarts;
} stream;

/* In an object path, `_2e` stands for a dot. */
static void decode_unit(const char *label)
{
    size_t used = 0;
    for (; *label != 0 && used < NAME_MAX; used++) {
        stream.unit[used] = *label++;
        if (stream.unit[used] == '_' && strlen(label) >= 2) {
            stream.unit[used] = (char)strtoul((char[]){label[0], label[1], 0}, NULL, 16);
            label += 2;
        }
    }
    stream.unit[used] = 0;
}

static void write_record(const char *state)
{
    char path[PATH_MAX];
    const bool has_failed = strcmp(state, "failed") == 0;
    const bool runs = strcmp(state, "active") == 0 || strcmp(state, "reloading") == 0;
    const bool is_dead = has_failed || strcmp(state, "inactive") == 0;
    const enum phase phase = runs ? PHASE_RUNS : is_dead ? PHASE_DEAD : PHASE_PAUSES;
    (void)snprintf(path, sizeof path, SERVICES_STATE "/%s." SERVICES_RESTARTS, stream.unit);
    if (stream.restarts == 0 || (is_dead && !has_failed)) {
        (void)unlink(path);
        return;
    }
    const int file = open(NEXT, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (file < 0)
        return;
    if (dprintf(file, "%u %d 0 %u\n", phase, has_failed, stream.restarts) > 0)
        (void)rename(NEXT, path);
    close(file);
}

static void take_string(const char *text)
{
    if (stream.expected == EXPECT_STATE) {
        stream.expected = EXPECT_NAME;
        if (strcmp(stream.unit, stream.counted) == 0 && strchr(stream.unit, '/') == NULL)
            write_record(text);
        systemd_ignored_note(stream.unit, text);
    } else if (strncmp(text, UNIT_PATH, strlen(UNIT_PATH)) == 0) {
        decode_unit(text + strlen(UNIT_PATH));
    } else if (strcmp(text, "NRestarts") == 0) {
        stream.expected = EXPECT_COUNT;
        stream.skipped = COUNT_GAP_BYTES;
    } else if (strcmp(text, "ActiveState") == 0) {
        stream.expected = EXPECT_STATE;
        stream.skipped = STATE_GAP_BYTES;
    }
}

void systemd_restarts_take(const char *bytes, size_t count)
{
    for (size_t at = 0; at < count; at++) {
        if (stream.skipped > 0) {
            stream.skipped--;
            continue;
        }
        stream.text[stream.bytes] = bytes[at];
        stream.bytes += stream.bytes + 1 < sizeof stream.text;
        if (stream.expected == EXPECT_COUNT && stream.bytes == COUNT_BYTES) {
            memcpy(&stream.restarts, stream.text, COUNT_BYTES);
            memcpy(stream.counted, stream.unit, sizeof stream.unit);
            stream.expected = EXPECT_NAME;
            stream.bytes = 0;
        } else if (stream.expected != EXPECT_COUNT && bytes[at] == 0) {
            take_string(stream.text);
            stream.bytes = 0;
        }
    }
}
