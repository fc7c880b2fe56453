/** What surrounds every view: the navigation, and the state of the connection. */
import './shell.css';
import type { ComponentType } from 'preact';
import { useEffect, useErrorBoundary, useState } from 'preact/hooks';
import { isOffline } from '../lib/api';
import { useRead } from '../lib/hooks';
import { type Info, latestInfo } from '../lib/info';
import { href, route } from '../lib/route';
import { hasUsableToken, token } from '../lib/token';
import { Announcements, Badge, Button, CopyButton, Empty, ErrorBox, Loading } from '../ui';
import { Name, Time } from '../ui/values';
import { Problems } from './problems';
import { TokenPage } from './token-page';
import { VIEWS, type View } from './views';

export const App = () => (hasUsableToken() ? <Console key={token.value} /> : <TokenPage />);

function Console() {
  const { data: info, error } = useRead<Info>('/info');
  latestInfo.value = info;
  const views = VIEWS.filter(({ isOffered }) => !isOffered || (info && isOffered(info)));
  const view = views.find(({ name }) => name === route.value.view);
  useEffect(() => {
    document.title = view ? `${view.title} · ottla` : 'ottla';
  }, [view]);
  useEffect(() => {
    addEventListener('keydown', enterList);
    return () => removeEventListener('keydown', enterList);
  }, []);
  return (
    <>
      <header class="top">
        <span class="brand">
          <img src="icon.svg" alt="" width={18} height={18} />
          ottla
        </span>
        <nav aria-label="Views">
          {views.map((one) => (
            <a key={one.name} href={href(one.name)} aria-current={one === view && 'page'}>
              {one.title}
            </a>
          ))}
        </nav>
        {info?.isReadOnly && <Badge>Read-only</Badge>}
        {info && (
          <span class="address">
            <Name text={info.bootstrapServers} />
            <CopyButton text={info.bootstrapServers} label="Copy the bootstrap address" />
          </span>
        )}
      </header>
      <main class={isOffline.value ? 'is-old' : undefined}>
        {!info && (error ? <ErrorBox error={error} /> : <Loading />)}
        {info && (view ? <LazyView key={view.name} view={view} /> : <NoSuchView />)}
        {/* Notices come and go by themselves. Above the view, they would move its rows. */}
        {info && <Problems />}
        {isOffline.value && info && (
          <p class="offline" role="alert">
            <strong>Disconnected.</strong> This data is stale: it is from{' '}
            <Time ms={info.nowMs} isShort />. The page reconnects automatically.
          </p>
        )}
        <Announcements />
      </main>
    </>
  );
}

/** The Down key focuses the list, unless the focus is already somewhere in the view. */
function enterList(event: KeyboardEvent): void {
  if (event.key !== 'ArrowDown' || (event.target as Element).closest('main')) return;
  const list = document.querySelector<HTMLElement>('.table.fills table');
  if (list === null) return;
  event.preventDefault();
  list.focus();
}

function LazyView({ view }: { view: View }) {
  const [loaded, setLoaded] = useState<{ default: ComponentType }>();
  const [loadError, setLoadError] = useState<Error>();
  // The URL may be what broke the view, so another URL gets a new attempt.
  const [renderError, tryAgain] = useErrorBoundary((error) => reportError(error));
  useEffect(() => renderError && tryAgain(), [route.value]);
  useEffect(() => void view.load().then(setLoaded, setLoadError), []);
  // A browser remembers that a module failed to load, until the page loads again.
  const [wasOffline] = useState(isOffline.value);
  useEffect(() => {
    if (loadError && wasOffline && !isOffline.value) location.reload();
  }, [loadError, isOffline.value]);
  const error = loadError ?? renderError;
  if (error === undefined) return loaded ? <loaded.default /> : <Loading />;
  return (
    <Empty title="This view could not be shown">
      <ErrorBox error={error} />
      <Button onClick={() => location.reload()}>Reload</Button>
    </Empty>
  );
}

const NoSuchView = () => (
  <>
    <h1 class="unseen">Not found</h1>
    <Empty title="This console has no such view">
      <p>
        Go to the <a href={href('messages')}>latest messages</a>.
      </p>
    </Empty>
  </>
);
