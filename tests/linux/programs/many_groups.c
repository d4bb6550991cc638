/* Long lists of supplementary groups. */
#include <fcntl.h>
#include <grp.h>
#include <sys/fsuid.h>
#include <sys/wait.h>

#include "said.h"

enum { COUNT = 999 };

static int set_from(gid_t first, unsigned count)
{
    gid_t ids[COUNT];
    for (unsigned i = 0; i < count; i++)
        ids[count - 1 - i] = first + 2 * i;
    return setgroups(count, ids);
}

int main(void)
{
    const char *folder = enter_directory();
    const int file = open("file", O_CREAT | O_RDWR, 0600);
    gid_t ids[COUNT];
    SAY(fchown(file, 1000, 0));
    SAY(set_from((gid_t)-1, 1));
    SAY(set_from(100, COUNT));
    (void)fflush(stdout);
    if (fork() == 0) {
        SAY(getgroups(0, NULL));
        for (gid_t i = 0; i < 3; i++)
            SAY(set_from(5000 + i, 40));
        SAY(set_from(7, 2));
        SAY(getgroups(0, NULL));
        return 0;
    }
    (void)wait(NULL);
    SAY(getgroups(COUNT - 1, ids));
    SAY(getgroups(COUNT, ids));
    SAY(ids[0]);
    SAY(ids[COUNT - 1]);
    SAY(setfsuid(1000));
    int own = 0;
    for (gid_t group = 90; group < 2200; group++)
        own += fchown(file, 1000, group) == 0;
    SAY(own);
    SAY(setfsuid(0));
    return leave_folder(folder);
}
