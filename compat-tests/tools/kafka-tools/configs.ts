/** The rows for `kafka-configs`. */
import { fails, given, type Scenario } from './compare';

const C = 'kafka-configs $B';
const AFTER_MISSING = /(?<=' doesn't exist).+/g;

export const CONFIGS: readonly Scenario[] = [
  {
    name: 'kafka-configs describes and changes settings as the original does',
    isLong: true,
    files: { 'more.properties': 'segment.ms=70000\ncleanup.policy=delete,compact\n' },
    steps: [
      ...['$WHO', 'little', 'Zebra', 'orders'].map((topic) =>
        given(`kafka-topics $B --create --topic ${topic}`),
      ),
      `${C} --describe --topic $WHO`,
      `${C} --alter --entity-type topics --entity-name $WHO ` +
        "--add-config 'retention.ms = 1000,cleanup.policy=[compact,delete],'",
      `${C} --describe --entity-type topics --entity-name $WHO`,
      `${C} --alter --topic $WHO --add-config-file $DIR/more.properties ` +
        '--delete-config retention.ms',
      `${C} --describe --topic $WHO --all`,
      `${C} --describe --entity-type topics`,
      { line: `${C} --describe --topic missing`, varies: AFTER_MISSING },
      fails(`${C} --describe --topic missing --all`),
      fails(`${C} --alter --topic missing --add-config retention.ms=1`),
      fails(`${C} --alter --topic $WHO --add-config retention.ms=soon`),
      fails(`${C} --alter --topic $WHO --add-config cleanup.policy=compact,delete`),
      `${C} --alter --broker 1 --add-config log.retention.ms=7000000`,
      `${C} --alter --broker-defaults --add-config log.retention.ms=8000000,message.max.bytes=9999`,
      `${C} --describe --entity-type brokers`,
      `${C} --describe --entity-type brokers --entity-default`,
      `${C} --describe --broker 1 --all`,
      { line: `${C} --describe --broker 7`, varies: AFTER_MISSING },
      `${C} --describe --broker-logger 1`,
      `${C} --alter --group $WHO --add-config consumer.session.timeout.ms=50000`,
      `${C} --describe --entity-type groups`,
      `${C} --describe --group $WHO --all`,
      { line: `${C} --describe --group missing`, varies: AFTER_MISSING },
      `${C} --alter --client-metrics $WHO --add-config interval.ms=2000,match=[client_id=a]`,
      `${C} --describe --entity-type client-metrics`,
      fails(`${C} --describe`),
      fails(`${C} --describe --entity-type topic`),
      fails(`${C} --describe --entity-type topics --entity-default`),
      fails(`${C} --describe --broker one`),
      fails(`${C} --describe --topic a --user b`),
      fails(`${C} --alter --entity-type topics --add-config retention.ms=1`),
      fails(`${C} --alter --topic $WHO`),
    ],
  },
  {
    name: 'kafka-configs describes and changes quotas and passwords as the original does',
    isLong: true,
    steps: [
      `${C} --describe --entity-type users`,
      `${C} --alter --user $WHO --add-config SCRAM-SHA-256=[iterations=8192,password=a=b,c]`,
      `${C} --alter --user $WHO --add-config 'SCRAM-SHA-512=[password=two words]'`,
      `${C} --alter --user $WHO --add-config ` +
        'producer_byte_rate=1024,consumer_byte_rate=10485760,request_percentage=12.5',
      `${C} --describe --user $WHO`,
      `${C} --alter --user-defaults --add-config controller_mutation_rate=0.0001`,
      `${C} --alter --entity-type clients --entity-default ` +
        '--entity-type users --entity-name $WHO --add-config producer_byte_rate=10000000',
      `${C} --alter --user $WHO --client app --add-config producer_byte_rate=5`,
      `${C} --alter --client $WHO --add-config producer_byte_rate=5`,
      `${C} --alter --ip 10.0.0.1 --add-config connection_creation_rate=50`,
      `${C} --alter --ip-defaults --add-config connection_creation_rate=5000`,
      `${C} --describe --entity-type users`,
      `${C} --describe --user-defaults`,
      `${C} --describe --entity-type clients`,
      `${C} --describe --entity-type users --entity-type clients`,
      `${C} --describe --entity-type users --entity-name $WHO --entity-type clients`,
      `${C} --describe --entity-type ips`,
      `${C} --alter --user $WHO --delete-config SCRAM-SHA-256`,
      `${C} --alter --user $WHO --delete-config producer_byte_rate,request_percentage`,
      `${C} --describe --user $WHO`,
      `${C} --describe --user missing`,
      fails(`${C} --alter --user $WHO --delete-config SCRAM-SHA-256`),
      fails(`${C} --alter --user $WHO --delete-config producer_byte_rate`),
      fails(`${C} --alter --user $WHO --add-config unknown=1`),
      fails(`${C} --alter --user $WHO --add-config producer_byte_rate=much`),
      fails(`${C} --alter --user $WHO --add-config SCRAM-SHA-256=[iterations=1,password=a]`),
      fails(
        `${C} --alter --user $WHO --add-config SCRAM-SHA-256=[password=a],producer_byte_rate=1`,
      ),
      fails(`${C} --alter --user-defaults --add-config SCRAM-SHA-256=[password=a]`),
      fails(`${C} --alter --client a --add-config SCRAM-SHA-256=[password=a]`),
    ],
  },
];
