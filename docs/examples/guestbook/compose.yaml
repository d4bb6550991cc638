services:
  db:
    image: docker-archive:./postgres.tar
    restart: unless-stopped
    environment:
      POSTGRES_USER: guestbook
      POSTGRES_PASSWORD: ${DB_PASSWORD:?set it in .env}
    volumes:
      - database:/var/lib/postgresql/data
    healthcheck:
      test: [CMD-SHELL, pg_isready -h 127.0.0.1 -U $$POSTGRES_USER]
      start_period: 10m

  redis:
    image: docker-archive:./redis.tar
    restart: unless-stopped
    command: redis-server --appendonly yes
    volumes:
      - counters:/data
    healthcheck:
      test: [CMD, redis-cli, ping]
      start_period: 10m

  web:
    image: docker-archive:./guestbook.tar
    restart: unless-stopped
    depends_on:
      db:
        condition: service_healthy
      redis:
        condition: service_healthy
    ports:
      - "${WEB_PORT:-8000}:8000"
    environment:
      PGHOST: db
      PGUSER: guestbook
      PGPASSWORD: ${DB_PASSWORD}
      REDIS_URL: redis://redis
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1:8000/
      start_period: 10m

volumes:
  database:
  counters:
