# The commands of blog.yaml. They start in this directory, beside compose.yaml. backups/latest links to the newest set.
hooks:
  # Drills and recoveries run the same commands. Only the destination differs.
  load-set:
    run: |
      set=backups/$HOLDFAST_SET
      (cd "$set" && sha256sum --check SHA256SUMS)
      if [ "$HOLDFAST_INTO" = production ]; then
        docker compose up --wait db
        db=$(docker compose ps --quiet db)
        files=.
      else
        db=$(docker run --detach --network none --env POSTGRES_HOST_AUTH_METHOD=trust "$(docker compose config --images db)")
        files=$(mktemp -d scratch.XXXX)
        trap 'docker rm --force --volumes "$db"; rm -rf "$files"' EXIT
      fi
      postgres() { docker exec --interactive "$db" "$@" --username postgres --dbname postgres; }
      until postgres pg_isready --host 127.0.0.1; do sleep 1; done
      # Only a new server needs the roles: an existing one keeps its passwords.
      if [ "$(postgres psql -Atc 'SELECT count(*) FROM pg_user')" = 1 ]; then
        sed '/ ROLE postgres[ ;]/d' "$set/roles.sql" | postgres psql
      fi
      postgres pg_restore --create --clean --if-exists <"$set/blog.dump"
      # Only uploads/ is restored: this directory also holds the plan, and the journal in .holdfast.
      tar -xf "$set/uploads.tar" -C "$files" uploads
      point=$(date --utc --reference "$set/blog.dump" +%FT%TZ)
      echo "::output recovery_point=$point"
  stop-web:
    command: [docker, compose, stop, web]
  keep-current:
    run: |
      mkdir -p kept
      kept=$(mktemp -d "kept/$HOLDFAST_EXECUTION.XXXX")
      docker compose exec -T db pg_dump --username postgres --format custom blog >"$kept/blog.dump"
      if [ -d uploads ]; then mv uploads "$kept"; fi
  start:
    command: [docker, compose, up, --wait]
