# Add this to agent.yaml on the Docker host of each region.
fences:
  # The subnet of compose.override.yaml, and the ports inside the containers. That also covers the published ports.
  blog: {addresses: [10.213.0.0/24], ports: [80, 5432]}

backups:
  app:
    compose:
      directory: /srv/blog
      max_downtime: 2m
      checks: [{url: "http://127.0.0.1:8080/cgi-bin/posts", contains: Latest posts}]
    # Both regions use this repository, so keep it in a third one.
    restic: {repository: "sftp:backups.example.com:/blog", password_file: /etc/holdfast/restic.password}
    take: {every: 1h, retention: {within: 2d, daily: 30}}
