# Adds to the blog the other ways in which a project keeps its data and settings.
services:
  web:
    env_file: /srv/storage/web.env
    environment:
      PRICE: $$5 or $${MORE} or $$$$
      FROM_SHELL: ${FROM_SHELL:-unset}
    command: httpd -f -p 80 -u www-data -h /site -r ${FROM_SHELL:-unset}
    labels: {origin: "${FROM_SHELL:-unset}"}
    ports: ["${ADDRESS:-0.0.0.0}:8081:81"]
    secrets: [token]
    volumes:
      - ./data:/mnt/outer
      - ./data/inner:/mnt/inner
      - ./single:/mnt/single
      - ./link:/mnt/link
      - /srv/disk:/mnt/disk
      - /mnt/anonymous
    depends_on:
      job:
        condition: service_completed_successfully

  db:
    volumes:
      - ./postgres:/var/lib/postgresql/data

  job:
    image: web:1
    command: sh -c 'echo ran >>/data/job'
    volumes:
      - ./data:/data

secrets:
  token:
    file: ./token
