#!/bin/sh
# By TCP, on which the temporary server of the initialization does not listen.
MYSQL_PWD=$MARIADB_PASSWORD exec mariadb --host=127.0.0.1 --user="$MARIADB_USER" --execute='DO 1'
