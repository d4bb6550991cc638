#!/bin/bash
# Copies WordPress into an empty volume, and runs Apache, whose workers are the user www-data.
set -eo pipefail
[ "$1" = apache2 ] || exec "$@"

if [ ! -e wp-config.php ]; then
    echo "Copying WordPress to $PWD"
    tar -ch -C /usr/share/wordpress --exclude=./wp-config.php --exclude=./.htaccess \
        --owner=www-data --group=www-data . | tar -x
    cp /usr/src/wp-config.php .
fi
# shellcheck source=/dev/null
. /etc/apache2/envvars
mkdir -p "$APACHE_RUN_DIR" "$APACHE_LOCK_DIR"
rm -f "$APACHE_PID_FILE"
ln -sf /dev/stderr "$APACHE_LOG_DIR/error.log"
exec "$@"
