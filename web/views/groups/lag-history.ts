/** The lags that this tab has seen. The broker keeps no history of them. */
import type { Point } from '../../ui/chart';

const MAX_GROUPS = 1_500;
/** About ten minutes. */
const MAX_POINTS = 300;
/** The list and the detail both report, and nothing does while the tab is hidden. */
const MIN_STEP_MS = 1_500;
const MAX_STEP_MS = 60_000;

/** The group that was reported last comes last. */
const histories = new Map<string, Point[]>();

export const lagHistoryOf = (group: string): readonly Point[] => histories.get(group) ?? [];

export function recordLag(group: string, lag: number | null): void {
  const nowMs = Date.now();
  const points = histories.get(group) ?? [];
  const [lastMs = nowMs] = points.at(-1) ?? [];
  if (nowMs - lastMs > MAX_STEP_MS) points.push([lastMs, null]);
  if (points.length > 0 && nowMs - lastMs < MIN_STEP_MS) points[points.length - 1] = [lastMs, lag];
  else points.push([nowMs, lag]);
  points.splice(0, points.length - MAX_POINTS);
  histories.delete(group);
  histories.set(group, points);
  if (histories.size > MAX_GROUPS) histories.delete(histories.keys().next().value as string);
}

export const forgetLag = (group: string): void => void histories.delete(group);
