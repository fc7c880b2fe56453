/** The entry point of the web console, which `index.html` loads. */
import './ui/index.css';
import { render } from 'preact';
import { invariant } from '../src/base/invariant';
import { followLocation } from './lib/route';
import { shareTokenWithOtherTabs } from './lib/token';
import { App } from './shell/app';

// The URL can contain the token, so read it before asking other tabs for one.
followLocation();
shareTokenWithOtherTabs();

const container = document.getElementById('app');
invariant(container !== null, 'index.html has an element with the id "app"');
render(<App />, container);
