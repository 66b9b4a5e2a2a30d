# Runs the drills and recoveries of a standalone plan, with the role and bucket of role.yaml. Copy it to .github/workflows, and
# fill in `env`. The guide's plans/standalone.md has the steps.
name: Holdfast
run-name: ${{ inputs.command || 'scheduled drill' }} ${{ inputs.name }}

env:
  PLAN: shop.yaml
  SCHEDULED_DRILL: weekly
  # The outputs of the stack.
  ROLE: arn:aws:iam::123456789012:role/holdfast-ci-Role-EXAMPLE
  BUCKET: holdfast-ci-bucket-example
  BUCKET_REGION: eu-west-1

# Add no trigger that outsiders can cause, such as pull_request_target or issue_comment.
on:
  schedule:
    - cron: "17 9 * * 2"
  workflow_dispatch:
    inputs:
      command:
        description: What to do
        type: choice
        default: ready
        options: [ready, recovery-points, dry-run, run, drill, list, show, abort, undo, allow-drills]
      name:
        description: The scenario, drill or execution
      options:
        description: Such as --approve verify --source-stopped us-east-1
      reason:
        description: The reason, for the journal
      take_over:
        description: Only after a lost runner, the id of the run that still holds the journal

permissions:
  contents: read
  id-token: write

defaults:
  run:
    shell: bash

# There is no `concurrency` group: it would let a scheduled drill replace a waiting recovery, and would run a recovery twice if two
# operators start it. The journal's lock refuses the second job instead.
jobs:
  holdfast:
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false

      # Inputs reach scripts only as variables, and are never evaluated.
      - name: Check the inputs
        id: inputs
        env:
          COMMAND: ${{ inputs.command }}
          NAME: ${{ inputs.name }}
          OPTIONS: ${{ inputs.options }}
          REASON: ${{ inputs.reason }}
        run: |
          fail() { echo "::error::$*"; exit 2; }
          [ "$GITHUB_RUN_ATTEMPT" = 1 ] || fail "a re-run would reuse old approvals and an old commit: start a new run"
          [ -f "$PLAN" ] || fail "the repository has no $PLAN: correct PLAN in the workflow"
          [ "$GITHUB_EVENT_NAME" != schedule ] || COMMAND=drill NAME=$SCHEDULED_DRILL
          [[ $COMMAND$NAME$OPTIONS$REASON != *[[:cntrl:]]* ]] || fail "an input has a control character: write each on one line"
          [[ $COMMAND =~ ^(ready|recovery-points|list|allow-drills)$ || $NAME =~ ^[[:alnum:]][[:alnum:]_.-]*$ ]] ||
            fail "name: write the name of one scenario, drill or execution"

          reason="--reason=$GITHUB_ACTOR, run $GITHUB_RUN_ID: ${REASON:-$GITHUB_EVENT_NAME}"
          results=(--junit "$RUNNER_TEMP/results/junit.xml" --report "$RUNNER_TEMP/results/report.html")
          case $COMMAND in
            ready | recovery-points) arguments=("$COMMAND" "$PLAN") ;;
            dry-run) arguments=(run "$PLAN" "$NAME" --dry-run) ;;
            run) arguments=(run "$PLAN" "$NAME" "$reason" "${results[@]}") ;;
            drill) arguments=(drill run "$PLAN" "$NAME" "$reason" "${results[@]}") ;;
            list | allow-drills) arguments=(executions list --plan "$PLAN") ;;
            show) arguments=(executions show "$NAME" --plan "$PLAN") ;;
            abort | undo) arguments=(executions "$COMMAND" "$NAME" --plan "$PLAN" "$reason") ;;
            *) fail "command: choose one from the list" ;;
          esac

          # xargs understands quotes, and expands nothing.
          xargs -r printf '%s\0' <<<"$OPTIONS" >"$RUNNER_TEMP/words" || fail "options: close the quote"
          allowed='approve|retry|skip|input|accept-loss|override|to|source-stopped'
          while IFS= read -r -d '' word; do
            if [[ $word =~ ^--($allowed)$ ]]; then
              { IFS= read -r -d '' value && [[ $value != -* ]]; } || fail "options: $word needs a value"
              word+="=$value"
            fi
            [[ $word =~ ^--(($allowed)=.+|restore-only|dry-run)$ ]] ||
              fail "options: remove $word; allowed are --${allowed//|/, --}, --restore-only and --dry-run"
            arguments+=("$word")
          done <"$RUNNER_TEMP/words"
          printf '%s\0' "${arguments[@]}" >"$RUNNER_TEMP/arguments"
          echo "command=$COMMAND" >>"$GITHUB_OUTPUT"

      # The session outlasts the job. The global STS endpoint would depend on us-east-1.
      - name: Assume the role
        env:
          AWS_STS_REGIONAL_ENDPOINTS: regional
        run: |
          umask 077
          curl --fail --silent --show-error --max-time 30 --retry 3 --header "Authorization: Bearer $ACTIONS_ID_TOKEN_REQUEST_TOKEN" \
            "$ACTIONS_ID_TOKEN_REQUEST_URL&audience=sts.amazonaws.com" | jq -je .value >"$RUNNER_TEMP/token"
          if ! keys=$(aws sts assume-role-with-web-identity --region "$BUCKET_REGION" --role-arn "$ROLE" --duration-seconds 21600 \
            --role-session-name "holdfast-$GITHUB_RUN_ID" --web-identity-token "file://$RUNNER_TEMP/token" \
            --query 'Credentials.[AccessKeyId,SecretAccessKey,SessionToken]' --output text); then
            subject=$(jq -Rr 'split(".")[1] | gsub("-"; "+") | gsub("_"; "/") | @base64d | fromjson.sub' "$RUNNER_TEMP/token")
            echo "::error::cannot assume $ROLE as $subject: run the workflow from the branch that the stack's Subject names"
            exit 1
          fi
          rm "$RUNNER_TEMP/token"
          read -r id secret token <<<"$keys"
          printf '::add-mask::%s\n' "$secret" "$token"
          printf '%s\n' "AWS_ACCESS_KEY_ID=$id" "AWS_SECRET_ACCESS_KEY=$secret" "AWS_SESSION_TOKEN=$token" >>"$GITHUB_ENV"

      - name: Install Holdfast
        run: |
          cd "$RUNNER_TEMP"
          aws s3api get-object --region "$BUCKET_REGION" --bucket "$BUCKET" --key holdfast.deb holdfast.deb >/dev/null ||
            { echo "::error::cannot read s3://$BUCKET/holdfast.deb: upload the package holdfast there"; exit 1; }
          dpkg-deb --extract holdfast.deb package
          echo "$PWD/package/usr/bin" >>"$GITHUB_PATH"
          # A recovery waits for Ubuntu's mirrors only if the runner lacks a library.
          package/usr/bin/holdfast --version || { sudo apt-get update -q; sudo apt-get install -qy ./holdfast.deb; }

      # Install what your hooks need here, and write the secret files that the commands file names:
      # - env: {DSN: "${{ secrets.MAIN_DSN }}"}
      #   run: umask 077; printenv DSN >main.dsn

      # The lock is the file .holder in the archive. Every write is conditional, so only one job can take it or release it.
      - name: Fetch and lock the journal
        id: lock
        env:
          COMMAND: ${{ steps.inputs.outputs.command }}
          TAKE_OVER: ${{ inputs.take_over }}
        run: |
          cd "$RUNNER_TEMP"
          mkdir state
          object=(--region "$BUCKET_REGION" --bucket "$BUCKET" --key journal.tar.gz --query ETag --output text)
          if etag=$(aws s3api get-object "${object[@]}" journal.tar.gz 2>error); then
            tar -xpzf journal.tar.gz -C state
            condition=(--if-match "$etag")
          elif grep -qF '(NoSuchKey)' error; then
            echo "::notice::this is a new journal, which assumes that the plan's active region is active"
            condition=(--if-none-match '*')
          else
            cat error
            exit 1
          fi
          holder='' doing=''
          [ ! -e state/.holder ] || read -r holder doing <state/.holder
          runs=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/actions/runs
          if [[ $COMMAND =~ ^(ready|recovery-points|dry-run|list|show)$ ]]; then
            [ -z "$holder" ] || echo "::warning::this shows the journal from before $runs/$holder, which holds it"
            exit
          fi

          refuse() { echo "::error::$*"; exit 3; }
          if [ -n "$holder" ]; then
            [ "$TAKE_OVER" = "$holder" ] || refuse "$runs/$holder holds the journal. Wait for it, or cancel it." \
              "If it has ended without saving the journal, check what it has changed, and then set take_over to $holder"
            echo "::warning::the journal has no record of run $holder, so its steps can run again"
            [ "$doing" != run ] || echo "$holder" >state/.lost
          fi
          # After an unrecorded move, a rehearsal would tear down the region that serves.
          if [ "$COMMAND" = allow-drills ]; then
            rm -f state/.lost
          elif [ -e state/.lost ]; then
            doubt="the lost job $runs/$(cat state/.lost) may have moved the application. If so, run that move again."
            doubt+=" Once ready shows the region that really serves, use the command allow-drills"
            [ "$COMMAND" != drill ] || refuse "$doubt"
            echo "::warning::$doubt"
          fi

          # Prints the new ETag. If a response is lost, the CLI's retry fails on its own write.
          upload() {
            tar -czf journal.tar.gz -C state . || return
            aws s3api put-object "${object[@]}" "$@" --body journal.tar.gz ||
              { aws s3api get-object "${object[@]}" stored.tar.gz && cmp -s journal.tar.gz stored.tar.gz; }
          }
          { declare -p object; declare -f upload; } >upload.sh
          echo "$GITHUB_RUN_ID $COMMAND" >state/.holder
          etag=$(upload "${condition[@]}") || refuse "cannot lock the journal, and nothing has run: has another run just started?"
          echo "etag=$etag" >>"$GITHUB_OUTPUT"

      # With exec, a cancellation reaches Holdfast, which stops its hooks. The timeout leaves time for the next step.
      - name: Run Holdfast
        timeout-minutes: 330
        run: |
          mapfile -d '' arguments <"$RUNNER_TEMP/arguments"
          # The journal names this user as the operator.
          export SUDO_USER=$GITHUB_ACTOR
          exec holdfast "${arguments[@]}" --state-dir "$RUNNER_TEMP/state"

      - name: Save the journal
        if: always() && steps.lock.outputs.etag
        env:
          ETAG: ${{ steps.lock.outputs.etag }}
          AWS_MAX_ATTEMPTS: "10"
        run: |
          cd "$RUNNER_TEMP"
          rm state/.holder
          # shellcheck disable=SC1091
          . ./upload.sh
          if ! upload --if-match "$ETAG" >/dev/null; then
            install -D -t results journal.tar.gz
            echo "::error::cannot save the journal, which is in the artifact results: unless another run has taken over, upload it"
            exit 1
          fi

      - uses: actions/upload-artifact@v6
        if: always()
        continue-on-error: true
        with:
          name: results
          path: ${{ runner.temp }}/results
          if-no-files-found: ignore
