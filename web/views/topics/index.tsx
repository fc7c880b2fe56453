/** The topics of the cluster. */
import { Loading, Page } from '../../ui';

export default function Topics() {
  return (
    <Page title="Topics">
      <Loading />
    </Page>
  );
}
