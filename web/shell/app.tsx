/** The root component. It surrounds the current view with the navigation and global notices. */
import './shell.css';
import { useEffect } from 'preact/hooks';
import { isOffline } from '../lib/api';
import { useRead } from '../lib/hooks';
import { type Info, latestInfo } from '../lib/info';
import { isEventInside } from '../lib/keyboard';
import { buildHref, route } from '../lib/route';
import { hasUsableToken, token } from '../lib/token';
import { Announcements, Badge, CopyButton, Empty, ErrorBox, Loading, Name, Time } from '../ui';
import { LazyView } from './lazy-view';
import { Problems } from './problems';
import { TokenPage } from './token-page';
import { listAvailableViews, type View } from './views';

/** Shows the console, or asks for a token. A new token resets the state of all components. */
export function App() {
  return hasUsableToken() ? <Console key={token.value} /> : <TokenPage />;
}

function Console() {
  const { data: serverInfo, error } = useRead<Info>('/info');
  // The children read this signal while they render, so an effect would set it too late.
  latestInfo.value = serverInfo;

  const views = listAvailableViews(serverInfo);
  const currentView = views.find(({ name }) => name === route.value.view);

  useEffect(() => {
    document.title = currentView ? `${currentView.title} · ottla` : 'ottla';
  }, [currentView]);

  useEffect(() => {
    addEventListener('keydown', focusListOnArrowDown);
    return () => removeEventListener('keydown', focusListOnArrowDown);
  }, []);

  return (
    <>
      <TopBar views={views} currentView={currentView} serverInfo={serverInfo} />
      <main class={isOffline.value ? 'is-old' : undefined}>
        {!serverInfo && (error ? <ErrorBox error={error} /> : <Loading />)}
        {serverInfo && (
          <>
            {currentView ? <LazyView key={currentView.name} view={currentView} /> : <NotFound />}
            {/* Notices can appear at any time. Above the view, they would shift its rows. */}
            <Problems />
            {isOffline.value && <OfflineBanner lastResponseMs={serverInfo.nowMs} />}
          </>
        )}
        <Announcements />
      </main>
    </>
  );
}

/** Lets the Down key focus the main list, unless the focus is already somewhere in the view. */
function focusListOnArrowDown(event: KeyboardEvent): void {
  if (event.key !== 'ArrowDown' || isEventInside(event, 'main')) return;
  // The main list is the table that fills its pane.
  const list = document.querySelector<HTMLElement>('.table.fills table');
  if (list === null) return;
  event.preventDefault();
  list.focus();
}

interface TopBarProps {
  views: readonly View[];
  /** Undefined if the URL names none of `views`. */
  currentView: View | undefined;
  /** Undefined until the server has responded. */
  serverInfo: Info | undefined;
}

function TopBar({ views, currentView, serverInfo }: TopBarProps) {
  return (
    <header class="top">
      <span class="brand">
        <img src="icon.svg" alt="" width={18} height={18} />
        ottla
      </span>
      <nav aria-label="Views">
        {views.map((view) => (
          <a
            key={view.name}
            href={buildHref(view.name)}
            aria-current={view === currentView && 'page'}
          >
            {view.title}
          </a>
        ))}
      </nav>
      {serverInfo?.isReadOnly && <Badge>Read-only</Badge>}
      {serverInfo && (
        <span class="address">
          <Name text={serverInfo.bootstrapServers} />
          <CopyButton text={serverInfo.bootstrapServers} label="Copy the bootstrap address" />
        </span>
      )}
    </header>
  );
}

function OfflineBanner({ lastResponseMs }: { lastResponseMs: number }) {
  return (
    <p class="offline" role="alert">
      <strong>Disconnected.</strong> This data is stale: it is from{' '}
      <Time ms={lastResponseMs} isShort />. The page reconnects automatically.
    </p>
  );
}

function NotFound() {
  return (
    <>
      <h1 class="unseen">Not found</h1>
      <Empty title="This console has no such view">
        <p>
          Go to the <a href={buildHref('messages')}>latest messages</a>.
        </p>
      </Empty>
    </>
  );
}
