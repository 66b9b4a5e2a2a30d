# The commands of orders.yaml. Each kubectl context is named after its region. A pod is ready once it can write to the database.
hooks:
  roll-back:
    run: |
      kubectl --context "$HOLDFAST_SOURCE" rollout undo deployment/orders
      kubectl --context "$HOLDFAST_SOURCE" rollout status deployment/orders
  stop:
    run: kubectl --context "$HOLDFAST_SOURCE" scale deployment/orders --replicas 0 --request-timeout 20s
  fail-over:
    run: |
      aws rds failover-global-cluster --region "$HOLDFAST_TARGET" --global-cluster-identifier orders --allow-data-loss \
        --target-db-cluster-identifier "arn:aws:rds:$HOLDFAST_TARGET:123456789012:cluster:orders"
  switch-over:
    run: |
      aws rds switchover-global-cluster --region "$HOLDFAST_SOURCE" --global-cluster-identifier orders \
        --target-db-cluster-identifier "arn:aws:rds:$HOLDFAST_TARGET:123456789012:cluster:orders"
  start:
    run: |
      kubectl --context "$HOLDFAST_TARGET" scale deployment/orders --replicas 6
      kubectl --context "$HOLDFAST_TARGET" rollout status deployment/orders
