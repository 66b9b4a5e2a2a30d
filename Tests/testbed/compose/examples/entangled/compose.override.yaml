# Adds to the blog every setting that a copy under another project name would share with production.
services:
  web:
    container_name: site
    # Each start leaves a line in each mount, so a copy that shares one changes production's files.
    command: sh -ec 'for mount in /mnt/*; do hostname >>$$mount/starts; done; exec httpd -f -p 80 -u www-data -h /site'
    environment:
      # The blog works only if this container_name resolves.
      PGHOST: site-db
      VIRTUAL_HOST: blog.example.com
      LETSENCRYPT_HOST: blog.example.com
    labels:
      traefik.enable: "true"
      traefik.http.routers.blog.rule: Host(`blog.example.com`)
    networks: [default, proxy]
    volumes:
      - named:/mnt/named
      - outer:/mnt/external
      - device:/mnt/device
      - /srv/storage/absolute:/mnt/absolute
      - ./data:/mnt/relative
      - ./link:/mnt/link
      - /mnt/anonymous

  db:
    container_name: site-db

  metrics:
    image: web:1
    command: httpd -f -p 127.0.0.1:9100 -h /tmp
    init: true
    restart: unless-stopped
    network_mode: host

  updater:
    image: web:1
    command: sleep 365d
    init: true
    restart: unless-stopped
    volumes:
      - /var/run/docker.sock:/tmp/engine:ro

volumes:
  named:
    name: fixed
  outer:
    external: true
  device:
    driver_opts: {type: none, o: bind, device: /srv/storage/device}

networks:
  default:
    ipam:
      config:
        - subnet: 10.9.0.0/24
  proxy:
    external: true
