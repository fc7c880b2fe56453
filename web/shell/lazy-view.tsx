/** Loads the code of a view on demand, and keeps its errors from breaking the rest of the page. */
import { useEffect, useErrorBoundary, useState } from 'preact/hooks';
import { isOffline } from '../lib/api';
import { route } from '../lib/route';
import { Button, Empty, ErrorBox, Loading } from '../ui';
import type { View, ViewModule } from './views';

/** Shows a view once it has loaded. It loads only on mount, so give each view its own `key`. */
export function LazyView({ view }: { view: View }) {
  const renderError = useRenderError();
  const [viewModule, setViewModule] = useState<ViewModule>();
  const [loadError, setLoadError] = useState<Error>();
  const [wasOfflineOnMount] = useState(isOffline.value);

  useEffect(() => {
    view.load().then(setViewModule, setLoadError);
  }, []);

  // Browsers cache a failed import, so only a reload can retry it when the server is back.
  // An import that failed while the server was up could fail again, and reload the page forever.
  useEffect(() => {
    if (loadError && wasOfflineOnMount && !isOffline.value) location.reload();
  }, [loadError, isOffline.value]);

  const error = loadError ?? renderError;
  if (error !== undefined) {
    return (
      <Empty title="This view could not be shown">
        <ErrorBox error={error} />
        <Button onClick={() => location.reload()}>Reload</Button>
      </Empty>
    );
  }
  const Component = viewModule?.default;
  return Component ? <Component /> : <Loading />;
}

/** Returns what a child threw while rendering. The URL may be the cause, so a new URL clears it. */
function useRenderError(): Error | undefined {
  const [error, resetError] = useErrorBoundary((thrown) => reportError(thrown));
  useEffect(() => {
    if (error) resetError();
  }, [route.value]);
  return error;
}
