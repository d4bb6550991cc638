#include "objects/programs/systemctl/crontab.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/systemctl/unit.h"
#include "objects/programs/systemctl/words.h"
#include "objects/world/services/places.h"

#define NEXT CRONTAB ".next"                  /* cron skips names with a dot */
#define SYSTEMD_SOCKET "/run/systemd/private" /* systemd itself runs the timers then */

/* The number at *text, which moves behind it; for weekdays a name, with Monday as 1. -1: none. */
static int take_value(const char **text, bool is_weekday)
{
    int value = -1, bytes = 0;
    if (is_weekday) {
        value = text_index_in(text_of("%.3s", *text), "Mon Tue Wed Thu Fri Sat Sun") + 1;
        bytes = (int)strcspn(*text, ".,");
    } else {
        (void)sscanf(*text, "%2d%n", &value, &bytes);
    }
    *text += bytes;
    return value;
}

/* One component of a calendar event as a field of crontab(5). NULL: it has none. cron drops a whole
 * file for one bad field, so only checked numbers are written. */
static const char *field_of(const char *text, int least, int most, bool is_weekday)
{
    struct list values = {0};
    if (text == NULL || strcmp(text, "*") == 0)
        return text;
    do {
        int first = take_value(&text, is_weekday), last = *text == '/' ? most : first, step = 1;
        if (text_begins(text, "..")) {
            text += 2;
            last = take_value(&text, is_weekday);
        }
        if (*text == '/') {
            text++;
            step = take_value(&text, false);
        }
        if (first < least || last < first || last > most || step < 1 ||
            (*text != 0 && *text != ','))
            return NULL;
        for (; first <= last; first += step) {
            if (!list_has(&values, text_of("%d", first)))
                list_add(&values, text_of("%d", first));
        }
    } while (*text++ == ',');
    return list_join(&values, ",");
}

/* The five fields for OnCalendar= (systemd.time(7)), without seconds. NULL: cron cannot express it. */
static const char *schedule_of(const char *event)
{
    static const char *const shorthands[] = {"* * * * *", "0 * * * *", "0 0 * * *",
                                             "0 0 * * 1", "0 0 1 * *", "0 0 1 1 *"};
    const int shorthand = text_index_in(event, "minutely hourly daily weekly monthly yearly");
    if (shorthand >= 0)
        return shorthands[shorthand];
    const char *minute = "0", *hour = "0", *day = "*", *month = "*", *weekday = "*";
    struct list words = {0};
    words_add(&words, event);
    for (size_t i = 0; i < words.count; i++) {
        char *rest = words.items[i];
        if (strchr(rest, ':') != NULL) {
            hour = field_of(strsep(&rest, ":"), 0, 23, false);
            minute = field_of(strsep(&rest, ":"), 0, 59, false);
        } else if (text_begins(rest, "*-")) {
            rest += strchr(rest + 2, '-') != NULL ? 2 : 0; /* any year */
            month = field_of(strsep(&rest, "-"), 1, 12, false);
            day = field_of(rest, 1, 31, false);
        } else {
            weekday = i == 0 ? field_of(rest, 1, 7, true) : NULL;
        }
    }
    if (minute == NULL || hour == NULL || day == NULL || month == NULL || weekday == NULL ||
        (*day != '*' && *weekday != '*')) /* cron would run it when either matches */
        return NULL;
    return text_of("%s %s %s %s %s", minute, hour, day, month, weekday);
}

static void add_timer(struct list *lines, const struct unit *timer)
{
    const struct list events = unit_values(timer, "OnCalendar");
    const char *service = unit_name(unit_value(timer, "Unit", unit_expand(timer, "%N.service")));
    for (size_t i = 0; i < events.count && service != NULL; i++) {
        const char *schedule = schedule_of(events.items[i]);
        if (schedule == NULL)
            (void)complain("%s does not run: cron cannot express OnCalendar=%.80s", timer->name,
                           events.items[i]);
        else
            list_add(lines, text_of("%s root test -S " SYSTEMD_SOCKET " || " SERVICES_PROGRAM
                                    " start -- '%s' 2>/dev/null\n",
                                    schedule, service));
    }
}

static bool write_table(const char *text)
{
    const char *old = text_of_file(CRONTAB);
    if (old != NULL && strcmp(old, text) == 0)
        return true;
    const char *next = text_of(NEXT "%d", getpid());
    const int file = open(next, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (file < 0)
        return errno == ENOENT; /* no package has a job for cron */
    const bool is_written =
        write(file, text, strlen(text)) == (ssize_t)strlen(text) && rename(next, CRONTAB) == 0;
    close(file);
    if (!is_written)
        (void)unlink(next);
    return is_written;
}

void crontab_update(void)
{
    const size_t mark = pool_mark();
    struct list lines = {0}, links = list_of_paths(SERVICES_UNITS "/*.wants/*.timer"), seen = {0};
    list_add(&lines, "# The enabled timers of packages. systemctl overwrites this file.\n");
    for (size_t i = 0; i < links.count; i++) {
        const char *name = unit_name(path_name(links.items[i]));
        if (name == NULL || list_has(&seen, name))
            continue;
        list_add(&seen, name);
        const struct unit timer = unit_read(name);
        if (timer.load == UNIT_LOADED && unit_is_packaged(&timer))
            add_timer(&lines, &timer);
    }
    if (lines.count == 1)
        (void)unlink(CRONTAB);
    else if (!write_table(list_join(&lines, "")))
        (void)complain("cannot write " CRONTAB ": %s", strerror(errno));
    pool_back_to(mark);
}
