/** The structure of a view: a toolbar, a list, a detail pane beside it, and their sections. */
import type { ComponentChildren, RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { invariant } from '../../src/base/invariant';
import { useShortcut } from '../lib/keyboard';
import { Button } from './controls';
import { Divider, getDetailWidthPx } from './divider';

export interface PageProps {
  title: string;
  /** Search, filters and actions. `<span class="spacer" />` pushes the rest to the right. */
  toolbar?: ComponentChildren;
  /** A `Detail`. On a narrow screen, it replaces the list. */
  detail?: ComponentChildren;
  /** A line below the list, for example `12 topics`. */
  footer?: ComponentChildren;
  /** The list. */
  children: ComponentChildren;
}

/** The outermost component of a view. */
export function Page({ title, toolbar, detail, footer, children }: PageProps) {
  return (
    <div class={detail ? 'page has-detail' : 'page'}>
      <div class="toolbar">
        <h1>{title}</h1>
        {toolbar}
      </div>
      <div class="panes">
        <div class="list">
          <div class="list-body">{children}</div>
          {footer && <div class="list-footer">{footer}</div>}
        </div>
        {detail && <Divider />}
        {detail}
      </div>
    </div>
  );
}

interface DetailProps {
  /** The accessible name of the pane, for example `Topic`. */
  label: string;
  title: ComponentChildren;
  /** Buttons next to the title. */
  actions?: ComponentChildren;
  /** Runs when the user clicks the close button or presses Escape. */
  onClose: () => void;
  children: ComponentChildren;
}

/** The pane beside the list, which shows the selected item or a form. */
export function Detail({ label, title, actions, onClose, children }: DetailProps) {
  const paneRef = useRef<HTMLElement>(null);
  useShortcut('Escape', onClose);
  usePaneFocus(paneRef);

  return (
    <section
      ref={paneRef}
      class="detail"
      style={{ flexBasis: `${getDetailWidthPx()}px` }}
      aria-label={label}
      tabIndex={-1}
    >
      <div class="detail-head">
        <h2>{title}</h2>
        {actions && <div class="row">{actions}</div>}
        <Button
          kind="quiet"
          icon="close"
          aria-label="Close"
          title="Close (Esc)"
          onClick={onClose}
        />
      </div>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users need to scroll it */}
      <div class="detail-body" tabIndex={0}>
        {children}
      </div>
    </section>
  );
}

/** Moves the focus into a pane that hides the list, and back to the list when the pane closes. */
function usePaneFocus(paneRef: RefObject<HTMLElement | null>): void {
  useLayoutEffect(() => {
    const pane = paneRef.current;
    invariant(pane !== null, 'the pane is mounted before layout effects run');
    const list = pane.parentElement?.querySelector<HTMLElement>('.list');
    // A hidden element has no offset parent.
    const isListHidden = list?.offsetParent === null;
    if (isListHidden && !pane.contains(document.activeElement)) pane.focus();

    const recoverLostFocus = () => {
      if (document.activeElement === document.body) list?.querySelector('table')?.focus();
    };
    // During the cleanup, the pane is still in the document and may still have the focus.
    return () => queueMicrotask(recoverLostFocus);
  }, []);
}

interface SectionProps {
  title: string;
  /** Controls at the right end of the heading. */
  actions?: ComponentChildren;
  children: ComponentChildren;
}

/** A part of a list or pane with its own heading. */
export function Section({ title, actions, children }: SectionProps) {
  return (
    <section class="section">
      <div class="row">
        <h2>{title}</h2>
        <span class="spacer" />
        {actions}
      </div>
      {children}
    </section>
  );
}

/** Shows values side by side, labelled with their keys. Omits those that are undefined or false. */
export function Facts({ facts }: { facts: Readonly<Record<string, ComponentChildren>> }) {
  const entries = Object.entries(facts).filter(
    ([, value]) => value !== undefined && value !== false,
  );
  return (
    <dl class="facts">
      {entries.map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

interface TabsProps<Tab extends string> {
  /** The accessible name of the tab list. */
  label: string;
  /** The title of each tab, from left to right. */
  tabs: Readonly<Partial<Record<Tab, ComponentChildren>>>;
  /** The selected tab. It must be a key of `tabs`, or the Tab key cannot reach the row. */
  value: Tab;
  onChange: (tab: Tab) => void;
}

/** A row of tabs, through which the arrow keys cycle. The caller shows the content below it. */
export function Tabs<Tab extends string>({ label, tabs, value, onChange }: TabsProps<Tab>) {
  const listRef = useRef<HTMLDivElement>(null);
  const names = Object.keys(tabs) as Tab[];

  const moveSelection = (step: -1 | 1) => {
    const index = (names.indexOf(value) + step + names.length) % names.length;
    const nextTab = names[index];
    invariant(nextTab !== undefined, 'a row that receives keys has a tab');
    listRef.current?.querySelectorAll('button')[index]?.focus();
    onChange(nextTab);
  };

  const handleKeyDown = ({ key }: KeyboardEvent) => {
    if (key === 'ArrowLeft') moveSelection(-1);
    if (key === 'ArrowRight') moveSelection(1);
  };

  return (
    <div ref={listRef} class="tabs" role="tablist" aria-label={label} onKeyDown={handleKeyDown}>
      {names.map((name) => (
        <button
          key={name}
          type="button"
          role="tab"
          aria-selected={name === value}
          tabIndex={name === value ? 0 : -1}
          onClick={() => onChange(name)}
        >
          {tabs[name]}
        </button>
      ))}
    </div>
  );
}
