services:
  web:
    image: web:1
    command: httpd -f -p 80 -u www-data -h /site
    init: true
    restart: unless-stopped
    ports:
      - "8080:80"
    environment:
      PGHOST: db
      PGUSER: blog
      PGPASSWORD: ${DB_PASSWORD}
    volumes:
      - ./site:/site:ro
      - uploads:/uploads
    depends_on:
      db:
        condition: service_healthy

  db:
    image: postgres:15
    restart: unless-stopped
    environment:
      POSTGRES_USER: blog
      POSTGRES_PASSWORD: ${DB_PASSWORD}
    volumes:
      - database:/var/lib/postgresql/data
      - ./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U blog
      interval: 1s
      retries: 120

volumes:
  database:
  uploads:
