/** Starts the page. */
import './ui/index.css';
import { render } from 'preact';
import { followLocation } from './lib/route';
import { shareTokenWithOtherTabs } from './lib/token';
import { App } from './shell/app';

followLocation();
shareTokenWithOtherTabs();
render(<App />, document.getElementById('app') as HTMLElement);
