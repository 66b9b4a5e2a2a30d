x-app: &app
  build: ./app
  restart: unless-stopped
  env_file: app.env
  secrets: [db_password]
  volumes:
    - media:/media
  depends_on:
    db:
      condition: service_healthy
    redis:
      condition: service_started

services:
  web:
    <<: *app
    command: sh -c 'python3 -m django migrate --run-syncdb && exec python3 -m gunicorn -b :8000 --threads 4 notes.wsgi'
    ports:
      - "8000:8000"

  worker:
    <<: *app
    command: python3 -m django shell -c 'from notes.jobs import work; work()'
    init: true

  db:
    image: mariadb:10.11
    command: --transaction-isolation=READ-COMMITTED
    restart: unless-stopped
    environment:
      MARIADB_ROOT_PASSWORD: example-root-password
      MARIADB_DATABASE: notes
      MARIADB_USER: notes
      MARIADB_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - database:/var/lib/mysql
    healthcheck:
      test: [CMD, healthcheck.sh, --connect, --innodb_initialized]
      interval: 2s
      retries: 60

  redis:
    image: redis:7
    command: --appendonly yes
    restart: unless-stopped

volumes:
  database:
  media:

secrets:
  db_password:
    file: ./db_password.txt
