#include "objects/world/python/desktop.h"

#include <asm-generic/errno.h>
#include <linux/poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "include/abi/cluster.h"
#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/core/language.h"
#include "objects/linux/files/file.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/task.h"
#include "objects/session/exec.h"
#include "objects/session/failures.h"
#include "objects/session/session.h"
#include "objects/web/access.h"
#include "objects/web/browsers.h"
#include "objects/web/port_web.h"
#include "objects/web/provided.h"
#include "objects/web/socket.h"
#include "objects/web/state.h"
#include "objects/world/python/jobs.h"
#include "objects/world/python/limits.h"
#include "objects/world/python/python.h"
#include "objects/world/run/sessions.h"
#include "objects/world/services/own_text.h"

#define NS_PER_MS 1000000ull

struct desktop {
    struct web web; /* the first: `web` points here */
    uint32_t news;
    uint32_t observer; /* the number of the thread that receives: its own turns are no news */
    bool heeds_all;
    struct file *changes;          /* held by that thread's call, while it waits */
    const struct session *session; /* that thread's, whose other threads are no news either */
    int64_t nodes;                 /* ABI_CLUSTER_NODES, as last seen */
    uint64_t reserved[6];
};

const char browsers_program[] = "import _browser\n_browser.serve()\n";

static struct desktop *desktop(void)
{
    return (struct desktop *)(void *)web;
}

void desktop_look_for_page(void)
{
    if (web == NULL && python_is_there() && own_inode(DESKTOP_PAGE "index", true) != NULL) {
        struct desktop *new = calloc(1, sizeof *new);
        web = new == NULL ? NULL : &new->web;
    }
    if (web != NULL)
        (void)port_web_open();
}

bool desktop_listens(void)
{
    return web != NULL && web->listens;
}

/* --- News ------------------------------------------------------------------------------------- */

void desktop_note_turn(const struct thread *thread)
{
    if (web == NULL || !web->program_runs || thread->number == desktop()->observer)
        return;
    if (thread->session != NULL && thread->session == desktop()->session)
        return;
    const struct task *task = thread->language_state;
    bool is_news = desktop()->heeds_all || thread->session != NULL ||
                   (task != NULL && (jobs_is_shared(task->process) || task->seat.session != NULL));
    if (is_news && browsers_news() == web->news_seen) /* once is enough, and writes least */
        desktop()->news++;
}

uint32_t browsers_news(void)
{
    return desktop()->news + (uint32_t)abi_info()->resumed;
}

static bool awaits_news(void)
{
    return web != NULL && web->pause_ns != 0 && web->pause_ns != ABI_NEVER;
}

int64_t desktop_watched_nodes(void)
{
    return awaits_news() ? desktop()->nodes : 0;
}

uint64_t desktop_poll(uint64_t now_ns)
{
    if (web == NULL)
        return ABI_NEVER;
    access_poll();
    sockets_poll();
    if (desktop()->changes != NULL && (file_ready(desktop()->changes) & POLLIN) != 0) {
        desktop()->changes = NULL;
        desktop()->news++;
    }
    const int64_t nodes = awaits_news() ? abi_call(ABI_CALL_CLUSTER, ABI_CLUSTER_NODES, 0, 0) : 0;
    if (nodes != 0 && nodes != desktop()->nodes) {
        desktop()->nodes = nodes;
        desktop()->news++;
    }
    return browsers_poll(now_ns);
}

bool desktop_poll_is_due(void)
{
    return web != NULL && (sockets_poll_is_due() || access_poll_is_due());
}

/* --- Browsers --------------------------------------------------------------------------------- */

static int64_t give_link(uint64_t to, uint64_t bytes)
{
    char key[ACCESS_KEY_BYTES + 1];
    if (bytes < ACCESS_KEY_BYTES)
        return -EINVAL;
    if (!port_web_open())
        return -EADDRINUSE;
    access_new_link(ACCESS_DESKTOP, key);
    return program_give(to, key, ACCESS_KEY_BYTES) ? (int64_t)ACCESS_KEY_BYTES : -EFAULT;
}

static int64_t wait_for_browsers(const struct python_browsers *launch_request)
{
    struct file *changes = file_of(launch_request->changes);
    desktop()->changes = changes;
    int64_t error = changes == NULL ? task_wait(browsers_event(), ABI_NEVER)
                                    : file_wait(changes, browsers_event(), ABI_NEVER);
    desktop()->changes = NULL;
    return error;
}

static int64_t receive(uint64_t buffer, uint64_t bytes)
{
    struct python_browsers reported;
    struct browser_event event;
    if (bytes < sizeof reported + WEB_MESSAGE_BYTES_MAX)
        return -EINVAL;
    if (!program_take(&reported, buffer, sizeof reported))
        return -EFAULT;
    desktop()->observer = thread_current()->number;
    desktop()->session = task_current()->seat.session;
    desktop()->heeds_all = reported.heeds_all != 0;
    uint64_t pause_ns = reported.pause_ms < 0 ? ABI_NEVER : (uint32_t)reported.pause_ms * NS_PER_MS;
    while (!browsers_next(pause_ns, &event)) {
        int64_t error = wait_for_browsers(&reported);
        if (error != 0)
            return error;
    }
    reported.kind = event.kind;
    reported.number = event.number;
    bool is_given = program_give(buffer, &reported, sizeof reported) &&
                    program_give(buffer + sizeof reported, event.text, event.bytes);
    return is_given ? (int64_t)event.bytes : -EFAULT;
}

static int64_t send(uint64_t number, uint64_t from, uint64_t bytes)
{
    if (bytes > WEB_MESSAGE_BYTES_MAX || number > UINT32_MAX)
        return -EINVAL;
    char *text = task_scratch(bytes);
    if (text == NULL)
        return -ENOMEM;
    return program_take(text, from, bytes) ? browsers_send((unsigned)number, text, bytes) : -EFAULT;
}

/* --- Sessions --------------------------------------------------------------------------------- */

static void add_state(struct text *text, struct session *session)
{
    const struct language *language = session_language(session);
    if (language->look != NULL)
        language->look(session);
    bool is_python = language == &language_python;
    text_add(text, "%s %d %u %d %llu %s\n", session_name(session), session_is_busy(session),
             session_count_viewers(session), is_python ? -1 : sessions_program_process(session),
             is_python ? (unsigned long long)python_session_of(session)->charge : 0,
             session_thread(session)->runs);
}

static void add_failures(struct text *text, const struct session *session)
{
    for (const struct failure *failure = failures_next(session, NULL); failure != NULL;
         failure = failures_next(session, failure)) {
        text_add(text, "%s %u %llu %u\n", session_name(session), failure->thread,
                 (unsigned long long)(failure->at_ns / NS_PER_MS), (unsigned)failure->bytes);
        char *room = text_reserve(text, failure->bytes);
        if (room != NULL) {
            memcpy(room, failure->text, failure->bytes);
            text->bytes += failure->bytes;
        }
    }
}

/* Returns how many bytes it has; as many as fit are given. */
static int64_t list(enum python_request request, uint64_t to, uint64_t bytes)
{
    struct text text = {0};
    for (struct session *one = sessions_next(NULL); one != NULL; one = sessions_next(one)) {
        if (request == PYTHON_STATES)
            add_state(&text, one);
        else
            add_failures(&text, one);
    }
    int64_t result = text.failed ? -ENOMEM : (int64_t)text.bytes;
    if (result > 0 && !program_give(to, text.at, text.bytes < bytes ? text.bytes : bytes))
        result = -EFAULT;
    text_free(&text);
    return result;
}

struct beginning {
    char session[SESSION_NAME_BYTES_MAX + 1];
    const char *refusal;
};

static void take_name(void *client, const char *session)
{
    struct beginning *beginning = client;
    (void)snprintf(beginning->session, sizeof beginning->session, "%.*s",
                   (int)SESSION_NAME_BYTES_MAX, session);
}

static void take_refusal(void *client, const char *reason)
{
    ((struct beginning *)client)->refusal = reason;
}

/* Nothing is called any more once its client has gone, which is at once. */
KEPT(175)
static const struct exec_handler nobody = {.named = take_name, .refused = take_refusal};

static void begin_program(struct beginning *beginning, bool is_own, struct word name,
                          struct word source)
{
    struct session *session = is_own ? NULL : session_find(name.text, name.bytes);
    const char *refusal = "that session has ended";
    struct exec *exec = NULL;
    if (is_own) {
        exec = exec_open_own(name, source.bytes, &nobody, beginning, &refusal);
    } else if (session != NULL) {
        take_name(beginning, name.text);
        exec = exec_open(session, source.bytes, &nobody, beginning, &refusal);
    }
    if (exec == NULL) {
        beginning->refusal = refusal;
        return;
    }
    exec_feed(exec, source.text, source.bytes);
    if (beginning->refusal != NULL)
        return;
    exec_leave(exec);
    if (beginning->session[0] == 0) /* it would have had to wait for a place */
        beginning->refusal = session_bound_rule;
}

/* Returns why not; NULL: it has begun. */
static const char *begin_request(struct word name, struct word launch_request)
{
    if (!session_name_is_valid(name.text, name.bytes))
        return session_name_rule;
    if (session_find(name.text, name.bytes) != NULL)
        return "there is a session of that name";
    char *taken = malloc(launch_request.bytes + 1);
    if (taken == NULL)
        return "the world's memory is full";
    memcpy(taken, launch_request.text, launch_request.bytes + 1);
    return sessions_begin_program(name.text, name.bytes, taken, launch_request.bytes + 1);
}

/* Zeros behind the text are room for the answer. */
static int64_t begin(uint64_t how, uint64_t buffer, uint64_t bytes)
{
    struct beginning beginning = {.refusal = NULL};
    if (how > PYTHON_BEGIN_WISH || bytes < 2 || bytes > PYTHON_BEGIN_BYTES_MAX)
        return -EINVAL;
    char *asked = task_scratch(bytes + 1);
    if (asked == NULL || !program_take(asked, buffer, bytes))
        return asked == NULL ? -ENOMEM : -EFAULT;
    asked[bytes] = 0;
    size_t used = bytes;
    while (used > 0 && asked[used - 1] == 0)
        used--;
    struct word name = {asked, strlen(asked)};
    if (used <= name.bytes)
        return -EINVAL;
    struct word text = {asked + name.bytes + 1, used - name.bytes - 1};
    if (how == PYTHON_BEGIN_WISH) {
        take_name(&beginning, asked);
        beginning.refusal = begin_request(name, text);
    } else {
        begin_program(&beginning, how == PYTHON_BEGIN_OWN, name, text);
    }
    (void)snprintf(asked, bytes, "%s", beginning.refusal ? beginning.refusal : beginning.session);
    return program_give(buffer, asked, strlen(asked) + 1) ? beginning.refusal != NULL : -EFAULT;
}

int64_t desktop_answer(enum python_request request, uint64_t number, uint64_t buffer,
                       uint64_t bytes)
{
    if (web == NULL)
        desktop_look_for_page();
    if (web == NULL)
        return -ENOENT;
    switch (request) {
    case PYTHON_LINK:
        return give_link(buffer, bytes);
    case PYTHON_RECEIVE:
        return receive(buffer, bytes);
    case PYTHON_SEND:
        return send(number, buffer, bytes);
    case PYTHON_POKE:
        browsers_poke();
        return 0;
    case PYTHON_BEGIN:
        return begin(number, buffer, bytes);
    default:
        return list(request, buffer, bytes);
    }
}
