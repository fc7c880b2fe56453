import { activationRecords } from '../../../src/controller/activation';
import { RESOURCE_TYPES } from '../../../src/metadata/image/config-resources';
import { type MetadataRecord, metadataRecord } from '../../../src/metadata/records/metadata-record';
import { ControllerRegistration } from '../../../src/protocol/apis/controller-registration';
import { IncrementalAlterConfigs } from '../../../src/protocol/apis/incremental-alter-configs';
import { UpdateFeatures } from '../../../src/protocol/apis/update-features';
import { errorName } from '../../../src/protocol/errors';
import { config, level, uuid } from '../../metadata/record-builders';
import { ControllerHarness } from '../controller-harness';

const update = (
  harness: ControllerHarness,
  feature: string,
  maxVersionLevel: number,
  upgradeType = 1,
  version = 2,
): string => {
  const response = harness.request(
    UpdateFeatures,
    { featureUpdates: [{ feature, maxVersionLevel, upgradeType }] },
    version,
  );
  return `${errorName(response.errorCode)} ${response.errorMessage ?? ''}`;
};

const STRICT = { isLenient: () => false };

describe('UpdateFeatures', () => {
  test('raises metadata.version, and brokers must then register with the new record version', () => {
    const harness = new ControllerHarness({}, 17).withBrokers(1);
    expect(update(harness, 'metadata.version', 33)).toBe('NONE ');
    expect(harness.image.metadataVersion).toBe(33);
    const old = [{ name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 25 }];
    expect(errorName(harness.register(2, { features: old }).errorCode)).toBe('UNSUPPORTED_VERSION');
  });

  test('allows a downgrade only if no metadata is lost', () => {
    const harness = new ControllerHarness(STRICT, 29).withBrokers(1);
    expect(update(harness, 'metadata.version', 28)).toMatch(/Can't downgrade the version/);
    expect(update(harness, 'metadata.version', 28, 2)).toBe('NONE ');
    expect(update(harness, 'metadata.version', 22, 2)).toMatch(/might delete metadata information/);
    expect(update(harness, 'metadata.version', 22, 3)).toMatch(/Unsafe metadata downgrade/);
    expect(update(harness, 'metadata.version', 29, 2)).toMatch(
      /Can't downgrade to a newer version/,
    );
  });

  describe('an upgrade to a lower level', () => {
    const newCluster = (settings = {}): ControllerHarness => {
      const harness = new ControllerHarness(settings);
      expect(update(harness, 'share.version', 2)).toBe('NONE ');
      expect(update(harness, 'transaction.version', 2)).toBe('NONE ');
      return harness;
    };
    const REFUSED = /^INVALID_UPDATE_VERSION .*Can't downgrade the version/;

    test.each([
      ['share.version', 1],
      ['metadata.version', 27],
    ])('changes nothing if an older Kafka had %s=%d, and fails with strict', (feature, older) => {
      const harness = newCluster();
      const before = harness.records.length;
      expect(update(harness, feature, older)).toBe('NONE ');
      expect(harness.records.length).toBe(before);
      expect(update(newCluster(STRICT), feature, older)).toMatch(REFUSED);
    });

    test.each([
      ['share.version', 0],
      ['transaction.version', 1],
    ])('fails for %s=%d, which no new cluster of any Kafka accepts', (feature, lower) => {
      expect(update(newCluster(), feature, lower)).toMatch(REFUSED);
    });

    test('does not hinder the other updates of its request, or a real downgrade', () => {
      const harness = newCluster();
      const featureUpdates = [
        { feature: 'metadata.version', maxVersionLevel: 21 },
        { feature: 'eligible.leader.replicas.version', maxVersionLevel: 1 },
      ];
      expect(harness.request(UpdateFeatures, { featureUpdates }, 1).results).toHaveLength(2);
      expect(harness.image.featureLevel('eligible.leader.replicas.version')).toBe(1);
      expect(update(harness, 'share.version', 1, 2)).toBe('NONE ');
      expect(harness.image.featureLevel('share.version')).toBe(1);
    });
  });

  test.each([
    ['metadata.version', 34, 1, /Local controller 1 only supports versions 7-33/],
    ['share.version', 3, 1, /Local controller 1 only supports versions 0-2/],
    ['nonsense', 1, 1, /does not support this feature/],
    ['nonsense', 0, 2, /There is no such feature/],
    ['metadata.version', -1, 1, /Levels start at 0/],
    ['metadata.version', 33, 0, /The upgrade type is 0/],
    ['metadata.version', 33, 4, /The upgrade type is 4/],
    ['metadata.version', 6, 1, /only supports versions 7-33/],
    ['kraft.version', 0, 2, /at level 1, and can never be lowered/],
  ])('rejects %s level %d with upgrade type %d', (feature, maxLevel, type, message) => {
    const harness = new ControllerHarness().withBrokers(1);
    const before = harness.records.length;
    const response = update(harness, feature, maxLevel, type);
    expect(response).toMatch(/^INVALID_UPDATE_VERSION The update failed for all features/);
    expect(response).toMatch(message);
    expect(harness.records.length).toBe(before);
  });

  test('raises kraft.version through raft, only if all other updates are valid', () => {
    const harness = new ControllerHarness({}, 29).withBrokers(1);
    harness.kraftVersion = 0;
    const both = (maxVersionLevel: number, validateOnly = false) => ({
      validateOnly,
      featureUpdates: [
        { feature: 'kraft.version', maxVersionLevel: 1, upgradeType: 1 },
        { feature: 'metadata.version', maxVersionLevel, upgradeType: 1 },
      ],
    });
    expect(errorName(harness.request(UpdateFeatures, both(34)).errorCode)).toBe(
      'INVALID_UPDATE_VERSION',
    );
    expect(errorName(harness.request(UpdateFeatures, both(33, true)).errorCode)).toBe('NONE');
    expect(harness.kraftVersion).toBe(0);
    const records = harness.recordsOf(UpdateFeatures, both(33));
    expect(records.map(({ type }) => type)).toEqual(['NoOpRecord', 'FeatureLevelRecord']);
    expect(harness.kraftVersion).toBe(1);
  });

  test('does not raise kraft.version if a voter does not support it', () => {
    const harness = new ControllerHarness().withBrokers(1);
    harness.kraftVersion = 0;
    harness.kraftError = 'INVALID_UPDATE_VERSION';
    expect(update(harness, 'kraft.version', 1)).toMatch(
      /^INVALID_UPDATE_VERSION .*feature kraft.version. Some voters do not support it/,
    );
    harness.kraftError = 'NOT_LEADER_OR_FOLLOWER';
    expect(update(harness, 'kraft.version', 1)).toMatch(/^NOT_LEADER_OR_FOLLOWER /);
  });

  test('rejects a level that a broker does not support', () => {
    const harness = new ControllerHarness({}, 17);
    harness.register(1, {
      features: [
        { name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 25 },
        { name: 'kraft.version', minSupportedVersion: 0, maxSupportedVersion: 1 },
      ],
    });
    expect(update(harness, 'metadata.version', 33)).toMatch(/Broker 1 only supports versions 7-25/);
  });

  const ELR = 'eligible.leader.replicas.version';
  const storyWithElr = (metadataVersion?: number): ControllerHarness => {
    const harness = new ControllerHarness({}, metadataVersion);
    const features = [
      { name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 33 },
      { name: 'kraft.version', minSupportedVersion: 0, maxSupportedVersion: 1 },
      { name: ELR, minSupportedVersion: 0, maxSupportedVersion: 1 },
    ];
    for (const broker of [1, 2]) harness.register(broker, { features });
    return harness;
  };
  const minInsyncReplicas = ({ image }: ControllerHarness, name: string): string | undefined =>
    image.configOf({ type: 'broker', name }).get('min.insync.replicas');
  const setMinInsyncReplicas = (
    harness: ControllerHarness,
    resourceName: string,
    value: string,
  ): void => {
    const configs = [{ name: 'min.insync.replicas', configOperation: 0, value }];
    const resources = [{ resourceType: RESOURCE_TYPES.broker, resourceName, configs }];
    harness.request(IncrementalAlterConfigs, { resources, validateOnly: false });
  };

  test('enabling eligible leader replicas sets min.insync.replicas for all brokers', () => {
    const harness = storyWithElr();
    setMinInsyncReplicas(harness, '2', '3');
    expect(minInsyncReplicas(harness, '2')).toBe('3');
    expect(update(harness, ELR, 1)).toBe('NONE ');
    expect(harness.image.featureLevel(ELR)).toBe(1);
    expect(minInsyncReplicas(harness, '2')).toBeUndefined();
    expect(minInsyncReplicas(harness, '')).toBe('1');
  });

  test('enabling eligible leader replicas keeps an existing min.insync.replicas for all brokers', () => {
    const harness = storyWithElr();
    setMinInsyncReplicas(harness, '', '2');
    const before = harness.records.length;
    expect(update(harness, ELR, 1)).toBe('NONE ');
    expect(minInsyncReplicas(harness, '')).toBe('2');
    expect(harness.records.slice(before)).toMatchObject([{ type: 'FeatureLevelRecord' }]);
  });

  test('eligible leader replicas require a metadata.version that supports them', () => {
    const harness = storyWithElr(22);
    expect(update(harness, ELR, 1)).toMatch(/Upgrade metadata.version to level 23 first/);
    expect(minInsyncReplicas(harness, '')).toBeUndefined();
  });

  test('returns a result for each feature up to version 1', () => {
    const harness = new ControllerHarness().withBrokers(1);
    const request = { featureUpdates: [{ feature: 'metadata.version', maxVersionLevel: 33 }] };
    expect(harness.request(UpdateFeatures, request, 1).results).toMatchObject([
      { feature: 'metadata.version', errorCode: 0 },
    ]);
    expect(harness.request(UpdateFeatures, request, 2).results).toEqual([]);
  });

  test.each([
    [true, 28],
    [false, 29],
  ])(
    'in version 0, a downgrade with allowDowngrade=%s leaves level %d',
    (allowDowngrade, result) => {
      const harness = new ControllerHarness(STRICT, 29);
      const featureUpdates = [{ feature: 'metadata.version', maxVersionLevel: 28, allowDowngrade }];
      harness.request(UpdateFeatures, { featureUpdates }, 0);
      expect(harness.image.metadataVersion).toBe(result);
    },
  );

  test('accepts the current kraft.version without asking raft', () => {
    const harness = new ControllerHarness();
    harness.kraftError = 'INVALID_UPDATE_VERSION';
    expect(update(harness, 'kraft.version', 1)).toBe('NONE ');
  });

  test('applies all updates or none, and one can provide what another requires', () => {
    const harness = new ControllerHarness({ given: new Map([['min.insync.replicas', '2']]) }, 21);
    const both = (maxVersionLevel: number) => ({
      featureUpdates: [
        { feature: 'metadata.version', maxVersionLevel },
        { feature: ELR, maxVersionLevel: 1 },
      ],
    });
    expect(harness.recordsOf(UpdateFeatures, both(22))).toEqual([]);
    expect(harness.recordsOf(UpdateFeatures, { ...both(23), validateOnly: true })).toEqual([]);
    expect(harness.recordsOf(UpdateFeatures, both(23))).toEqual([
      config(RESOURCE_TYPES.broker, '', 'min.insync.replicas', '2'),
      level('metadata.version', 23),
      level(ELR, 1),
    ]);
  });

  test('enabling eligible leader replicas leaves the configs of topics alone', () => {
    const harness = new ControllerHarness().withElr().withBrokers(1);
    harness.createTopic('t', [1]);
    harness.write(config(RESOURCE_TYPES.topic, 't', 'min.insync.replicas', '1'));
    expect(harness.recordsDuring(() => update(harness, ELR, 1))).toEqual([level(ELR, 1)]);
  });

  test('needs the support of all other voters, once controllers can register', () => {
    const harness = new ControllerHarness({}, 14).withBrokers(1);
    harness.voters = [1, 2, 3];
    const register = (controllerId: number, maxSupportedVersion: number) =>
      harness.request(ControllerRegistration, {
        controllerId,
        incarnationId: uuid(controllerId),
        zkMigrationReady: false,
        listeners: [],
        features: [{ name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion }],
      });
    expect(update(harness, 'metadata.version', 15)).toBe('NONE ');
    // The active controller knows its own levels, so its old registration does not count.
    register(1, 15);
    register(2, 33);
    expect(update(harness, 'metadata.version', 20)).toMatch(/controller 3 supports are unknown/);
    register(3, 20);
    expect(update(harness, 'metadata.version', 21)).toMatch(/Controller 3 only supports/);
    expect(update(harness, 'metadata.version', 20)).toBe('NONE ');
  });
});

describe('the first records of a new active controller', () => {
  const types = (records: readonly MetadataRecord[]): string[] => records.map(({ type }) => type);
  const activation = (more: Partial<Parameters<typeof activationRecords>[0]>) =>
    activationRecords({
      metadataVersion: 0,
      hasOpenTransaction: false,
      bootstrap: [level('metadata.version', 33)],
      minInsyncReplicas: '2',
      ...more,
    });

  test('are the bootstrap records in a transaction if the log is empty', () => {
    expect(types(activation({}))).toEqual([
      'BeginTransactionRecord',
      'FeatureLevelRecord',
      'EndTransactionRecord',
    ]);
  });

  test('are the bootstrap records without a transaction if metadata.version does not support it', () => {
    const bootstrap = [level('metadata.version', 12)];
    expect(types(activation({ bootstrap }))).toEqual(['FeatureLevelRecord']);
  });

  test('abort an incomplete bootstrap and write it again', () => {
    expect(types(activation({ hasOpenTransaction: true }))).toEqual([
      'AbortTransactionRecord',
      'BeginTransactionRecord',
      'FeatureLevelRecord',
      'EndTransactionRecord',
    ]);
  });

  test('only abort an open transaction if the log has records', () => {
    expect(activation({ metadataVersion: 33 })).toEqual([]);
    expect(activation({ metadataVersion: 33, hasOpenTransaction: true })).toMatchObject([
      { type: 'AbortTransactionRecord', value: { reason: 'Controller failover' } },
    ]);
  });

  test('set min.insync.replicas for all brokers if eligible leader replicas are enabled', () => {
    const bootstrap = [
      level('metadata.version', 33),
      metadataRecord('FeatureLevelRecord', 0, {
        name: 'eligible.leader.replicas.version',
        featureLevel: 1,
      }),
    ];
    expect(activation({ bootstrap })).toContainEqual(
      metadataRecord('ConfigRecord', 0, {
        resourceType: 4,
        resourceName: '',
        name: 'min.insync.replicas',
        value: '2',
      }),
    );
  });
});
