/** Adds our styles to the default theme. */

import './style.css';

export { default } from 'vitepress/theme';
