/* The Compose reader: finding and merging files, `extends`, profiles and dependencies. */
#include <unistd.h>

#include "tests/unit/support/compose_cases.h"

#define OVERRIDE "\n=compose.override.yaml\nservices:\n a:\n  "
#define OTHER "\n b:\n  image: y\n  "

static void enter_subdirectory(void)
{
    assert_int_equal(chdir("sub"), 0);
}

static const struct compose_case files[] = {
    {SERVICE "user: $U\n=.env\nU=u", .prepare = enter_subdirectory, .gives = "user='u'"},
    {"=sub/docker-compose.yml\n" SERVICE, .path = "sub/", .gives = "/directory='@/sub'"},
    {"=sub/f\n" SERVICE "user: $U\n=sub/.env\nU=u\n=.env\nU=no", .path = "sub/f",
     .gives = "user='u'"},
    {SERVICE "", .path = "sub", .error = "no compose.yaml"},
    {SERVICE "", .path = "", .error = "cannot read"},
    {SERVICE "\n=compose.yml\n[", .notice = "compose.yaml takes precedence"},
    {SERVICE OVERRIDE "image: y", .path = "compose.yaml", .gives = "image='x'"},
    {SERVICE OVERRIDE "image: y", .path = ".", .variable = "COMPOSE_FILE=no", .gives = "image='y'"},
    {SERVICE "\n=.env\nCOMPOSE_FILE=compose.yaml:sub/f\n=sub/f\n" SERVICE "volumes: [./d:/d]",
     .gives = "mounts/0/source='@/d'"},
    {"=sub/f\n" SERVICE, .path = "sub/f", .gives = "/name='sub'"},
    {"=sub/f\n" SERVICE, .path = "sub/f", .gives = "/file='f'"},
    {SERVICE, .gives = "/is_named=false"},
    {SERVICE, .variable = "COMPOSE_PROJECT_NAME=two", .gives = "/is_named=true"},
    {"name: My.$SET\n" SERVICE "user: $COMPOSE_PROJECT_NAME", .gives = "user='myset'"},
    {"name: магазин\n" SERVICE, .error = "has no Latin letter or digit"},
    {SERVICE, .variable = "COMPOSE_PROJECT_NAME=_", .error = "has no Latin letter or digit"},
    {"name: one\n" SERVICE, .variable = "COMPOSE_PROJECT_NAME=two", .gives = "/name='two'"},
};
COMPOSE_TEST(test_compose_files_are_found, files)

static const struct compose_case overrides[] = {
    {SERVICE "command: [a]" OVERRIDE "command: [b]", .gives = "command=['b']"},
    {SERVICE "command: [a]" OVERRIDE "command:", .gives = "command=absent"},
    {SERVICE "user: u" OVERRIDE "user:", .gives = "user='u'"},
    {SERVICE "healthcheck: {test: [CMD, a], retries: 2}" OVERRIDE "healthcheck: {test: [CMD, b]}",
     .gives = "healthcheck={'test':['CMD','b'],'retries':2}"},
    {SERVICE "environment: [A=1, B=1, C=1, D=1]" OVERRIDE "environment: {B: 2, C: ~, D: !reset ~}",
     .gives = "environment={'A':'1','B':'2','C':null}"},
    {SERVICE "dns_search: a" OVERRIDE "dns_search: [b, a]", .gives = "dns_search=['a','b']"},
    {SERVICE "dns_search: a" OVERRIDE "dns_search: !override [b]", .gives = "dns_search=['b']"},
    {SERVICE "ports: ['1:2']" OVERRIDE "ports: !reset []", .gives = "ports=[]"},
    {SERVICE "ports: ['1:2']" OVERRIDE "ports: ['1:2', '3:4']", .gives = "ports/1/target=4"},
    {SERVICE "volumes: [/a:/d]" OVERRIDE "volumes: [/b:/d]", .gives = "mounts/0/source='/b'"},
    {SERVICE OTHER OVERRIDE "\n b: !reset", .gives = "/services/keys=['a']"},
    {SERVICE "user: u\n---\nservices: {a: {user: v}}", .gives = "user='v'"},
    {SERVICE OVERRIDE "pid: host", .error = "compose.override.yaml:3: services.a.pid"},
};
COMPOSE_TEST(test_compose_later_files_are_merged, overrides)

static const struct compose_case extensions[] = {
    {SERVICE "extends: b" OTHER "extends: {service: c}\n c: {image: z, user: u}",
     .gives = "user='u'"},
    {SERVICE "extends: b\n  dns_opt: [a]" OTHER "dns_opt: [b]", .gives = "dns_opt=['b','a']"},
    {SERVICE "extends: b\n  dns_opt: [a]" OTHER "dns_opt: [b]",
     .gives = "/services/b/dns_opt=['b']"},
    {SERVICE "extends: b\n  ports: !reset []" OTHER "ports: ['1:2']", .gives = "ports=[]"},
    {SERVICE "extends: {file: sub/f, service: a}\n=sub/f\n" SERVICE "volumes: [./$SET:/d]",
     .gives = "mounts/0/source='@/sub/set'"},
    {SERVICE "extends: c", .error = ":4: services.a.extends: the service \"c\" is not defined"},
    {SERVICE "extends: {file: f}", .error = "\"service\" is missing"},
    {SERVICE "extends: {file: f, service: a}", .error = "cannot read"},
    {SERVICE "extends: b" OTHER "extends: a", .error = "extends itself"},
    {SERVICE "extends: {file: compose.yaml, service: a}", .error = "extends itself"},
};
COMPOSE_TEST(test_compose_services_extend_others, extensions)

static const struct compose_case profiles[] = {
    {SERVICE OTHER "profiles: [p]\n  privileged: true", .gives = "/inactive=['b']"},
    {SERVICE OTHER "profiles: [p]", .profiles = "o,p", .error = "no service has the profile \"o\""},
    {SERVICE "profiles: [o]" OTHER "profiles: [p]", .profiles = "o,p", .gives = "/inactive=[]"},
    {SERVICE OTHER "profiles: [p]\n=.env\nCOMPOSE_PROFILES=*", .gives = "/inactive=[]"},
    {SERVICE "profiles: [o]" OTHER "profiles: [p]", .variable = "COMPOSE_PROFILES=p",
     .profiles = "o", .gives = "/inactive=['b']"},
    {SERVICE OTHER "profiles: ['', p]", .gives = "/inactive=[]"},
    {SERVICE OTHER "deploy: {replicas: 0}\n  privileged: true", .gives = "/inactive=[]"},
    {SERVICE "profiles: [p]", .error = "no service is enabled"},
    {SERVICE "depends_on: [b]" OTHER "profiles: [p]", .error = "\"b\" is not enabled"},
    {SERVICE "depends_on: {b: {condition: service_started, required: false}}" OTHER "profiles: [p]",
     .gives = "depends_on={}", .notice = "not enabled"},
};
COMPOSE_TEST(test_compose_profiles_select_services, profiles)

static const struct compose_case dependencies[] = {
    {SERVICE "depends_on: [b]" OTHER "links: [c]\n c: {image: z}",
     .gives = "/services/keys=['c','b','a']"},
    {SERVICE "links: [b]\n  depends_on: {b: {condition: service_healthy}}" OTHER,
     .gives = "depends_on/b={'condition':'service_healthy','required':true,'restart':false}"},
    {SERVICE "links: ['b:db']" OTHER, .gives = "/services/b/aliases=['db']"},
    {SERVICE "volumes_from: ['b:ro']" OTHER,
     .gives = "volumes_from=[{'service':'b','read_only':true}]"},
    {SERVICE "volumes_from: ['container:c']", .error = "a service of this project"},
    {SERVICE "links: ['b:d b']" OTHER, .error = "not a valid name"},
    {SERVICE "depends_on: [c]", .error = ":4: services.a.depends_on.c: the service \"c\" is not"},
    {SERVICE "depends_on: {b: {condition: healthy}}" OTHER, .error = "service_healthy"},
    {SERVICE "depends_on: [b]" OTHER "volumes_from: [a]", .error = "cycle: a -> b -> a"},
};
COMPOSE_TEST(test_compose_dependencies_order_services, dependencies)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_compose_files_are_found),
        cmocka_unit_test(test_compose_later_files_are_merged),
        cmocka_unit_test(test_compose_services_extend_others),
        cmocka_unit_test(test_compose_profiles_select_services),
        cmocka_unit_test(test_compose_dependencies_order_services),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
