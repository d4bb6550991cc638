#!/bin/bash
# Initializes an empty volume from MARIADB_DATABASE, MARIADB_USER and MARIADB_PASSWORD, and runs the
# server as the user mysql.
set -euo pipefail
[ "$1" = mariadbd ] || exec "$@"

if [ "$EUID" = 0 ]; then
    getent passwd mysql >/dev/null || useradd --system --uid 999 mysql
    install -d -o mysql -g mysql /var/lib/mysql /run/mysqld
    exec setpriv --reuid=mysql --regid=mysql --init-groups "$0" "$@"
fi

if [ ! -d /var/lib/mysql/mysql ]; then
    : "${MARIADB_DATABASE:?}" "${MARIADB_USER:?}" "${MARIADB_PASSWORD:?}"
    mariadb-install-db --rpm --cross-bootstrap --skip-test-db --auth-root-socket-user=mysql
    "$@" --skip-networking &
    until mariadb --user=mysql --execute='DO 1' 2>/dev/null; do
        kill -0 $!
        sleep 1
    done
    mariadb --user=mysql --binary-mode <<END
SET sql_mode = NO_BACKSLASH_ESCAPES;
CREATE DATABASE \`$MARIADB_DATABASE\`;
CREATE USER '$MARIADB_USER' IDENTIFIED BY '${MARIADB_PASSWORD//\'/\'\'}';
GRANT ALL ON \`$MARIADB_DATABASE\`.* TO '$MARIADB_USER';
END
    kill $!
    wait $!
fi
exec "$@"
