"""deploy/examples/print-on-demand.yaml: the database is lost, and an operator fails back."""

from testbed.clusters.printshop import aws_incidents, print_on_demand

SECONDS = 180


def run(testbed):
    shop = print_on_demand.begin(testbed)
    testbed.prove_with_kills(shop.aws, aws_incidents.the_replica_takes_over_for_a_lost_database, shop)
    # No leader takes part, so holding AWS's states would only lengthen the command's backoff.
    testbed.prove(aws_incidents.the_old_primary_rejoins_by_hand, shop)
    testbed.prove_with_kills(shop.aws, aws_incidents.an_operator_fails_back, shop)
    print_on_demand.expect_nothing_refused(shop)
