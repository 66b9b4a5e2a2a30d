# The commands of blog.yaml. They start in this directory, beside compose.yaml. backups/latest links to the newest set.
hooks:
  test-set:
    run: |
      cd "backups/$HOLDFAST_SET"
      sha256sum --check SHA256SUMS
      scratch=$(docker run --detach --network none --env POSTGRES_HOST_AUTH_METHOD=trust postgres:17)
      trap 'docker rm --force --volumes "$scratch"' EXIT
      until docker exec "$scratch" pg_isready --host 127.0.0.1; do sleep 1; done
      docker exec --interactive "$scratch" pg_restore --username postgres --dbname postgres --no-owner --no-acl <blog.dump
      echo "::output recovery_point=$(date --utc --reference blog.dump +%FT%TZ)"
  stop-web:
    command: [docker, compose, stop, web]
  keep-current:
    run: |
      mkdir -p kept
      kept=$(mktemp -d "kept/$HOLDFAST_EXECUTION.XXXX")
      docker compose exec -T db pg_dump --username postgres --format custom blog >"$kept/blog.dump"
      if [ -d uploads ]; then mv uploads "$kept"; fi
  load-set:
    run: |
      docker compose up --wait db
      docker compose exec -T db pg_restore --username postgres --dbname postgres --create --clean --if-exists <"backups/$HOLDFAST_SET/blog.dump"
      tar -xf "backups/$HOLDFAST_SET/uploads.tar"
  start:
    command: [docker, compose, up, --wait]
