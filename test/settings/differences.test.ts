/** The table of differences cannot drift from the suite that compares it with Apache Kafka. */
import { CLAIMS } from '../../compat-tests/apache-kafka/differences/claims';
import { FAST_DEFAULTS, LENIENCIES, PERMANENT_DIFFERENCES } from '../../src/settings/differences';

test('each row has a probe, or a reason why it has none, and each probe has a row', () => {
  const settings = FAST_DEFAULTS.map(({ setting }) => setting);
  const rows = [
    ...settings,
    ...Object.keys(LENIENCIES),
    ...Object.keys(PERMANENT_DIFFERENCES),
    'same',
  ];
  expect(new Set(CLAIMS.map(({ row }) => row))).toEqual(new Set(rows));
});

test('each row that strict turns off has a probe', () => {
  const probed = new Set<string>(
    CLAIMS.filter((claim) => 'observe' in claim).map(({ row }) => row),
  );
  expect(CLAIMS.filter(({ row }) => !(row in PERMANENT_DIFFERENCES) && !probed.has(row))).toEqual(
    [],
  );
});

test('a probe expects two results, unless ottla must do the same as Kafka', () => {
  for (const claim of CLAIMS) {
    if (!('observe' in claim)) continue;
    const isSame = JSON.stringify(claim.kafka) === JSON.stringify(claim.ottla);
    expect([claim.claim, isSame]).toEqual([claim.claim, claim.row === 'same']);
  }
});
