/** TLS, SASL and ACLs with the tools and nodes of Apache Kafka. */
import { missingKafka } from '../../support/apache-kafka';
import { temporaryDir } from '../../support/ottla';
import { isInstalled } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { type MixedSecurity, useMixedCluster } from './mixed-cluster';
import { useAllTools } from './tools';

const CLUSTERS: readonly MixedSecurity[] = [
  { controller: 'Kafka', controllerProtocol: 'SSL', brokerMechanism: 'SCRAM-SHA-512' },
  { controller: 'ottla', controllerProtocol: 'SASL_SSL', brokerMechanism: 'OAUTHBEARER' },
];

export const suites: readonly OwnBrokersSuite[] = [
  {
    name: 'security',
    broker: 'own',
    missing: missingKafka,
    cases: [
      { name: "Kafka's 14 tools work with TLS, users and ACLs", run: () => inDir(useAllTools) },
    ],
  },
  {
    name: 'mixed-security',
    broker: 'own',
    missing: async () =>
      (await isInstalled('openssl')) ? missingKafka() : 'openssl is not installed',
    cases: CLUSTERS.map((each) => ({
      name: `${each.controller} controls over ${each.controllerProtocol}, and brokers use ${each.brokerMechanism}`,
      isLong: true,
      matrix: 'mixed clusters',
      run: () => inDir((dir) => useMixedCluster(dir, each)),
    })),
  },
];

function inDir(body: (dir: string) => Promise<void>): Promise<void> {
  const dir = temporaryDir();
  return body(dir.path).finally(dir.end);
}
