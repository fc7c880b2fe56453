/** Lets an export or import stop when the user closes its pane. */
import { useEffect, useState } from 'preact/hooks';

/** Returns a signal that aborts when the component unmounts. */
export function useUnmountSignal(): AbortSignal {
  const [controller] = useState(() => new AbortController());
  useEffect(() => {
    return () => controller.abort();
  }, [controller]);
  return controller.signal;
}
