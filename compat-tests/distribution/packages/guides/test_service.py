"""Runs the guides' recipes with the service of examples/pytest."""
from shop import Shop


def start_billing(servers):
    shop = Shop(client={"bootstrap.servers": servers}, consumer={})
    shop.start_billing()
    return shop


# include docs/guides/pytest.md: def billing(

# include docs/guides/pytest.md: def test_an_order_gets_one_invoice

# include docs/guides/pytest.md: def test_a_rejected_invoice


def test_the_assertions_pass(kafka):
    # include docs/guides/assertions.md: kafka.create_topics(


def test_billing_survives_the_faults(kafka):
    # include docs/guides/faults.md: kafka.inject(api=
