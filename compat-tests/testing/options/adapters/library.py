from ottla import Broker
from report import OPTIONS, report

with Broker.start(**OPTIONS) as broker:
    report("probe", broker.env, broker)
