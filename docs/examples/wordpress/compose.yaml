services:
  db:
    image: docker-archive:./mariadb.tar
    restart: unless-stopped
    environment:
      MARIADB_DATABASE: wordpress
      MARIADB_USER: wordpress
      MARIADB_PASSWORD: ${DB_PASSWORD:?set it in .env}
    volumes:
      - database:/var/lib/mysql
    healthcheck:
      test: [CMD, healthcheck.sh]
      start_period: 10m

  web:
    image: docker-archive:./wordpress.tar
    restart: unless-stopped
    depends_on:
      db:
        condition: service_healthy
    ports:
      - "${WEB_PORT:-8080}:80"
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD: ${DB_PASSWORD}
      WORDPRESS_CONFIG_EXTRA: |
        define('WP_HTTP_BLOCK_EXTERNAL', true);
        set_time_limit(600);
    volumes:
      - site:/var/www/html
    healthcheck:
      test: curl -fsS -o /dev/null http://localhost/wp-includes/version.php
      start_period: 10m

volumes:
  database:
  site:
