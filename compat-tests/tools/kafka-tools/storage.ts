/** The rows for `kafka-storage`. */
import { fails, type Scenario } from './compare';

const node = (dirs: string, quorum: string): string =>
  [
    ...['process.roles=broker,controller', 'node.id=1', `log.dirs=${dirs}`, quorum],
    'listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093',
    'controller.listener.names=CONTROLLER',
  ].join('\n');
const STATIC = 'controller.quorum.voters=1@localhost:9093';
const ID = '4L6g3nShT-eMCtK--X86sw';

const formats = (options: string): string => `kafka-storage format ${options}`;

export const STORAGE: readonly Scenario[] = [
  {
    name: 'kafka-storage formats and describes directories as the original does',
    isLong: true,
    files: {
      '$WHO.properties': node('$DIR/$WHO', STATIC),
      '$WHO-old.properties': node('$DIR/$WHO-old', STATIC),
      '$WHO-scram.properties': node('$DIR/$WHO-scram', STATIC),
      '$WHO-dynamic.properties': node(
        '$DIR/$WHO-dynamic',
        'controller.quorum.bootstrap.servers=localhost:9093',
      ),
    },
    steps: [
      { line: 'kafka-storage random-uuid', varies: /^\w[\w-]{21}$/gm },
      fails('kafka-storage info -c $DIR/$WHO.properties'),
      formats(`--ignore-formatted -t ${ID} -c $DIR/$WHO.properties`),
      {
        line: `kafka-storage format --cluster-id=${ID} --config=$DIR/$WHO.properties -g`,
        varies: /.+(?= already formatted)/g,
      },
      fails(`kafka-storage format -t ${ID} -c $DIR/$WHO.properties`),
      { line: 'kafka-storage info --config $DIR/$WHO.properties', varies: /directory\.id=\S+/g },
      'kafka-storage format --cluster kraftCluster -c $DIR/$WHO-old.properties -r 3.9',
      fails(`kafka-storage format -t ${ID} -c $DIR/$WHO-dynamic.properties`),
      formats(`-t ${ID} -c $DIR/$WHO-dynamic.properties -s -f group.version=0`),
      {
        line: formats(
          `-t ${ID} -c $DIR/$WHO-scram.properties -S SCRAM-SHA-512=[name=admin,password=a]`,
        ),
        // ottla does not print the keys of users.
        varies: /(, ApiMessageAndVersion\(UserScram.+)?\], (?=metadataVersionLevel)/g,
      },
      fails('kafka-storage format -c $DIR/$WHO.properties'),
      fails('kafka-storage info'),
    ],
  },
];
