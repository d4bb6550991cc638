/* The module `_browser`: what the module `desktop` needs of objects/web/browsers.h.
 *
 *   receive(pause_ms)    waits for what comes next: (number, text) of a browser; (number, '') when it
 *                        comes, (number, None) when it has gone, (number, True) when it takes messages
 *                        again; (0, None) after poke(), or `pause_ms` later if other threads have run
 *                        since the last event (None: however many do)
 *   send(number, text)   False: that browser has gone, or takes nothing now
 *   poke()               wakes who receives
 *   run(path)            begins the program there in a session of its own, which stays, and returns its
 *                        name
 *   run(path, session)   runs it in the names of that session, and returns its name
 *   loaded(name)         (session, module) of each session that has loaded the module of that name: its
 *                        own, as no two sessions share one
 *   sessions()           (name, whether something runs there, how many watch) of each
 *   failures()           (session, thread, when in ms since 1970, text) of what ended by an exception
 *   resumed()            (how often the world went on on a node, None)
 *   link()               the key of a new link (objects/web/access.h) */
#include <stdio.h>
#include <string.h>

#include "py/runtime.h"

#include "objects/core/abi_calls.h"
#include "objects/core/limits.h"
#include "objects/core/threads.h"
#include "objects/python/language.h"
#include "objects/python/waiting.h"
#include "objects/session/exec.h"
#include "objects/session/failures.h"
#include "objects/session/session.h"
#include "objects/web/access.h"
#include "objects/web/browsers.h"

#define NS_PER_MS 1000000ull
#define NAME_BYTES_MAX 24u /* `-2` fits behind it */

static mp_obj_t content_of(const struct browser_event *event)
{
    switch (event->kind) {
    case BROWSER_CAME:
        return MP_OBJ_NEW_QSTR(MP_QSTR_);
    case BROWSER_MESSAGE:
        return mp_obj_new_str(event->text, event->bytes);
    case BROWSER_READY:
        return mp_const_true;
    case BROWSER_GONE:
    case BROWSERS_POKED:
        break;
    }
    return mp_const_none;
}

static mp_obj_t browser_receive(size_t count, const mp_obj_t *arguments)
{
    struct browser_event event;
    uint64_t pause_ns = ABI_NEVER;
    if (count > 0 && arguments[0] != mp_const_none)
        pause_ns = (uint64_t)mp_obj_get_int(arguments[0]) * NS_PER_MS;
    threads_observer = thread_current();
    while (!browsers_next(pause_ns, &event))
        (void)world_park(browsers_event(), ABI_NEVER);
    mp_obj_t items[] = {MP_OBJ_NEW_SMALL_INT(event.number), content_of(&event)};
    return mp_obj_new_tuple(2, items);
}
static MP_DEFINE_CONST_FUN_OBJ_VAR_BETWEEN(browser_receive_object, 0, 1, browser_receive);

static mp_obj_t browser_send(mp_obj_t number, mp_obj_t text)
{
    size_t bytes;
    const char *start = mp_obj_str_get_data(text, &bytes);
    if (bytes > WEB_MESSAGE_BYTES_MAX)
        mp_raise_ValueError(MP_ERROR_TEXT("a message has at most 32768 bytes"));
    return mp_obj_new_bool(browsers_send((unsigned)mp_obj_get_int(number), start, bytes));
}
static MP_DEFINE_CONST_FUN_OBJ_2(browser_send_object, browser_send);

static mp_obj_t browser_poke(void)
{
    browsers_poke();
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_0(browser_poke_object, browser_poke);

struct beginning {
    char session[SESSION_NAME_BYTES_MAX + 1];
    const char *refusal;
};

static void take_name(void *client, const char *session)
{
    struct beginning *beginning = client;
    (void)snprintf(beginning->session, sizeof beginning->session, "%s", session);
}

static void take_refusal(void *client, const char *reason)
{
    ((struct beginning *)client)->refusal = reason;
}

/* Nothing is called any more once its client has gone, which is at once. */
static const struct exec_way nobody = {.named = take_name, .refused = take_refusal};

/* A session is named after the file, as far as its letters can be a name's. */
static struct word name_after(const char *path, size_t bytes, char name[SESSION_NAME_BYTES_MAX])
{
    const char *start = path, *end = path + bytes;
    for (const char *at = path; at < end; at++)
        start = *at == '/' ? at + 1 : start;
    if (end - start > 3 && memcmp(end - 3, ".py", 3) == 0)
        end -= 3;
    size_t length = 0;
    for (; start < end && length < NAME_BYTES_MAX; start++)
        name[length++] = *(session_name_is_valid(start, 1) ? start : "-");
    return length > 0 ? (struct word){name, length} : (struct word){"program", 7};
}

static struct exec *open_beside(mp_obj_t name, size_t source_bytes, struct beginning *beginning)
{
    size_t bytes;
    const char *text = mp_obj_str_get_data(name, &bytes);
    struct session *session = session_find(text, bytes);
    beginning->refusal = "that session has ended";
    if (session == NULL)
        return NULL;
    take_name(beginning, session_name(session));
    return exec_open(session, source_bytes, &nobody, beginning, &beginning->refusal);
}

static struct exec *open_own(mp_obj_t path, size_t source_bytes, struct beginning *beginning)
{
    size_t bytes;
    const char *text = mp_obj_str_get_data(path, &bytes);
    char name[SESSION_NAME_BYTES_MAX];
    struct word word = name_after(text, bytes, name);
    return exec_open_own(word, source_bytes, &nobody, beginning, &beginning->refusal);
}

static mp_obj_t browser_run(size_t count, const mp_obj_t *arguments)
{
    struct beginning beginning = {.refusal = NULL};
    vstr_t source;
    mp_print_t print;
    vstr_init_print(&source, 64, &print);
    mp_print_str(&print, "__import__('eidolon').run(");
    mp_obj_print_helper(&print, arguments[0], PRINT_REPR);
    mp_print_str(&print, ")");
    struct exec *exec = count > 1 && arguments[1] != mp_const_none
                            ? open_beside(arguments[1], source.len, &beginning)
                            : open_own(arguments[0], source.len, &beginning);
    if (exec != NULL) {
        beginning.refusal = NULL;
        exec_feed(exec, source.buf, source.len);
    }
    if (beginning.refusal != NULL)
        mp_raise_msg_varg(&mp_type_OSError, MP_ERROR_TEXT("%s"), beginning.refusal);
    exec_leave(exec);
    return mp_obj_new_str(beginning.session, strlen(beginning.session));
}
static MP_DEFINE_CONST_FUN_OBJ_VAR_BETWEEN(browser_run_object, 1, 2, browser_run);

static mp_obj_t browser_loaded(mp_obj_t name)
{
    mp_obj_t list = mp_obj_new_list(0, NULL);
    for (struct session *session = sessions_next(NULL); session != NULL;
         session = sessions_next(session)) {
        mp_obj_t module = python_loaded_module(session, name);
        if (module == MP_OBJ_NULL)
            continue;
        mp_obj_t items[] = {mp_obj_new_str_from_cstr(session_name(session)), module};
        mp_obj_list_append(list, mp_obj_new_tuple(MP_ARRAY_SIZE(items), items));
    }
    return list;
}
static MP_DEFINE_CONST_FUN_OBJ_1(browser_loaded_object, browser_loaded);

static mp_obj_t browser_sessions(void)
{
    mp_obj_t list = mp_obj_new_list(0, NULL);
    for (struct session *session = sessions_next(NULL); session != NULL;
         session = sessions_next(session)) {
        const char *name = session_name(session);
        mp_obj_t items[] = {mp_obj_new_str(name, strlen(name)),
                            mp_obj_new_bool(session_is_busy(session)),
                            MP_OBJ_NEW_SMALL_INT(session_count_viewers(session))};
        mp_obj_list_append(list, mp_obj_new_tuple(MP_ARRAY_SIZE(items), items));
    }
    return list;
}
static MP_DEFINE_CONST_FUN_OBJ_0(browser_sessions_object, browser_sessions);

static mp_obj_t browser_failures(void)
{
    mp_obj_t list = mp_obj_new_list(0, NULL);
    for (struct session *session = sessions_next(NULL); session != NULL;
         session = sessions_next(session)) {
        const char *name = session_name(session);
        for (const struct failure *failure = failures_next(session, NULL); failure != NULL;
             failure = failures_next(session, failure)) {
            mp_obj_t items[] = {mp_obj_new_str(name, strlen(name)),
                                mp_obj_new_int_from_uint(failure->thread),
                                mp_obj_new_int_from_ull(failure->at_ns / NS_PER_MS),
                                mp_obj_new_str(failure->text, failure->bytes)};
            mp_obj_list_append(list, mp_obj_new_tuple(MP_ARRAY_SIZE(items), items));
        }
    }
    return list;
}
static MP_DEFINE_CONST_FUN_OBJ_0(browser_failures_object, browser_failures);

static mp_obj_t browser_resumed(void)
{
    mp_obj_t items[] = {mp_obj_new_int_from_ull(abi_info()->resumed), mp_const_none};
    return mp_obj_new_tuple(MP_ARRAY_SIZE(items), items);
}
static MP_DEFINE_CONST_FUN_OBJ_0(browser_resumed_object, browser_resumed);

static mp_obj_t browser_link(void)
{
    char key[ACCESS_KEY_BYTES + 1];
    access_new_link(key);
    return mp_obj_new_str(key, ACCESS_KEY_BYTES);
}
static MP_DEFINE_CONST_FUN_OBJ_0(browser_link_object, browser_link);

static const mp_rom_map_elem_t names_table[] = {
    {MP_ROM_QSTR(MP_QSTR___name__), MP_ROM_QSTR(MP_QSTR__browser)},
    {MP_ROM_QSTR(MP_QSTR_receive), MP_ROM_PTR(&browser_receive_object)},
    {MP_ROM_QSTR(MP_QSTR_send), MP_ROM_PTR(&browser_send_object)},
    {MP_ROM_QSTR(MP_QSTR_poke), MP_ROM_PTR(&browser_poke_object)},
    {MP_ROM_QSTR(MP_QSTR_run), MP_ROM_PTR(&browser_run_object)},
    {MP_ROM_QSTR(MP_QSTR_loaded), MP_ROM_PTR(&browser_loaded_object)},
    {MP_ROM_QSTR(MP_QSTR_sessions), MP_ROM_PTR(&browser_sessions_object)},
    {MP_ROM_QSTR(MP_QSTR_failures), MP_ROM_PTR(&browser_failures_object)},
    {MP_ROM_QSTR(MP_QSTR_resumed), MP_ROM_PTR(&browser_resumed_object)},
    {MP_ROM_QSTR(MP_QSTR_link), MP_ROM_PTR(&browser_link_object)},
};
static MP_DEFINE_CONST_DICT(names, names_table);

const mp_obj_module_t module_browser = {
    .base = {&mp_type_module},
    .globals = (mp_obj_dict_t *)&names,
};
MP_REGISTER_MODULE(MP_QSTR__browser, module_browser);
