#include "objects/world/services/failures.h"

#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "include/condition.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/session/notices.h"
#include "objects/world/services/limits.h"
#include "objects/world/services/own_text.h"
#include "objects/world/services/places.h"

static void add(struct text *text, const char *name, size_t bytes, unsigned *count)
{
    if (++*count <= FAILURES_NAMED_MAX)
        text_add(text, "f %.*s\n",
                 bytes < FAILURE_NAME_BYTES_MAX ? (int)bytes : FAILURE_NAME_BYTES_MAX, name);
}

static unsigned report_of_systemd(struct text *text)
{
    unsigned count = 0;
    if (own_inode(SERVICES_FAILED_NEXT, false) != NULL) {
        text_add(text, "F -\n");
        return 0;
    }
    char *list = own_text_read(SERVICES_FAILED, NULL);
    if (list == NULL)
        return 0;
    for (const char *line = list; *(line += strspn(line, " \n")) != 0; line += strcspn(line, "\n"))
        add(text, line, strcspn(line, " \n"), &count);
    text_add(text, "F %u\n", count);
    free(list);
    return count;
}

/* A record begins with the phase, which is 0 at the end, and with 1 after a failure. A service whose
 * supervisor was killed in another phase has failed, too. */
static bool has_failed(const struct dentry *record, size_t name_bytes)
{
    char head[4] = "", name[NAME_BYTES_MAX + sizeof SERVICES_LOCK + 1];
    (void)inode_read(record->inode, 0, head, sizeof head - 1);
    if (head[0] == '0')
        return head[2] == '1';
    (void)snprintf(name, sizeof name, "%.*s." SERVICES_LOCK, (int)name_bytes, record->name);
    const struct dentry *lock = directory_lookup(record->dir, name);
    return lock == NULL || lock->inode->locks == NULL;
}

static unsigned report_of_supervisors(struct text *text)
{
    const struct inode *state = own_inode(SERVICES_STATE, true);
    unsigned count = 0;
    for (const struct dentry *at = state == NULL ? NULL : state->first; at != NULL; at = at->next) {
        const char *dot = strrchr(at->name, '.');
        if (dot != NULL && strcmp(dot, ".state") == 0 && S_ISREG(at->inode->mode) &&
            strchr(at->name, '\n') == NULL && has_failed(at, (size_t)(dot - at->name)))
            add(text, at->name, (size_t)(dot - at->name), &count);
    }
    text_add(text, "F %u\n", count);
    return count;
}

void failures_report(struct text *text, bool of_systemd)
{
    if (of_systemd)
        report_of_systemd(text);
    else
        report_of_supervisors(text);
}

void failures_notice(bool of_systemd)
{
    char notice[sizeof CONDITION_FAILED_NOTICE + 16] = "";
    struct text names = {0};
    const unsigned count = of_systemd ? report_of_systemd(&names) : report_of_supervisors(&names);
    text_free(&names);
    if (count > 0)
        (void)snprintf(notice, sizeof notice, CONDITION_FAILED_NOTICE "%u", count);
    notice_put_of_world(NOTICE_FAILED, notice);
}
