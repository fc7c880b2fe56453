/** A simulated administrator that changes `transaction.version` while clients work. */
import type { Platform } from '../../../src/platform/platform';
import { UpdateFeatures } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { FinishingClient } from '../clients/client';
import { type ClusterView, expectNoError, RetriableError } from '../clients/cluster-view';

const FEATURE = 'transaction.version';
const LEVELS = 3;
const UPGRADE = 1;
const SAFE_DOWNGRADE = 2;

export class FeatureAdmin extends FinishingClient {
  readonly #platform: Platform;
  readonly #cluster: ClusterView;
  readonly #maxPauseMs: number;
  #level = 2;

  constructor(platform: Platform, cluster: ClusterView, maxPauseMs: number) {
    super();
    this.#platform = platform;
    this.#cluster = cluster;
    this.#maxPauseMs = maxPauseMs;
  }

  async run(): Promise<void> {
    const { clock, random } = this.#platform;
    while (!this.isFinishing) {
      await clock.sleep(random.below(this.#maxPauseMs));
      await this.#setLevel(random.below(LEVELS));
    }
    this.rest();
  }

  async #setLevel(level: number): Promise<void> {
    let upgradeType = level < this.#level ? SAFE_DOWNGRADE : UPGRADE;
    await this.#cluster.retry(async () => {
      const answer = await (await this.#cluster.any()).request(UpdateFeatures, 1, {
        timeoutMs: 5000,
        featureUpdates: [{ feature: FEATURE, maxVersionLevel: level, upgradeType }],
      });
      // While its disk fails, the controller does not know which versions all nodes support. Or an
      // earlier attempt was carried out late, so the next change goes in the other direction.
      if (answer.errorCode === Errors.INVALID_UPDATE_VERSION) {
        upgradeType = upgradeType === UPGRADE ? SAFE_DOWNGRADE : UPGRADE;
        throw new RetriableError(answer.errorMessage ?? 'the controller does not know all nodes');
      }
      expectNoError(answer.errorCode, 'UpdateFeatures');
    });
    this.#level = level;
  }
}
